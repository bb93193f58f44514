package rules

import (
	"bytes"
	"compress/flate"
	"fmt"
	"io"

	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// MaxInflated limits the size of a hunt's rules after decompression.
const MaxInflated = 16 << 20

// Encode returns the deflated tagged encoding of the rules, for
// partition.InstallHunt. The caller must call Validate first, and check that the
// result has at most partition.MaxRules bytes.
//
// Deflate's output may change between Go releases, so replicas store the bytes
// that they receive and never encode rules themselves.
func (r *Hunt) Encode() []byte {
	out := new(bytes.Buffer)
	z, err := flate.NewWriter(out, flate.BestCompression)
	if err == nil {
		_, err = z.Write(wire.Marshal(r))
	}
	if err == nil {
		err = z.Close()
	}
	if err != nil { // impossible with a constant level and a bytes.Buffer
		panic(fmt.Sprintf("game: compressing rules: %v", err))
	}
	return out.Bytes()
}

// Decode decodes and validates what Encode returned. The error wraps wire.ErrUnknownField if the rules
// have a field, state, criterion or operator of a later release.
func Decode(encoded []byte) (*Hunt, error) {
	if len(encoded) > partition.MaxRules {
		return nil, fmt.Errorf("%w: rules of %d bytes exceed the limit of %d",
			wire.ErrMalformed, len(encoded), partition.MaxRules)
	}

	in := bytes.NewReader(encoded) // an io.ByteReader, so flate does not read ahead
	flat, err := io.ReadAll(io.LimitReader(flate.NewReader(in), MaxInflated+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: inflating rules: %w", wire.ErrMalformed, err)
	case len(flat) > MaxInflated:
		return nil, fmt.Errorf("%w: rules inflate to more than %d bytes", wire.ErrMalformed, MaxInflated)
	case in.Len() > 0:
		return nil, fmt.Errorf("%w: %d trailing bytes after the rules", wire.ErrMalformed, in.Len())
	}

	rules := new(Hunt)
	if err := wire.UnmarshalStrict(flat, rules); err != nil {
		return nil, err
	}
	if !rules.known() {
		return nil, fmt.Errorf("%w: a state, criterion or operator of the rules", wire.ErrUnknownField)
	}
	if err := rules.Validate(); err != nil {
		return nil, fmt.Errorf("%w: %w", wire.ErrMalformed, err)
	}
	return rules, nil
}

// known reports whether this release defines the value of each enumeration in r.
func (r *Hunt) known() bool {
	known := r.State <= Closed
	for _, by := range r.Ranking {
		known = known && by < criterionEnd
	}
	for i := range r.Clues {
		r.Clues[i].Unlock.Visit(func(c *Cond) { known = known && c.Op < condEnd })
	}
	return known
}
