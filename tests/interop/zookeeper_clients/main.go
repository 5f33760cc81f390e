// Runs go-zookeeper (used by Kafka exporters, Vitess and Thanos) against the given servers. Each part prints "ok NAME".
// After printing "kill the leader", the program waits for a line on stdin.
// usage: go run . HOST:PORT...
package main

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"
)

var everyone = zk.WorldACL(zk.PermAll)

func must(err error, what string) {
	check(err == nil, fmt.Sprint(what, ": ", err))
}

func check(ok bool, what string) {
	if !ok {
		fmt.Println("failed:", what)
		os.Exit(1)
	}
}

func connect(servers []string) (*zk.Conn, <-chan zk.Event) {
	conn, events, err := zk.Connect(servers, 20*time.Second, zk.WithLogInfo(false))
	must(err, "connect")
	for e := range events {
		if e.State == zk.StateHasSession {
			break
		}
	}
	return conn, events
}

// Waits until the connection's server has applied the writes that other servers have acknowledged.
func catchUp(c *zk.Conn) {
	_, err := c.Sync("/")
	must(err, "sync")
}

func event(ch <-chan zk.Event, want zk.EventType, path string) {
	select {
	case e := <-ch:
		check(e.Type == want && e.Path == path, fmt.Sprint("event ", e, ", not ", want, " ", path))
	case <-time.After(60 * time.Second):
		check(false, fmt.Sprint("no event ", want, " ", path))
	}
}

func nodes(c, other *zk.Conn) {
	path, err := c.Create("/go", []byte("1"), 0, everyone)
	must(err, "create")
	check(path == "/go", path)
	_, err = c.Create("/go", nil, 0, everyone)
	check(err == zk.ErrNodeExists, "exists")
	_, exists, gone, err := c.ExistsW("/go/later")
	must(err, "exists")
	_, _, data, err := c.GetW("/go")
	must(err, "get")
	_, _, children, err := c.ChildrenW("/go")
	must(err, "children")
	_ = exists
	stat, err := other.Set("/go", []byte("2"), 0)
	must(err, "set")
	check(stat.Version == 1, "version")
	_, err = other.Set("/go", []byte("3"), 0)
	check(err == zk.ErrBadVersion, "bad version")
	_, err = other.Create("/go/later", nil, 0, everyone)
	must(err, "create below")
	event(data, zk.EventNodeDataChanged, "/go")
	event(children, zk.EventNodeChildrenChanged, "/go")
	event(gone, zk.EventNodeCreated, "/go/later")
	_, err = c.CreateContainer("/go/container", nil, zk.FlagContainer, everyone)
	must(err, "container")
	_, err = c.CreateTTL("/go/ttl", nil, zk.FlagTTL, everyone, time.Hour)
	must(err, "ttl")
	results, err := c.Multi(&zk.CheckVersionRequest{Path: "/go", Version: 1},
		&zk.CreateRequest{Path: "/go/seq-", Acl: everyone, Flags: zk.FlagSequence},
		&zk.SetDataRequest{Path: "/go", Data: []byte("4"), Version: -1}, &zk.DeleteRequest{Path: "/go/later", Version: -1})
	must(err, "multi")
	check(strings.HasPrefix(results[1].String, "/go/seq-0"), "a sequence")
	results, err = c.Multi(&zk.SetDataRequest{Path: "/go", Version: -1}, &zk.DeleteRequest{Path: "/nope", Version: -1})
	check(errors.Is(err, zk.ErrNoNode) && len(results) == 2, "all or nothing")
	names, _, err := c.Children("/go")
	must(err, "children")
	sort.Strings(names)
	check(len(names) == 3 && names[0] == "container", fmt.Sprint(names))
}

func acls(c, other *zk.Conn) {
	must(c.AddAuth("digest", []byte("user:password")), "auth")
	_, err := c.Create("/secret", []byte("x"), 0, zk.DigestACL(zk.PermAll, "user", "password"))
	must(err, "create")
	catchUp(other)
	_, _, err = other.Get("/secret")
	check(err == zk.ErrNoAuth, fmt.Sprint("a read without authentication: ", err))
	acl, stat, err := c.GetACL("/secret")
	must(err, "getACL")
	check(len(acl) == 1 && acl[0].Scheme == "digest", "acl")
	_, err = c.SetACL("/secret", everyone, stat.Aversion)
	must(err, "setACL")
	catchUp(other)
	_, _, err = other.Get("/secret")
	must(err, "get")
}

func locks(c, other *zk.Conn) {
	var inside, count int
	var all sync.WaitGroup
	for n, conn := range []*zk.Conn{c, other, c, other} {
		all.Add(1)
		go func(n int, lock *zk.Lock) {
			defer all.Done()
			for range 10 {
				must(lock.Lock(), "lock")
				inside++
				check(inside == 1, "mutual exclusion")
				inside--
				count++
				must(lock.Unlock(), "unlock")
			}
		}(n, zk.NewLock(conn, "/lock", everyone))
	}
	all.Wait()
	check(count == 40, "lock count")
}

// Tests the four-letter words whose output the client parses.
func words(servers []string) {
	for _, ok := range zk.FLWRuok(servers, 20*time.Second) {
		check(ok, "ruok")
	}
	// srvr is skipped, because the client expects the build date format of ZooKeeper 3.6 and earlier.
	conns, _ := zk.FLWCons(servers, 20*time.Second) // the client cannot parse its own sessionless connection
	total := 0
	for _, server := range conns {
		for _, client := range server.Clients {
			if client.SessionID != 0 {
				total++
			}
		}
	}
	check(total >= 2, "sessions")
}

func failover(c, other *zk.Conn) {
	_, err := c.Create("/mine", nil, zk.FlagEphemeral, everyone)
	must(err, "create")
	session := c.SessionID()
	_, _, watch, err := c.GetW("/go")
	must(err, "get")
	fmt.Println("kill the leader")
	_, _ = bufio.NewReader(os.Stdin).ReadString('\n')
	deadline := time.Now().Add(60 * time.Second)
	for {
		_, err = other.Set("/go", []byte("after"), -1)
		if err == nil {
			break
		}
		check(time.Now().Before(deadline), fmt.Sprint("a write after the leader died: ", err))
		time.Sleep(10 * time.Millisecond)
	}
	event(watch, zk.EventNodeDataChanged, "/go")
	for {
		found, _, err := c.Exists("/mine")
		if err == nil {
			check(found, "the ephemeral znode must survive")
			break
		}
		check(time.Now().Before(deadline), fmt.Sprint("a read after the leader died: ", err))
	}
	check(c.SessionID() == session, "the same session")
}

func main() {
	servers := os.Args[1:]
	c, _ := connect(servers)
	other, _ := connect(servers)
	for _, part := range []struct {
		name string
		run  func()
	}{
		{"nodes", func() { nodes(c, other) }},
		{"acls", func() { acls(c, other) }},
		{"locks", func() { locks(c, other) }},
		{"words", func() { words(servers) }},
		{"failover", func() { failover(c, other) }},
	} {
		part.run()
		fmt.Println("ok", part.name)
	}
	c.Close()
	other.Close()
}
