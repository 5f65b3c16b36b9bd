// Loads an etcd-compatible cluster through the official client, over mutual TLS, and prints how many requests succeeded.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
)

var (
	endpoints  = flag.String("endpoints", "", "client URLs, separated by commas")
	caFile     = flag.String("cacert", "", "CA of the servers")
	certFile   = flag.String("cert", "", "client certificate")
	keyFile    = flag.String("key", "", "its key")
	load       = flag.String("load", "put", "fill (each key once), put, get, or swap (a get, then a compare-and-swap)")
	inFlight   = flag.Int("in-flight", 1, "concurrent requests")
	duration   = flag.Duration("duration", 3*time.Second, "length of the load, except for fill")
	keyCount   = flag.Int("keys", 20000, "distinct keys")
	valueBytes = flag.Int("value-bytes", 512, "size of each value")
)

func main() {
	flag.Parse()
	tls, err := transport.TLSInfo{TrustedCAFile: *caFile, CertFile: *certFile, KeyFile: *keyFile}.ClientConfig()
	check(err)
	client, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(*endpoints, ","), TLS: tls})
	check(err)
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), *duration+2*time.Minute)
	defer cancel()
	// The handshakes are not counted.
	for range 30 {
		_, err = client.Get(ctx, keyOf(0))
		check(err)
	}

	var requests atomic.Int64
	var workers sync.WaitGroup
	began := time.Now()
	for worker := range *inFlight {
		workers.Go(func() { requests.Add(work(ctx, client, worker, began.Add(*duration))) })
	}
	workers.Wait()
	result := map[string]any{"requests": requests.Load(), "seconds": time.Since(began).Seconds()}
	check(json.NewEncoder(os.Stdout).Encode(result))
}

// work uses keys that no other worker does, so that every compare-and-swap must succeed.
func work(ctx context.Context, client *clientv3.Client, worker int, until time.Time) (requests int64) {
	source := rand.NewChaCha8([32]byte{byte(worker), byte(worker >> 8)})
	random, value := rand.New(source), make([]byte, *valueBytes)
	own := (*keyCount - worker + *inFlight - 1) / *inFlight
	for ; ; requests++ {
		index := random.IntN(own)
		if *load == "fill" {
			index = int(requests)
		}
		if index == own || (*load != "fill" && time.Now().After(until)) {
			return requests
		}
		source.Read(value)
		check(request(ctx, client, keyOf(worker+index**inFlight), string(value)))
	}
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
	return fmt.Sprintf("/registry/pods/namespace-%03d/pod-%08d", index%100, index)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
