package replay

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/plaintext"
	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/httpapi/rest"
)

// MaxLine is the batch endpoint's limit on the length of a line, in bytes.
const MaxLine = 64 << 10

// Line is one submission of a file. Number is its line number, starting at 1.
type Line struct {
	Number int
	rest.BatchLine
}

// LineError describes an invalid line.
type LineError struct {
	Number int
	Detail string
}

func (e *LineError) Error() string { return fmt.Sprintf("line %d: %s", e.Number, e.Detail) }

// Reader reads submissions from NDJSON.
type Reader struct {
	in     *bufio.Reader
	number int
}

// NewReader reads NDJSON, which may be gzipped. It detects gzip by content, because standard input
// has no file name.
func NewReader(r io.Reader) (*Reader, error) {
	raw := bufio.NewReader(r)
	r = raw
	if magic, _ := raw.Peek(2); bytes.Equal(magic, []byte{0x1f, 0x8b}) {
		unzipped, err := gzip.NewReader(raw)
		if err != nil {
			return nil, fmt.Errorf("read gzip: %w", err)
		}
		r = unzipped
	}
	return &Reader{in: bufio.NewReaderSize(plaintext.UnicodeReader(r), MaxLine+2)}, nil // the longest line and its CRLF
}

// Next returns the next line, or io.EOF at the end. Reading can continue after a *LineError, but
// not after any other error.
func (r *Reader) Next() (Line, error) {
	for {
		text, err := r.readLine()
		if err != nil {
			return Line{}, err
		}
		if len(text) > 0 {
			return r.parse(text)
		}
	}
}

// Check reads all lines and calls bad for each invalid one. It returns the number of lines,
// including those.
func (r *Reader) Check(ctx context.Context, bad func(*LineError)) (lines int, err error) {
	for ; ctx.Err() == nil; lines++ {
		_, err := r.Next()
		if err == io.EOF {
			return lines, nil
		}
		if one, ok := errors.AsType[*LineError](err); ok {
			bad(one)
		} else if err != nil {
			return lines, err
		}
	}
	return lines, ctx.Err()
}

// readLine returns one line without the white space around it. It is valid until
// the next call.
func (r *Reader) readLine() ([]byte, error) {
	text, err := r.in.ReadSlice('\n')
	if len(text) > 0 {
		r.number++
	}

	switch {
	case errors.Is(err, bufio.ErrBufferFull):
		// Skip the rest of the line, so that reading can continue with the next one.
		for errors.Is(err, bufio.ErrBufferFull) {
			_, err = r.in.ReadSlice('\n')
		}
		if err != nil && err != io.EOF {
			return nil, fmt.Errorf("read line %d: %w", r.number, err)
		}
		return nil, r.errorf("longer than %d bytes", MaxLine)
	case err == io.EOF && len(text) == 0:
		return nil, io.EOF
	case err != nil && err != io.EOF:
		return nil, fmt.Errorf("read line %d: %w", r.number, err)
	}

	text = bytes.TrimSpace(text)
	if len(text) > MaxLine {
		return nil, r.errorf("longer than %d bytes", MaxLine)
	}
	return text, nil
}

// parse rejects unknown fields, because dropping one could change the meaning of the line.
func (r *Reader) parse(text []byte) (Line, error) {
	line := Line{Number: r.number}
	if !utf8.Valid(text) {
		return Line{}, r.errorf("not valid UTF-8")
	}

	dec := json.NewDecoder(bytes.NewReader(text))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&line.BatchLine); err != nil {
		return Line{}, r.errorf("not a submission: %v", err)
	}
	if _, err := dec.Token(); err != io.EOF {
		return Line{}, r.errorf("unexpected data after the JSON object")
	}

	// Decoding treats null as omitted, and an omitted "at" means now. A time that an exporter failed to
	// fill in would thus go unnoticed.
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(text, &fields); err != nil {
		return Line{}, r.errorf("not a submission: %v", err)
	}
	for name, value := range fields {
		if string(value) == "null" {
			return Line{}, r.errorf("%s is null: omit it or give a value", name)
		}
	}

	unprintable := func(c rune) bool { return c < ' ' || c > '~' }
	codeWithoutClue := line.Clue == "" && line.Answer != "" // the server finds the clue of a code
	switch {
	case line.Key == "":
		return Line{}, r.errorf("no key: it is required, so that a retry does not count twice")
	case len(line.Key) > partition.MaxKey || strings.ContainsFunc(line.Key, unprintable):
		return Line{}, r.errorf("the key must have at most %d printable ASCII characters", partition.MaxKey)
	case line.At != nil && *line.At <= 0:
		return Line{}, r.errorf("at is before 1970")
	case !fsm.ValidID(string(line.Team)):
		return Line{}, r.errorf("missing or invalid team ID: %.80q", line.Team)
	case !fsm.ValidID(string(line.Clue)) && !codeWithoutClue:
		return Line{}, r.errorf("missing or invalid clue ID: %.80q", line.Clue)
	}

	if err := checkGuess(&line.BatchLine, fields["position"]); err != nil {
		return Line{}, r.errorf("%v", err)
	}
	return line, nil
}

// checkGuess validates a line's answer, position or photo. It needs the position's JSON, because a missing
// coordinate is decoded as 0.
func checkGuess(line *rest.BatchLine, position json.RawMessage) error {
	var given struct{ Lat, Lon *float64 }
	if line.Position != nil && (json.Unmarshal(position, &given) != nil || given.Lat == nil || given.Lon == nil) {
		return errors.New("the position needs lat and lon")
	}

	checkInOrPhoto := line.Answer == "" && (line.Position != nil || line.Media != "")
	if checkInOrPhoto {
		return nil
	}
	return input.CheckAnswer(line.Answer)
}

func (r *Reader) errorf(format string, args ...any) error {
	return &LineError{r.number, fmt.Sprintf(format, args...)}
}
