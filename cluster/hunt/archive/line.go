package archive

import (
	"bytes"
	"encoding"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/field"
	"cairn/fsm/game/view"
)

// line is a line of events.ndjson: the record of one request. The names of the events' types and fields come from
// package game; this file and linewriter.go decide only how each kind of value is written.
type line struct {
	Team   fsm.TeamID
	At     fsm.Time
	Key    string
	Score  int64
	Events []members
}

// members are those of a JSON object. An event has only a few, so a search is much faster than building a map.
type members []member

// member refers to the text that it was parsed from.
type member struct {
	name  []byte // without quotes and escapes
	value jsontext.Value
}

// get returns the value of the last member with a name, or nil.
func (list members) get(name string) jsontext.Value {
	for i := len(list) - 1; i >= 0; i-- {
		if string(list[i].name) == name {
			return list[i].value
		}
	}
	return nil
}

// take is get, and removes the members with that name.
func (list *members) take(name string) jsontext.Value {
	value := list.get(name)
	if value != nil {
		*list = slices.DeleteFunc(*list, func(m member) bool { return string(m.name) == name })
	}
	return value
}

// lineParser parses lines in one pass, and reuses its memory. The zero value is ready for use.
type lineParser struct {
	text    []byte
	source  bytes.Buffer
	dec     jsontext.Decoder
	line    line
	members members // of all events of the line
}

// parse returns a line that refers to text, and is valid until the next call.
func (p *lineParser) parse(text []byte) (*line, error) {
	p.text = text
	p.source = *bytes.NewBuffer(text) // the decoder reads a Buffer without copying it
	p.dec.Reset(&p.source, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	p.line = line{Events: p.line.Events[:0]}
	p.members = p.members[:0]

	if err := p.readObject(p.readField); err != nil {
		return nil, err
	}
	if len(bytes.TrimSpace(text[p.dec.InputOffset():])) > 0 {
		return nil, errors.New("text follows the JSON value")
	}
	if !fsm.ValidID(string(p.line.Team)) {
		return nil, errors.New("team is not a valid id")
	}
	return &p.line, nil
}

// readObject calls readMember with the name of each member. That call must read the member's value.
func (p *lineParser) readObject(readMember func(name []byte) error) error {
	if t, err := p.dec.ReadToken(); err != nil {
		return err
	} else if t.Kind() != '{' {
		return errors.New("a line and each of its events must be a JSON object")
	}

	for p.dec.PeekKind() != '}' {
		name, err := p.readValue()
		if err == nil {
			err = readMember(unquote(name))
		}
		if err != nil {
			return err
		}
	}
	_, err := p.dec.ReadToken()
	return err
}

// readValue returns a part of the line's text. The decoder's own result would be valid only until its next call.
func (p *lineParser) readValue() (jsontext.Value, error) {
	value, err := p.dec.ReadValue()
	end := int(p.dec.InputOffset())
	return p.text[end-len(value) : end], err
}

// readField reads a field of the line. Its name may be in any case.
func (p *lineParser) readField(name []byte) error {
	var to any
	switch strings.ToLower(string(name)) {
	case "events":
		return p.readEvents()
	case "team":
		to = &p.line.Team
	case "at":
		to = &p.line.At
	case "key":
		to = &p.line.Key
	case "score":
		to = &p.line.Score
	default:
		return fmt.Errorf("the line has the unknown field %.64q", name)
	}

	text, err := p.readValue()
	if err != nil {
		return err
	}
	if err := parseValue(text, reflect.ValueOf(to).Elem()); err != nil {
		return fmt.Errorf("field %s: %w", name, err)
	}
	return nil
}

var errEventCount = fmt.Errorf("events must have 1 to %d elements", game.MaxRecordEvents)

func (p *lineParser) readEvents() error {
	if t, err := p.dec.ReadToken(); err != nil {
		return err
	} else if t.Kind() != '[' {
		return errEventCount
	}

	p.line.Events = p.line.Events[:0]
	for p.dec.PeekKind() != ']' {
		first := len(p.members)
		if err := p.readObject(func(name []byte) error {
			value, err := p.readValue()
			p.members = append(p.members, member{name, value})
			return err
		}); err != nil {
			return err
		}
		p.line.Events = append(p.line.Events, p.members[first:])
	}
	_, err := p.dec.ReadToken()
	return err
}

// unquote returns the content of a valid JSON string. Bytes that are not UTF-8 become U+FFFD.
func unquote(text jsontext.Value) []byte {
	content := text[1 : len(text)-1]
	if bytes.IndexByte(content, '\\') >= 0 || !utf8.Valid(content) {
		content, _ = jsontext.AppendUnquote(nil, text) // the error only reports such bytes
	}
	return content
}

func decodeStrict(text []byte, v any) error {
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.DisallowUnknownFields()
	return dec.Decode(v)
}

// record converts l to a record of x, and adds the clues that it names to x.
func (l *line) record(x *game.Excerpt) (game.ExcerptRecord, error) {
	rec := game.ExcerptRecord{Key: l.Key, At: l.At, Score: l.Score}
	if len(l.Events) == 0 || len(l.Events) > game.MaxRecordEvents {
		return rec, errEventCount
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

// parseEvent builds an event, and takes each field that it uses from fields. An unknown field is an error, so that an
// import drops nothing unnoticed.
func parseEvent(x *game.Excerpt, fields members) (_ game.Event, malformed error) {
	var typ string
	if text := fields.take("type"); text.Kind() == '"' { // anything else is an unknown type
		typ = string(unquote(text))
	}
	e, ok := game.NewEvent(typ)
	if !ok {
		return e, fmt.Errorf("unknown type of event %.64q", typ)
	}

	dropRankOfPrize(typ, &fields)

	outOfRange := x.Visit(e, func(name string, value any) {
		v := reflect.ValueOf(value).Elem()
		v.SetZero()
		if text := fields.take(name); text != nil {
			if err := parseValue(text, v); err != nil && malformed == nil {
				malformed = fmt.Errorf("field %s of the event %s: %w", name, typ, err)
			}
		}
	})

	if len(fields) > 0 {
		return e, fmt.Errorf("the event %s has the unknown field %.64q", typ, fields[0].name)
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

func parseValue(text jsontext.Value, v reflect.Value) error {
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
	case encoding.TextUnmarshaler:
		if text.Kind() == '"' {
			return to.UnmarshalText(unquote(text))
		}
		return decodeStrict(text, to)
	default:
		return parsePlain(text, v)
	}
}

// parsePlain parses a value that has no text form of its own. A decoder costs many times as much as a scalar does, so
// it gets only lists, null, and the values that it must reject.
func parsePlain(text jsontext.Value, v reflect.Value) error {
	switch {
	case v.Kind() == reflect.String && text.Kind() == '"':
		v.SetString(string(unquote(text)))
		return nil
	case v.Kind() == reflect.Bool && text.Kind() == 't':
		v.SetBool(true)
		return nil
	case v.CanInt():
		if n, err := strconv.ParseInt(string(text), 10, v.Type().Bits()); err == nil {
			v.SetInt(n)
			return nil
		}
	case v.CanUint():
		if n, err := strconv.ParseUint(string(text), 10, v.Type().Bits()); err == nil {
			v.SetUint(n)
			return nil
		}
	}
	return decodeStrict(text, v.Addr().Interface())
}

func parseString[T any](text jsontext.Value, to *T, parse func(string) (T, error)) (err error) {
	var s string
	if err = parsePlain(text, reflect.ValueOf(&s).Elem()); err == nil {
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

func parsePosition(text jsontext.Value, to *view.Position) error {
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
