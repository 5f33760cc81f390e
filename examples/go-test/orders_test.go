// Tests a franz-go producer against a cluster that fails on command. See README.md.
package orders

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The fields of the API's responses that this test uses.
type apiResponse struct {
	BootstrapServers string `json:"bootstrap_servers"`
	Fault            struct{ ID int }
}

// kz calls the HTTP API of kz dev, and fails the test if the operation fails.
func kz(t *testing.T, method, operation, body string) (result apiResponse) {
	t.Helper()
	api := os.Getenv("DEV_API_URL")
	if api == "" {
		api = "http://127.0.0.1:9099/api/dev"
	}
	request, err := http.NewRequest(method, api+"/"+operation, strings.NewReader(body))
	check(t, err)
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	check(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	check(t, err)
	if response.StatusCode != http.StatusOK {
		t.Fatalf("%s failed: %s", operation, text)
	}
	check(t, json.Unmarshal(text, &result))
	return result
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestOrdersAreStoredOnceDespiteFailures(t *testing.T) {
	brokers := strings.Split(kz(t, "GET", "status", "").BootstrapServers, ",")
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.DefaultProduceTopic("orders"))
	check(t, err)
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	placeOrder := func(order string) (offset int64) {
		record, err := client.ProduceSync(ctx, kgo.StringRecord(order)).First()
		check(t, err)
		return record.Offset
	}
	first := placeOrder("tea")

	// The broker stores the next order, but the producer gets no response and sends it again.
	rule := kz(t, "POST", "faults", `{"api": "produce", "topic": "orders", "drop_response": true, "times": 1}`)
	defer kz(t, "POST", "remove-faults", "{}")
	placeOrder("milk")
	kz(t, "GET", fmt.Sprintf("wait-fault?id=%d", rule.Fault.ID), "")

	kz(t, "POST", "servers", `{"action": "restart", "server": "leader:orders-0"}`)
	if stored := placeOrder("sugar") - first + 1; stored != 3 {
		t.Errorf("3 orders were stored as %d records", stored)
	}
}
