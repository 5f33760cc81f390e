// The client of coordination.py: the same load for ZooKeeper and for etcd. It prints its results as JSON.
//
//	fill    creates -keys keys
//	put     overwrites random keys for -duration
//	get     reads random keys for -duration, from the server's own state (etcd: serializable)
//	outage  writes until its input ends, and reports the longest time between two acknowledgments
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"math/rand"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"
	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

var (
	useEtcd  = flag.Bool("etcd", false, "the servers are etcd's")
	servers  = flag.String("servers", "127.0.0.1:2181", "separated by commas; each gets one connection")
	keys     = flag.Int("keys", 1000, "number of keys")
	inFlight = flag.Int("in-flight", 1, "concurrent requests")
	duration = flag.Duration("duration", time.Second, "length of put and get")

	value = make([]byte, 100)
	ctx   = context.Background()
)

// store is a connection to one server.
type store struct {
	create, put, get func(key string) error
	close            func()
}

func errorOf[T any](_ T, err error) error { return err }

func check(action string, err error) {
	if err != nil {
		log.Fatalf("cannot %s: %v", action, err)
	}
}

func connect(server string) store {
	if *useEtcd {
		client, err := etcd.New(etcd.Config{Endpoints: []string{server}, Logger: zap.NewNop()})
		check("create a client", err)
		put := func(key string) error { return errorOf(client.Put(ctx, key, string(value))) }
		get := func(key string) error { return errorOf(client.Get(ctx, key, etcd.WithSerializable())) }
		return store{put, put, get, func() { client.Close() }}
	}
	client, _, err := zk.Connect([]string{server}, 20*time.Second, zk.WithLogger(log.New(io.Discard, "", 0)))
	check("create a client", err)
	return store{
		create: func(key string) error { return errorOf(client.Create(key, value, 0, zk.WorldACL(zk.PermAll))) },
		put:    func(key string) error { return errorOf(client.Set(key, value, -1)) },
		get:    func(key string) error { _, _, err := client.Get(key); return err },
		close:  client.Close,
	}
}

func keyName(number int) string { return fmt.Sprintf("/key-%d", number) }

// runLoad calls request from -in-flight goroutines, until it returns false.
func runLoad(request func(store) bool) map[string]float64 {
	var stores []store
	for server := range strings.SplitSeq(*servers, ",") {
		stores = append(stores, connect(server))
	}
	var mutex sync.Mutex // guards latencies
	var latencies []time.Duration
	var running sync.WaitGroup
	start := time.Now()
	for i := 0; i < *inFlight; i++ {
		running.Add(1)
		go func(s store) {
			defer running.Done()
			for sent := time.Now(); request(s); sent = time.Now() {
				latency := time.Since(sent)
				mutex.Lock()
				latencies = append(latencies, latency)
				mutex.Unlock()
			}
		}(stores[i%len(stores)])
	}
	running.Wait()
	rate := float64(len(latencies)) / time.Since(start).Seconds()
	slices.Sort(latencies)
	return map[string]float64{"requests": float64(len(latencies)), "requests_s": rate,
		"p50_ms": 1000 * latencies[len(latencies)/2].Seconds()}
}

// measureOutage makes a new connection after each failure, so that it does not measure a library's backoff.
// It prints "ready" after the first write.
func measureOutage() map[string]float64 {
	var inputEnded atomic.Bool
	go func() {
		_, _ = io.ReadAll(os.Stdin)
		inputEnded.Store(true)
	}()
	s := connect(*servers)
	check("write", s.put(keyName(0)))
	fmt.Println("ready")
	var longest time.Duration
	for last := time.Now(); ; {
		isLast := inputEnded.Load()
		result := make(chan error, 1)
		go func(s store) { result <- s.put(keyName(0)) }(s)
		err := os.ErrDeadlineExceeded
		select {
		case err = <-result:
		case <-time.After(100 * time.Millisecond):
		}
		if err != nil {
			go s.close()
			time.Sleep(2 * time.Millisecond)
			s = connect(*servers)
			continue
		}
		if gap := time.Since(last); gap > longest {
			longest = gap
		}
		last = time.Now()
		if isLast {
			return map[string]float64{"outage_s": longest.Seconds()}
		}
	}
}

func main() {
	flag.Parse()
	var results map[string]float64
	switch mode := flag.Arg(0); mode {
	case "fill":
		var created atomic.Int64
		results = runLoad(func(s store) bool {
			number := int(created.Add(1)) - 1
			if number < *keys {
				check("create a key", s.create(keyName(number)))
			}
			return number < *keys
		})
	case "put", "get":
		end := time.Now().Add(*duration)
		results = runLoad(func(s store) bool {
			request := s.get
			if mode == "put" {
				request = s.put
			}
			check(mode+" a key", request(keyName(rand.Intn(*keys))))
			return time.Now().Before(end)
		})
	case "outage":
		results = measureOutage()
	default:
		log.Fatalf("unknown mode %q; use fill, put, get or outage", mode)
	}
	check("print the results", json.NewEncoder(os.Stdout).Encode(results))
}
