// Starts an image with the Kafka module of Testcontainers for Go, produces a record and consumes it in a group.
//
// usage: main IMAGE
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/modules/kafka"
	"github.com/twmb/franz-go/pkg/kgo"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	ctx := context.Background()
	container, err := kafka.Run(ctx, os.Args[1], kafka.WithClusterID("test-cluster"))
	check(err)
	brokers, err := container.Brokers(ctx)
	check(err)

	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.AllowAutoTopicCreation(), kgo.ConsumerGroup("readers"),
		kgo.ConsumeTopics("greetings"), kgo.MetadataMinAge(100*time.Millisecond))
	check(err)
	check(client.ProduceSync(ctx, &kgo.Record{Topic: "greetings", Value: []byte("hello")}).FirstErr())
	fetches := client.PollRecords(ctx, 1)
	check(fetches.Err())
	fmt.Printf("consumed %s\n", fetches.Records()[0].Value)
	client.Close()
	check(container.Terminate(ctx, testcontainers.StopTimeout(0)))
}
