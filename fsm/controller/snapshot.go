package controller

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/internal/record"
	"cairn/fsm/controller/table"
	"cairn/fsm/wire"
)

// A snapshot is a header followed by records. A record is a tag byte, the body length as four
// little-endian bytes, and the body. Tags never decrease, and keys strictly increase within a tag.
// There is exactly one tagCluster record and one empty tagEnd record. A State therefore has a
// single encoding, and Restore rejects any other. Detecting disk corruption is left to the store's
// checksum.
const (
	snapshotHeader = "cairn controller snapshot 1\n"
	recordHeader   = 5                // bytes of tag and length
	maxRecord      = audit.MaxEncoded // the largest body is the audit log
	snapshotBuffer = 64 << 10
)

// Record tags. A value is never changed or reused.
const (
	tagCluster   uint8 = 1
	tagMember    uint8 = 2
	tagPartition uint8 = 3
	tagHunt      uint8 = 4
	tagDeleted   uint8 = 5
	tagDocument  uint8 = 6
	tagToken     uint8 = 7
	tagSnapshot  uint8 = 8
	tagWebhook   uint8 = 10
	tagBackups   uint8 = 11
	tagAudit     uint8 = 12
	tagSessions  uint8 = 13
	tagOwner     uint8 = 14
	tagDelivery  uint8 = 15
	tagEnd       uint8 = 255
)

// metadata is the record of tagCluster, which has the fields of both headers.
type metadata struct {
	table.ClusterHeader
	catalog.Header
}

// metadataSection returns the section that stores the table's header and the catalog's header together in one record.
func metadataSection(cluster *table.ClusterHeader, header *catalog.Header) record.Section {
	both := metadata{*cluster, *header}
	section := record.Single(&both, func() bool { return both.NextReplica == 0 })
	return record.Section{
		Write: section.Write,
		Read: func(body []byte) error {
			err := section.Read(body)
			*cluster, *header = both.ClusterHeader, both.Header
			return err
		},
	}
}

// sections returns the stored parts of s, indexed by tag.
func (s *State) sections() []record.Section {
	t := table.StoredParts(s.Table)
	c := catalog.StoredParts(s.Catalog)
	return []record.Section{
		tagCluster:   metadataSection(t.Header, c.Header),
		tagMember:    t.Members,
		tagPartition: t.Partitions,
		tagHunt:      c.Hunts,
		tagDeleted:   c.Deleted,
		tagDocument:  c.Documents,
		tagToken:     c.Tokens,
		tagSnapshot:  t.Snapshots,
		tagWebhook:   c.Webhooks,
		tagBackups:   t.Backups,
		tagAudit:     auditSection(&s.audit),
		tagSessions:  c.Sessions,
		tagOwner:     c.Owners,
		tagDelivery:  c.Deliveries,
	}
}

// auditSection returns the section that stores the audit log as one record, in the log's own encoding. An empty log has
// no record.
func auditSection(log *audit.Log) record.Section {
	return record.Section{
		Write: func(emit func([]byte)) {
			if log.Len() > 0 {
				var w wire.Writer
				log.Append(&w)
				emit(w.B)
			}
		},
		Read: func(body []byte) error {
			if log.Len() > 0 {
				return record.ErrEmptyOrRepeated
			}
			r := wire.NewReader(body)
			*log = audit.ReadLog(r)
			if r.Err() == nil && log.Len() == 0 {
				return record.ErrEmptyOrRepeated
			}
			return r.Done()
		},
	}
}

// WriteTo writes a snapshot of s, and returns the number of bytes written.
func (s *State) WriteTo(w io.Writer) (int64, error) {
	buf := bufio.NewWriterSize(w, snapshotBuffer) // errors are sticky, so Flush reports them
	n, _ := buf.WriteString(snapshotHeader)
	size := int64(n)
	writeRecord := func(tag uint8, body []byte) {
		header := binary.LittleEndian.AppendUint32([]byte{tag}, uint32(len(body)))
		headerBytes, _ := buf.Write(header)
		bodyBytes, _ := buf.Write(body)
		size += int64(headerBytes + bodyBytes)
	}

	for tag, part := range s.sections() {
		if part.Write != nil {
			part.Write(func(body []byte) { writeRecord(uint8(tag), body) })
		}
	}
	writeRecord(tagEnd, nil)

	if err := buf.Flush(); err != nil {
		return size - int64(buf.Buffered()), fmt.Errorf("write controller snapshot: %w", err)
	}
	return size, nil
}

// Hash returns the SHA-256 of the snapshot of s. It is equal on replicas that have applied the
// same entries.
func (s *State) Hash() [32]byte {
	h := sha256.New()
	if _, err := s.WriteTo(h); err != nil {
		panic(err) // writing to a hash cannot fail
	}
	return [32]byte(h.Sum(nil))
}

// Restore reads a whole snapshot and returns a machine with its state. It rejects a non-canonical
// encoding, a state that violates an invariant, and a feature level above feature.Latest.
func Restore(r io.Reader) (*Machine, error) {
	s, err := readState(bufio.NewReaderSize(r, snapshotBuffer))
	if err != nil {
		return nil, fmt.Errorf("restore controller snapshot: %w", err)
	}
	return newMachine(s), nil
}

func readState(r *bufio.Reader) (*State, error) {
	header := make([]byte, len(snapshotHeader))
	if _, err := io.ReadFull(r, header); err != nil {
		return nil, err
	}
	if string(header) != snapshotHeader {
		return nil, errors.New("not a controller snapshot, or an unsupported version")
	}

	s := &State{Table: new(table.Table), Catalog: new(catalog.Catalog)}
	sections := s.sections()
	var last uint8 // the previous record's tag; 0 before the first
	for {
		tag, body, err := readRecord(r)
		if err != nil {
			return nil, err
		}
		if tag == tagEnd && len(body) == 0 && last != 0 {
			break
		}

		// The first record must be tagCluster, and no other may be.
		unknown := int(tag) >= len(sections) || sections[tag].Read == nil
		clusterMisplaced := (tag == tagCluster) != (last == 0)
		if tag < last || unknown || clusterMisplaced {
			return nil, fmt.Errorf("%w: record of tag %d after one of tag %d", wire.ErrMalformed, tag, last)
		}
		if err := sections[tag].Read(body); err != nil {
			return nil, fmt.Errorf("record of tag %d: %w", tag, err)
		}

		// A snapshot of a newer release may have records that this build cannot decode. The feature level is in
		// the first record, so checking it here reports the real cause instead of a malformed record.
		if err := s.Level().CheckSupported(); err != nil {
			return nil, err
		}
		last = tag
	}
	if _, err := r.ReadByte(); err != io.EOF {
		return nil, errors.Join(err, fmt.Errorf("%w: bytes after the last record", wire.ErrMalformed))
	}

	s.losses = lossesIn(&s.audit)
	table.Derive(s.Table)
	catalog.Derive(s.Catalog, s.Table)
	return s, s.check()
}

func readRecord(r *bufio.Reader) (tag uint8, body []byte, err error) {
	var head [recordHeader]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return 0, nil, fmt.Errorf("read record header: %w", err)
	}
	n := binary.LittleEndian.Uint32(head[1:])
	if n > maxRecord {
		return 0, nil, fmt.Errorf("%w: a record of %d bytes, over the limit of %d", wire.ErrMalformed, n, maxRecord)
	}
	body = make([]byte, n)
	if _, err := io.ReadFull(r, body); err != nil {
		return 0, nil, fmt.Errorf("read a record of %d bytes: %w", n, err)
	}
	return head[0], body, nil
}
