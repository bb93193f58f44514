package partition

import (
	"github.com/cespare/xxhash/v2"

	"cairn/fsm"
	"cairn/fsm/wire"
)

// Record is the durable effect of one command on one team. Its slices alias the
// journal and must not be modified.
type Record struct {
	Kind Kind   // of the command
	Key  []byte // of the command; empty if it had none
	Data []byte // opaque
}

// recordOverhead bounds the encoded size of a record without its key and data.
const recordOverhead = 8

func readRecord(r *wire.Reader) Record {
	return Record{Kind: Kind(r.U8()), Key: r.Bytes(MaxKey), Data: r.Bytes(MaxJournal)}
}

// Journal is the sequence of a team's records, each encoded as kind u8, key bytes,
// data bytes. It only grows; see Tx.Replace for removing records.
//
// Keys are found by scanning 32-bit hashes. The index takes 8 bytes per record,
// a fraction of a map's, and is as fast as a map up to several hundred records.
type Journal struct {
	log    []byte   // a snapshot shares the array up to the length it had
	starts []uint32 // offset of each record
	keys   []uint32 // hash of each record's key
}

// Len returns the number of records.
func (j *Journal) Len() int { return len(j.starts) }

// At returns record i, counting from 0.
func (j *Journal) At(i int) Record {
	r := wire.Reader{B: j.log[j.starts[i]:]}
	return readRecord(&r)
}

// Find returns the record of the command with this kind and key. An empty key
// matches nothing.
func (j *Journal) Find(kind Kind, key string) (Record, bool) {
	if key == "" {
		return Record{}, false
	}
	hash := hashKey(key)
	for i, k := range j.keys {
		if k == hash {
			if rec := j.At(i); rec.Kind == kind && string(rec.Key) == key {
				return rec, true
			}
		}
	}
	return Record{}, false
}

// Append adds a record, or returns TooLarge if the journal is full or the key is too long. The game
// may call it only on a journal that it has created.
func (j *Journal) Append(kind Kind, key string, data []byte) *fsm.Error {
	if len(key) > MaxKey {
		return fsm.Errorf(fsm.TooLarge, "a key may have at most %d bytes", MaxKey)
	}
	if j.Len() >= MaxRecords || len(j.log)+len(key)+len(data)+recordOverhead > MaxJournal {
		return fsm.Errorf(fsm.TooLarge, "the team's history has reached the limit of %d events or %d MiB", MaxRecords, MaxJournal>>20)
	}
	j.append(kind, key, data)
	return nil
}

func (j *Journal) append(kind Kind, key string, data []byte) {
	j.starts = append(j.starts, uint32(len(j.log)))
	j.keys = append(j.keys, hashKey(key))
	w := wire.Writer{B: j.log}
	w.U8(uint8(kind))
	w.String(key)
	w.Bytes(data)
	j.log = w.B
}

func hashKey(key string) uint32 { return uint32(xxhash.Sum64String(key)) }

// Validate returns Invalid if j is empty, repeats a key, or has a record of a reserved kind.
func (j *Journal) Validate() *fsm.Error {
	type scopedKey struct {
		kind Kind
		key  string
	}
	if j.Len() == 0 {
		return fsm.Errorf(fsm.Invalid, "the journal is empty")
	}
	seen := make(map[scopedKey]bool, j.Len())
	for i := range j.Len() {
		rec := j.At(i)
		k := scopedKey{rec.Kind, string(rec.Key)}
		switch {
		case rec.Kind < FirstGameKind:
			return fsm.Errorf(fsm.Invalid, "record %d has the reserved kind %d", i+1, rec.Kind)
		case k.key != "" && seen[k]:
			return fsm.Errorf(fsm.Invalid, "key %q is recorded twice", k.key)
		}
		seen[k] = true
	}
	return nil
}
