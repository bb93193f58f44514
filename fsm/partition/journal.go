package partition

import (
	"github.com/cespare/xxhash/v2"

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

// Journal is the append-only sequence of a team's records, each encoded as kind
// u8, key bytes, data bytes.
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

func (j *Journal) fits(key string, data []byte) bool {
	return j.Len() < MaxRecords && len(j.log)+len(key)+len(data)+recordOverhead <= MaxJournal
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
