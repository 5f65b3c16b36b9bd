// Loads an etcd-compatible cluster through the official client, over mutual TLS, and prints how many requests succeeded.
package main

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
)

var (
	endpoints  = flag.String("endpoints", "", "client URLs, separated by commas")
	caFile     = flag.String("cacert", "", "CA of the servers")
	certFile   = flag.String("cert", "", "client certificate")
	keyFile    = flag.String("key", "", "its key")
	load       = flag.String("load", "put", "fill (each key once), put, get, swap (a get, then a compare-and-swap), or page")
	inFlight   = flag.Int("in-flight", 1, "concurrent requests")
	rate       = flag.Float64("rate", 0, "if set, puts per second, which are sent on schedule however many are in flight")
	duration   = flag.Duration("duration", 3*time.Second, "length of the load, except for fill")
	count      = flag.Int("requests", 0, "if set, the load ends after this many requests instead")
	keyCount   = flag.Int("keys", 20000, "distinct keys")
	valueBytes = flag.Int("value-bytes", 512, "size of each value")
	objects    = flag.Bool("objects", false, "values are JSON objects in which 16 characters change, instead of random bytes")
)

const (
	prefix   = "/registry/pods/"
	pageKeys = 500
)

func main() {
	flag.Parse()
	tls, err := transport.TLSInfo{TrustedCAFile: *caFile, CertFile: *certFile, KeyFile: *keyFile}.ClientConfig()
	check(err)
	config := clientv3.Config{Endpoints: strings.Split(*endpoints, ","), TLS: tls}
	client, err := clientv3.New(config)
	check(err)
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), *duration+2*time.Minute)
	defer cancel()
	// The handshakes are not counted.
	for range 30 {
		_, err = client.Get(ctx, keyOf(0))
		check(err)
	}

	var result map[string]any
	began, cpuBefore := time.Now(), cpuSeconds()
	if *rate > 0 {
		result = putAtRate(ctx, client, config)
	} else {
		result = keepInFlight(ctx, client, began.Add(*duration))
	}
	result["seconds"] = time.Since(began).Seconds()
	result["cpuSeconds"] = cpuSeconds() - cpuBefore
	check(json.NewEncoder(os.Stdout).Encode(result))
}

// keepInFlight sends a worker's next request as soon as its last one is answered.
func keepInFlight(ctx context.Context, client *clientv3.Client, until time.Time) map[string]any {
	var requests atomic.Int64
	var workers sync.WaitGroup
	for worker := range *inFlight {
		workers.Go(func() { requests.Add(work(ctx, client, worker, until)) })
	}
	workers.Wait()
	return map[string]any{"requests": requests.Load()}
}

// work uses keys that no other worker does, so that every compare-and-swap must succeed.
func work(ctx context.Context, client *clientv3.Client, worker int, until time.Time) (requests int64) {
	// No run repeats the requests of another, which a server could have cached.
	seed := [32]byte{byte(worker), byte(worker >> 8)}
	binary.LittleEndian.PutUint64(seed[8:], rand.Uint64())
	source := rand.NewChaCha8(seed)
	random, value := rand.New(source), make([]byte, *valueBytes)
	own := (*keyCount - worker + *inFlight - 1) / *inFlight
	if *objects {
		writeObject(value)
	}
	for ; !isDone(requests, own, until); requests++ {
		index := random.IntN(own)
		if *load == "fill" {
			index = int(requests)
		}
		key := keyOf(worker + index**inFlight)
		switch {
		case *load == "page":
			check(page(ctx, client, random))
			continue
		case *objects:
			copy(value[len(`{"name":"`):], key)
			copy(value[len(value)/2:], fmt.Sprintf("%016x", random.Uint64()))
		default:
			source.Read(value)
		}
		check(request(ctx, client, key, string(value)))
	}
	return requests
}

func isDone(requests int64, ownKeys int, until time.Time) bool {
	switch {
	case *load == "fill":
		return requests == int64(ownKeys)
	case *count > 0:
		return requests == int64(*count / *inFlight)
	default:
		return time.Now().After(until)
	}
}

// writeObject fills the value with JSON text, leaving room for the object's name.
func writeObject(value []byte) {
	text := fmt.Appendf(nil, `{"name":"%*s","env":[`, len(keyOf(0)), "")
	for i := 0; len(text) < len(value); i++ {
		text = fmt.Appendf(text, `{"name":"SETTING_%d","value":"%x"},`, i, uint32(i)*2654435761)
	}
	copy(value, text)
}

// page reads as kube-apiserver continues a list: from some key to the end of the prefix, with a limit.
func page(ctx context.Context, client *clientv3.Client, random *rand.Rand) error {
	// The last namespaces are left out, so that every page is full.
	first := keyOf(random.IntN(*keyCount/100)*100 + random.IntN(90))
	read, err := client.Get(ctx, first, clientv3.WithRange(clientv3.GetPrefixRangeEnd(prefix)), clientv3.WithLimit(pageKeys))
	if err == nil && len(read.Kvs) != pageKeys {
		return fmt.Errorf("the page from %s has %d keys", first, len(read.Kvs))
	}
	return err
}

func request(ctx context.Context, client *clientv3.Client, key, value string) error {
	if *load == "fill" || *load == "put" {
		_, err := client.Put(ctx, key, value)
		return err
	}
	read, err := client.Get(ctx, key)
	if err != nil {
		return err
	}
	if len(read.Kvs) != 1 {
		return fmt.Errorf("%s is missing", key)
	}
	if *load == "get" {
		return nil
	}
	unchanged := clientv3.Compare(clientv3.ModRevision(key), "=", read.Kvs[0].ModRevision)
	swapped, err := client.Txn(ctx).If(unchanged).Then(clientv3.OpPut(key, value)).Commit()
	if err == nil && !swapped.Succeeded {
		return fmt.Errorf("the read of %s was stale", key)
	}
	return err
}

func keyOf(index int) string {
	return fmt.Sprintf("%snamespace-%03d/pod-%08d", prefix, index%100, index)
}

func cpuSeconds() float64 {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano()).Seconds()
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
