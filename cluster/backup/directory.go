package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"strings"
	"time"

	"cairn/store"
)

const (
	partialPrefix = ".cairn-partial-"
	// partialAge is the time without a write after which a partial file is the remainder of a crash.
	// A younger one may belong to another node that shares the directory.
	partialAge = time.Hour
	// maxRead is more than any object or manifest has. Get truncates a larger file, which then fails its checksum.
	maxRead = 32 << 20
)

// Directory is a Destination on this node's file system, named by its absolute path.
type Directory string

// Check creates the directory if necessary, and checks that it can write, list and delete a file there.
func (d Directory) Check(ctx context.Context) error { return unlessStalled(ctx, stallTimeout, d.check) }

func (d Directory) check() error {
	if err := os.MkdirAll(string(d), 0o700); err != nil {
		return err
	}
	d.removePartials() // they may be what fills the disk
	probe, err := os.CreateTemp(string(d), partialPrefix)
	if err != nil {
		return err
	}
	_, err = os.ReadDir(string(d))
	return errors.Join(err, probe.Close(), os.Remove(probe.Name()))
}

// URL implements Destination.
func (d Directory) URL() string { return string(d) }

// Put implements Destination.
func (d Directory) Put(ctx context.Context, name string, content io.ReadSeeker, _ int64) error {
	return unlessStalled(ctx, destinationTimeout, func() error { return d.Upload(ctx, name, content) })
}

// Upload implements Destination. Other users of the machine cannot read the file.
func (d Directory) Upload(_ context.Context, name string, content io.Reader) error {
	parent := filepath.Dir(name)
	if parent == "." { // once for each backup, and not for each of its objects
		d.removePartials()
	}

	f, err := os.CreateTemp(string(d), partialPrefix)
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	if _, err = io.Copy(f, content); err == nil {
		err = f.Sync()
	}
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}

	// The destination itself is never created here, because it may be a disk that is no longer mounted. CreateTemp has
	// failed in that case.
	if err := os.MkdirAll(filepath.Join(string(d), parent), 0o700); err != nil {
		return err
	}
	if err := (store.OS{}).Rename(f.Name(), filepath.Join(string(d), name)); err != nil {
		return err
	}
	for ; ; parent = filepath.Dir(parent) {
		if err := (store.OS{}).SyncDir(filepath.Join(string(d), parent)); err != nil || parent == "." {
			return err
		}
	}
}

// Get implements Destination.
func (d Directory) Get(ctx context.Context, name string, to io.Writer) error {
	content, err := valueUnlessStalled(ctx, destinationTimeout, func() ([]byte, error) { return d.read(name) })
	if err == nil {
		_, err = to.Write(content)
	}
	return err
}

func (d Directory) read(name string) ([]byte, error) {
	f, err := os.Open(filepath.Join(string(d), name))
	if err != nil {
		// If the whole directory is gone, that says nothing about the file.
		if _, gone := os.Stat(string(d)); gone != nil {
			return nil, fmt.Errorf("the directory is not available: %v", gone)
		}
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, maxRead))
}

// Open implements Destination.
func (d Directory) Open(_ context.Context, name string) (io.ReadSeekCloser, error) {
	return os.Open(filepath.Join(string(d), name))
}

// removePartials ignores errors: the next backup tries again.
func (d Directory) removePartials() {
	entries, _ := os.ReadDir(string(d))
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), partialPrefix) {
			continue
		}
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > partialAge {
			os.Remove(filepath.Join(string(d), e.Name()))
		}
	}
}

// List implements Destination. It yields regular files only, and enters a subdirectory only if the prefix names it.
func (d Directory) List(ctx context.Context, prefix string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		err := fs.WalkDir(stallingFS{os.DirFS(string(d)), ctx}, ".", func(name string, e fs.DirEntry, err error) error {
			switch {
			case err != nil || name == ".":
				return err
			case e.IsDir() && !(strings.HasSuffix(prefix, "/") && strings.HasPrefix(name+"/", prefix)):
				return fs.SkipDir
			case e.Type().IsRegular() && strings.HasPrefix(name, prefix) && !yield(name, nil):
				return fs.SkipAll
			}
			return nil
		})
		if err != nil {
			yield("", fmt.Errorf("list the backups in %s: %w", d, err))
		}
	}
}

// Delete implements Destination. The deletion of a manifest must be durable before its objects are deleted.
func (d Directory) Delete(ctx context.Context, name string) error {
	return unlessStalled(ctx, stallTimeout, func() error { return d.delete(name) })
}

func (d Directory) delete(name string) error {
	if err := os.Remove(filepath.Join(string(d), name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if filepath.Dir(name) != "." {
		return nil
	}
	return store.OS{}.SyncDir(string(d))
}
