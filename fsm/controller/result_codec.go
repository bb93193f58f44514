package controller

import (
	"cairn/fsm"
	"cairn/fsm/wire"
)

// resultVersion is the first byte of an encoded Result.
const resultVersion = 1

// AppendResult appends the encoding of r used between nodes: a version byte followed by the
// fields.
func AppendResult(w *wire.Writer, r *Result) {
	w.U8(resultVersion)
	r.fields(&codec{w: w})
}

// ReadResult is the inverse of AppendResult and accepts only its encoding. Decoding errors are
// recorded in rd. An error kind unknown to this build is preserved and reported as internal.
func ReadResult(rd *wire.Reader) Result {
	if v := rd.U8(); rd.Err() == nil && v != resultVersion {
		rd.Fail("unsupported result version %d", v)
	}
	var r Result
	r.fields(&codec{r: rd})
	if rd.Err() != nil {
		return Result{}
	}
	return r
}

func (r *Result) fields(c *codec) {
	optional(c, &r.Err, func(c *codec, e *fsm.Error) {
		c.u8((*uint8)(&e.Kind))
		c.string(&e.Msg)
		c.duration(&e.After)
	})
	c.uint64(&r.Incarnation)
	optional(c, &r.Hunt, func(c *codec, h *Hunt) { h.fields(c) })
	c.bool(&r.Created)
	c.bool(&r.Changed)
}
