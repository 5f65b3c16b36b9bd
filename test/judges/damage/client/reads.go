package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// query reads the keys that begin with `prefix`, or all keys if that is empty.
type query struct {
	prefix       string
	revision     int64
	serializable bool
}

// keepReading asks for one key or ten. A member that answers with an error has said nothing wrong.
func (j *judge) keepReading(m member) {
	for ; ; time.Sleep(pause) {
		key := keyOf(rand.IntN(keyCount))
		q := query{prefix: key[:len(key)-rand.IntN(2)], serializable: rand.IntN(2) == 0}
		if compacted, acknowledged, _ := j.model.bounds(); rand.IntN(4) == 0 {
			q.revision = compacted + rand.Int64N(acknowledged-compacted) + 1
		}
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
		_ = j.read(ctx, m, q)
		cancel()
	}
}

func (j *judge) read(ctx context.Context, m member, q query) error {
	options := []clientv3.OpOption{clientv3.WithPrefix(), clientv3.WithRev(q.revision)}
	if q.serializable {
		options = append(options, clientv3.WithSerializable())
	}
	_, acknowledged, _ := j.model.bounds()
	answer, err := m.Get(ctx, q.prefix, options...)
	compacted, _, entered := j.model.bounds()
	call := fmt.Sprintf("a read %+v", q)
	switch {
	case errors.Is(err, rpctypes.ErrCompacted) && q.revision >= compacted,
		errors.Is(err, rpctypes.ErrFutureRev) && !q.serializable:
		j.verify(m, call, err.Error())
	case err != nil:
	case answer.Header.Revision > entered, answer.Header.Revision < acknowledged && !q.serializable:
		j.verify(m, call, fmt.Sprintf("got revision %d, want %d to %d", answer.Header.Revision, acknowledged, entered))
	case answer.Count != int64(len(answer.Kvs)):
		j.verify(m, call, fmt.Sprintf("it counts %d keys and returns %d", answer.Count, len(answer.Kvs)))
	case q.revision == 0:
		j.verify(m, call, difference(answer.Kvs, j.model.list(q.prefix, answer.Header.Revision)))
	default:
		j.verify(m, call, difference(answer.Kvs, j.model.list(q.prefix, q.revision)))
	}
	return err
}

func (j *judge) keepWatching(m member) {
	for ; ; time.Sleep(pause) {
		_, acknowledged, _ := j.model.bounds()
		_ = j.watch(context.Background(), m, acknowledged, math.MaxInt64)
	}
}

// watch checks the events of all keys from revision `first` to `last`.
func (j *judge) watch(ctx context.Context, m member, first, last int64) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	next := first
	for answer := range m.Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(first), clientv3.WithPrevKV()) {
		if compacted, _, _ := j.model.bounds(); answer.CompactRevision > compacted {
			j.verify(m, "a watch", fmt.Sprintf("revision %d was never compacted", answer.CompactRevision))
		}
		if answer.Err() != nil {
			return answer.Err()
		}
		for events := answer.Events; len(events) > 0; next++ {
			want := j.model.changes(next)
			count := min(len(events), max(1, len(want)))
			j.verify(m, fmt.Sprintf("a watch of revision %d", next), j.checkEvents(events[:count], want))
			events = events[count:]
		}
		if next > last {
			return nil
		}
	}
	return fmt.Errorf("the watch ended before revision %d", next)
}

func (j *judge) checkEvents(events []*clientv3.Event, want []*mvccpb.KeyValue) string {
	var got []*mvccpb.KeyValue
	for _, event := range events {
		got = append(got, event.Kv)
		before := j.model.get(string(event.Kv.Key), event.Kv.ModRevision-1)
		// etcd leaves out a previous value whose revision is compacted.
		compacted, _, _ := j.model.bounds()
		isLeftOut := event.PrevKv == nil && event.Kv.ModRevision <= compacted
		if problem := difference(listOf(event.PrevKv), listOf(before)); problem != "" && !isLeftOut {
			return "previous value: " + problem
		}
	}
	return difference(got, want)
}

func (j *judge) audit(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, auditTimeout)
	defer cancel()
	compacted, acknowledged, _ := j.model.bounds()
	for _, m := range j.members {
		for _, step := range []func() error{
			func() error { return j.read(ctx, m, query{}) },
			func() error { return j.read(ctx, m, query{revision: compacted}) },
			func() error { return j.watch(ctx, m, compacted+1, acknowledged) },
			func() error { return j.write(ctx, m, 1) },
			func() error { return j.readLeases(ctx, m) },
		} {
			if err := step(); err != nil {
				return fmt.Errorf("%s: %w", m.name, err)
			}
		}
	}
	return nil
}

func (j *judge) readLeases(ctx context.Context, m member) error {
	answer, err := m.Leases(ctx)
	if err != nil {
		return err
	}
	var got []clientv3.LeaseID
	for _, lease := range answer.Leases {
		got = append(got, lease.ID)
	}
	slices.Sort(got)
	if want := slices.Sorted(slices.Values(j.leases)); !slices.Equal(got, want) {
		j.verify(m, "a list of leases", fmt.Sprintf("got %v, want %v", got, want))
	}
	return nil
}
