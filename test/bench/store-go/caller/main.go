// Calls a store through the official client, with its default settings, until standard input closes. It then prints
// every call as JSON. The arguments are the members' endpoints. A second client knows only the first of them.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"strconv"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"
)

const (
	callInterval = 5 * time.Millisecond
	// The second client reads once in this many calls.
	soleEvery    = 20
	callTimeout  = 5 * time.Second
	watchStreams = 6
	prefix       = "go-client/"
	keyCount     = 100
)

// Times are Unix milliseconds.
type call struct {
	Kind    string  `json:"kind"`
	BeganMs float64 `json:"beganMs"`
	EndedMs float64 `json:"endedMs"`
	Error   string  `json:"error,omitempty"`
	// For a write: when the last of the watches got it. 0 if one never did.
	WatchedMs float64 `json:"watchedMs"`
	watchedBy [watchStreams]bool
}

var (
	mutex sync.Mutex
	calls []*call
)

func main() {
	all, sole := connect(os.Args[1:]), connect(os.Args[1:2])
	for stream := range watchStreams {
		watch(all, stream)
	}
	stop := make(chan struct{})
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		close(stop)
	}()
	fmt.Println("ready")

	var pending sync.WaitGroup
	ticks := time.Tick(callInterval)
	for turn := 0; ; turn++ {
		select {
		case <-ticks:
		case <-stop:
			pending.Wait()
			time.Sleep(time.Second) // for the last events
			mutex.Lock()
			check(json.NewEncoder(os.Stdout).Encode(calls))
			return
		}
		key := prefix + strconv.Itoa(turn/2%keyCount)
		pending.Go(func() { request(all, []string{"put", "get", "txn", "get"}[turn%4], key) })
		if turn%soleEvery == 0 {
			pending.Go(func() { request(sole, "sole", key) })
		}
	}
}

func connect(endpoints []string) *clientv3.Client {
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints})
	check(err)
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	// Gives it time to connect to every endpoint.
	for range 30 {
		_, err = client.Get(ctx, prefix)
		check(err)
	}
	return client
}

// request writes the number of its call as the value.
func request(client *clientv3.Client, kind, key string) {
	this := &call{Kind: kind, BeganMs: nowMs()}
	mutex.Lock()
	value := strconv.Itoa(len(calls))
	calls = append(calls, this)
	mutex.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	var err error
	switch kind {
	case "put":
		_, err = client.Put(ctx, key, value)
	case "txn":
		_, err = client.Txn(ctx).Then(clientv3.OpPut(key, value)).Commit()
	case "get":
		_, err = client.Get(ctx, key)
	case "sole":
		_, err = client.Get(ctx, key, clientv3.WithSerializable())
	}
	this.EndedMs = nowMs()
	if err != nil {
		this.Error = err.Error()
	}
}

// watch opens a stream of its own, so the streams spread over the members. Every other one requires a leader.
func watch(client *clientv3.Client, stream int) {
	ctx := metadata.AppendToOutgoingContext(context.Background(), "stream", strconv.Itoa(stream))
	if stream%2 == 1 {
		ctx = clientv3.WithRequireLeader(ctx)
	}
	responses := client.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	created := <-responses
	check(created.Err())
	go func() {
		for response := range responses {
			check(response.Err())
			for _, event := range response.Events {
				number, err := strconv.Atoi(string(event.Kv.Value))
				check(err)
				watched(number, stream)
			}
		}
	}()
}

func watched(number, stream int) {
	mutex.Lock()
	defer mutex.Unlock()
	write := calls[number]
	if write.watchedBy[stream] {
		log.Fatalf("write %d took effect twice, or watch %d repeated it", number, stream)
	}
	write.watchedBy[stream] = true
	for _, has := range write.watchedBy {
		if !has {
			return
		}
	}
	write.WatchedMs = nowMs()
}

func nowMs() float64 {
	return float64(time.Now().UnixMicro()) / 1000
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
