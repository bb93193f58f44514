// Package bundle packs and reads the files of an interactive clue. A bundle is a zip archive with index.html at
// its root. It is a single upload, so exports, copies, backups and quotas treat it like any other file.
package bundle

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"cairn/cluster/hunt/document/secrets"
	"cairn/cluster/hunt/document/zipfs"
)

// Index is the file that a frame opens.
const Index = "index.html"

// Limits of a bundle.
const (
	MaxFiles = 1000
	MaxBytes = 64 << 20 // of all files, uncompressed
)

var errTooLarge = fmt.Errorf("has more than %d files or %d MiB", MaxFiles, MaxBytes>>20)

// Open checks the directory of an untrusted bundle. Its errors continue a sentence about the bundle.
func Open(r io.ReaderAt, size int64) (*zip.Reader, error) {
	z, err := zipfs.Open(r, size, zipfs.Limits{Files: MaxFiles, Bytes: MaxBytes})
	if err != nil {
		return nil, fmt.Errorf("cannot be used as a page: %w", err)
	}
	if Find(z, Index) == nil {
		return nil, errors.New("has no " + Index)
	}
	return z, nil
}

// Find returns a regular file of a bundle, or nil.
func Find(z *zip.Reader, name string) *zip.File {
	for _, f := range z.File {
		if strings.TrimPrefix(strings.ReplaceAll(f.Name, `\`, "/"), "./") == name && f.Mode().IsRegular() {
			return f
		}
	}
	return nil
}

// Load returns the bundle for a path of dir, which is a directory or a bundle. It leaves out a directory's
// hidden files, and rejects secrets. Its errors continue a sentence about the path.
func Load(dir fs.FS, name string) ([]byte, error) {
	info, err := fs.Stat(dir, name)
	if err != nil {
		return nil, fmt.Errorf("cannot be read: %w", err)
	}
	var data []byte
	if info.IsDir() {
		data, err = pack(dir, name)
	} else {
		data, err = readFile(dir, name, MaxBytes)
	}
	if err != nil {
		return nil, err
	}
	if !zipfs.HasSignature(data) {
		return nil, errors.New("is not a directory or a zip archive; name the directory that has " + Index)
	}
	_, err = Open(bytes.NewReader(data), int64(len(data)))
	return data, err
}

// pack stores files without times or compression, so that equal files give the same media id with every
// release, and recordings can be served in ranges.
func pack(dir fs.FS, root string) ([]byte, error) {
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	err := fs.WalkDir(dir, root, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return fmt.Errorf("cannot be read: %w", err)
		}
		hidden := name != root && strings.HasPrefix(entry.Name(), ".")
		if hidden && entry.IsDir() {
			return fs.SkipDir
		}
		if hidden || entry.IsDir() {
			return nil
		}
		data, err := readFile(dir, name, MaxBytes-out.Len())
		if errors.Is(err, errTooLarge) {
			return err
		}
		if err != nil {
			return fmt.Errorf("has the file %q, which %w", name, err)
		}
		w, err := z.CreateHeader(&zip.FileHeader{Name: strings.TrimPrefix(name, root+"/")})
		if err == nil {
			_, err = w.Write(data)
		}
		return err
	})
	if err == nil {
		err = z.Close()
	}
	return out.Bytes(), err
}

func readFile(dir fs.FS, name string, limit int) ([]byte, error) {
	info, err := fs.Stat(dir, name) // before Open, which would block on a named pipe
	switch {
	case err != nil:
		return nil, fmt.Errorf("cannot be read: %w", err)
	case !info.Mode().IsRegular():
		return nil, errors.New("is not a regular file")
	case info.Size() > int64(limit):
		return nil, errTooLarge
	}
	if err := secrets.CheckFile(dir, name); err != nil {
		return nil, err
	}
	return fs.ReadFile(dir, name)
}
