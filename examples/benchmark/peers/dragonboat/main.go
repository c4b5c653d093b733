// Command dragonboat runs a workload of the benchmark on three dragonboat hosts in one process, and prints one JSON line.
// Every host has all shards and syncs its log. Snapshots and compaction are off.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/logger"
	"github.com/lni/dragonboat/v4/plugin/tan"
	"github.com/lni/dragonboat/v4/statemachine"
)

const (
	replicas  = 3
	firstPort = 17300
	// On two cores, four workers and log partitions are about twice as fast as the default of 16.
	workers = 4
)

var (
	workload  = flag.String("workload", "write", "write, read, idle, or failover for one host of that benchmark")
	store     = flag.String("store", "pebble", "the log store: pebble or tan")
	groups    = flag.Int("groups", 48, "shards")
	payload   = flag.Int("payload", 16, "bytes of a proposal")
	window    = flag.Int("window", 64, "outstanding requests for each shard")
	warmup    = flag.Int("warmup", 5, "seconds before the measurement")
	seconds   = flag.Int("seconds", 10, "seconds of measurement")
	onDisk    = flag.Bool("on-disk", false, "keep the states in one Pebble database for each host")
	restart   = flag.Bool("restart", false, "after the load, kill all hosts and time their restart")
	earlier   = flag.String("result", "", "set by a restart: the result of the load")
	tick      = flag.Uint64("tick", 0, "milliseconds of a tick; 0 chooses by the number of shards")
	directory = flag.String("dir", "", "an empty data directory on the disk to measure")
)

type counter struct{ applied atomic.Uint64 }

func (c *counter) Update(entries []statemachine.Entry) ([]statemachine.Entry, error) {
	for i := range entries {
		entries[i].Result = statemachine.Result{Value: c.applied.Add(1)}
	}
	return entries, nil
}

func (c *counter) Lookup(any) (any, error)       { return c.applied.Load(), nil }
func (c *counter) PrepareSnapshot() (any, error) { return c.applied.Load(), nil }
func (c *counter) Close() error                  { return nil }

func (c *counter) SaveSnapshot(view any, out io.Writer, _ statemachine.ISnapshotFileCollection, _ <-chan struct{}) error {
	_, err := fmt.Fprint(out, view)
	return err
}

func (c *counter) RecoverFromSnapshot(in io.Reader, _ []statemachine.SnapshotFile, _ <-chan struct{}) error {
	var applied uint64
	_, err := fmt.Fscan(in, &applied)
	c.applied.Store(applied)
	return err
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// tickMs is longer with many shards, whose ticks would otherwise take all the CPU time.
func tickMs() uint64 {
	switch {
	case *tick > 0:
		return *tick
	case *workload == "idle":
		return 50
	case *workload == "failover" && *groups >= 500:
		return 100 // the longest tick that allows an election timeout of 1 s
	case *groups >= 5000:
		return 1000
	case *groups >= 2000:
		return 200
	case *groups >= 500:
		return 50
	}
	return 5
}

func newHost(replica uint64, address string) *dragonboat.NodeHost {
	settings := config.NodeHostConfig{
		NodeHostDir:    filepath.Join(*directory, fmt.Sprint(replica)),
		RTTMillisecond: tickMs(),
		RaftAddress:    address,
	}
	settings.Expert.Engine = config.EngineConfig{
		ExecShards: workers, CommitShards: workers, ApplyShards: workers, SnapshotShards: 8, CloseShards: 4,
	}
	settings.Expert.LogDB = config.GetDefaultLogDBConfig()
	if *workload == "idle" {
		settings.Expert.LogDB = config.GetTinyMemLogDBConfig()
	}
	settings.Expert.LogDB.Shards = workers
	if *store == "tan" {
		settings.Expert.LogDBFactory = tan.Factory
	}
	host, err := dragonboat.NewNodeHost(settings)
	check(err)
	return host
}

func startHosts() []*dragonboat.NodeHost {
	members := map[uint64]dragonboat.Target{}
	var hosts []*dragonboat.NodeHost
	for replica := uint64(1); replica <= replicas; replica++ {
		members[replica] = fmt.Sprintf("127.0.0.1:%d", firstPort+replica)
		hosts = append(hosts, newHost(replica, members[replica]))
	}
	var running sync.WaitGroup
	for i, host := range hosts {
		running.Add(1)
		go func() {
			defer running.Done()
			startReplicas(host, uint64(i+1), members)
		}()
	}
	running.Wait()
	return hosts
}

// startReplicas sets an election timeout of 1 s, or of ten ticks if that is longer.
func startReplicas(host *dragonboat.NodeHost, replica uint64, members map[uint64]dragonboat.Target) {
	newCounter := func(uint64, uint64) statemachine.IConcurrentStateMachine { return &counter{} }
	start := func(settings config.Config) error {
		return host.StartConcurrentReplica(members, false, newCounter, settings)
	}
	if *onDisk {
		db := openRows(filepath.Join(*directory, fmt.Sprint("state-", replica)))
		newRows := func(shard, _ uint64) statemachine.IOnDiskStateMachine { return &rows{db, shard} }
		start = func(settings config.Config) error { return host.StartOnDiskReplica(members, false, newRows, settings) }
	}
	election := max(10, 1000/tickMs())
	for shard := 1; shard <= *groups; shard++ {
		check(start(config.Config{
			ShardID: uint64(shard), ReplicaID: replica, CheckQuorum: true, ElectionRTT: election, HeartbeatRTT: election / 10,
		}))
	}
}

// awaitLeader returns the replica id of the shard's leader, once the host knows one.
func awaitLeader(host *dragonboat.NodeHost, shard uint64) uint64 {
	for {
		if leader, _, known, err := host.GetLeaderID(shard); err == nil && known {
			return leader
		}
		time.Sleep(time.Millisecond)
	}
}

// spreadLeaders moves the leaders to the hosts in turn, and returns the leader's host of each shard.
func spreadLeaders(hosts []*dragonboat.NodeHost) map[uint64]*dragonboat.NodeHost {
	leaders := map[uint64]*dragonboat.NodeHost{}
	for shard := uint64(1); shard <= uint64(*groups); shard++ {
		wanted := shard%replicas + 1
		leader := awaitLeader(hosts[wanted-1], shard)
		// Random elections spread many leaders evenly enough.
		for attempt := 0; *groups < 500 && leader != wanted && attempt < 200; attempt++ {
			_ = hosts[leader-1].RequestLeaderTransfer(shard, wanted) // the next attempt repeats a failed request
			time.Sleep(5 * time.Millisecond)
			leader = awaitLeader(hosts[wanted-1], shard)
		}
		leaders[shard] = hosts[leader-1]
	}
	return leaders
}

func main() {
	flag.Parse()
	if *directory == "" {
		log.Fatal("-dir is required")
	}
	for _, name := range []string{"raft", "rsm", "transport", "dragonboat", "logdb", "grpc", "tan", "config", "settings",
		"raftpb", "pebblekv", "registry", "server", "gossip", "utils"} {
		logger.GetLogger(name).SetLevel(logger.CRITICAL)
	}
	if *workload == "failover" {
		serveFailover(flag.Args())
		return
	}
	began := time.Now()
	hosts := startHosts()
	if *earlier != "" {
		var result map[string]any
		check(json.Unmarshal([]byte(*earlier), &result))
		awaitCaughtUp(hosts)
		result["restart_s"] = time.Since(began).Seconds()
		check(json.NewEncoder(os.Stdout).Encode(result))
		return
	}
	for shard := 1; shard <= *groups; shard++ {
		awaitLeader(hosts[0], uint64(shard))
	}
	result := map[string]any{
		"workload": *workload, "groups": *groups, "payload": *payload, "window": *window, "warmup_s": *warmup,
		"go": runtime.Version(), "all_leaders_ms": time.Since(began).Milliseconds(), "tick_ms": tickMs(),
	}
	if *workload == "idle" {
		elapsed, cpu := measure(&atomic.Bool{})
		result["cpu_pct_of_one_core"] = 100 * cpu / elapsed
	} else {
		runLoad(spreadLeaders(hosts), result)
	}
	runtime.GC()
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	result["heap_kb_per_group_replica"] = float64(memory.HeapAlloc) / 1024 / float64(*groups) / replicas
	if *restart {
		killAndRestart(result)
	}
	check(json.NewEncoder(os.Stdout).Encode(result))
}
