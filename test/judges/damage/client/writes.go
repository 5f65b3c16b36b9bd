package main

import (
	"context"
	cryptorand "crypto/rand"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	prefix = "/damage/"
	// Every write changes this key and compares its revision, so a write that is repeated takes effect once.
	counterKey = prefix + "counter"
	keyCount   = 400
	// The revisions that a compaction leaves.
	retained     = 30
	leaseSeconds = 86_400
)

var valueSizes = []int{8, 8, 100, 100, 700, 1_500, 6_000}

// write is a transaction that the model has entered.
type write struct {
	revision int64
	changes  []*mvccpb.KeyValue
	// An earlier attempt got no answer, so it may have taken effect.
	isRepeated bool
}

func (j *judge) load(ctx context.Context) error {
	for range 3 {
		lease, err := j.members[0].Grant(ctx, leaseSeconds)
		if err != nil {
			return err
		}
		j.leases = append(j.leases, lease.ID)
	}
	for written := 0; written < 3*retained; {
		if err := j.write(ctx, j.members[0], 12); err == nil {
			written++
		} else if ctx.Err() != nil {
			return err
		}
	}
	go j.keepWriting()
	for _, m := range j.members {
		go j.keepReading(m)
		go j.keepWatching(m)
	}
	return j.compact(ctx)
}

func (j *judge) compact(ctx context.Context) error {
	_, acknowledged, _ := j.model.bounds()
	j.model.raise(&j.model.compacted, acknowledged-retained)
	_, err := j.members[0].Compact(ctx, acknowledged-retained)
	if errors.Is(err, rpctypes.ErrCompacted) {
		return nil
	}
	return err
}

func (j *judge) keepWriting() {
	for ; ; time.Sleep(pause) {
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
		_ = j.write(ctx, j.members[rand.IntN(len(j.members))], 1) // the next call repeats it
		cancel()
	}
}

// write repeats the pending transaction, or else sends a new one that changes `keys` keys.
func (j *judge) write(ctx context.Context, m member, keys int) error {
	select {
	case j.writing <- struct{}{}:
		defer func() { <-j.writing }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if j.pending == nil {
		changes := j.generate(keys)
		j.pending = &write{revision: j.model.enter(changes), changes: changes}
	}
	w := j.pending
	var compares []clientv3.Cmp
	var operations []clientv3.Op
	for _, change := range w.changes {
		key := string(change.Key)
		compares = append(compares, clientv3.Compare(clientv3.ModRevision(key), "=", j.model.get(key, w.revision-1).GetModRevision()))
		if change.Value == nil {
			operations = append(operations, clientv3.OpDelete(key, clientv3.WithPrevKV()))
		} else {
			lease := clientv3.WithLease(clientv3.LeaseID(change.Lease))
			operations = append(operations, clientv3.OpPut(key, string(change.Value), lease, clientv3.WithPrevKV()))
		}
	}
	answer, err := m.Txn(ctx).If(compares...).Then(operations...).Else(clientv3.OpGet(counterKey)).Commit()
	if err != nil {
		w.isRepeated = true
		return err
	}
	j.verify(m, "a compare-and-swap", j.checkWrite(w, answer))
	j.model.raise(&j.model.acknowledged, w.revision)
	j.pending = nil
	return nil
}

func (j *judge) checkWrite(w *write, answer *clientv3.TxnResponse) string {
	if answer.Header.Revision != w.revision {
		return fmt.Sprintf("got revision %d, want %d", answer.Header.Revision, w.revision)
	}
	if !answer.Succeeded && !w.isRepeated {
		return "it failed, though its compares hold"
	}
	if !answer.Succeeded {
		return difference(answer.Responses[0].GetResponseRange().Kvs, listOf(j.model.get(counterKey, w.revision)))
	}
	for i, change := range w.changes {
		got := append(listOf(answer.Responses[i].GetResponsePut().GetPrevKv()), answer.Responses[i].GetResponseDeleteRange().GetPrevKvs()...)
		if problem := difference(got, listOf(j.model.get(string(change.Key), w.revision-1))); problem != "" {
			return "previous value: " + problem
		}
	}
	return ""
}

func (j *judge) generate(keys int) []*mvccpb.KeyValue {
	_, _, entered := j.model.bounds()
	changes := []*mvccpb.KeyValue{{Key: []byte(counterKey), Value: fmt.Append(nil, entered)}}
	for _, number := range rand.Perm(keyCount)[:keys] {
		change := &mvccpb.KeyValue{Key: []byte(keyOf(number))}
		if j.model.get(keyOf(number), entered) == nil || rand.IntN(10) > 0 {
			change.Value = make([]byte, valueSizes[rand.IntN(len(valueSizes))])
			cryptorand.Read(change.Value)
			if rand.IntN(10) == 0 {
				change.Lease = int64(j.leases[rand.IntN(len(j.leases))])
			}
		}
		changes = append(changes, change)
	}
	return changes
}

func keyOf(number int) string {
	return fmt.Sprintf("%skeys/%03d", prefix, number)
}
