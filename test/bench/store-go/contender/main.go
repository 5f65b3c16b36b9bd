// The Go side of test/e2e/lock-handovers.test.ts. It takes a lock again and again with etcd's concurrency package. While it
// holds the lock, it writes its fencing token. It also writes with the guard of its previous turn, which must fail.
// It lives in this module to share the benchmark's version of etcd's client.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// The arguments are the store's endpoints. The program runs until its standard input ends.
func main() {
	client, err := clientv3.New(clientv3.Config{Endpoints: os.Args[1:]})
	if err != nil {
		log.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		stop()
	}()
	c := contender{client: client}
	for ctx.Err() == nil {
		if err := c.takeTurn(ctx); err != nil {
			log.Print(err)
			time.Sleep(50 * time.Millisecond)
		}
	}
}

type contender struct {
	client   *clientv3.Client
	oldGuard *clientv3.Cmp
}

func (c *contender) takeTurn(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	session, err := concurrency.NewSession(c.client, concurrency.WithTTL(5))
	if err != nil {
		return err
	}
	defer session.Close()
	mutex := concurrency.NewMutex(session, "lock")
	if err := mutex.Lock(ctx); err != nil {
		return err
	}
	if c.oldGuard != nil {
		if _, err := c.client.Txn(ctx).If(*c.oldGuard).Then(clientv3.OpPut("stale", "go")).Commit(); err != nil {
			return err
		}
	}
	guard := mutex.IsOwner()
	c.oldGuard = &guard
	own, err := c.client.Get(ctx, mutex.Key())
	if err != nil || len(own.Kvs) == 0 {
		return err
	}
	holder := fmt.Sprintf("go %d", own.Kvs[0].CreateRevision)
	if _, err := c.client.Txn(ctx).If(guard).Then(clientv3.OpPut("holder", holder)).Commit(); err != nil {
		return err
	}
	return mutex.Unlock(ctx)
}
