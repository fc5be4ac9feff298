// Sends the same KV loads through the Go client of Consul or of etcd, and prints a line for each: its name, its rate and
// the CPU times of cpuMicros per step, separated by tabs.
//
//	beside-etcd consul|etcd HOST:PORT SECONDS PATTERN
//
// bench/beside-etcd.ts starts the clusters and compares the rates.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/consul/api"
	etcd "go.etcd.io/etcd/client/v3"
)

const (
	keyCount     = 1000
	watcherCount = 1000
)

// A watcher calls notify once when it is in place, and then for each change of the key.
type watcher func(ctx context.Context, key string, notify func())

type store struct {
	put          func(key string, value []byte) error
	get          func(key string) error
	poll, stream watcher
	// Like poll, but never shares a connection.
	separate watcher
	mutex    func() mutex
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func kvStore(client *api.Client) store {
	kv := client.KV()
	return store{
		put: func(key string, value []byte) error {
			_, err := kv.Put(&api.KVPair{Key: key, Value: value}, nil)
			return err
		},
		get: func(key string) error {
			_, _, err := kv.Get(key, &api.QueryOptions{RequireConsistent: true})
			return err
		},
		poll: func(ctx context.Context, key string, notify func()) {
			options := (&api.QueryOptions{}).WithContext(ctx)
			for {
				_, meta, err := kv.Get(key, options)
				if ctx.Err() != nil {
					return
				}
				check(err)
				options.WaitIndex = meta.LastIndex
				notify()
			}
		},
	}
}

func consulStore(address string) store {
	transport := &http.Transport{MaxIdleConnsPerHost: 2 * watcherCount}
	client, err := api.NewClient(&api.Config{Address: address, Transport: transport})
	check(err)
	target := kvStore(client)
	target.separate = target.poll
	target.mutex = func() mutex { return queuedMutex(client, transport, address) }
	target.stream = func(ctx context.Context, key string, notify func()) {
		request, err := http.NewRequestWithContext(ctx, "GET", "http://"+address+"/v1/stream?topic=key:"+key, nil)
		check(err)
		response, err := transport.RoundTrip(request)
		check(err)
		defer response.Body.Close()
		for lines := bufio.NewScanner(response.Body); lines.Scan(); {
			if strings.HasPrefix(lines.Text(), "data:") && strings.Contains(lines.Text(), `"Value"`) {
				notify()
			}
		}
	}
	return target
}

func dialEtcd(address string) *etcd.Client {
	client, err := etcd.New(etcd.Config{Endpoints: []string{address}})
	check(err)
	return client
}

func etcdWatcher(client *etcd.Client) watcher {
	return func(ctx context.Context, key string, notify func()) {
		for response := range client.Watch(ctx, key, etcd.WithCreatedNotify()) {
			for range max(1, len(response.Events)) {
				if response.Err() == nil {
					notify()
				}
			}
		}
	}
}

func etcdStore(address string) store {
	client := dialEtcd(address)
	return store{
		put: func(key string, value []byte) error {
			_, err := client.Put(context.Background(), key, string(value))
			return err
		},
		get: func(key string) error {
			_, err := client.Get(context.Background(), key)
			return err
		},
		poll:   etcdWatcher(client),
		stream: etcdWatcher(client),
		separate: func(ctx context.Context, key string, notify func()) {
			own := dialEtcd(address)
			defer own.Close()
			etcdWatcher(own)(ctx, key, notify)
		},
		mutex: func() mutex { return etcdMutex(client) },
	}
}

type result struct {
	rate             float64
	cpuMicrosPerStep []float64
}

// measure returns the steps per second of all clients together.
func measure(duration time.Duration, clients int, step func(number int64) error) result {
	before := cpuMicros()
	var count atomic.Int64
	var running sync.WaitGroup
	start := time.Now()
	for range clients {
		running.Go(func() {
			for time.Since(start) < duration {
				check(step(count.Add(1)))
			}
		})
	}
	running.Wait()
	steps := float64(count.Load())
	measured := result{rate: steps / time.Since(start).Seconds()}
	for at, after := range cpuMicros() {
		measured.cpuMicrosPerStep = append(measured.cpuMicrosPerStep, (after-before[at])/steps)
	}
	return measured
}

// measureFanOut returns the changes per second, each of which must reach all watchers before the next.
func measureFanOut(duration time.Duration, target store, watch watcher) result {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	notified := make(chan struct{}, watcherCount)
	await := func() {
		for range watcherCount {
			<-notified
		}
	}
	check(target.put("app/watched", []byte("first")))
	for range watcherCount {
		go watch(ctx, "app/watched", func() { notified <- struct{}{} })
	}
	await()
	return measure(duration, 1, func(number int64) error {
		defer await()
		return target.put("app/watched", strconv.AppendInt(nil, number, 10))
	})
}

func main() {
	duration, err := time.ParseDuration(os.Args[3] + "s")
	check(err)
	report := func(name string, run func() result) {
		if regexp.MustCompile(os.Args[4]).MatchString(name) {
			measured := run()
			fmt.Printf("%s\t%f", name, measured.rate)
			for _, micros := range measured.cpuMicrosPerStep {
				fmt.Printf("\t%f", micros)
			}
			fmt.Println()
		}
	}
	target := map[string]func(string) store{"consul": consulStore, "etcd": etcdStore}[os.Args[1]](os.Args[2])
	keyOf := func(number int64) string { return fmt.Sprint("keys/", number%keyCount) }
	write := func(number int64) error { return target.put(keyOf(number), fmt.Appendf(nil, "%0256d", number)) }
	read := func(number int64) error { return target.get(keyOf(number)) }
	report("writes, 64 clients", func() result { return measure(duration, 64, write) })
	report("linearizable reads, 64 clients", func() result { return measure(duration, 64, read) })
	report("lock handovers, 32 contenders", func() result {
		rate, spread := measureLock(duration, target.mutex)
		fmt.Printf("spread\t%f\n", spread)
		return result{rate: rate}
	})
	report("a change to 1,000 long polls, on 1,000 connections against etcd's one", func() result { return measureFanOut(duration, target, target.poll) })
	report("a change to 1,000 streams, on 1,000 connections against etcd's one", func() result { return measureFanOut(duration, target, target.stream) })
	report("a change to 1,000 long polls, on a connection each", func() result { return measureFanOut(duration, target, target.separate) })
	if os.Args[1] == "etcd" {
		report("a change to 1,000 watchers of the own client", func() result { return measureFanOut(duration, target, target.stream) })
	}
}
