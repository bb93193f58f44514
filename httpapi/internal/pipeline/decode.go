package pipeline

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"cairn/cluster/admission"
	"cairn/fsm"
	"cairn/fsm/message"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

// maxNesting bounds the depth of a body, which is walked recursively.
const maxNesting = 64

// maxFieldErrors is how many errors are reported for one body.
const maxFieldErrors = 32

// readBody reads the whole body, up to the route's limit.
func (c *Call) readBody() ([]byte, error) {
	limit := c.Route.MaxBody
	if enc := c.R.Header.Get("Content-Encoding"); enc != "" && enc != "identity" {
		return nil, problem.Invalid("Content-Encoding", "send the body uncompressed")
	}
	if c.R.ContentLength > limit {
		return nil, TooLarge(limit)
	}

	// A longer Cairn-Timeout does not extend the time to send a small body.
	if c.Timeout > DefaultTimeout && limit <= rest.MaxBody {
		control := http.NewResponseController(c.W)
		_ = control.SetReadDeadline(c.Began.Add(readTimeout)) // on error, the server's timeout applies
		defer func() { _ = control.SetReadDeadline(c.Began.Add(c.Timeout + readTimeout)) }()
	}

	// A slow client must not hold a turn.
	work := c.pause()
	var in io.Reader = http.MaxBytesReader(c.W, c.R.Body, limit)
	if limit == rest.MaxHuntBody {
		in = heldReader{in, c.Ctx}
	}
	body, err := readAll(in, c.R.ContentLength)
	arrivedInTime := c.Ctx.Err() == nil
	work.Resume()
	if err != nil {
		c.unreadable = true
		c.closeConnection() // net/http would otherwise reuse a connection whose read failed
		return nil, bodyError(err, limit)
	}
	c.W.unread = false

	// The caller may have left during the wait for the turn. Nothing has been applied yet.
	if c.R.Context().Err() != nil || (c.Ctx.Err() != nil && arrivedInTime) {
		return nil, admission.ErrNoTurn()
	}
	if err := work.Check(c.Ctx); err != nil {
		return nil, err
	}

	// The client decides how long the body takes, and its token may have been revoked in the meantime.
	if err := c.handler.Reauthenticate(); err != nil {
		return nil, err
	}
	return body, nil
}

// readAll is io.ReadAll for a reader that probably has at most size bytes. A negative size is unknown. io.ReadAll
// allocates at least 512 bytes, which is ten times the size of a usual guess.
func readAll(r io.Reader, size int64) ([]byte, error) {
	if size < 0 || size >= bytes.MinRead {
		return io.ReadAll(r)
	}

	// With room for one more byte, the last read finds either the end or an excess.
	data := make([]byte, 0, size+1)
	for len(data) < cap(data) {
		n, err := r.Read(data[len(data):cap(data)])
		data = data[:len(data)+n]
		if err == io.EOF { //nolint:errorlint // an error that wraps io.EOF reports a truncation
			return data, nil
		}
		if err != nil {
			return data, err
		}
	}
	return io.ReadAll(io.MultiReader(bytes.NewReader(data), r))
}

// heldReader reserves the memory of a large body as it arrives, so that a slow client occupies only what it has sent.
type heldReader struct {
	io.Reader
	ctx context.Context
}

func (r heldReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	return n, cmp.Or(admission.Hold(r.ctx, n), err)
}

// TooLarge returns the error for a body of more than limit bytes.
func TooLarge(limit int64) error {
	return fsm.Errorf(fsm.TooLarge, "the body is larger than %d bytes", limit)
}

// bodyError classifies a failure to read the body. The request was not applied.
func bodyError(err error, limit int64) error {
	if fsm.KindOf(err) == fsm.Overloaded { // see heldReader
		return err
	}
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return TooLarge(limit)
	}
	if errors.Is(err, os.ErrDeadlineExceeded) && limit <= rest.MaxBody {
		// Likely a poor mobile connection, so a retry may succeed.
		return &fsm.Error{
			Kind: fsm.Unavailable, Msg: "the body did not arrive in time; the request was not applied, retry it",
		}
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return problem.Invalid("", "the body did not arrive in time; the request was not applied")
	}
	return problem.Invalid("", "the body was truncated; the request was not applied")
}

// DecodeBody reads the body into v, which points to the route's type. It does nothing if the route takes
// no body, a file or a batch.
func (c *Call) DecodeBody(v any) error {
	if c.Route.In == nil || c.Route.TakesFile || c.Route.Batch {
		return nil
	}

	body, err := c.readBody()
	if err != nil {
		return err
	}

	// A hunt's document may be YAML, and has a reader of its own.
	if document, ok := v.(*rest.Document); ok {
		*document = body
		return nil
	}
	if len(body) == 0 && c.Route.OptionalBody {
		return nil
	}
	return DecodeStrict(body, v)
}

// DecodeStrict decodes one JSON object into v, a pointer to a struct. Unlike encoding/json it
// rejects unknown fields, fields in another case, duplicate fields at any depth, null, invalid
// UTF-8 and trailing data. Fields without omitempty are required. All errors of a body are
// reported together, each with its path.
func DecodeStrict(data []byte, v any) error {
	if decodeFlat(data, v) {
		return nil
	}
	return decodeFields(data, v)
}

// decodeFields is DecodeStrict for any body. It decodes one field at a time, which is much slower.
func decodeFields(data []byte, v any) error {
	if !utf8.Valid(data) {
		return problem.Invalid("", "the body is not valid UTF-8")
	}
	if len(bytes.TrimSpace(data)) == 0 {
		return problem.Invalid("", "the body is empty; send a JSON object")
	}

	d := strictDecoder{dec: json.NewDecoder(bytes.NewReader(data))}
	d.dec.UseNumber()
	if err := d.object(reflect.ValueOf(v).Elem()); errors.Is(err, errTooManyFieldErrors) {
		return problem.InvalidFields(d.fieldErrs...)
	} else if err != nil {
		return problem.Invalid("", "%s", syntaxDetail(data, err, d.dec.InputOffset()))
	}

	if _, err := d.dec.Token(); err != io.EOF {
		return problem.Invalid("", "there is something after the JSON object")
	}
	if len(d.fieldErrs) > 0 {
		return problem.InvalidFields(d.fieldErrs...)
	}
	return nil
}

// decodeFlat is the fast path of DecodeStrict, for a valid object without nested values or null, such as most
// guesses. For such a body encoding/json/v2 applies the same rules, but it reports only the first error. So if it
// fails, or a required field is zero and may be missing, or the body is of another kind, decodeFlat leaves v zero
// and returns false.
func decodeFlat(data []byte, v any) bool {
	// These bytes may also be part of a string. Such a body merely takes the slow path.
	if bytes.Count(data, []byte("{")) != 1 || bytes.Contains(data, []byte("[")) ||
		bytes.Contains(data, []byte("null")) {
		return false
	}

	fields := reflect.ValueOf(v).Elem()
	missing := func(f bodyField) bool { return f.required && fields.FieldByIndex(f.index).IsZero() }
	if jsonv2.Unmarshal(data, v, rejectUnknown) != nil || slices.ContainsFunc(bodyFields(fields.Type()), missing) {
		fields.SetZero()
		return false
	}
	return true
}

var (
	rejectUnknown = jsonv2.RejectUnknownMembers(true)
	fieldsByType  sync.Map // the results of bodyFields
)

// bodyField is a field that a request may have.
type bodyField struct {
	name     string // in JSON
	index    []int  // for reflect.Value.FieldByIndex
	required bool
}

// bodyFields returns the fields of a body of type t, including those of the structs that it embeds.
func bodyFields(t reflect.Type) []bodyField {
	if cached, ok := fieldsByType.Load(t); ok {
		return cached.([]bodyField)
	}
	fields := findBodyFields(t)
	fieldsByType.Store(t, fields)
	return fields
}

func findBodyFields(t reflect.Type) (fields []bodyField) {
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
	return fields
}

// strictDecoder decodes an object one field at a time, and collects the errors of its fields.
type strictDecoder struct {
	dec       *json.Decoder
	fieldErrs []rest.FieldError
}

// maxPath is how many bytes of a field's name are echoed, so that a response does not grow with
// the request.
const maxPath = 256

func (d *strictDecoder) addError(path, format string, args ...any) {
	if len(path) > maxPath {
		path = strings.ToValidUTF8(path[:maxPath], "") + "…"
	}
	if len(d.fieldErrs) < maxFieldErrors {
		detail := message.New(format, args...)
		d.fieldErrs = append(d.fieldErrs, rest.FieldError{Path: path, Detail: detail.Text, Spans: detail.Spans})
	}
}

var (
	errNotObject          = errors.New("the body must be a JSON object")
	errTooManyFieldErrors = errors.New("too many errors")
)

// object reads the object into the fields of v. It adds the errors of fields to d.fieldErrs, and returns only an
// error that ends the decoding.
func (d *strictDecoder) object(v reflect.Value) error {
	if t, err := d.dec.Token(); err != nil {
		return err
	} else if t != json.Delim('{') {
		return errNotObject
	}

	seen := map[string]bool{}
	for d.dec.More() {
		if len(d.fieldErrs) == maxFieldErrors {
			return errTooManyFieldErrors
		}

		t, err := d.dec.Token()
		if err != nil {
			return err
		}
		name := t.(string) // More and the decoder's grammar leave only a key here
		var raw json.RawMessage
		if err := d.dec.Decode(&raw); err != nil {
			return err
		}

		field, known := fieldByName(v, name)
		switch {
		case seen[name]:
			d.addError(name, "is given twice")
		case !known:
			d.addError(name, "is not a field of this request")
		default:
			d.value(name, field, raw)
		}
		seen[name] = true
	}
	if _, err := d.dec.Token(); err != nil { // the closing brace
		return err
	}

	for _, f := range bodyFields(v.Type()) {
		if f.required && !seen[f.name] {
			d.addError(f.name, "is missing")
		}
	}
	return nil
}

// value decodes raw into the field with the given name, or records why it cannot.
func (d *strictDecoder) value(name string, field reflect.Value, raw json.RawMessage) {
	if string(raw) == "null" {
		d.addError(name, "must not be null: leave it out instead")
		return
	}
	if raw[0] == '{' && slices.Contains(strictTypes, field.Type()) {
		d.nested(name, field, raw)
		return
	}

	err := json.Unmarshal(raw, field.Addr().Interface())
	if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		t := field.Type()
		if t.Kind() == reflect.Slice { // an element may be at fault
			t = e.Type
		}
		d.addError(name, "must be %s, not %s", wanted(t), e.Value)
	} else if err != nil {
		d.addError(name, "must be %s", wanted(field.Type()))
	} else if path := duplicateIn(raw, name); path != "" { // last, because it is slow on long lists
		d.addError(path, "is given twice, or nests too deep")
	}
}

// strictTypes are the types of the fields that are decoded as strictly as the body itself. Otherwise a misspelled
// coordinate would be read as 0, a mark without "right" as wrong, and a preview would show another rejudge than the one
// that was meant. A type of version 2.0 may be added only if the OpenAPI document of that version forbids its unknown
// fields.
var strictTypes = []reflect.Type{
	reflect.TypeFor[*rest.Position](),
	reflect.TypeFor[*rest.AnswerMark](),
	reflect.TypeFor[*rest.NewRejudge](),
	reflect.TypeFor[rest.QuotaPatch](),
}

// nested decodes an object into a field of one of the strictTypes.
func (d *strictDecoder) nested(name string, field reflect.Value, raw json.RawMessage) {
	if field.Kind() == reflect.Pointer {
		field.Set(reflect.New(field.Type().Elem()))
	}
	inner := strictDecoder{dec: json.NewDecoder(bytes.NewReader(raw))}
	_ = inner.object(reflect.Indirect(field)) // raw is valid JSON, and too many errors are still errors
	for _, e := range inner.fieldErrs {
		d.addError(name+"."+e.Path, "%s", e.Detail)
	}
}

func fieldByName(v reflect.Value, name string) (reflect.Value, bool) {
	for _, f := range bodyFields(v.Type()) {
		if f.name == name {
			return v.FieldByIndex(f.index), true
		}
	}
	return reflect.Value{}, false
}

// wanted describes a type in an error message.
func wanted(t reflect.Type) string {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}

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
	case t.Kind() == reflect.Uint16:
		return "a whole number from 0 to 65535"
	case reflect.Zero(t).CanUint():
		return "a whole number, at least 0"
	case reflect.Zero(t).CanInt():
		return "a whole number"
	}
	return "a JSON value"
}

// duplicateIn returns the path of the first field within raw, a valid value, that is duplicated or
// nested too deeply, or "" if there is none.
func duplicateIn(raw []byte, path string) string {
	if len(raw) == 0 || (raw[0] != '{' && raw[0] != '[') {
		return ""
	}
	if below, bad := findDuplicate(json.NewDecoder(bytes.NewReader(raw)), 0); bad {
		return path + below
	}
	return ""
}

// findDuplicate reads a value and returns the relative path of its first error. The path is built
// while unwinding, because building it per element would copy long names repeatedly.
func findDuplicate(dec *json.Decoder, depth int) (path string, bad bool) {
	t, err := dec.Token()
	if err != nil || depth > maxNesting {
		return "", true
	}
	open, ok := t.(json.Delim)
	if !ok { // neither an object nor an array
		return "", false
	}

	seen := map[string]bool{}
	for i := 0; dec.More(); i++ {
		name := ""
		if open == '{' {
			key, err := dec.Token()
			if err != nil {
				return "", true
			}
			name = key.(string)
			if seen[name] {
				return "." + name, true
			}
			seen[name] = true
		}

		if below, bad := findDuplicate(dec, depth+1); bad {
			if open == '{' {
				return "." + name + below, true
			}
			return fmt.Sprintf("[%d]%s", i, below), true
		}
	}

	_, err = dec.Token() // the closing brace or bracket
	return "", err != nil
}

// syntaxDetail says where and why a body is not JSON.
func syntaxDetail(data []byte, err error, offset int64) string {
	if errors.Is(err, errNotObject) {
		return err.Error()
	}

	// If the body ends between two tokens, err is a SyntaxError like any other. Only jsontext tells the two apart.
	lenient := jsontext.NewDecoder(bytes.NewBuffer(data), jsontext.AllowDuplicateNames(true))
	if errors.Is(lenient.SkipValue(), io.ErrUnexpectedEOF) {
		return "the JSON ends too early"
	}
	if e, ok := errors.AsType[*json.SyntaxError](err); ok {
		return fmt.Sprintf("not valid JSON at byte %d: %s", e.Offset, e.Error())
	}
	return fmt.Sprintf("not valid JSON at byte %d", offset)
}
