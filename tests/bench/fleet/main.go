// The load generator of fleet.py: many franz-go producers and consumers on one topic.
//
// It prints "ready" when all clients are connected and records flow. The first line on standard input starts the
// measurement. The second line ends it, and the results are printed as JSON. The load continues until the input ends.
//
// A record's key is the time at which it was due. Latency runs from then until a consumer has the record, so it
// includes any time for which the producer was stalled (no coordinated omission).
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var (
	brokers    = flag.String("brokers", "127.0.0.1:9092", "all brokers, separated by commas")
	topic      = flag.String("topic", "load", "an existing topic")
	partitions = flag.Int("partitions", 12, "partitions of the topic")
	producers  = flag.Int("producers", 4, "producers")
	groups     = flag.Int("groups", 1, "consumer groups")
	members    = flag.Int("members", 4, "consumers per group")
	rate       = flag.Float64("rate", 1000, "records per second of all producers together; 0 for no limit")
	size       = flag.Int("size", 1024, "bytes per record")
	zstd       = flag.Bool("zstd", false, "send compressed JSON instead of random bytes")
	linger     = flag.Duration("linger", time.Millisecond, "linger time of the producers")
	txn        = flag.Int("txn", 0, "records per transaction; 0 for idempotent producers without transactions")
	wait       = flag.Bool("wait", false, "each producer waits for the acknowledgment before it sends its next record")
	backlog    = flag.Int("backlog", 0, "write this many records, and measure -members consumers that read them repeatedly")
	authority  = flag.String("authority", "", "connect with TLS, and trust the CA in this PEM file")

	ctx = context.Background()
)

// statistics is shared by all clients.
type statistics struct {
	records, transactions atomic.Int64 // acknowledged (consumed with -backlog), committed

	mutex     sync.Mutex // guards latencies
	latencies []time.Duration
}

func (s *statistics) addConsumed(fetches kgo.Fetches) {
	now := time.Now().UnixNano()
	s.mutex.Lock()
	defer s.mutex.Unlock()
	fetches.EachRecord(func(r *kgo.Record) {
		s.latencies = append(s.latencies, time.Duration(now-int64(binary.BigEndian.Uint64(r.Key))))
	})
}

// take returns the results since the previous call.
func (s *statistics) take() map[string]any {
	results := map[string]any{"records": s.records.Swap(0), "transactions": s.transactions.Swap(0)}
	s.mutex.Lock()
	latencies := s.latencies
	s.latencies = nil
	s.mutex.Unlock()
	if n := len(latencies); n > 0 {
		slices.Sort(latencies)
		results["p50_ms"] = 1000 * latencies[n/2].Seconds()
		results["p99_ms"] = 1000 * latencies[n*99/100].Seconds()
	}
	return results
}

func check(action string, err error) {
	if err != nil {
		log.Fatalf("cannot %s: %v", action, err)
	}
}

func newClient(options ...kgo.Opt) *kgo.Client {
	all := strings.Split(*brokers, ",")
	if *authority != "" {
		pem, err := os.ReadFile(*authority)
		check("read the CA", err)
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(pem)
		options = append(options, kgo.DialTLSConfig(&tls.Config{RootCAs: roots}))
	}
	client, err := kgo.NewClient(append(options,
		kgo.SeedBrokers(all[rand.Intn(len(all))]),
		kgo.MetadataMinAge(250*time.Millisecond),
		kgo.ConnIdleTimeout(9*time.Minute))...) // as in the Java client; by default, slow producers would reconnect
	check("create a client", err)
	return client
}

// group has, for each member, the generation in which it last received records.
type group []atomic.Int32

func startGroup(name string, stats *statistics) group {
	generations := make(group, *members)
	for i := range generations {
		client := newClient(kgo.ConsumerGroup(name), kgo.ConsumeTopics(*topic), kgo.Balancers(kgo.RangeBalancer()),
			kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
		go consume(client, &generations[i], stats)
	}
	return generations
}

func (g group) isStable() bool {
	for i := range g {
		if generation := g[i].Load(); generation <= 0 || generation != g[0].Load() {
			return false
		}
	}
	return true
}

func consume(client *kgo.Client, generation *atomic.Int32, stats *statistics) {
	for {
		fetches := client.PollFetches(ctx)
		stats.addConsumed(fetches)
		if err := fetches.Err(); err != nil {
			log.Printf("fetch failed: %v", err)
			continue
		}
		_, current := client.GroupMetadata()
		generation.Store(current)
	}
}

func randomValues() [][]byte {
	values := make([][]byte, 4096)
	for i := range values {
		var value []byte
		for len(value) < *size {
			if *zstd {
				value = fmt.Appendf(value, `{"user":%d,"page":"/item/%d","ms":%d,"ok":true}`,
					rand.Intn(1e6), rand.Intn(1e4), rand.Intn(900))
			} else {
				value = binary.BigEndian.AppendUint64(value, rand.Uint64())
			}
		}
		values[i] = value[:*size]
	}
	return values
}

type producer struct {
	client *kgo.Client
	values [][]byte
	stats  *statistics
}

func newProducer(name string, values [][]byte, stats *statistics) *producer {
	codec := kgo.NoCompression()
	if *zstd {
		codec = kgo.ZstdCompression()
	}
	options := []kgo.Opt{kgo.DefaultProduceTopic(*topic), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerLinger(*linger), kgo.ProducerBatchCompression(codec)}
	if *txn > 0 {
		options = append(options, kgo.TransactionalID(name))
	}
	return &producer{newClient(options...), values, stats}
}

func (p *producer) send(partition int, due time.Time) {
	key := binary.BigEndian.AppendUint64(nil, uint64(due.UnixNano()))
	record := &kgo.Record{Partition: int32(partition), Key: key, Value: p.values[rand.Intn(len(p.values))]}
	p.client.Produce(ctx, record, func(_ *kgo.Record, err error) {
		check("produce", err)
		p.stats.records.Add(1)
	})
}

// connect sends a record to each broker. The first partitions of a new topic have different leaders.
func (p *producer) connect() {
	if *txn > 0 {
		check("begin a transaction", p.client.BeginTransaction())
	}
	for partition := range strings.Split(*brokers, ",") {
		p.send(partition, time.Now())
	}
	check("flush", p.client.Flush(ctx))
}

// run sends records to random partitions and never returns. At the peak, it stays with a partition for 64 KiB, as
// franz-go's default partitioner does for records without a key.
func (p *producer) run() {
	var interval time.Duration
	if *rate > 0 {
		interval = time.Duration(float64(time.Second) * float64(*producers) / *rate)
	}
	due := time.Now().Add(time.Duration(rand.Float64() * float64(interval)))
	partition, sticky := 0, 1
	if *rate == 0 && *txn == 0 && !*wait {
		sticky += (64 << 10) / *size
	}
	for sent := 0; ; sent++ {
		if sent%sticky == 0 {
			partition = rand.Intn(*partitions)
		}
		if *txn > 0 && sent%*txn == 0 {
			check("flush", p.client.Flush(ctx))
			check("commit a transaction", p.client.EndTransaction(ctx, kgo.TryCommit))
			p.stats.transactions.Add(1)
			check("begin a transaction", p.client.BeginTransaction())
		}
		if interval == 0 {
			due = time.Now()
		} else {
			time.Sleep(time.Until(due))
		}
		p.send(partition, due)
		if *wait {
			check("flush", p.client.Flush(ctx))
		}
		due = due.Add(interval)
	}
}

func startProducers(prefix string, stats *statistics) {
	values := randomValues()
	connecting := make(chan struct{}, 32) // a semaphore that keeps the brokers' listen backlogs from overflowing
	var connected sync.WaitGroup
	connected.Add(*producers)
	for i := 0; i < *producers; i++ {
		connecting <- struct{}{}
		p := newProducer(fmt.Sprintf("%s-%d", prefix, i), values, stats)
		go func() {
			p.connect()
			<-connecting
			connected.Done()
			connected.Wait()
			p.run()
		}()
	}
	connected.Wait()
}

// catchUp reads the backlog from its start, each time with a new consumer, and never returns.
func catchUp(stats *statistics) {
	for {
		client := newClient(kgo.ConsumeTopics(*topic))
		for read := 0; read < *backlog; {
			fetches := client.PollFetches(ctx)
			check("fetch", fetches.Err())
			read += fetches.NumRecords()
			stats.records.Add(int64(fetches.NumRecords()))
		}
		go client.Close()
	}
}

func startCatchingUp(stats *statistics) {
	p := newProducer("", randomValues(), &statistics{})
	for i := 0; i < *backlog; i++ {
		p.send(i%*partitions, time.Now())
	}
	check("flush", p.client.Flush(ctx))
	for i := 0; i < *members; i++ {
		go catchUp(stats)
	}
}

func startClients(stats *statistics) {
	prefix := fmt.Sprintf("%s-%d", *topic, os.Getpid())
	if *backlog > 0 {
		startCatchingUp(stats)
	} else {
		startProducers(prefix, stats)
	}
	started := make([]group, *groups)
	for i := range started {
		started[i] = startGroup(fmt.Sprintf("%s-%d", prefix, i), stats)
	}
	for _, g := range started {
		for !g.isStable() {
			time.Sleep(20 * time.Millisecond)
		}
	}
	fmt.Println("ready")
}

func main() {
	flag.Parse()
	var stats statistics
	go startClients(&stats)
	input := bufio.NewScanner(os.Stdin)
	for measuring := false; input.Scan(); measuring = !measuring {
		if results := stats.take(); measuring {
			check("print the results", json.NewEncoder(os.Stdout).Encode(results))
		}
	}
}
