// Tests a franz-go producer against a cluster that fails on command. See README.md.
package orders

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestOrdersAreStoredOnceDespiteFailures(t *testing.T) {
	kz := startKz(t, "--brokers", "3", "--topic", "orders:1")
	brokers := strings.Split(kz.BootstrapServers, ",")
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.DefaultProduceTopic("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()

	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	placeOrder := func(order string) (offset int64) {
		record, err := client.ProduceSync(ctx, kgo.StringRecord(order)).First()
		if err != nil {
			t.Fatal(err)
		}
		return record.Offset
	}
	placeOrder("tea")

	// The broker stores the next order, but the producer gets no response and sends it again.
	var rule struct{ Fault struct{ ID int } }
	kz.Post("faults", `{"api": "produce", "topic": "orders", "drop_response": true, "times": 1}`, &rule)
	placeOrder("milk")
	kz.Get(fmt.Sprintf("wait-fault?id=%d", rule.Fault.ID), nil)

	kz.Post("servers", `{"action": "restart", "server": "leader:orders-0"}`, nil)
	if stored := placeOrder("sugar") + 1; stored != 3 {
		t.Errorf("3 orders were stored as %d records", stored)
	}
}
