package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/consul/api"
	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	contenderCount = 32
	lockKey        = "contended"
)

// A mutex belongs to one contender, and has its own session.
type mutex struct{ lock, unlock, close func() }

// queuedMutex uses plain HTTP, because Consul's client has no parameter for the queue.
func queuedMutex(client *api.Client, transport *http.Transport, address string) mutex {
	session, _, err := client.Session().Create(&api.SessionEntry{TTL: "10m"}, nil)
	check(err)
	put := func(query string) {
		url := fmt.Sprintf("http://%s/v1/kv/%s?flags=%d&%s", address, lockKey, api.LockFlagValue, query)
		request, err := http.NewRequest("PUT", url, nil)
		check(err)
		response, err := transport.RoundTrip(request)
		check(err)
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		check(err)
		if strings.TrimSpace(string(body)) != "true" {
			log.Fatalf("%s: %s", query, body)
		}
	}
	return mutex{
		lock:   func() { put("queue=60s&acquire=" + session) },
		unlock: func() { put("release=" + session) },
		close: func() {
			_, err := client.Session().Destroy(session, nil)
			check(err)
		},
	}
}

func etcdMutex(client *etcd.Client) mutex {
	session, err := concurrency.NewSession(client)
	check(err)
	lock := concurrency.NewMutex(session, lockKey)
	return mutex{
		lock:   func() { check(lock.Lock(context.Background())) },
		unlock: func() { check(lock.Unlock(context.Background())) },
		close:  func() { check(session.Close()) },
	}
}

// measureLock returns the handovers per second, and the most acquisitions of a contender divided by the fewest.
func measureLock(duration time.Duration, open func() mutex) (rate, spread float64) {
	mutexes := make([]mutex, contenderCount)
	for at := range mutexes {
		mutexes[at] = open()
		defer mutexes[at].close()
	}
	counts := make([]int, contenderCount)
	var total atomic.Int64
	var running sync.WaitGroup
	start := time.Now()
	for at, contender := range mutexes {
		running.Go(func() {
			for time.Since(start) < duration {
				contender.lock()
				counts[at]++
				total.Add(1)
				contender.unlock()
			}
		})
	}
	running.Wait()
	return float64(total.Load()) / time.Since(start).Seconds(), float64(slices.Max(counts)) / float64(slices.Min(counts))
}
