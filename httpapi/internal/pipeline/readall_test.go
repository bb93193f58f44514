package pipeline

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

func TestReadAllWithAnyExpectedSize(t *testing.T) {
	const text = "ten bytes."
	truncated := fmt.Errorf("read a frame: %w", io.EOF)
	for _, size := range []int64{-1, 0, 9, 10, 11, 1 << 40} {
		for _, wrap := range []func(io.Reader) io.Reader{iotest.OneByteReader, iotest.DataErrReader} {
			if got, err := readAll(wrap(strings.NewReader(text)), size); string(got) != text || err != nil {
				t.Errorf("expecting %d bytes: got %q, %v", size, got, err)
			}

			failing := io.MultiReader(strings.NewReader(text), iotest.ErrReader(truncated))
			if _, err := readAll(wrap(failing), size); !errors.Is(err, truncated) {
				t.Errorf("expecting %d bytes of a truncated text: the error is %v", size, err)
			}
		}
	}
}
