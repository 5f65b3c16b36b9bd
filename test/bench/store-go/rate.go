// Puts at a fixed rate. A latency counts from when its put was due, so a stall counts for every put that it delays.
package main

import (
	"context"
	crand "crypto/rand"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// putAtRate returns the latencies of the responses, and of the events. Each member has one watcher, because a follower
// learns of a commit later than the leader. A value begins with the number of its put.
func putAtRate(ctx context.Context, client *clientv3.Client, config clientv3.Config) map[string]any {
	puts := int(*rate * duration.Seconds())
	var watches []clientv3.WatchChan
	for _, endpoint := range config.Endpoints {
		watcher, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, TLS: config.TLS})
		check(err)
		defer watcher.Close()
		watch := watcher.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCreatedNotify())
		created := <-watch
		check(created.Err())
		watches = append(watches, watch)
	}

	began := time.Now()
	due := func(put int) time.Time { return began.Add(time.Duration(float64(put) / *rate * float64(time.Second))) }
	responses := make([]time.Duration, puts)
	events := make([][]time.Duration, len(watches))
	var pending sync.WaitGroup
	for i, watch := range watches {
		pending.Go(func() { events[i] = receive(watch, puts, due) })
	}
	for put := range puts {
		value := make([]byte, *valueBytes)
		crand.Read(value)
		binary.BigEndian.PutUint64(value, uint64(put))
		sleepUntil(due(put))
		pending.Go(func() {
			_, err := client.Put(ctx, keyOf(rand.IntN(*keyCount)), string(value))
			check(err)
			responses[put] = time.Since(due(put))
		})
	}
	pending.Wait()
	return map[string]any{"requests": puts, "putMs": percentiles(responses), "watchMs": percentiles(slices.Concat(events...))}
}

// receive returns the delay of each put's event.
func receive(watch clientv3.WatchChan, puts int, due func(put int) time.Time) (delays []time.Duration) {
	for response := range watch {
		check(response.Err())
		for _, event := range response.Events {
			delays = append(delays, time.Since(due(int(binary.BigEndian.Uint64(event.Kv.Value)))))
		}
		if len(delays) == puts {
			return delays
		}
	}
	check(fmt.Errorf("the watch ended after %d of %d events", len(delays), puts))
	return nil
}

// sleepUntil does not use time.Sleep, which wakes up to a millisecond late. That would be added to every latency.
func sleepUntil(due time.Time) {
	for time.Until(due) > 0 {
		left := syscall.NsecToTimespec(int64(time.Until(due)))
		_ = syscall.Nanosleep(&left, nil) // after a signal, the loop sleeps again
	}
}

func percentiles(latencies []time.Duration) map[string]float64 {
	slices.Sort(latencies)
	ms := func(percent int) float64 { return latencies[(len(latencies)*percent+99)/100-1].Seconds() * 1000 }
	return map[string]float64{"p50": ms(50), "p99": ms(99), "max": ms(100)}
}
