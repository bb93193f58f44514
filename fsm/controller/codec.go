package controller

import (
	"math"
	"time"

	"cairn/fsm"
	"cairn/fsm/wire"
)

// codec visits the fields of a value in wire order and either writes or reads each, so every
// layout is defined once for both directions. Exactly one of w and r is set.
//
// Writing never stores through the pointers, because a State is encoded while other goroutines
// read it. Reading accepts anything that writing can produce. Domain limits are checked in Apply,
// where a violation can be returned as a result.
type codec struct {
	w *wire.Writer
	r *wire.Reader
}

// maxField bounds a string, byte string or list. The enclosing entry or record is the tighter
// bound.
const maxField = MaxDocument + 1<<10

func (c *codec) string(v *string) {
	if c.w != nil {
		c.w.String(*v)
	} else {
		*v = c.r.String(maxField)
	}
}

// bytes decodes an empty string as nil. A decoded slice aliases the input.
func (c *codec) bytes(v *[]byte) {
	if c.w != nil {
		c.w.Bytes(*v)
	} else if *v = c.r.Bytes(maxField); len(*v) == 0 {
		*v = nil
	}
}

func (c *codec) hash(v *[32]byte) {
	if c.w != nil {
		c.w.Raw(v[:])
		return
	}
	for i := range v {
		v[i] = c.r.U8()
	}
}

func (c *codec) bool(v *bool) {
	if c.w != nil {
		c.w.Bool(*v)
	} else {
		*v = c.r.Bool()
	}
}

func (c *codec) u8(v *uint8) {
	if c.w != nil {
		c.w.U8(*v)
	} else {
		*v = c.r.U8()
	}
}

func (c *codec) uint64(v *uint64) {
	if c.w != nil {
		c.w.Uvarint(*v)
	} else {
		*v = c.r.Uvarint()
	}
}

func (c *codec) uint32(v *uint32) {
	if c.w != nil {
		c.w.Uvarint(uint64(*v))
	} else {
		*v = uint32(c.r.Int(math.MaxUint32))
	}
}

func (c *codec) uint16(v *uint16) {
	if c.w != nil {
		c.w.Uvarint(uint64(*v))
	} else {
		*v = uint16(c.r.Int(math.MaxUint16))
	}
}

func (c *codec) int64(v *int64) {
	if c.w != nil {
		c.w.Varint(*v)
	} else {
		*v = c.r.Varint()
	}
}

func (c *codec) int(v *int) {
	if c.w != nil {
		c.w.Varint(int64(*v))
	} else {
		*v = int(c.r.Varint())
	}
}

func (c *codec) node(v *fsm.NodeID)              { c.string((*string)(v)) }
func (c *codec) hunt(v *fsm.HuntID)              { c.string((*string)(v)) }
func (c *codec) time(v *fsm.Time)                { c.int64((*int64)(v)) }
func (c *codec) duration(v *time.Duration)       { c.int64((*int64)(v)) }
func (c *codec) partition(v *fsm.PartitionID)    { c.uint16((*uint16)(v)) }
func (c *codec) incarnation(v *fsm.Incarnation)  { c.uint64((*uint64)(v)) }
func (c *codec) replica(v *fsm.Replica)          { c.node(&v.Node); c.uint64(&v.Incarnation) }
func (c *codec) nodes(v *[]fsm.NodeID)           { list(c, v, (*codec).node) }
func (c *codec) partitions(v *[]fsm.PartitionID) { list(c, v, (*codec).partition) }
func (c *codec) member(v *Member)                { v.fields(c) }
func (c *codec) token(v *Token)                  { v.fields(c) }
func (c *codec) snapshot(v *Snapshot)            { v.fields(c) }
func (c *codec) targetReplica(v *TargetReplica)  { c.replica(&v.Replica); c.bool(&v.Voter) }
func (c *codec) desired(v *DesiredReplica)       { c.node(&v.Node); c.bool(&v.Voter) }
func (c *codec) settings(v *Settings)            { c.int64(&v.NodeTimeout); c.int64(&v.ReassignAfter) }

func (c *codec) pause(v *fsm.Pause) { c.time(&v.From); c.time(&v.Until) }
func (c *codec) slots(v *fsm.Range) { c.uint16((*uint16)(&v.First)); c.uint16((*uint16)(&v.Last)) }

// list encodes a count followed by the elements. Decoding grows the slice per element, so a forged
// count cannot force a large allocation.
func list[T any](c *codec, v *[]T, element func(*codec, *T)) {
	if c.w != nil {
		c.w.Uvarint(uint64(len(*v)))
		for i := range *v {
			element(c, &(*v)[i])
		}
		return
	}
	*v = nil
	for range c.r.Count(maxField) {
		var e T
		element(c, &e)
		if c.r.Err() != nil {
			return
		}
		*v = append(*v, e)
	}
}

// optional encodes a presence flag followed by the value, if any.
func optional[T any](c *codec, v **T, fields func(*codec, *T)) {
	present := *v != nil
	c.bool(&present)
	if !present {
		*v = nil
		return
	}
	if c.r != nil {
		*v = new(T)
	}
	fields(c, *v)
}

func (m *Member) fields(c *codec) {
	c.node(&m.ID)
	c.string(&m.Name)
	c.string(&m.Address)
	c.string(&m.HTTP)
	c.string(&m.Zone)
	c.string(&m.Version)
	c.uint32(&m.Level)
	c.u8((*uint8)(&m.State))
	c.u8((*uint8)(&m.AdminState))
	c.time(&m.Since)
	c.uint64(&m.Incarnation)
	c.time(&m.Joined)
	c.hash(&m.PublicKey)
}

func (p *Partition) fields(c *codec) {
	c.partition(&p.ID)
	c.slots(&p.Range)
	c.uint64(&p.Epoch)
	list(c, &p.Target, (*codec).targetReplica)
	c.node(&p.Preferred)
	c.bool(&p.Bootstrapped)
	c.uint64(&p.Base)
	c.replica(&p.Adopt)
	p.Seed.fields(c)
}

func (h *Hunt) fields(c *codec) {
	c.hunt(&h.ID)
	c.incarnation(&h.Incarnation)
	c.uint64(&h.Version)
	c.uint64(&h.Document)
	c.string(&h.State)
	c.string(&h.Reason)
	c.hash(&h.Hash)
	c.hash(&h.Salt)
	c.time(&h.Created)
	c.time(&h.Transitioned)
	list(c, (*[]fsm.Pause)(&h.Pauses), (*codec).pause)
	h.Freeze.fields(c)
	c.uint64(&h.Rewind.Number)
	list(c, &h.Rewind.Moves, (*codec).move)
	c.int64(&h.Budget)
	c.bool(&h.BudgetSet)
	c.string(&h.Creator)
}

func (k *Token) fields(c *codec) {
	c.string(&k.ID)
	c.string(&k.Role)
	c.hunt(&k.Hunt)
	c.hash(&k.Hash)
	c.time(&k.Created)
	c.time(&k.Expires)
	c.uint32(&k.Uses)
	c.bool(&k.Limited)
	c.string(&k.Name)
	c.bool(&k.FromKey)
	c.string(&k.Creator)
}

func (s *Snapshot) fields(c *codec) {
	c.partition(&s.Partition)
	c.replica(&s.Replica)
	c.uint64(&s.Index)
	c.uint64(&s.Term)
	c.int64(&s.Size)
	c.time(&s.Taken)
}
