package game

import (
	"bytes"
	"compress/flate"
	"errors"
	"fmt"
	"io"

	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// maxInflatedRules limits the size of a hunt's rules after decompression.
const maxInflatedRules = 8 << 20

// rulesVersion is the first byte of encoded rules. A new field or operator needs a
// new version: a replica stops at a version that it does not know, whereas all
// replicas reject malformed rules of a known version.
const rulesVersion = 1

var errRulesVersion = errors.New("unknown version of the rules' encoding")

// Encode returns rulesVersion followed by the deflated rules, for
// partition.InstallHunt. The caller must call Validate first, and check that the
// result has at most partition.MaxRules bytes.
//
// Deflate's output may change between Go releases, so replicas store the bytes
// that they receive and never encode rules themselves.
func (r *Rules) Encode() []byte {
	out := bytes.NewBuffer([]byte{rulesVersion})
	z, err := flate.NewWriter(out, flate.BestCompression)
	if err == nil {
		_, err = z.Write(marshal(r))
	}
	if err == nil {
		err = z.Close()
	}
	if err != nil { // impossible with a constant level and a bytes.Buffer
		panic(fmt.Sprintf("game: compressing rules: %v", err))
	}
	return out.Bytes()
}

// DecodeRules decodes and validates what Encode returned.
func DecodeRules(encoded []byte) (*Rules, error) {
	if len(encoded) > partition.MaxRules {
		return nil, fmt.Errorf("%w: rules of %d bytes exceed the limit of %d",
			wire.ErrMalformed, len(encoded), partition.MaxRules)
	}
	if len(encoded) == 0 || encoded[0] != rulesVersion {
		return nil, fmt.Errorf("%w: %x", errRulesVersion, encoded[:min(1, len(encoded))])
	}
	in := bytes.NewReader(encoded[1:]) // an io.ByteReader, so flate does not read ahead
	flat, err := io.ReadAll(io.LimitReader(flate.NewReader(in), maxInflatedRules+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: inflating rules: %w", wire.ErrMalformed, err)
	case len(flat) > maxInflatedRules:
		return nil, fmt.Errorf("%w: rules inflate to more than %d bytes", wire.ErrMalformed, maxInflatedRules)
	case in.Len() > 0:
		return nil, fmt.Errorf("%w: %d trailing bytes after the rules", wire.ErrMalformed, in.Len())
	}
	rules, err := Unmarshal[Rules](flat)
	if err != nil {
		return nil, err
	}
	if err := rules.Validate(); err != nil {
		return nil, fmt.Errorf("%w: %w", wire.ErrMalformed, err)
	}
	return rules, nil
}
