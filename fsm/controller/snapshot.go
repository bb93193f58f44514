package controller

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/wire"
)

// A snapshot is a header followed by records. A record is a tag byte, the body length as four
// little-endian bytes, and the body. Tags never decrease, and keys strictly increase within a tag.
// There is exactly one tagCluster record and one empty tagEnd record. A State therefore has a
// single encoding, and Restore rejects any other. Detecting disk corruption is left to the store's
// checksum.
const (
	snapshotHeader = "cairn controller snapshot 1\n"
	recordHeader   = 5                               // bytes of tag and length
	maxRecord      = max(maxField, audit.MaxEncoded) // largest body: a document and its metadata, or the audit log
	snapshotBuffer = 64 << 10
)

// Record tags. Values are persisted: append only, or change the format version.
const (
	tagCluster uint8 = iota + 1
	tagMember
	tagPartition
	tagHunt
	tagDeleted
	tagDocument
	tagToken
	tagSnapshot
	tagNotices
	tagWebhook
	tagBackups
	tagAudit
	tagSessions
	tagUnused

	tagEnd uint8 = 255 // fixed, so that appending a tag leaves older snapshots valid
)

// WriteTo writes a snapshot of s, including documents, and returns the number of bytes written. It
// buffers one document at a time.
func (s *State) WriteTo(w io.Writer) (int64, error) {
	count := &countingWriter{w: w}
	buf := bufio.NewWriterSize(count, snapshotBuffer)
	buf.WriteString(snapshotHeader)
	r := &recorder{w: buf}
	r.record(tagCluster, s.fields)
	for _, m := range s.members.all() {
		r.record(tagMember, m.fields)
	}
	for i := range s.partitions {
		r.record(tagPartition, s.partitions[i].fields)
	}
	for _, h := range s.hunts.all() {
		r.record(tagHunt, h.fields)
	}
	for _, h := range s.deleted.all() {
		r.record(tagDeleted, h.fields)
	}
	for hash, d := range s.documents.all() {
		r.record(tagDocument, func(c *codec) {
			c.w.Raw([]byte(hash))
			d.fields(c)
		})
	}
	for _, k := range s.tokens.all() {
		r.record(tagToken, k.fields)
	}
	for _, e := range s.snapshots.all() {
		r.record(tagSnapshot, e.fields)
	}
	for _, l := range s.notices.all() {
		r.record(tagNotices, l.fields)
	}
	for _, w := range s.webhooks.all() {
		r.record(tagWebhook, w.fields)
	}
	if !s.backups.empty() {
		r.record(tagBackups, s.backups.fields)
	}
	if s.audit.Len() > 0 {
		r.record(tagAudit, s.auditFields)
	}
	for _, l := range s.sessions.all() {
		r.record(tagSessions, l.fields)
	}
	r.record(tagEnd, func(*codec) {})
	if err := buf.Flush(); err != nil {
		return count.n, fmt.Errorf("write controller snapshot: %w", err)
	}
	return count.n, nil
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

// recorder frames records. Write errors are sticky in w.
type recorder struct {
	w   *bufio.Writer
	buf wire.Writer
}

func (r *recorder) record(tag uint8, fields func(*codec)) {
	r.buf.B = append(r.buf.B[:0], tag, 0, 0, 0, 0)
	fields(&codec{w: &r.buf})
	binary.LittleEndian.PutUint32(r.buf.B[1:], uint32(len(r.buf.B)-recordHeader))
	r.w.Write(r.buf.B)
}

type countingWriter struct {
	w io.Writer
	n int64
}

func (c *countingWriter) Write(b []byte) (int, error) {
	n, err := c.w.Write(b)
	c.n += int64(n)
	return n, err
}

// fields visits the fields that are not tables.
func (s *State) fields(c *codec) {
	c.uint64(&s.version)
	c.uint64(&s.tableVersion)
	c.uint64(&s.membersVersion)
	c.uint64(&s.catalogVersion)
	c.string(&s.cluster)
	c.time(&s.created)
	c.uint32(&s.slotVersion)
	c.uint32(&s.level)
	c.settings(&s.settings)
	s.keys.fields(c)
	c.uint64(&s.nextReplica)
	c.incarnation(&s.nextHunt)
}

// fields visits the persisted fields. refs is derived from the hunts.
func (d *document) fields(c *codec) {
	c.int(&d.total)
	c.uint64(&d.idle)
	c.bytes(&d.data)
}

// Restore reads a whole snapshot and returns a machine with its state. It rejects a non-canonical
// encoding, a state that violates an invariant, and a feature level above FeatureLevel.
func Restore(r io.Reader) (*Machine, error) {
	s, err := readState(bufio.NewReaderSize(r, snapshotBuffer))
	if err != nil {
		return nil, fmt.Errorf("restore controller snapshot: %w", err)
	}
	m := &Machine{}
	m.state.Store(s)
	return m, nil
}

func readState(r *bufio.Reader) (*State, error) {
	header := make([]byte, len(snapshotHeader))
	if _, err := io.ReadFull(r, header); err != nil {
		return nil, err
	}
	if string(header) != snapshotHeader {
		return nil, errors.New("not a controller snapshot, or an unsupported version")
	}
	s := &State{}
	for last := uint8(0); last != tagEnd; {
		tag, body, err := readRecord(r)
		if err != nil {
			return nil, err
		}
		if tag < last || tag >= tagUnused && tag != tagEnd || (tag == tagCluster) != (last == 0) {
			return nil, fmt.Errorf("%w: record of tag %d after one of tag %d", wire.ErrMalformed, tag, last)
		}
		if err := s.readBody(tag, wire.NewReader(body)); err != nil {
			return nil, fmt.Errorf("record of tag %d: %w", tag, err)
		}
		last = tag
	}
	if _, err := r.ReadByte(); err != io.EOF {
		return nil, errors.Join(err, fmt.Errorf("%w: bytes after the last record", wire.ErrMalformed))
	}
	if s.level > FeatureLevel {
		return nil, errLevel(s.level)
	}
	s.derive()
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

// readBody adds one record to s.
func (s *State) readBody(tag uint8, r *wire.Reader) error {
	c := &codec{r: r}
	ordered := true
	switch tag {
	case tagCluster:
		s.fields(c)
	case tagMember:
		ordered = pushRecord(c, &s.members, (*Member).fields, func(m *Member) fsm.NodeID { return m.ID })
	case tagPartition:
		var p Partition
		p.fields(c)
		s.partitions = append(s.partitions, p)
	case tagHunt:
		ordered = pushRecord(c, &s.hunts, (*Hunt).fields, func(h *Hunt) fsm.HuntID { return h.ID })
	case tagDeleted:
		ordered = pushRecord(c, &s.deleted, (*Hunt).fields, func(h *Hunt) fsm.Incarnation { return h.Incarnation })
	case tagDocument:
		var hash [32]byte
		d := &document{}
		c.hash(&hash)
		d.fields(c)
		ordered = s.documents.push(string(hash[:]), d)
		if d.complete() && sha256.Sum256(d.data) != hash {
			r.Fail("document %x does not match its hash", hash)
		}
	case tagToken:
		ordered = pushRecord(c, &s.tokens, (*Token).fields, func(k *Token) string { return k.ID })
	case tagSnapshot:
		ordered = pushRecord(c, &s.snapshots, (*Snapshot).fields,
			func(e *Snapshot) fsm.PartitionID { return e.Partition })
	case tagNotices:
		ordered = pushRecord(c, &s.notices, (*noticeList).fields, func(l *noticeList) fsm.Incarnation { return l.hunt })
	case tagSessions:
		ordered = pushRecord(c, &s.sessions, (*sessionList).fields, func(l *sessionList) string { return l.token })
	case tagAudit:
		s.auditFields(c)
	case tagWebhook:
		ordered = pushRecord(c, &s.webhooks, (*Webhook).fields, func(w *Webhook) string { return w.ID })
	case tagBackups:
		ordered = s.backups.empty()
		s.backups.fields(c)
		if s.backups.empty() {
			r.Fail("an empty backup catalog")
		}
	}
	if !ordered {
		r.Fail("key out of order")
	}
	return r.Done()
}

// pushRecord reads one row of a table.
func pushRecord[K cmp.Ordered, V any](c *codec, to *sorted[K, V], fields func(*V, *codec), key func(*V) K) bool {
	v := new(V)
	fields(v, c)
	return to.push(key(v), v)
}
