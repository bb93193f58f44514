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
)

// Directory is a Destination on this node's file system, named by its absolute path.
type Directory string

// Check creates the directory if necessary, and checks that it can write, list and delete a file there.
func (d Directory) Check(context.Context) error {
	if err := os.MkdirAll(string(d), 0o700); err != nil {
		return err
	}
	probe, err := os.CreateTemp(string(d), partialPrefix)
	if err != nil {
		return err
	}
	_, err = os.ReadDir(string(d))
	return errors.Join(err, probe.Close(), os.Remove(probe.Name()))
}

// URL implements Destination.
func (d Directory) URL() string { return string(d) }

// Upload implements Destination. Other users of the machine cannot read the file.
func (d Directory) Upload(_ context.Context, name string, content io.Reader) error {
	d.removePartials()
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

	if err := (store.OS{}).Rename(f.Name(), filepath.Join(string(d), name)); err != nil {
		return err
	}
	return store.OS{}.SyncDir(string(d))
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

// List implements Destination. It yields regular files only.
func (d Directory) List(_ context.Context, prefix string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		entries, err := os.ReadDir(string(d))
		if err != nil {
			yield("", fmt.Errorf("list the backups: %w", err))
			return
		}
		for _, e := range entries {
			name := e.Name()
			if e.Type().IsRegular() && strings.HasPrefix(name, prefix) && !yield(name, nil) {
				return
			}
		}
	}
}

// Delete implements Destination.
func (d Directory) Delete(_ context.Context, name string) error {
	if err := os.Remove(filepath.Join(string(d), name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
