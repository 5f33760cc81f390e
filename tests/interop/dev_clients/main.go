// The franz-go producer of kzlib/scenarios/dev_faults.py, which describes the arguments and the commands.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	options := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(os.Args[1], ",")...),
		kgo.DefaultProduceTopic("orders"),
		kgo.MetadataMinAge(100 * time.Millisecond),
		kgo.RetryTimeout(10 * time.Minute),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelInfo, nil)),
	}
	switch os.Args[2] {
	case "plain":
		options = append(options, kgo.DisableIdempotentWrite(), kgo.ProduceRequestTimeout(time.Minute))
	case "transactional":
		options = append(options, kgo.TransactionalID("shop"), kgo.TransactionTimeout(10*time.Minute),
			kgo.RequestTimeoutOverhead(3*time.Second))
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		log.Fatal(err)
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		switch lines.Text() {
		case "begin":
			err = client.BeginTransaction()
		case "commit":
			err = client.EndTransaction(context.Background(), kgo.TryCommit)
		default:
			err = client.ProduceSync(context.Background(), kgo.StringRecord(lines.Text())).FirstErr()
		}
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println("done")
	}
}
