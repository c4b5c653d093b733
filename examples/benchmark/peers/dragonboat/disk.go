package main

import (
	"encoding/binary"
	"errors"
	"io"

	"github.com/cockroachdb/pebble"
	"github.com/lni/dragonboat/v4/statemachine"
)

// A rows state machine stores each command under one of 4,096 scattered keys, as Flotilla's RowMachine does.
// All shards of a host share one database, which is synced only when dragonboat asks for that.
type rows struct {
	db    *pebble.DB
	shard uint64
}

const appliedRow = ^uint64(0)

var errNoSnapshots = errors.New("snapshots are off")

func openRows(directory string) *pebble.DB {
	db, err := pebble.Open(directory, &pebble.Options{MemTableSize: 64 << 20, Cache: pebble.NewCache(128 << 20)})
	check(err)
	return db
}

func (r *rows) key(row uint64) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, r.shard), row)
}

func (r *rows) Open(<-chan struct{}) (uint64, error) {
	value, closer, err := r.db.Get(r.key(appliedRow))
	if errors.Is(err, pebble.ErrNotFound) {
		return 0, nil
	} else if err != nil {
		return 0, err
	}
	defer closer.Close()
	return binary.BigEndian.Uint64(value), nil
}

func (r *rows) Update(entries []statemachine.Entry) ([]statemachine.Entry, error) {
	batch := r.db.NewBatch()
	defer batch.Close()
	for i, entry := range entries {
		check(batch.Set(r.key(entry.Index*0x9e3779b97f4a7c15>>52), entry.Cmd, nil))
		entries[i].Result = statemachine.Result{Value: entry.Index}
	}
	check(batch.Set(r.key(appliedRow), binary.BigEndian.AppendUint64(nil, entries[len(entries)-1].Index), nil))
	return entries, batch.Commit(pebble.NoSync)
}

func (r *rows) Lookup(any) (any, error)       { return r.Open(nil) }
func (r *rows) Sync() error                   { return r.db.LogData(nil, pebble.Sync) }
func (r *rows) PrepareSnapshot() (any, error) { return nil, errNoSnapshots }
func (r *rows) Close() error                  { return nil }

func (r *rows) SaveSnapshot(any, io.Writer, <-chan struct{}) error   { return errNoSnapshots }
func (r *rows) RecoverFromSnapshot(io.Reader, <-chan struct{}) error { return errNoSnapshots }
