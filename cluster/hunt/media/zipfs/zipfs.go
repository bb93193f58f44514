// Package zipfs reads an untrusted zip archive as a file system, and packs the bundles of interactive clues.
//
// Open checks the whole directory before any content is read. The limits then hold for the
// content too, because archive/zip fails a read that exceeds a file's declared size.
package zipfs

import (
	"archive/zip"
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"math"
	"path"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"cairn/fsm"
)

// Limits bound an archive. A zero field takes its default.
type Limits struct {
	Files     int   // entries, including directories; default 10,000
	Depth     int   // elements of a path; default 16
	FileBytes int64 // of one file, uncompressed; default 256 MiB
	Bytes     int64 // of all files, uncompressed; default 1 GiB
}

const (
	maxName = 1024 // bytes of a path

	// bytesPerEntry is the average size of a directory entry up to which an archive may have
	// Limits.Files of them.
	bytesPerEntry = 256

	// flagEncrypted is bit 0 of the general purpose flags (PKWARE APPNOTE, section 4.4.4).
	flagEncrypted = 1
)

// HasSignature reports whether a file that starts with these bytes is a zip archive.
func HasSignature(start []byte) bool {
	return bytes.HasPrefix(start, []byte("PK\x03\x04")) || bytes.HasPrefix(start, []byte("PK\x05\x06"))
}

// Open returns the files of an archive of the given size. Backslashes in names are read as slashes.
//
// The error is TooLarge if the archive exceeds a limit. It is Invalid if the archive is malformed or
// encrypted, or has a link, a path outside its root, or two files of one name.
func Open(r io.ReaderAt, size int64, limits Limits) (*zip.Reader, error) {
	limits = Limits{
		Files:     cmp.Or(limits.Files, 10_000),
		Depth:     cmp.Or(limits.Depth, 16),
		FileBytes: cmp.Or(limits.FileBytes, 256<<20),
		Bytes:     cmp.Or(limits.Bytes, 1<<30),
	}

	directory := &meter{r, int64(limits.Files)*bytesPerEntry + 1<<20}
	z, err := zip.NewReader(directory, size)
	if directory.left < 0 {
		return nil, fsm.Errorf(fsm.TooLarge, "the archive's directory is too large; at most %d entries are allowed",
			limits.Files)
	}
	directory.left = unmetered                              // the contents are read through the same reader
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) { // paths are checked below
		return nil, fsm.Errorf(fsm.Invalid, "the file is not a zip archive, or it is incomplete: %v", err)
	}
	if len(z.File) > limits.Files {
		return nil, fsm.Errorf(fsm.TooLarge, "the archive has %d entries; at most %d are allowed",
			len(z.File), limits.Files)
	}

	seen := map[string]bool{}
	var total int64
	for _, f := range z.File {
		if !utf8.ValidString(f.Name) { // the format's original encoding (APPNOTE, appendix D)
			f.Name, _ = charmap.CodePage437.NewDecoder().String(f.Name)
		}
		name := Path(f)
		if err := check(f, name, limits); err != nil {
			return nil, err
		}
		if seen[name] && !f.Mode().IsDir() {
			return nil, fsm.Errorf(fsm.Invalid, "the archive contains %q twice", name)
		}
		seen[name] = true
		total += int64(f.UncompressedSize64)
		if total > limits.Bytes {
			return nil, fsm.Errorf(fsm.TooLarge, "the archive's files exceed %d MiB in total", limits.Bytes>>20)
		}
	}
	return z, nil
}

// Path returns the path of a file in a result of Open.
func Path(f *zip.File) string { return path.Clean(strings.ReplaceAll(f.Name, `\`, "/")) }

// meter limits the bytes that are read from an archive. archive/zip loads the whole directory,
// which takes several times its size in memory, before its entries can be counted.
type meter struct {
	io.ReaderAt
	left int64
}

const unmetered = math.MaxInt64

func (m *meter) ReadAt(p []byte, offset int64) (int, error) {
	if m.left != unmetered {
		m.left -= int64(len(p))
		if m.left < 0 {
			return 0, io.ErrUnexpectedEOF
		}
	}
	return m.ReaderAt.ReadAt(p, offset)
}

func check(f *zip.File, name string, limits Limits) error {
	hasDrive := len(name) > 2 && name[1:3] == ":/"
	switch {
	case len(name) > maxName:
		return fsm.Errorf(fsm.TooLarge, "the archive has a path of more than %d bytes", maxName)
	case !fs.ValidPath(name) || hasDrive:
		return fsm.Errorf(fsm.Invalid, "the path %q is outside the archive", f.Name)
	case strings.Count(name, "/") >= limits.Depth:
		return fsm.Errorf(fsm.TooLarge, "the path %q has more than %d elements", name, limits.Depth)
	case !f.Mode().IsRegular() && !f.Mode().IsDir():
		return fsm.Errorf(fsm.Invalid,
			"%q is a link or a device; an archive may contain only files and directories", name)
	case f.Flags&flagEncrypted != 0:
		return fsm.Errorf(fsm.Invalid, "%q is encrypted; create the archive without a password", name)
	case f.UncompressedSize64 > uint64(limits.FileBytes):
		return fsm.Errorf(fsm.TooLarge, "%q exceeds %d MiB", name, limits.FileBytes>>20)
	}
	return nil
}
