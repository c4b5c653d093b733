package main

import (
	"encoding/json"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/lni/dragonboat/v4"
)

const concurrentReads = 512

// killAndRestart replaces this process without closing anything, as kill -9 would. The new one gets the result so far.
func killAndRestart(result map[string]any) {
	text, err := json.Marshal(result)
	check(err)
	program, err := os.Executable()
	check(err)
	check(syscall.Exec(program, append(os.Args, "--result="+string(text)), os.Environ()))
}

// awaitCaughtUp returns once each replica has applied what its shard has committed.
func awaitCaughtUp(hosts []*dragonboat.NodeHost) {
	var running sync.WaitGroup
	slots := make(chan struct{}, concurrentReads)
	for shard := uint64(1); shard <= uint64(*groups); shard++ {
		for _, host := range hosts {
			slots <- struct{}{}
			running.Add(1)
			go func() {
				defer running.Done()
				for !isCaughtUp(host, shard) {
					time.Sleep(50 * time.Millisecond)
				}
				<-slots
			}()
		}
	}
	running.Wait()
}

func isCaughtUp(host *dragonboat.NodeHost, shard uint64) bool {
	state, err := host.ReadIndex(shard, timeout)
	if err != nil {
		return false
	}
	defer state.Release()
	result := <-state.ResultC()
	return result.Completed()
}
