package heartbeat

import (
	"math"
	"time"

	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/wire"
)

// Heartbeats have a binary encoding because JSON would take a tenth of an idle node's CPU
// time. TestRoundTrip fails if a field is missing from it.

// codecVersion is the first byte of an encoded Message.
const codecVersion = 1

// maxListLen bounds each list in a Message.
const maxListLen = controller.MaxPartitions

// maxTextLen bounds each text in a Message, in bytes. A longer one is truncated.
const maxTextLen = 1024

// Encode returns the wire form of m.
func (m *Message) Encode() []byte {
	var w wire.Writer
	w.U8(codecVersion)
	m.fields(codec{w: &w})
	return w.B
}

// Decode is the inverse of [Message.Encode].
func Decode(raw []byte) (m Message, err error) {
	r := wire.NewReader(raw)
	if v := r.U8(); v != codecVersion && r.Err() == nil {
		r.Fail("unknown heartbeat version %d", v)
	}
	m.fields(codec{r: r})
	return m, r.Done()
}

// codec either writes or reads, so one list of fields serves both directions.
type codec struct {
	w *wire.Writer
	r *wire.Reader
}

func (r *Message) fields(c codec) {
	nodeID(c, &r.Node)
	varint(c, &r.Clock)
	c.float(&r.CPU)
	c.float(&r.Load)
	varint(c, &r.Queue)
	for _, d := range []*time.Duration{&r.Wait, &r.Sync, &r.Stall, &r.Offset} {
		varint(c, d)
	}
	nodeID(c, &r.Against)
	varint(c, &r.Free)
	varint(c, &r.Space)
	varint(c, &r.MinPartitions)
	varint(c, &r.MaxPartitions)
	list(c, &r.Replicas, (*Replica).fields)
	damaged := make([]damagedReplica, 0, len(r.Damaged))
	for id, name := range r.Damaged {
		damaged = append(damaged, damagedReplica{id, name})
	}
	list(c, &damaged, func(d *damagedReplica, c codec) { varint(c, &d.id); c.replica(&d.name) })
	if c.r != nil && len(damaged) > 0 {
		r.Damaged = map[fsm.PartitionID]fsm.Replica{}
		for _, d := range damaged {
			r.Damaged[d.id] = d.name
		}
	}
	list(c, &r.Salvageable, (*Replica).fields)
	list(c, &r.Stores, func(s *Store, c codec) {
		c.text(&s.Use)
		c.text(&s.URL)
		c.bool(&s.Checked)
		c.text(&s.Error)
	})
	list(c, &r.Warnings, func(w *Warning, c codec) {
		c.text(&w.Code)
		c.text(&w.Message)
		c.text((*string)(&w.Hunt))
	})
}

type damagedReplica struct {
	id   fsm.PartitionID
	name fsm.Replica
}

func (r *Replica) fields(c codec) {
	varint(c, &r.Partition)
	c.replica(&r.Replica)
	c.bool(&r.Leads)
	c.replica(&r.Leader)
	c.bool(&r.Voter)
	for _, n := range []*uint64{&r.Config, &r.Term, &r.Last, &r.LastTerm, &r.Applied, &r.Covered} {
		varint(c, n)
	}
	c.float(&r.Rate)
	c.float(&r.Steady)
	c.float(&r.Reads)
	for _, slot := range []*fsm.Slot{&r.Range.First, &r.Range.Last, &r.Median} {
		varint(c, slot)
	}
	varint(c, &r.Bytes)
	varint(c, &r.Teams)
	c.bool(&r.Outgoing)
	varint(c, &r.LogTime)
	list(c, &r.Members, func(m *Member, c codec) {
		c.replica(&m.Replica)
		c.bool(&m.Voter)
		c.bool(&m.Alive)
		varint(c, &m.Match)
		c.bool(&m.CaughtUp)
	})
	list(c, &r.Voters, func(v *fsm.Replica, c codec) { c.replica(v) })
	has := r.Snapshot != nil
	c.bool(&has)
	if !has {
		return
	}
	if r.Snapshot == nil {
		r.Snapshot = &controller.Snapshot{}
	}
	s := r.Snapshot
	varint(c, &s.Partition)
	c.replica(&s.Replica)
	varint(c, &s.Index)
	varint(c, &s.Term)
	varint(c, &s.Size)
	varint(c, &s.Taken)
}

func (c codec) replica(v *fsm.Replica) {
	nodeID(c, &v.Node)
	varint(c, &v.Incarnation)
}

func (c codec) bool(v *bool) {
	if c.w != nil {
		c.w.Bool(*v)
		return
	}
	*v = c.r.Bool()
}

func (c codec) text(v *string) {
	if c.w != nil {
		c.w.String((*v)[:min(len(*v), maxTextLen)])
		return
	}
	*v = c.r.String(maxTextLen)
}

func (c codec) float(v *float64) {
	if c.w != nil {
		c.w.U64(math.Float64bits(*v))
		return
	}
	*v = math.Float64frombits(c.r.U64())
	if math.IsNaN(*v) || math.IsInf(*v, 0) {
		c.r.Fail("a number is not finite") // views are sent as JSON, which cannot represent it
	}
}

func varint[T ~int | ~int64 | ~uint16 | ~uint32 | ~uint64](c codec, v *T) {
	if c.w != nil {
		c.w.Varint(int64(*v))
		return
	}
	*v = T(c.r.Varint())
}

func nodeID(c codec, v *fsm.NodeID) {
	if c.w != nil {
		c.w.String(string(*v))
		return
	}
	*v = fsm.NodeID(c.r.String(fsm.MaxID))
}

func list[T any](c codec, v *[]T, each func(*T, codec)) {
	if c.w != nil {
		c.w.Uvarint(uint64(len(*v)))
	} else if n := c.r.Count(maxListLen); n > 0 {
		*v = make([]T, n)
	}
	for i := range *v {
		each(&(*v)[i], c)
	}
}
