// etcd.go - what raft-bench does to a cluster, done to etcd in its own protocol
//
// usage: bench-etcd [follower] [http|read|stale] CLIENTS BATCH BYTES MOST URL...
//
// MOST is a duration or a number of entries. Each client puts a new key, or a
// transaction of BATCH, and waits for it. They share connections to the leader;
// over HTTP with JSON, which etcd speaks, too, each has its own, and BATCH is 1.
// With read and stale, which are over HTTP, they get keys that
// `bench-etcd 16 125 BYTES 100000 URL...` has put. Prints JSON as raft-bench
// does. For https, $RAFT_TLS has the certificates. If BYTES is -, the values
// are the lines of standard input; not over HTTP.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"sort"
	"strconv"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	connections = 8
	patience    = 30 * time.Second
)

func number(text string) int {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		log.Fatalf("%q is not a number from 1", text)
	}
	return n
}

func certificates(dir string) *tls.Config {
	own, err := tls.LoadX509KeyPair(dir+"/cert.pem", dir+"/key.pem")
	if err != nil {
		log.Fatal(err)
	}
	authority, err := os.ReadFile(dir + "/ca.pem")
	if err != nil {
		log.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority)
	return &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: roots}
}

func connect(urls ...string) *clientv3.Client {
	config := clientv3.Config{
		Endpoints:          urls,
		DialTimeout:        patience,
		MaxCallSendMsgSize: 64 << 20,
	}
	if strings.HasPrefix(urls[0], "https:") {
		config.TLS = certificates(os.Getenv("RAFT_TLS"))
	}
	c, err := clientv3.New(config)
	if err != nil {
		log.Fatal(err)
	}
	return c
}

// find waits until there is a leader, and returns its URL, or a follower's.
func find(urls []string, leads bool) string {
	c := connect(urls...)
	defer c.Close()
	for end := time.Now().Add(patience); time.Now().Before(end); {
		for _, url := range urls {
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			s, err := c.Status(ctx, url)
			cancel()
			if err == nil && s.Leader != 0 &&
				(s.Leader == s.Header.MemberId) == leads {
				return url
			}
		}
		time.Sleep(10 * time.Millisecond)
	}
	log.Fatal("etcd has no leader")
	return ""
}

// A putter puts one new key, or a transaction of several, that begins with
// `prefix`, and waits for it.
type putter func(prefix string) error

func overGRPC(c *clientv3.Client, batch int, value func() string) putter {
	puts := make([]clientv3.Op, batch)
	return func(prefix string) error {
		for i := range puts {
			puts[i] = clientv3.OpPut(fmt.Sprintf("%s/%d", prefix, i), value())
		}
		if batch == 1 {
			_, err := c.Do(context.Background(), puts[0])
			return err
		}
		_, err := c.Txn(context.Background()).Then(puts...).Commit()
		return err
	}
}

// load puts until `end`, or so many times, and returns how long each took, in
// ms.
func load(put putter, name string, end time.Time, most int) []float64 {
	var took []float64
	for n := 0; ; n++ {
		start := time.Now()
		if n == most || !start.Before(end) {
			return took
		}
		if err := put(fmt.Sprintf("%s/%d", name, n)); err != nil {
			log.Fatal(err)
		}
		took = append(took, time.Since(start).Seconds()*1000)
	}
}

// values returns a function that gives the next value.
func values(bytes string) func() string {
	if bytes != "-" {
		value := strings.Repeat("x", number(bytes))
		return func() string { return value }
	}
	var lock sync.Mutex
	lines := bufio.NewScanner(os.Stdin)
	return func() string {
		lock.Lock()
		defer lock.Unlock()
		if !lines.Scan() {
			log.Fatal("too few lines")
		}
		return lines.Text()
	}
}

func main() {
	args := os.Args[1:]
	leads, how := true, ""
	if len(args) > 0 && args[0] == "follower" {
		leads, args = false, args[1:]
	}
	if len(args) > 0 && requests[args[0]] != nil {
		how, args = args[0], args[1:]
	}
	if len(args) < 5 || how != "" && args[1] != "1" {
		log.Fatal("usage: bench-etcd [follower] [http|read|stale] " +
			"CLIENTS BATCH BYTES MOST URL...")
	}
	clients, batch := number(args[0]), number(args[1])
	value := values(args[2])
	length, most := time.Hour, -1
	if entries, err := strconv.Atoi(args[3]); err == nil {
		most = entries / clients / batch
	} else if length, err = time.ParseDuration(args[3]); err != nil {
		log.Fatal(err)
	}
	url := find(args[4:], leads)
	shared := make([]*clientv3.Client, connections)
	for i := range shared {
		shared[i] = connect(url)
		// As in raft-bench, handshakes end before the time is taken.
		if _, err := shared[i].MemberList(context.Background()); err != nil {
			log.Fatal(err)
		}
	}
	putters := make([]putter, clients)
	for i := range putters {
		if how != "" {
			putters[i] = overHTTP(url, requests[how], value())
		} else {
			putters[i] = overGRPC(shared[i%connections], batch, value)
		}
	}

	var all []float64
	var lock sync.Mutex
	var group sync.WaitGroup
	start := time.Now()
	for i := 0; i < clients; i++ {
		group.Add(1)
		go func(i int) {
			defer group.Done()
			took := load(putters[i], strconv.Itoa(i), start.Add(length), most)
			lock.Lock()
			defer lock.Unlock()
			all = append(all, took...)
		}(i)
	}
	group.Wait()
	seconds := time.Since(start).Seconds()
	sort.Float64s(all)
	json.NewEncoder(os.Stdout).Encode(map[string]float64{
		"entries": float64(len(all) * batch),
		"rate":    float64(len(all)*batch) / seconds,
		"p50_ms":  all[len(all)/2],
		"p99_ms":  all[len(all)*99/100],
	})
}
