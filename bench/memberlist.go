// The peer of bench/gossip.ts: one group of HashiCorp's memberlist on loopback, with its defaults for a LAN.
// Prints the seconds until all know all, until the first knows of a death, and from then until all know.
package main

import (
	"fmt"
	"io"
	"os"
	"strconv"
	"time"

	"github.com/hashicorp/memberlist"
)

// Seconds until `wanted` members of the group list `size` members.
func until(since time.Time, group []*memberlist.Memberlist, size, wanted int) float64 {
	for ; ; time.Sleep(5 * time.Millisecond) {
		count := 0
		for _, member := range group {
			if member.NumMembers() == size {
				count++
			}
		}
		if count >= wanted {
			return time.Since(since).Seconds()
		}
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	size := must(strconv.Atoi(os.Args[1]))
	start := time.Now()
	group := make([]*memberlist.Memberlist, size)
	for i := range group {
		config := memberlist.DefaultLANConfig()
		config.Name, config.BindAddr, config.BindPort, config.LogOutput = strconv.Itoa(i), "127.0.0.1", 0, io.Discard
		group[i] = must(memberlist.Create(config))
	}
	for _, member := range group[1:] {
		go func(member *memberlist.Memberlist) { must(member.Join([]string{group[0].LocalNode().Address()})) }(member)
	}
	joined := until(start, group, size, size)

	time.Sleep(2 * time.Second)
	group[size-1].Shutdown()
	noticed := until(time.Now(), group[:size-1], size-1, 1)
	told := until(time.Now(), group[:size-1], size-1, size-1)
	fmt.Printf(`{"joined": %f, "noticed": %f, "told": %f}`, joined, noticed, told)
}
