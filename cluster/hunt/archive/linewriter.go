package archive

import (
	"cmp"
	"encoding"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"io"
	"reflect"
	"time"

	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/field"
	"cairn/fsm/game/view"
)

// lineWriter writes the lines of events.ndjson; see line. After an error it writes nothing more.
type lineWriter struct {
	enc *jsontext.Encoder
	err error
}

func newLineWriter(out io.Writer) *lineWriter {
	return &lineWriter{enc: jsontext.NewEncoder(out, json.DefaultOptionsV1(), jsontext.EscapeForHTML(false))}
}

// write writes the line of a record of x.
func (w *lineWriter) write(team fsm.TeamID, x *game.Excerpt, rec *game.ExcerptRecord) error {
	w.tokens(jsontext.BeginObject, jsontext.String("team"), jsontext.String(string(team)))
	w.field("at", &rec.At)
	w.field("key", &rec.Key)
	w.field("score", &rec.Score)

	w.tokens(jsontext.String("events"), jsontext.BeginArray)
	for _, e := range rec.Events {
		w.tokens(jsontext.BeginObject, jsontext.String("type"), jsontext.String(e.Type()))
		_ = x.Visit(e, w.field) // an export must not fail for a value that an import would reject
		w.tokens(jsontext.EndObject)
	}
	w.tokens(jsontext.EndArray, jsontext.EndObject)
	return w.err
}

func (w *lineWriter) tokens(tokens ...jsontext.Token) {
	for _, t := range tokens {
		if w.err == nil {
			w.err = w.enc.WriteToken(t)
		}
	}
}

// field is a field.Visitor. It leaves out a field that is zero. parseValue is its inverse.
func (w *lineWriter) field(name string, value any) {
	v := reflect.ValueOf(value).Elem()
	if v.IsZero() {
		return
	}
	w.tokens(jsontext.String(name))

	v = reflect.Indirect(v)
	switch value := v.Addr().Interface().(type) {
	case *time.Duration:
		w.tokens(jsontext.String(value.String()))
	case *field.Digest: // not a number, because many programs read those as floating point
		w.tokens(jsontext.String(hex.EncodeToString(binary.BigEndian.AppendUint64(nil, uint64(*value)))))
	case *view.Position:
		w.value(&position{
			Lat:       float64(value.Lat) / view.Degree,
			Lon:       float64(value.Lon) / view.Degree,
			AccuracyM: float64(value.Accuracy) / 1000,
		})
	case *field.Meta:
		w.value(jsontext.Value(cmp.Or(*value, "{}")))
	case encoding.TextMarshaler:
		w.value(value)
	default:
		w.plain(v)
	}
}

// plain writes a value that has no text form of its own. A token costs a fraction of a call of the marshaler.
func (w *lineWriter) plain(v reflect.Value) {
	switch {
	case v.Kind() == reflect.String:
		w.tokens(jsontext.String(v.String()))
	case v.Kind() == reflect.Bool:
		w.tokens(jsontext.Bool(v.Bool()))
	case v.CanInt():
		w.tokens(jsontext.Int(v.Int()))
	case v.CanUint():
		w.tokens(jsontext.Uint(v.Uint()))
	default:
		w.value(v.Addr().Interface())
	}
}

func (w *lineWriter) value(v any) {
	if w.err == nil {
		w.err = jsonv2.MarshalEncode(w.enc, v)
	}
}
