package main

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
	"sync"

	"go.etcd.io/etcd/api/v3/mvccpb"
)

// model is what the store must hold at each revision. It is computed from the requests alone: there is one write at a time,
// each takes effect exactly once, and so the Nth one makes revision N+1. A write is entered before it is sent.
type model struct {
	mutex sync.Mutex
	// The changes of each key, oldest first. A deletion has version 0.
	keys map[string][]*mvccpb.KeyValue
	// The changes of each revision, from revision 2 on.
	revisions [][]*mvccpb.KeyValue
	// The highest revision that was acknowledged, and that a compaction was requested for.
	acknowledged, compacted int64
}

// enter adds the next revision, and fills in the revisions and versions of its changes. A nil value deletes the key.
func (m *model) enter(changes []*mvccpb.KeyValue) (revision int64) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if m.keys == nil {
		m.keys = map[string][]*mvccpb.KeyValue{}
	}
	revision = int64(len(m.revisions)) + 2
	for _, change := range changes {
		key := string(change.Key)
		change.ModRevision = revision
		if before := liveAt(m.keys[key], revision); change.Value != nil && before != nil {
			change.CreateRevision, change.Version = before.CreateRevision, before.Version+1
		} else if change.Value != nil {
			change.CreateRevision, change.Version = revision, 1
		}
		m.keys[key] = append(m.keys[key], change)
	}
	m.revisions = append(m.revisions, changes)
	return revision
}

// get returns nil if the key did not exist at that revision.
func (m *model) get(key string, revision int64) *mvccpb.KeyValue {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	return liveAt(m.keys[key], revision)
}

func (m *model) list(prefix string, revision int64) (found []*mvccpb.KeyValue) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	for _, key := range slices.Sorted(maps.Keys(m.keys)) {
		if kv := liveAt(m.keys[key], revision); kv != nil && strings.HasPrefix(key, prefix) {
			found = append(found, kv)
		}
	}
	return found
}

// changes returns nil for a revision that was never written.
func (m *model) changes(revision int64) []*mvccpb.KeyValue {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if revision < 2 || revision-2 >= int64(len(m.revisions)) {
		return nil
	}
	return m.revisions[revision-2]
}

func (m *model) bounds() (compacted, acknowledged, entered int64) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	return m.compacted, m.acknowledged, int64(len(m.revisions)) + 1
}

func (m *model) raise(bound *int64, revision int64) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	*bound = max(*bound, revision)
}

func liveAt(changes []*mvccpb.KeyValue, revision int64) *mvccpb.KeyValue {
	for _, change := range slices.Backward(changes) {
		if change.ModRevision > revision {
			continue
		}
		if change.Version == 0 {
			return nil
		}
		return change
	}
	return nil
}

// difference describes the first difference between two lists, and is empty if there is none.
func difference(got, want []*mvccpb.KeyValue) string {
	for i := range max(len(got), len(want)) {
		var one, other *mvccpb.KeyValue
		if i < len(got) {
			one = got[i]
		}
		if i < len(want) {
			other = want[i]
		}
		if !isEqual(one, other) {
			return fmt.Sprintf("got %s, want %s", describe(one), describe(other))
		}
	}
	return ""
}

func isEqual(a, b *mvccpb.KeyValue) bool {
	if a == nil || b == nil {
		return a == b
	}
	return bytes.Equal(a.Key, b.Key) && bytes.Equal(a.Value, b.Value) && a.Lease == b.Lease &&
		a.CreateRevision == b.CreateRevision && a.ModRevision == b.ModRevision && a.Version == b.Version
}

func describe(kv *mvccpb.KeyValue) string {
	if kv == nil {
		return "nothing"
	}
	return fmt.Sprintf("%q (revisions %d to %d, version %d, lease %d, %d bytes with CRC %08x)",
		kv.Key, kv.CreateRevision, kv.ModRevision, kv.Version, kv.Lease, len(kv.Value), crc32.ChecksumIEEE(kv.Value))
}

// listOf is empty for nil.
func listOf(kv *mvccpb.KeyValue) []*mvccpb.KeyValue {
	if kv == nil {
		return nil
	}
	return []*mvccpb.KeyValue{kv}
}
