// Command kvload runs one closed-loop load against flotilla-kv over HTTP, or against etcd through its own client.
// It prints one JSON line.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const timeout = 10 * time.Second

var (
	system    = flag.String("system", "flotilla", "flotilla or etcd")
	addresses = flag.String("addresses", "", "HOST:PORT of each node, separated by commas")
	operation = flag.String("operation", "put", "put, get (linearizable) or stale")
	clients   = flag.Int("clients", 64, "clients, each with one outstanding request")
	payload   = flag.Int("payload", 2048, "bytes of a value")
	warmup    = flag.Int("warmup", 5, "seconds of load before the measurement")
	seconds   = flag.Int("seconds", 10, "seconds of measurement")
)

// A client runs the chosen operation on one key.
type client func(key string) error

func flotillaClient(address, value string) client {
	connection := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 1}, Timeout: timeout}
	route := "http://" + address + "/raft/key"
	return func(key string) error {
		var response *http.Response
		var err error
		if *operation == "put" {
			response, err = connection.PostForm(route, url.Values{"key": {key}, "val": {value}})
		} else {
			response, err = connection.Get(fmt.Sprintf("%s?raw=true&sync=%t&key=%s", route, *operation == "get", key))
		}
		if err != nil {
			return err
		}
		defer response.Body.Close()
		isAbsent := *operation != "put" && response.StatusCode == http.StatusNotFound
		if response.StatusCode != http.StatusOK && !isAbsent {
			return fmt.Errorf("status %d", response.StatusCode)
		}
		_, err = io.Copy(io.Discard, response.Body)
		return err
	}
}

func etcdClient(address, value string) client {
	connection, err := clientv3.New(clientv3.Config{Endpoints: []string{address}, DialTimeout: timeout})
	if err != nil {
		log.Fatal(err)
	}
	return func(key string) error {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		var err error
		switch *operation {
		case "put":
			_, err = connection.Put(ctx, key, value)
		case "get":
			_, err = connection.Get(ctx, key)
		default:
			_, err = connection.Get(ctx, key, clientv3.WithSerializable())
		}
		return err
	}
}

// run returns the latencies in microseconds, and the number of errors, of the requests that begin between start and end.
func run(call client, number int, start, end time.Time) (latencies []int64, errors int) {
	for n := 0; time.Now().Before(end); n++ {
		began := time.Now()
		err := call(fmt.Sprintf("load-%d-%d", number, n%1000))
		if began.Before(start) {
			continue
		}
		if err != nil {
			errors++
		} else {
			latencies = append(latencies, time.Since(began).Microseconds())
		}
	}
	return latencies, errors
}

func main() {
	flag.Parse()
	connect := flotillaClient
	if *system == "etcd" {
		connect = etcdClient
	}
	nodes := strings.Split(*addresses, ",")
	value := strings.Repeat("v", *payload)
	start := time.Now().Add(time.Duration(*warmup) * time.Second)
	end := start.Add(time.Duration(*seconds) * time.Second)

	var lock sync.Mutex
	var running sync.WaitGroup
	var latencies []int64
	errors := 0
	for number := range *clients {
		running.Add(1)
		go func() {
			defer running.Done()
			own, failed := run(connect(nodes[number%len(nodes)], value), number, start, end)
			lock.Lock()
			defer lock.Unlock()
			latencies = append(latencies, own...)
			errors += failed
		}()
	}
	running.Wait()
	if len(latencies) == 0 {
		log.Fatalf("no request succeeded, and %d failed", errors)
	}
	slices.Sort(latencies)
	err := json.NewEncoder(os.Stdout).Encode(map[string]any{
		"operation": *operation, "clients": *clients, "payload": *payload, "errors": errors,
		"ops_per_s": len(latencies) / *seconds,
		"p50_us":    latencies[len(latencies)/2], "p99_us": latencies[len(latencies)*99/100],
	})
	if err != nil {
		log.Fatal(err)
	}
}
