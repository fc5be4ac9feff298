package main

import (
	"fmt"
	"strconv"

	"github.com/hashicorp/consul/api"
)

const watcherCount = 2000

// watchers starts many blocking queries at once, and writes while they block. Each must see the last write.
func watchers(client *api.Client) {
	kv := client.KV()
	// Connects first. Otherwise each query dials, and on a busy host the client times out its own handshakes.
	_, err := client.Status().Leader()
	must(err)
	seen := make(chan string)
	for range watcherCount {
		go func() {
			for options := (&api.QueryOptions{}); ; {
				pair, meta, err := kv.Get("watched", options)
				must(err)
				if options.WaitIndex == 0 {
					seen <- "started"
				} else if pair != nil {
					seen <- string(pair.Value)
				}
				options.WaitIndex = meta.LastIndex
			}
		}()
	}
	await := func(wanted string) {
		for range watcherCount {
			value := <-seen
			check(value == wanted, "a watcher saw %q instead of %q", value, wanted)
		}
	}
	await("started")
	for round := range 3 {
		for _, key := range []string{"other", "watched"} {
			_, err := kv.Put(&api.KVPair{Key: key, Value: []byte(strconv.Itoa(round))}, nil)
			must(err)
		}
		await(strconv.Itoa(round))
	}
	fmt.Println("PASS")
}
