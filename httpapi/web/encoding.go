package web

import (
	"bytes"
	"compress/gzip"
	"io"
	"io/fs"
	"strings"
	"sync"

	"github.com/andybalholm/brotli"
)

// The content codings that are served. The build has each compressible file only in Brotli, under its name with
// brotliSuffix (build/compress.ts). Copies in the other two codings would add 20 MB to the program.
const (
	codingBrotli = "br"
	codingGzip   = "gzip" // browsers accept Brotli only over HTTPS and from localhost
	codingNone   = ""

	brotliSuffix = ".br"
)

// codingFor returns the best coding that an Accept-Encoding header allows.
func codingFor(header string) string {
	for _, coding := range []string{codingBrotli, codingGzip} {
		if Accepts(header, coding) {
			return coding
		}
	}
	return codingNone
}

// Accepts reports whether an Accept-Encoding header allows a content coding.
func Accepts(header, coding string) bool {
	for one := range strings.SplitSeq(header, ",") {
		name, weight, _ := strings.Cut(one, ";")
		if strings.EqualFold(strings.TrimSpace(name), coding) {
			_, q, weighted := strings.Cut(weight, "=")
			return !weighted || strings.Trim(q, " 0.") != "" // a weight of zero, such as q=0.0, excludes it
		}
	}
	return false
}

// conversions converts the Brotli files of a build to other codings. Each result is computed at its first request, and
// then kept, so that clients can repeat neither the work nor the memory. Only the build limits their total size.
type conversions struct {
	files   fs.FS
	results sync.Map // from conversion to func() ([]byte, error)
}

type conversion struct{ name, coding string }

// get returns a Brotli file, which must exist, in codingGzip or codingNone.
func (c *conversions) get(name, coding string) ([]byte, error) {
	convert := sync.OnceValues(func() ([]byte, error) { return c.convert(name, coding) })
	result, _ := c.results.LoadOrStore(conversion{name, coding}, convert)
	return result.(func() ([]byte, error))()
}

func (c *conversions) convert(name, coding string) ([]byte, error) {
	f, err := c.files.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	plain := brotli.NewReader(f)
	if coding == codingNone {
		return io.ReadAll(plain)
	}

	var out bytes.Buffer
	compressor := gzip.NewWriter(&out)
	if _, err := io.Copy(compressor, plain); err != nil {
		return nil, err
	}
	err = compressor.Close()
	return out.Bytes(), err
}
