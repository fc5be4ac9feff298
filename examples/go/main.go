// Shop registers itself, discovers a service, follows a key and leads under a lock.
// docs/build/languages.md explains it.
package main

import (
	"cmp"
	"context"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/consul/api"
)

const (
	lockKey = "shop/leader"
	ttl     = "15s"
	// Time to lead after a renewal. It must be shorter than the session's TTL and its lock delay.
	lease   = 10 * time.Second
	timeout = 5 * time.Second
)

type shop struct {
	consul    *api.Client
	id        string
	port      int
	state     sync.Map
	leadUntil atomic.Pointer[time.Time]
}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: shop PORT")
	}
	port, err := strconv.Atoi(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	listener, err := net.Listen("tcp", fmt.Sprintf(":%d", port))
	if err != nil {
		log.Fatal(err)
	}
	config := api.DefaultConfig()
	// A token from a file may end in a newline.
	config.Token = strings.TrimSpace(config.Token)
	consul, err := api.NewClient(config)
	if err != nil {
		log.Fatal(err)
	}
	s := &shop{consul: consul, id: fmt.Sprintf("shop-%d", port), port: port}
	go func() { log.Fatal(http.Serve(listener, s)) }()

	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	// The election outlives ctx: the lock is released only after the work has stopped.
	election, resign := context.WithCancel(context.Background())
	var tasks sync.WaitGroup
	tasks.Go(func() { s.register(ctx) })
	tasks.Go(func() { s.campaign(election) })
	tasks.Go(func() { watch(ctx, time.Minute, s.readConfig) })
	tasks.Go(func() { watch(ctx, time.Minute, s.readPrices) })

	s.work(ctx)
	resign()
	tasks.Wait()
}

func (s *shop) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	config, _ := s.state.Load("config")
	fmt.Fprint(w, cmp.Or[any](config, "none"))
}

// update stores a value, and prints it if it has changed.
func (s *shop) update(name, value string) {
	value = cmp.Or(value, "none")
	if old, _ := s.state.Swap(name, value); old != value {
		fmt.Println(s.id, name, value)
	}
}

func (s *shop) readConfig(options *api.QueryOptions) (*api.QueryMeta, error) {
	pair, meta, err := s.consul.KV().Get("shop/config", options)
	if err != nil {
		return nil, err
	}
	s.update("config", string(cmp.Or(pair, &api.KVPair{}).Value))
	return meta, nil
}

func (s *shop) readPrices(options *api.QueryOptions) (*api.QueryMeta, error) {
	entries, meta, err := s.consul.Health().Service("prices", "", true, options)
	if err != nil {
		return nil, err
	}
	var addresses []string
	for _, entry := range entries {
		host := cmp.Or(entry.Service.Address, entry.Node.Address)
		addresses = append(addresses, net.JoinHostPort(host, strconv.Itoa(entry.Service.Port)))
	}
	slices.Sort(addresses)
	s.update("prices", strings.Join(addresses, " "))
	return meta, nil
}

// register keeps the instance registered and its check passing until ctx ends.
func (s *shop) register(ctx context.Context) {
	agent := s.consul.Agent()
	service := &api.AgentServiceRegistration{
		ID: s.id, Name: "shop", Port: s.port,
		Check: &api.AgentServiceCheck{TTL: ttl, DeregisterCriticalServiceAfter: "10m"},
	}
	registered := false
	repeat(ctx, 5*time.Second, func() error {
		// A signal does not cancel this: a registration could then overtake the deregistration.
		call, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		if !registered {
			if err := agent.ServiceRegisterOpts(service, api.ServiceRegisterOpts{}.WithContext(call)); err != nil {
				return err
			}
			fmt.Println(s.id, "registered")
		}
		err := agent.UpdateTTLOpts("service:"+s.id, "", api.HealthPassing, new(api.QueryOptions).WithContext(call))
		registered = err == nil
		return err
	})

	call, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if err := agent.ServiceDeregisterOpts(s.id, new(api.QueryOptions).WithContext(call)); err != nil {
		log.Print(err)
		return
	}
	fmt.Println(s.id, "deregistered")
}

// campaign competes for the lock until ctx ends, and extends leadUntil while it holds the lock.
func (s *shop) campaign(ctx context.Context) {
	kv, sessions := s.consul.KV(), s.consul.Session()
	lock := &api.KVPair{Key: lockKey, Value: []byte(s.id), Flags: api.LockFlagValue}
	watch(ctx, 3*time.Second, func(options *api.QueryOptions) (*api.QueryMeta, error) {
		write := new(api.WriteOptions).WithContext(options.Context())
		if lock.Session == "" {
			id, _, err := sessions.Create(&api.SessionEntry{Name: s.id, TTL: ttl}, write)
			if err != nil {
				return nil, err
			}
			lock.Session = id
		}

		deadline := time.Now().Add(lease)
		session, _, err := sessions.Renew(lock.Session, write)
		if err != nil {
			return nil, err
		}
		if session == nil {
			s.leadUntil.Store(nil)
			lock.Session = ""
			return nil, api.ErrSessionExpired
		}

		pair, meta, err := kv.Get(lockKey, options)
		if err != nil {
			return nil, err
		}
		holder := cmp.Or(pair, &api.KVPair{}).Session
		if holder == lock.Session {
			s.leadUntil.Store(&deadline)
			return meta, nil
		}
		s.leadUntil.Store(nil)
		if holder == "" {
			_, _, err = kv.Acquire(lock, write)
		}
		return meta, err
	})

	if lock.Session == "" {
		return
	}
	call, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	write := new(api.WriteOptions).WithContext(call)
	// Without the release, the next leader would wait for the lock delay.
	_, _, err := kv.Release(lock, write)
	if err == nil {
		_, err = sessions.Destroy(lock.Session, write)
	}
	if err != nil {
		log.Print(err)
	}
}

// work does one step per second while this instance leads. A step must take less than 5 seconds.
func (s *shop) work(ctx context.Context) {
	for ctx.Err() == nil {
		if s.leads(ctx) {
			fmt.Println(s.id, "leading")
			for s.leads(ctx) {
				fmt.Println(s.id, "working")
				sleep(ctx, time.Second)
			}
			fmt.Println(s.id, "stopped leading")
		}
		sleep(ctx, 100*time.Millisecond)
	}
}

func (s *shop) leads(ctx context.Context) bool {
	deadline := s.leadUntil.Load()
	return ctx.Err() == nil && deadline != nil && time.Now().Before(*deadline)
}

// watch repeats a blocking query until ctx ends. It starts over after an error, or if the index goes back.
func watch(ctx context.Context, wait time.Duration, query func(*api.QueryOptions) (*api.QueryMeta, error)) {
	var index uint64
	repeat(ctx, 0, func() error {
		// The agent adds up to a sixteenth to the wait.
		call, cancel := context.WithTimeout(ctx, wait+wait/16+timeout)
		defer cancel()
		meta, err := query((&api.QueryOptions{WaitIndex: index, WaitTime: wait}).WithContext(call))
		if err != nil || meta.LastIndex < index {
			index = 0
		} else {
			index = meta.LastIndex
		}
		return err
	})
}

// repeat calls step until ctx ends. After errors, it backs off from 1 to 8 seconds.
func repeat(ctx context.Context, interval time.Duration, step func() error) {
	var backoff time.Duration
	for ctx.Err() == nil {
		if err := step(); err == nil {
			backoff = 0
		} else if ctx.Err() == nil {
			log.Print(err)
			backoff = min(max(2*backoff, time.Second), 8*time.Second)
		}
		sleep(ctx, cmp.Or(backoff, interval))
	}
}

func sleep(ctx context.Context, duration time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(duration):
	}
}
