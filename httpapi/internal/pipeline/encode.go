package pipeline

import (
	"bufio"
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"io"
	"reflect"
)

const (
	// maxWhole is the footprint of the largest value that is encoded in one piece. A larger one is encoded while
	// it is sent, so a client that does not read stops the encoder after one part.
	maxWhole = 128 << 10
	// partSize is the size of those parts in bytes.
	partSize = 32 << 10
)

// footprint is the memory of a value that is about to be encoded.
type footprint struct {
	// bytes counts everything that the value refers to. That includes texts which it shares with its hunt,
	// because after an edit only the value keeps them in memory.
	bytes int
	// longest bounds the size of the longest string in JSON, which the encoder holds in one piece.
	longest int
}

// measure returns the footprint of v.
func measure(v any) (f footprint) {
	f.add(reflect.ValueOf(v))
	return f
}

// whileStreamed returns the bytes that are held while the value is encoded in parts. The allocator rounds sizes up
// by at most an eighth, and the encoder's buffer grows in steps, to at most twice the size that it needs.
func (f footprint) whileStreamed() int { return f.bytes + f.bytes/8 + 2*f.longest + 2*partSize }

var rawMessageType = reflect.TypeFor[json.RawMessage]()

// add adds what v refers to, but not v itself. The bodies of the API have no cycles.
func (f *footprint) add(v reflect.Value) {
	switch v.Kind() {
	case reflect.String:
		f.bytes += v.Len()
		f.longest = max(f.longest, maxEscape*v.Len())
	case reflect.Pointer, reflect.Interface:
		if !v.IsNil() {
			f.bytes += int(v.Elem().Type().Size())
			f.add(v.Elem())
		}
	case reflect.Struct:
		for i := range v.NumField() {
			f.add(v.Field(i))
		}
	case reflect.Map:
		f.bytes += v.Len() * int(v.Type().Key().Size()+v.Type().Elem().Size())
		for entry := v.MapRange(); entry.Next(); {
			f.add(entry.Key())
			f.add(entry.Value())
		}
	case reflect.Slice:
		f.addSlice(v)
	}
}

func (f *footprint) addSlice(v reflect.Value) {
	f.bytes += v.Len() * int(v.Type().Elem().Size())
	switch {
	case v.Type() == rawMessageType: // any of its strings is shorter than the whole
		f.longest = max(f.longest, min(v.Len(), maxRawToken))
	case v.Type().Elem().Kind() == reflect.Uint8: // a string in base64
		f.longest = max(f.longest, v.Len()*4/3)
	default:
		for i := range v.Len() {
			f.add(v.Index(i))
		}
	}
}

const (
	// maxEscape is the most bytes that one byte of a string takes in JSON.
	maxEscape = len(`\u0000`)
	// maxRawToken is the longest string in encoded JSON that a body embeds: a hunt's text with every byte escaped.
	maxRawToken = maxEscape * 64 << 10
)

// streamOptions produce the same bytes as encoding/json, which cannot encode in parts.
var streamOptions = jsonv2.JoinOptions(
	json.DefaultOptionsV1(),
	jsonv2.WithMarshalers(jsonv2.MarshalToFunc(copyTokens)),
)

// copyTokens encodes a large json.RawMessage, such as a hunt's document, one token at a time. The encoder would
// otherwise copy all of it into its buffer.
func copyTokens(out *jsontext.Encoder, raw json.RawMessage) error {
	if len(raw) <= partSize {
		return errors.ErrUnsupported // selects the default
	}

	in := jsontext.NewDecoder(bytes.NewBuffer(raw), json.DefaultOptionsV1()) // it reads a Buffer in place
	for {
		token, err := in.ReadToken()
		if err != nil {
			return err
		}
		if err := out.WriteToken(token); err != nil || in.StackDepth() == 0 {
			return err
		}
	}
}

// streamJSON encodes v to w in parts.
func streamJSON(w io.Writer, v any) error {
	parts := bufio.NewWriterSize(w, partSize)
	if err := jsonv2.MarshalWrite(parts, v, streamOptions); err != nil {
		return err
	}
	return parts.Flush()
}
