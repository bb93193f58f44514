package worker

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"reflect"
	"time"

	"github.com/fxamacker/cbor/v2"

	"cairn/fsm"
	"cairn/fsm/message"
)

// A node and its worker exchange frames over the worker's standard input and output. A frame is a frameHeader and that
// many bytes. The node sends one message, which is the task's input. The worker sends any number of frames of output,
// and then one message, which is a response. The format has no version, because both run the same program.
type frameHeader struct {
	IsOutput bool
	Size     uint32
}

// MaxResult limits the bytes of a task's encoded result. A larger result is TooLarge.
const MaxResult = 64 << 20

func writeFrame(w io.Writer, isOutput bool, data []byte) error {
	if err := binary.Write(w, binary.BigEndian, frameHeader{isOutput, uint32(len(data))}); err != nil {
		return err
	}
	_, err := w.Write(data)
	return err
}

// outputWriter sends each write as a frame of output.
type outputWriter struct{ w io.Writer }

func (o outputWriter) Write(p []byte) (int, error) {
	if err := writeFrame(o.w, true, p); err != nil {
		return 0, err
	}
	return len(p), nil
}

// readMessage returns the next message, of at most MaxResult bytes. It copies the output before it to output, which is
// nil if there must be none.
func readMessage(r io.Reader, output io.Writer) ([]byte, error) {
	for {
		var h frameHeader
		if err := binary.Read(r, binary.BigEndian, &h); err != nil {
			return nil, err
		}

		switch {
		case h.IsOutput && output == nil:
			return nil, errors.New("the worker has sent unexpected output")
		case h.IsOutput:
			if _, err := io.CopyN(output, r, int64(h.Size)); err != nil {
				return nil, err
			}
		case h.Size > MaxResult:
			return nil, errLargeOutput(MaxResult)
		default:
			data := make([]byte, h.Size)
			_, err := io.ReadFull(r, data)
			return data, err
		}
	}
}

// decoder accepts all that encode writes. For example, the name of a file need not be UTF-8.
var decoder, _ = cbor.DecOptions{ // the options are valid
	MaxArrayElements: math.MaxInt32,
	MaxMapPairs:      math.MaxInt32,
	UTF8:             cbor.UTF8DecodeInvalid,
}.DecMode()

// encode is cbor.Marshal without its second copy of the result.
func encode(v any) ([]byte, error) {
	var b bytes.Buffer
	err := cbor.MarshalToBuffer(v, &b)
	return b.Bytes(), err
}

// response is what a task has returned. The encoded result follows it, unless Failed is set.
type response struct {
	Failed  bool
	Message message.Message
	Type    string // the last of errorTypes that the error wraps; empty for an internal error
	Cause   []byte // the encoded error of that type
}

// errorTypes are the errors that keep their type between processes. The later ones wrap the first.
var errorTypes = []reflect.Type{reflect.TypeFor[*fsm.Error]()}

// RegisterError lets errors.As find errors of the same type as example, a pointer to a struct, in the error of a task.
// It must be called during the program's initialization.
func RegisterError(example error) { errorTypes = append(errorTypes, reflect.TypeOf(example)) }

// taskError is an error that a worker has reported.
type taskError struct {
	message message.Message
	cause   error
}

func (e *taskError) Error() string            { return e.message.Text }
func (e *taskError) Message() message.Message { return e.message }
func (e *taskError) Unwrap() error            { return e.cause }

// execute is the worker's side of a job. It returns the encoded response.
func execute(ctx context.Context, t *task, input []byte, s Streams) ([]byte, error) {
	in := t.newInput()
	if err := decoder.Unmarshal(input, in); err != nil {
		return nil, fmt.Errorf("decode the input: %w", err)
	}

	out, failure := t.convert(ctx, in, s)
	if failure != nil {
		return encodeFailure(failure)
	}
	var b bytes.Buffer
	err := errors.Join(cbor.MarshalToBuffer(response{}, &b), cbor.MarshalToBuffer(out, &b))
	return b.Bytes(), err
}

func encodeFailure(failure error) (_ []byte, err error) {
	r := response{Failed: true, Message: message.Of(failure)}
	for _, typ := range errorTypes {
		if cause := reflect.New(typ).Interface(); errors.As(failure, cause) {
			r.Type = typ.String()
			if r.Cause, err = encode(cause); err != nil {
				return nil, err
			}
		}
	}
	return encode(r)
}

// decodeResponse returns what the task has returned in the worker.
func decodeResponse(t *task, encoded []byte) (any, error) {
	var r response
	result, err := decoder.UnmarshalFirst(encoded, &r)
	if err != nil {
		return nil, fmt.Errorf("decode a worker's response: %w", err)
	}
	if !r.Failed {
		out := t.newResult()
		return out, decoder.Unmarshal(result, out)
	}

	failure := &taskError{message: r.Message}
	for _, typ := range errorTypes {
		if typ.String() == r.Type {
			failure.cause = reflect.New(typ.Elem()).Interface().(error)
			if err := decoder.Unmarshal(r.Cause, failure.cause); err != nil {
				return nil, fmt.Errorf("decode a worker's error: %w", err)
			}
		}
	}
	return nil, failure
}

// inProcess is the runner of simulations. It encodes what a worker would, so that they notice a value that does not
// survive that.
type inProcess struct{}

func (inProcess) run(ctx context.Context, j job) ([]byte, time.Duration, error) {
	input, err := encode(j.input)
	if err != nil {
		return nil, 0, err
	}
	s := Streams{Output: j.Output}
	if j.File != nil {
		s.File = j.File.Reader()
	}

	response, err := execute(ctx, j.task, input, s)
	if ctx.Err() != nil { // a worker would have been killed before it could report that as the task's error
		return nil, 0, ctx.Err()
	}
	if len(response) > MaxResult {
		return nil, 0, errLargeOutput(MaxResult)
	}
	return response, 0, err
}
