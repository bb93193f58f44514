package server

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minio/minio-go/v7"

	"cairn/cluster/backup"
	format "cairn/store/backup"
)

const storedText = "0123456789"

var errBusy = minio.ErrorResponse{StatusCode: 503}

// faultyBucket has storedText under every name. Its faults strike in the middle of a response.
type faultyBucket struct {
	destination
	fault func(name string) error
}

func (*faultyBucket) URL() string { return "s3://bucket" }

func (b *faultyBucket) Get(_ context.Context, name string, to io.Writer) error {
	_, _ = io.WriteString(to, storedText[:4])
	err := b.fault(name)
	if err == nil {
		_, err = io.WriteString(to, storedText[4:])
	}
	return err
}

func (b *faultyBucket) List(context.Context, string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) { _ = yield("a", nil) && yield("b", b.fault("")) }
}

func (b *faultyBucket) Open(_ context.Context, name string) (io.ReadSeekCloser, error) {
	return &shortConnection{ReadSeeker: strings.NewReader(storedText)}, b.fault(name)
}

// shortConnection ends after one byte.
type shortConnection struct {
	io.ReadSeeker
	ended bool
}

func (c *shortConnection) Close() error { return nil }

func (c *shortConnection) Read(p []byte) (int, error) {
	if c.ended {
		return 0, io.EOF
	}
	c.ended = true
	return c.ReadSeeker.Read(p[:1])
}

func TestReadsWaitOutAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		calls, reports := 0, 0
		bucket := &faultyBucket{fault: func(string) error {
			if calls++; calls%5 != 0 {
				return errBusy
			}
			return nil
		}}
		d := retryingDestination{bucket, &Outages{Report: func(string, ...any) { reports++ }}}

		var got strings.Builder
		for name, err := range d.List(t.Context(), "") {
			got.WriteString(name)
			if err = errors.Join(err, d.Get(t.Context(), name, &got)); err != nil {
				t.Fatal(err)
			}
		}
		archive, err := d.Open(t.Context(), "archive")
		if err == nil {
			_, err = io.Copy(&got, archive)
		}

		if want := "a" + storedText + "b" + storedText + storedText; err != nil || got.String() != want || reports < 2 {
			t.Errorf("read %q with %d messages: %v", &got, reports, err)
		}
	})
}

func TestOutageIsToldFromDamageAndMistakes(t *testing.T) {
	refused, denied := errors.New("connection refused"), minio.ErrorResponse{StatusCode: 403}
	for name, tt := range map[string]struct {
		reached         bool
		fault           error
		othersFailEvery int // request
		want            error
		waits           bool
	}{
		"a wrong endpoint":  {false, refused, 1, refused, false},
		"wrong credentials": {true, denied, 1, denied, false},
		"a missing object":  {true, fs.ErrNotExist, 1, fs.ErrNotExist, false},
		"an endless outage": {true, refused, 1, errOutage, true},
		"endless flapping":  {true, errBusy, 20, errOutage, true},
		"a lost object":     {true, errBusy, 1e6, format.ErrCorrupt, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			others := 0
			bucket := &faultyBucket{fault: func(name string) error {
				if name == "other" {
					if others++; others%tt.othersFailEvery != 0 {
						return nil
					}
				}
				return tt.fault
			}}
			outages := &Outages{Report: func(string, ...any) {}, reached: tt.reached, lastRead: "other"}

			began := time.Now()
			err := retryingDestination{bucket, outages}.Get(t.Context(), "photo", io.Discard)
			if waited := time.Since(began); !errors.Is(err, tt.want) || (waited > 0) != tt.waits {
				t.Errorf("%s: after %v: %v", name, waited, err)
			}
		})
	}
}

func TestReadWaitsForAMount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		d := retryingDestination{backup.Directory(dir), &Outages{Report: t.Logf, reached: true}}
		time.AfterFunc(5*time.Minute, func() { _ = os.WriteFile(filepath.Join(dir, "a"), nil, 0o600) })

		if err := d.Get(t.Context(), "a", io.Discard); err != nil {
			t.Error(err)
		}
		if err := d.Get(t.Context(), "b", io.Discard); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("a missing file: %v", err)
		}
	})
}
