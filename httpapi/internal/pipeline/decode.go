package pipeline

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"io"
	"reflect"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/message"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

const (
	// maxNesting bounds the depth of a field's value.
	maxNesting = 64
	// maxFieldErrors is how many errors are reported for one body.
	maxFieldErrors = 32
	// maxPath is how many bytes of a field's path are echoed, so that a response does not grow with the request.
	maxPath = 256
	// maxNumber is the length of the longest number that an error repeats.
	maxNumber = 32
	// maxPooled is the size of the largest body whose decoder is reused. A decoder keeps its last body alive.
	maxPooled = 4 << 10
)

// halfPairs allows the escape of half a surrogate pair, which a browser sends for a text that was cut within an emoji.
// Invalid bytes have been rejected before.
var halfPairs = jsontext.AllowInvalidUTF8(true)

// syntax leaves duplicates to the decoder, which can continue after one.
var syntax = json.JoinOptions(halfPairs, jsontext.AllowDuplicateNames(true))

// IgnoresUnknownFields reports whether the API allows an object of type t to have other fields. The published schemas
// of these objects are open, so clients may rely on that. The handler of a RehearsalTeam reports its other fields.
func IgnoresUnknownFields(t reflect.Type) bool {
	return t == reflect.TypeFor[rest.RehearsalTeam]() || t == reflect.TypeFor[rest.LateActions]()
}

var decoders = sync.Pool{New: func() any { return new(decoder) }}

// DecodeStrict decodes one JSON object into v, a pointer to a struct. At any depth, it rejects unknown fields, fields
// in another case, duplicate fields and null, and requires the fields that have neither omitempty nor omitzero. A
// json.RawMessage may hold any value that passes checkRaw.
//
// The errors of all fields are reported together, each with its path. The other fields are decoded nonetheless.
func DecodeStrict(data []byte, v any) error {
	if !utf8.Valid(data) {
		return problem.Invalid("", "the body is not valid UTF-8")
	}
	if len(bytes.TrimSpace(data)) == 0 {
		return problem.Invalid("", "the body is empty; send a JSON object")
	}

	d := decoders.Get().(*decoder)
	err := d.body(data, reflect.ValueOf(v).Elem())
	if len(data) <= maxPooled {
		decoders.Put(d)
	}
	return err
}

// decoder walks the objects and lists of a body, and leaves all other values to encoding/json/v2. That package alone
// would accept null and missing fields, and would stop at the first error.
//
// Its methods add the errors of fields to fieldErrs, and return only an error that ends the decoding.
type decoder struct {
	input     bytes.Buffer // jsontext reads a Buffer in place
	in        jsontext.Decoder
	name      []byte // of the current field
	text      string // the current value
	fieldErrs []rest.FieldError
}

var errTooManyFieldErrors = errors.New("too many errors")

// body reads the whole input into a struct, and returns the error for the client.
func (d *decoder) body(data []byte, v reflect.Value) (err error) {
	d.input = *bytes.NewBuffer(data)
	d.in.Reset(&d.input, syntax)
	d.fieldErrs = nil

	if d.in.PeekKind() == '{' {
		err = d.object(v)
	} else if _, err = d.in.ReadToken(); err == nil {
		return problem.Invalid("", "the body must be a JSON object")
	}

	switch bad, isSyntax := errors.AsType[*jsontext.SyntacticError](err); {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return problem.Invalid("", "the JSON ends too early")
	case isSyntax:
		return problem.Invalid("", "not valid JSON at byte %d: %s", bad.ByteOffset+1, bad.Err.Error())
	case err == nil && len(bytes.TrimLeft(d.in.UnreadBuffer(), " \t\r\n")) > 0:
		return problem.Invalid("", "there is something after the JSON object")
	case len(d.fieldErrs) > 0:
		return problem.InvalidFields(d.fieldErrs...)
	}
	return err
}

// object reads an object into the fields of a struct.
func (d *decoder) object(v reflect.Value) error {
	fields := bodyFields(v.Type())
	seen := make([]bool, len(fields))
	err := d.each('}', func() error {
		quoted, err := d.in.ReadValue()
		if err != nil {
			return err
		}
		d.name, _ = jsontext.AppendUnquote(d.name[:0], quoted) // half a surrogate pair matches no field

		switch i := indexOfField(fields, d.name); {
		case i >= 0 && !seen[i]:
			seen[i] = true
			return d.value(v.FieldByIndex(fields[i].index))
		case i >= 0:
			d.addError("", "is given twice")
		case !IgnoresUnknownFields(v.Type()):
			d.addError("", "is not a field of this request")
		}
		return d.in.SkipValue()
	})
	if err != nil {
		return err
	}

	for i := range fields {
		if fields[i].required && !seen[i] {
			d.addError("."+fields[i].name, "is missing")
		}
	}
	return nil
}

// list reads a list into a slice. An empty list differs from an absent one, so the slice is never nil.
func (d *decoder) list(v reflect.Value) error {
	v.Set(reflect.MakeSlice(v.Type(), 0, 0))
	return d.each(']', func() error {
		v.Grow(1)
		v.SetLen(v.Len() + 1)
		return d.value(v.Index(v.Len() - 1))
	})
}

// each reads the brackets of an object or a list, and calls read for each field or element.
func (d *decoder) each(closing jsontext.Kind, read func() error) error {
	_, err := d.in.ReadToken()
	for err == nil && d.in.PeekKind() != closing {
		if len(d.fieldErrs) == maxFieldErrors {
			return errTooManyFieldErrors
		}
		err = read()
	}
	if err == nil {
		_, err = d.in.ReadToken()
	}
	return err
}

// value reads any value into v.
func (d *decoder) value(v reflect.Value) error {
	if v.Kind() == reflect.Pointer {
		v.Set(reflect.New(v.Type().Elem()))
		v = v.Elem()
	}

	var err error
	switch kind := d.in.PeekKind(); {
	case kind == '"' && v.Kind() == reflect.String: // most of a guess, and faster without reflection
		err = json.UnmarshalDecode(&d.in, &d.text)
		v.SetString(d.text)
	case kind == 'n':
		err = d.in.SkipValue()
		d.addError("", "must not be null: leave it out instead")
	case v.Type() == rawMessageType:
		if err = json.UnmarshalDecode(&d.in, v.Addr().Interface()); err == nil {
			d.checkRaw(v.Bytes())
		}
	case kind == '{' && v.Kind() == reflect.Struct:
		err = d.object(v)
	case kind == '[' && v.Kind() == reflect.Slice:
		err = d.list(v)
	case kind == '{' || kind == '[':
		err = d.in.SkipValue()
		d.addError("", "must be %s, not %s", wanted(v.Type()), kindNames[kind])
	default:
		err = d.scalar(v)
	}
	return err
}

// scalar reads a string, a number or a boolean into v.
func (d *decoder) scalar(v reflect.Value) error {
	err := json.UnmarshalDecode(&d.in, v.Addr().Interface())
	switch wrong, ok := errors.AsType[*json.SemanticError](err); {
	case !ok:
		return err
	case wrong.Err == nil:
		d.addError("", "must be %s, not %s", wanted(v.Type()), kindNames[wrong.JSONKind])
	case wrong.JSONValue.Kind() == '0' && len(wrong.JSONValue) <= maxNumber: // such as 1.0 for a whole number
		d.addError("", "must be %s, not %s", wanted(v.Type()), string(wrong.JSONValue))
	default:
		d.addError("", "must be %s", wanted(v.Type()))
	}
	return nil
}

// checkRaw adds the first error within a valid value that is passed on as it is: a duplicate field, too deep nesting,
// or a number such as 1e999, which most clients could not read back.
func (d *decoder) checkRaw(raw []byte) {
	in := jsontext.NewDecoder(bytes.NewBuffer(raw), halfPairs)
	for {
		token, err := in.ReadToken()
		switch duplicate, ok := errors.AsType[*jsontext.SyntacticError](err); {
		case ok:
			d.addError(pathOf(in, duplicate.JSONPointer), "is given twice")
		case in.StackDepth() > maxNesting:
			d.addError(pathOf(in, in.StackPointer()), "is nested too deeply; at most %d levels", maxNesting)
		case in.StackDepth() == 0: // the value has ended
		case token.Kind() == '0' && overflows(token):
			d.addError(pathOf(in, in.StackPointer()), "is too large a number")
		default:
			continue
		}
		return
	}
}

func overflows(number jsontext.Token) bool {
	_, err := number.Float()
	return err != nil
}

// addError adds an error of the field or element that was read last, or of a place within it, such as .name or [0].
func (d *decoder) addError(within, format string, args ...any) {
	if len(d.fieldErrs) == maxFieldErrors {
		return
	}

	path := strings.TrimPrefix(pathOf(&d.in, d.in.StackPointer())+within, ".")
	if len(path) > maxPath {
		path = strings.ToValidUTF8(path[:maxPath], "") + "…"
	}
	d.fieldErrs = append(d.fieldErrs, show.NewFieldError(path, message.New(format, args...)))
}

// pathOf writes a pointer such as /teams/0/name as .teams[0].name. A pointer does not say whether 0 is an index or a
// name, so it must lead through the objects and lists that in is reading.
func pathOf(in *jsontext.Decoder, at jsontext.Pointer) string {
	var path strings.Builder
	depth := 0
	for step := range at.Tokens() {
		depth++
		if container, _ := in.StackIndex(min(depth, in.StackDepth())); container == '[' {
			path.WriteString("[" + step + "]")
		} else {
			path.WriteString("." + step)
		}
	}
	return path.String()
}

// kindNames name the kinds of JSON values in an error message.
var kindNames = map[jsontext.Kind]string{
	'"': "string", '0': "number", 't': "bool", 'f': "bool", '[': "array", '{': "object",
}

// wanted describes a type in an error message.
func wanted(t reflect.Type) string {
	switch {
	case t == reflect.TypeFor[fsm.Time]():
		return "a time like 2026-08-26T22:02:00Z"
	case t.Kind() == reflect.String:
		return "a string"
	case t.Kind() == reflect.Bool:
		return "true or false"
	case t.Kind() == reflect.Float64:
		return "a number"
	case t.Kind() == reflect.Struct:
		return "an object"
	case t.Kind() == reflect.Slice:
		return "a list"
	case t.Kind() == reflect.Uint16:
		return "a whole number from 0 to 65535"
	case reflect.Zero(t).CanUint():
		return "a whole number, at least 0"
	case reflect.Zero(t).CanInt():
		return "a whole number"
	}
	return "a JSON value"
}

// bodyField is a field that a request may have.
type bodyField struct {
	name     string // in JSON
	index    []int  // for reflect.Value.FieldByIndex
	required bool
}

// indexOfField returns the position of the field with a name, or -1.
func indexOfField(fields []bodyField, name []byte) int {
	for i := range fields {
		if fields[i].name == string(name) {
			return i
		}
	}
	return -1
}

var fieldsByType sync.Map // the results of bodyFields

// bodyFields returns the fields of a struct, including those of the structs that it embeds.
func bodyFields(t reflect.Type) []bodyField {
	if cached, ok := fieldsByType.Load(t); ok {
		return cached.([]bodyField)
	}

	var fields []bodyField
	for f := range t.Fields() {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch {
		case name == "-":
			// A command of the game is also a body, and has fields that only the server may set.
		case name == "" && f.Anonymous:
			for _, inner := range bodyFields(f.Type) {
				inner.index = slices.Concat(f.Index, inner.index)
				fields = append(fields, inner)
			}
		default:
			optional := strings.Contains(options, "omitempty") || strings.Contains(options, "omitzero")
			fields = append(fields, bodyField{name: name, index: f.Index, required: !optional})
		}
	}
	fieldsByType.Store(t, fields)
	return fields
}
