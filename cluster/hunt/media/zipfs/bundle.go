package zipfs

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"strings"

	"cairn/cluster/hunt/media/secrets"
	"cairn/fsm/message"
)

// A bundle holds the files of an interactive clue: it is a zip archive with index.html at its root. It is a single
// upload, so exports, copies, backups and quotas treat it like any other file.

// BundleIndex is the file that a frame opens.
const BundleIndex = "index.html"

// Limits of a bundle.
const (
	MaxBundleFiles = 1000
	MaxBundleBytes = 64 << 20 // of all files, uncompressed
)

var errBundleTooLarge = message.Errorf("has more than %d files or %d MiB", MaxBundleFiles, MaxBundleBytes>>20)

// OpenBundle checks the directory of an untrusted bundle. Its errors continue a sentence about the bundle.
func OpenBundle(r io.ReaderAt, size int64) (*zip.Reader, error) {
	z, err := Open(r, size, Limits{Files: MaxBundleFiles, Bytes: MaxBundleBytes})
	if err != nil {
		return nil, message.Errorf("cannot be used as a page: %w", err)
	}
	if Find(z, BundleIndex) == nil {
		return nil, message.Errorf("has no %s", BundleIndex)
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

// LoadBundle returns the bundle for a path of dir, which is a directory or a bundle. It leaves out a directory's
// hidden files and all metadata, and rejects secrets. Its errors continue a sentence about the path.
func LoadBundle(dir fs.FS, name string) ([]byte, error) {
	info, err := fs.Stat(dir, name)
	if err != nil {
		return nil, message.Errorf("cannot be read: %w", err)
	}

	var data []byte
	if info.IsDir() {
		data, err = packBundle(dir, name)
	} else {
		data, err = readPublishable(dir, name, MaxBundleBytes)
	}
	if err != nil {
		return nil, err
	}

	if !HasSignature(data) {
		return nil, errors.New("is not a directory or a zip archive; name the directory that has " + BundleIndex)
	}

	var cleaned bytes.Buffer
	err = CleanBundle(&cleaned, io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data))))
	return cleaned.Bytes(), err
}

// packBundle stores files without times or compression, so that equal files give the same media id with every
// release, and recordings can be served in ranges.
func packBundle(dir fs.FS, root string) ([]byte, error) {
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	err := fs.WalkDir(dir, root, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return message.Errorf("cannot be read: %w", err)
		}
		hidden := name != root && strings.HasPrefix(entry.Name(), ".")
		if hidden && entry.IsDir() {
			return fs.SkipDir
		}
		if hidden || entry.IsDir() {
			return nil
		}

		data, err := readPublishable(dir, name, MaxBundleBytes-out.Len())
		if errors.Is(err, errBundleTooLarge) {
			return err
		}
		if err != nil {
			return message.Errorf("has the file %q, which %w", name, err)
		}

		return store(z, strings.TrimPrefix(name, root+"/"), data)
	})
	if err == nil {
		err = z.Close()
	}
	return out.Bytes(), err
}

// readPublishable returns the content of a regular file of at most limit bytes, unless it is a secret.
func readPublishable(dir fs.FS, name string, limit int) ([]byte, error) {
	info, err := fs.Stat(dir, name) // before Open, which would block on a named pipe
	switch {
	case err != nil:
		return nil, message.Errorf("cannot be read: %w", err)
	case !info.Mode().IsRegular():
		return nil, errors.New("is not a regular file")
	case info.Size() > int64(limit):
		return nil, errBundleTooLarge
	}
	if err := secrets.CheckFile(dir, name); err != nil {
		return nil, err
	}
	return fs.ReadFile(dir, name)
}
