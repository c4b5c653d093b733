// Command storeload is the client of the store- rows for etcd. It has the arguments, the keys and the output of the Java
// class StoreLoad, but not its load "rewrite".
package main

import (
	"context"
	crypto "crypto/rand"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"sort"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	exponent   = 0.99
	scramble   = 0x9e3779b1
	putsPerTxn = 125
)

var (
	addresses = flag.String("addresses", "", "HOST:PORT of each member, separated by commas")
	keys      = flag.Int("keys", 400000, "number of keys")
	payload   = flag.Int("payload", 1024, "bytes of a value")
	warmup    = flag.Int("warmup", 90, "seconds of mixed load before the first row")
	settle    = flag.Int("settle", 1, "seconds of each row's load before it is measured")
	seconds   = flag.Int("seconds", 45, "seconds of measurement")
)

type load struct {
	client     *clientv3.Client
	cumulative []float64
	random     string
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func keyOf(rank int) string { return fmt.Sprintf("%08x", uint32(rank)*scramble) }

func (l *load) value() string {
	from := rand.IntN(len(l.random) - *payload)
	return l.random[from : from+*payload]
}

// connect returns a client of the leader, which saves etcd the forwarding.
func connect() *clientv3.Client {
	for _, address := range strings.Split(*addresses, ",") {
		client, err := clientv3.New(clientv3.Config{Endpoints: []string{address}, DialTimeout: time.Minute})
		check(err)
		status, err := client.Status(context.Background(), address)
		check(err)
		if status.Leader == status.Header.MemberId {
			return client
		}
		check(client.Close())
	}
	log.Fatal("no member is the leader")
	return nil
}

func inParallel(callers int, caller func()) {
	var running sync.WaitGroup
	for range callers {
		running.Add(1)
		go func() {
			defer running.Done()
			caller()
		}()
	}
	running.Wait()
}

// fill uses transactions to save time. etcd has no compiler that single puts would warm up.
func (l *load) fill() {
	var next atomic.Int64
	inParallel(8, func() {
		for first := int(next.Add(putsPerTxn)) - putsPerTxn; first < *keys; first = int(next.Add(putsPerTxn)) - putsPerTxn {
			var puts []clientv3.Op
			for rank := first; rank < min(first+putsPerTxn, *keys); rank++ {
				puts = append(puts, clientv3.OpPut(keyOf(rank), l.value()))
			}
			_, err := l.client.Txn(context.Background()).Then(puts...).Commit()
			check(err)
		}
	})
}

func (l *load) call(readPercent int, uniform bool) {
	key := keyOf(sort.SearchFloat64s(l.cumulative, rand.Float64()*l.cumulative[*keys-1]))
	if uniform {
		key = keyOf(rand.IntN(*keys))
	}
	if rand.IntN(100) >= readPercent {
		_, err := l.client.Put(context.Background(), key, l.value())
		check(err)
		return
	}
	found, err := l.client.Get(context.Background(), key)
	check(err)
	if len(found.Kvs) != 1 || len(found.Kvs[0].Value) != *payload {
		log.Fatalf("the key %s lacks its value", key)
	}
}

// measure returns the sorted latencies, in microseconds, of the calls that end in the measured seconds.
func (l *load) measure(kind string, callers, settle, seconds int) (latencies []int64) {
	readPercent, uniform := 50, kind == "uniform"
	if !uniform {
		var err error
		readPercent, err = strconv.Atoi(kind)
		check(err)
	}
	start := time.Now().Add(time.Duration(settle) * time.Second)
	end := start.Add(time.Duration(seconds) * time.Second)
	var lock sync.Mutex
	inParallel(callers, func() {
		var own []int64
		for began := time.Now(); began.Before(end); {
			l.call(readPercent, uniform)
			now := time.Now()
			if now.After(start) && now.Before(end) {
				own = append(own, now.Sub(began).Microseconds())
			}
			began = now
		}
		lock.Lock()
		defer lock.Unlock()
		latencies = append(latencies, own...)
	})
	slices.Sort(latencies)
	return latencies
}

func main() {
	flag.Parse()
	random := make([]byte, 1<<20)
	_, err := crypto.Read(random)
	check(err)
	l := &load{client: connect(), random: string(random)}
	sum := 0.0
	for rank := range *keys {
		sum += math.Pow(float64(rank+1), -exponent)
		l.cumulative = append(l.cumulative, sum)
	}
	l.fill()
	l.measure("50", 64, *warmup/2, 0)
	l.measure("50", 512, *warmup-*warmup/2, 0)
	for _, row := range flag.Args() {
		parts := strings.Split(row, ":")
		callers, err := strconv.Atoi(parts[2])
		check(err)
		latencies := l.measure(parts[1], callers, *settle, *seconds)
		check(json.NewEncoder(os.Stdout).Encode(map[string]any{
			"row": parts[0], "load": parts[1], "keys": *keys, "warmup_s": *warmup, "seconds": *seconds,
			"callers": callers, "ops_per_s": len(latencies) / *seconds,
			"p50_us": latencies[len(latencies)/2], "p99_us": latencies[len(latencies)*99/100],
		}))
	}
}
