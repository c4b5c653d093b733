package main

import (
	"bufio"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/lni/dragonboat/v4"
)

// serveFailover runs one host of FailoverBench, and answers the requests that its class HostProcess describes.
// The arguments are the host's zero-based number and the three ports.
func serveFailover(arguments []string) {
	number, err := strconv.Atoi(arguments[0])
	check(err)
	replica := uint64(number + 1)
	members := map[uint64]dragonboat.Target{}
	for i, port := range arguments[1:] {
		members[uint64(i+1)] = "127.0.0.1:" + port
	}
	host := newHost(replica, members[replica])
	startReplicas(host, replica, members)
	leads := func(shard uint64) bool {
		leader, _, known, err := host.GetLeaderID(shard)
		return err == nil && known && leader == replica
	}
	for requests := bufio.NewScanner(os.Stdin); requests.Scan(); {
		var id, shard int64
		_, err := fmt.Sscan(requests.Text(), &id, &shard)
		check(err)
		go func() {
			answer := 0
			if shard == 0 {
				for each := 1; each <= *groups; each++ {
					if leads(uint64(each)) {
						answer++
					}
				}
			} else if shard > 0 && leads(uint64(shard)) && write(host, uint64(shard)) {
				answer = 1
			}
			fmt.Println(id, answer)
		}()
	}
}

func write(host *dragonboat.NodeHost, shard uint64) bool {
	request, err := host.Propose(host.GetNoOPSession(shard), make([]byte, *payload), 5*time.Second)
	if err != nil {
		return false
	}
	result := <-request.ResultC()
	return result.Completed()
}
