package main

import (
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/lni/dragonboat/v4"
)

const timeout = 10 * time.Second

type request struct {
	state *dragonboat.RequestState
	began time.Time
}

// A shardLoad keeps a window of requests outstanding on one shard. One goroutine waits for the oldest request,
// which is faster than a goroutine for each.
type shardLoad struct {
	host      *dragonboat.NodeHost
	shard     uint64
	latencies *hdrhistogram.Histogram
	errors    int
}

func newHistogram() *hdrhistogram.Histogram {
	return hdrhistogram.New(1, time.Minute.Microseconds(), 3)
}

func (load *shardLoad) run(measuring, stopped *atomic.Bool) {
	session, command := load.host.GetNoOPSession(load.shard), make([]byte, *payload)
	requests := make([]request, *window)
	for i := 0; !stopped.Load(); i = (i + 1) % len(requests) {
		oldest := &requests[i]
		if !oldest.began.IsZero() {
			succeeded := oldest.state != nil && load.await(oldest.state)
			if measuring.Load() && succeeded {
				check(load.latencies.RecordValue(time.Since(oldest.began).Microseconds() + 1))
			} else if measuring.Load() {
				load.errors++
			}
		}
		var err error
		oldest.began = time.Now()
		if *workload == "read" {
			oldest.state, err = load.host.ReadIndex(load.shard, timeout)
		} else {
			oldest.state, err = load.host.Propose(session, command, timeout)
		}
		if err != nil {
			oldest.state = nil
			time.Sleep(time.Millisecond)
		}
	}
}

func (load *shardLoad) await(state *dragonboat.RequestState) bool {
	defer state.Release()
	if *workload != "read" {
		result := <-state.AppliedC()
		return result.Completed()
	}
	if result := <-state.ResultC(); !result.Completed() {
		return false
	}
	_, err := load.host.ReadLocalNode(state, nil)
	return err == nil
}

func cpuSeconds() float64 {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano()).Seconds()
}

// measure waits for the warm-up, and then sets the flag during the measurement. It returns seconds of time and of CPU.
func measure(measuring *atomic.Bool) (elapsed, cpu float64) {
	time.Sleep(time.Duration(*warmup) * time.Second)
	began, cpuBefore := time.Now(), cpuSeconds()
	measuring.Store(true)
	time.Sleep(time.Duration(*seconds) * time.Second)
	measuring.Store(false)
	return time.Since(began).Seconds(), cpuSeconds() - cpuBefore
}

func runLoad(leaders map[uint64]*dragonboat.NodeHost, result map[string]any) {
	var measuring, stopped atomic.Bool
	var running sync.WaitGroup
	var loads []*shardLoad
	for shard, host := range leaders {
		load := &shardLoad{host: host, shard: shard, latencies: newHistogram()}
		loads = append(loads, load)
		running.Add(1)
		go func() {
			defer running.Done()
			load.run(&measuring, &stopped)
		}()
	}
	elapsed, cpu := measure(&measuring)
	stopped.Store(true)
	running.Wait()

	latencies, errors := newHistogram(), 0
	for _, load := range loads {
		latencies.Merge(load.latencies)
		errors += load.errors
	}
	operations := float64(latencies.TotalCount())
	result["ops_per_s"], result["errors"] = operations/elapsed, errors
	result["p50_us"], result["p99_us"] = latencies.ValueAtQuantile(50), latencies.ValueAtQuantile(99)
	result["cpu_us_per_op"] = cpu * 1e6 / max(1, operations)
}
