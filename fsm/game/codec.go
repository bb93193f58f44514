package game

import (
	"math"

	"cairn/fsm/wire"
)

// codec either encodes or decodes. Each type lists its fields once, in a code
// method, so its two directions cannot disagree. The encoding is canonical:
// fields in order, integers as varints, a list as its length and its elements.
type codec struct {
	w *wire.Writer // nil when decoding
	r *wire.Reader // nil when encoding

	// input is a copy of r's input or empty. If it is set, decoded strings are
	// substrings of it and must be cloned before they are retained.
	input string
	// events provides the memory of decoded events. If it is nil, they are allocated.
	events *foldScratch
}

// Value is a command, a result or a query response that has an encoding.
type Value interface{ code(*codec) }

// Pointer constrains P to be *T and a Value.
type Pointer[T any] interface {
	*T
	Value
}

// anyLength is the limit of a field that only the enclosing message bounds.
const anyLength = math.MaxInt32

// Write appends the encoding of v to w.
func Write(w *wire.Writer, v Value) { v.code(&codec{w: w}) }

// Read decodes what Write wrote. An error is recorded in r.
func Read[T any, P Pointer[T]](r *wire.Reader) (v T) {
	P(&v).code(&codec{r: r})
	return v
}

// WriteList appends the encoding of a list to w.
func WriteList[T any, P Pointer[T]](w *wire.Writer, vs []T) {
	values[T, P](&codec{w: w}, &vs, anyLength)
}

// ReadList decodes what WriteList wrote. An error is recorded in r.
func ReadList[T any, P Pointer[T]](r *wire.Reader) (vs []T) {
	values[T, P](&codec{r: r}, &vs, anyLength)
	return vs
}

// Unmarshal decodes the body of a command's result.
func Unmarshal[T any, P Pointer[T]](body []byte) (*T, error) {
	v := new(T)
	if err := unmarshal(body, P(v)); err != nil {
		return nil, err
	}
	return v, nil
}

// coder holds a codec with its reader and writer, to allocate them together.
type coder struct {
	codec
	writer wire.Writer
	reader wire.Reader
}

func marshal(v Value) []byte {
	c := &coder{writer: wire.Writer{B: make([]byte, 0, 96)}}
	c.w = &c.writer
	v.code(&c.codec)
	return c.writer.B
}

func unmarshal(b []byte, v Value) error {
	c := new(coder)
	v.code(c.decoder(b))
	return c.reader.Done()
}

// decoder prepares c to decode b.
func (c *coder) decoder(b []byte) *codec {
	*c = coder{codec: codec{r: &c.reader, input: string(b)}, reader: wire.Reader{B: b}}
	return &c.codec
}

// require fails decoding unless ok. It has no effect on encoding.
func (c *codec) require(ok bool, problem string) {
	if c.r != nil && !ok {
		c.r.Fail("%s", problem)
	}
}

func unsigned[T ~uint8 | ~uint16 | ~uint32 | ~uint64](c *codec, v *T) {
	if c.w != nil {
		c.w.Uvarint(uint64(*v))
		return
	}
	n := c.r.Uvarint()
	*v = T(n)
	c.require(uint64(*v) == n, "integer overflow")
}

func signed[T ~int | ~int64](c *codec, v *T) {
	if c.w != nil {
		c.w.Varint(int64(*v))
		return
	}
	n := c.r.Varint()
	*v = T(n)
	c.require(int64(*v) == n, "integer overflow")
}

func fixed64(c *codec, v *uint64) {
	if c.w != nil {
		c.w.U64(*v)
	} else {
		*v = c.r.U64()
	}
}

func boolean(c *codec, v *bool) {
	if c.w != nil {
		c.w.Bool(*v)
	} else {
		*v = c.r.Bool()
	}
}

func text[T ~string](c *codec, v *T) {
	switch {
	case c.w != nil:
		c.w.String(string(*v))
	case c.input == "":
		*v = T(c.r.String(anyLength))
	default:
		n := len(c.r.Bytes(anyLength))
		end := len(c.input) - len(c.r.B)
		*v = T(c.input[end-n : end])
	}
}

func optional[T any](c *codec, v **T, elem func(*codec, *T)) {
	present := *v != nil
	boolean(c, &present)
	if !present {
		return
	}
	if c.r != nil {
		*v = new(T)
	}
	elem(c, *v)
}

// bitmap is a byte with one bit for each of up to eight fields that follow it. It keeps the most
// frequent events small: a flag, or a field that is zero, takes only its bit.
type bitmap struct {
	c          *codec
	offset     int   // of the byte, when encoding
	bits, next uint8 // next is the bit of the next field
}

func (c *codec) bitmap() bitmap {
	if c.w != nil {
		c.w.U8(0)
		return bitmap{c: c, offset: len(c.w.B) - 1, next: 1}
	}
	return bitmap{c: c, bits: c.r.U8(), next: 1}
}

func (b *bitmap) flag(v *bool) {
	if b.c.w == nil {
		*v = b.bits&b.next != 0
	} else if *v {
		b.bits |= b.next
	}
	b.next <<= 1
}

// sparse codes a field of b that is usually zero.
func sparse[T comparable](b *bitmap, v *T, elem func(*codec, *T)) {
	var zero T
	present := *v != zero
	b.flag(&present)
	if present {
		elem(b.c, v)
		b.c.require(*v != zero, "a field is present but zero")
	}
}

func (b *bitmap) end() {
	if b.c.w != nil {
		b.c.w.B[b.offset] = b.bits
	}
	b.c.require(b.bits&^(b.next-1) == 0, "unknown field")
}

// list decodes at most limit elements. The slice grows as they are decoded, so a
// corrupt length does not cause a large allocation. An empty list is nil.
func list[T any](c *codec, vs *[]T, limit int, elem func(*codec, *T)) {
	if c.w != nil {
		c.w.Uvarint(uint64(len(*vs)))
		for i := range *vs {
			elem(c, &(*vs)[i])
		}
		return
	}
	for i, n := 0, c.r.Count(max(limit, 0)); i < n && c.r.Err() == nil; i++ {
		*vs = append(*vs, *new(T))
		elem(c, &(*vs)[i])
	}
}

func values[T any, P Pointer[T]](c *codec, vs *[]T, limit int) {
	list(c, vs, limit, func(c *codec, v *T) { P(v).code(c) })
}
