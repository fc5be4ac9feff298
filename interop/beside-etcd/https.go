package main

import (
	"crypto/rand"
	"fmt"
	"time"

	"github.com/hashicorp/consul/api"
)

// measureHTTPS sends an application's loads through the default transport, which the CONSUL_* variables configure.
// bench/https.ts provides the keys and services.
func measureHTTPS(duration time.Duration, report func(name string, run func() result)) {
	client, err := api.NewClient(api.DefaultConfig())
	check(err)
	target := kvStore(client)
	load := func(name string, clients int, step func(number int64) error) {
		report(name, func() result { return measure(duration, clients, step) })
	}
	keyOf := func(number int64) string { return fmt.Sprint("app/", number%keyCount) }
	read := func(key string) error {
		_, _, err := client.KV().Get(key, nil)
		return err
	}
	large := make([]byte, 256*1024)
	rand.Read(large)
	check(target.put("app/large", large))
	load("KV reads, 1 client", 1, func(number int64) error { return read(keyOf(number)) })
	load("KV reads, 32 clients", 32, func(number int64) error { return read(keyOf(number)) })
	load("KV reads of 256 KiB, 8 clients", 8, func(int64) error { return read("app/large") })
	load("KV writes, 32 clients", 32, func(number int64) error {
		return target.put(keyOf(number), fmt.Appendf(nil, "%0256d", number))
	})
	load("health queries, 32 clients", 32, func(number int64) error {
		_, _, err := client.Health().Service(fmt.Sprint("s", number%100), "", true, nil)
		return err
	})
	report("a change to 1,000 blocking queries", func() result { return measureFanOut(duration, target, target.poll) })
}
