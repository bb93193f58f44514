package archive

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strconv"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/field"
	"cairn/fsm/game/view"
)

// line is a line of events.ndjson: the record of one request. The names of the events' types and
// fields come from package game; this file decides only how each kind of value is written.
type line struct {
	Team   fsm.TeamID                   `json:"team"`
	At     fsm.Time                     `json:"at"`
	Key    string                       `json:"key"`
	Score  int64                        `json:"score"`
	Events []map[string]json.RawMessage `json:"events"`
}

// appendLine appends the line of a record to b. It leaves out the fields that are zero.
func appendLine(b []byte, team fsm.TeamID, x *game.Excerpt, rec *game.ExcerptRecord) (_ []byte, err error) {
	out := bytes.NewBuffer(b)
	enc := json.NewEncoder(out)
	enc.SetEscapeHTML(false)
	writeField := func(name string, value any) {
		if v := reflect.ValueOf(value).Elem(); err == nil && !v.IsZero() {
			out.WriteString(`,"` + name + `":`)
			err = enc.Encode(jsonValue(v))
			out.Truncate(out.Len() - 1) // the encoder's newline
		}
	}

	out.WriteString(`{"team":"` + string(team) + `"`)
	writeField("at", &rec.At)
	writeField("key", &rec.Key)
	writeField("score", &rec.Score)

	separator := `,"events":[`
	for _, e := range rec.Events {
		out.WriteString(separator + `{"type":"` + e.Type() + `"`)
		_ = x.Visit(e, writeField) // an export must not fail for a value that an import would reject
		out.WriteByte('}')
		separator = ","
	}
	out.WriteString("]}\n")
	return out.Bytes(), err
}

func parseLine(text []byte) (*line, error) {
	var l line
	if err := decodeStrict(text, &l); err != nil {
		return nil, err
	}
	if !fsm.ValidID(string(l.Team)) {
		return nil, errors.New("team is not a valid id")
	}
	return &l, nil
}

func decodeStrict(text []byte, v any) error {
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.DisallowUnknownFields()
	if err := dec.Decode(v); err != nil {
		return err
	}
	if len(bytes.TrimSpace(text[dec.InputOffset():])) > 0 {
		return errors.New("text follows the JSON value")
	}
	return nil
}

// record converts l to a record of x, and adds the clues that it names to x.
func (l *line) record(x *game.Excerpt) (game.ExcerptRecord, error) {
	rec := game.ExcerptRecord{Key: l.Key, At: l.At, Score: l.Score}
	if len(l.Events) == 0 || len(l.Events) > game.MaxRecordEvents {
		return rec, fmt.Errorf("events must have 1 to %d elements", game.MaxRecordEvents)
	}
	for _, fields := range l.Events {
		e, err := parseEvent(x, fields)
		if err != nil {
			return rec, err
		}
		rec.Events = append(rec.Events, e)
	}
	return rec, nil
}

// parseEvent builds an event, and deletes each field that it uses from the map. An unknown field is an error, so
// that an import drops nothing unnoticed.
func parseEvent(x *game.Excerpt, fields map[string]json.RawMessage) (_ game.Event, malformed error) {
	var typ string
	_ = json.Unmarshal(fields["type"], &typ) // anything but a string is an unknown type
	delete(fields, "type")
	e, ok := game.NewEvent(typ)
	if !ok {
		return e, fmt.Errorf("unknown type of event %.64q", typ)
	}

	dropRankOfPrize(typ, fields)

	outOfRange := x.Visit(e, func(name string, value any) {
		v := reflect.ValueOf(value).Elem()
		v.SetZero()
		if text, ok := fields[name]; ok {
			if err := parseValue(text, v); err != nil && malformed == nil {
				malformed = fmt.Errorf("field %s of the event %s: %w", name, typ, err)
			}
			delete(fields, name)
		}
	})

	if len(fields) > 0 {
		return e, fmt.Errorf("the event %s has the unknown field %.64q",
			typ, slices.Min(slices.Collect(maps.Keys(fields))))
	}
	if malformed != nil {
		return e, malformed
	}
	return e, outOfRange
}

// position is a view.Position as the API writes it.
type position struct {
	Lat       float64 `json:"lat"`
	Lon       float64 `json:"lon"`
	AccuracyM float64 `json:"accuracy_m"`
}

// jsonValue returns what is encoded in place of v; parseValue is its inverse.
func jsonValue(v reflect.Value) any {
	switch value := reflect.Indirect(v).Interface().(type) {
	case time.Duration:
		return value.String()
	case field.Digest: // not a number, because many programs read those as floating point
		return fmt.Sprintf("%016x", uint64(value))
	case view.Position:
		return position{
			Lat:       float64(value.Lat) / view.Degree,
			Lon:       float64(value.Lon) / view.Degree,
			AccuracyM: float64(value.Accuracy) / 1000,
		}
	case field.Meta:
		return json.RawMessage(cmp.Or(value, "{}"))
	default:
		return value
	}
}

func parseValue(text json.RawMessage, v reflect.Value) error {
	if v.Kind() == reflect.Pointer {
		v.Set(reflect.New(v.Type().Elem()))
		v = v.Elem()
	}

	switch to := v.Addr().Interface().(type) {
	case *time.Duration:
		return parseString(text, to, time.ParseDuration)
	case *field.Digest:
		return parseString(text, (*uint64)(to), func(s string) (uint64, error) { return strconv.ParseUint(s, 16, 64) })
	case *field.Label:
		return parseString(text, (*string)(to), checkLabel)
	case *field.MediaID:
		return parseString(text, (*string)(to), checkMediaID)
	case *view.Position:
		return parsePosition(text, to)
	case *field.Meta:
		var compact bytes.Buffer
		if json.Compact(&compact, text) != nil || text[0] != '{' {
			return errors.New("must be an object")
		}
		*to = field.Meta(bytes.ToValidUTF8(compact.Bytes(), []byte("\ufffd")))
		return nil
	default:
		if v.Kind() == reflect.Slice {
			return decodeStrict(text, to)
		}
		return json.Unmarshal(text, to)
	}
}

func parseString[T any](text json.RawMessage, to *T, parse func(string) (T, error)) (err error) {
	var s string
	if err = json.Unmarshal(text, &s); err == nil {
		*to, err = parse(s)
	}
	return err
}

func checkLabel(s string) (string, error) {
	if s == "" {
		return s, nil
	}
	return s, input.CheckName(s)
}

func checkMediaID(s string) (string, error) {
	if !document.IsMediaID(s) {
		return "", errors.New("must be the id of an upload")
	}
	return s, nil
}

func parsePosition(text json.RawMessage, to *view.Position) error {
	var p position
	if err := decodeStrict(text, &p); err != nil {
		return err
	}
	if math.Abs(p.Lat) > 90 || math.Abs(p.Lon) > 180 || p.AccuracyM < 0 || p.AccuracyM*1000 >= math.MaxInt64 {
		return errors.New("is out of range")
	}

	*to = view.Position{
		Valid:    true,
		Lat:      int64(math.Round(p.Lat * view.Degree)),
		Lon:      int64(math.Round(p.Lon * view.Degree)),
		Accuracy: uint64(math.Round(p.AccuracyM * 1000)),
	}.Rounded()
	return nil
}
