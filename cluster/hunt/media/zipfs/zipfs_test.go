package zipfs

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"strings"
	"testing"

	"cairn/fsm"
)

var small = Limits{Files: 3, Depth: 3, FileBytes: 100, Bytes: 150}

func file(name string, size uint64) *zip.FileHeader {
	return &zip.FileHeader{Name: name, UncompressedSize64: size}
}

// build returns an archive whose files have the declared sizes and no content.
func build(t testing.TB, files ...*zip.FileHeader) []byte {
	var buf bytes.Buffer
	w := zip.NewWriter(&buf)
	for _, f := range files {
		if _, err := w.CreateRaw(f); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return buf.Bytes()
}

func open(b []byte) (fs.FS, error) { return Open(bytes.NewReader(b), int64(len(b)), small) }

func TestRejected(t *testing.T) {
	link := file("link", 0)
	link.SetMode(fs.ModeSymlink)
	for name, c := range map[string]struct {
		archive []byte
		want    fsm.Kind
	}{
		"truncated":  {build(t, file("a", 0))[:40], fsm.Invalid},
		"parent":     {build(t, file("a/../../b", 0)), fsm.Invalid},
		"backslash":  {build(t, file(`..\b`, 0)), fsm.Invalid},
		"absolute":   {build(t, file("/etc/passwd", 0)), fsm.Invalid},
		"drive":      {build(t, file(`C:\b`, 0)), fsm.Invalid},
		"link":       {build(t, link), fsm.Invalid},
		"encrypted":  {build(t, &zip.FileHeader{Name: "a", Flags: flagEncrypted}), fsm.Invalid},
		"duplicate":  {build(t, file("a", 0), file("./a", 0)), fsm.Invalid},
		"count":      {build(t, file("a", 0), file("b", 0), file("c", 0), file("d", 0)), fsm.TooLarge},
		"depth":      {build(t, file("a/b/c/d", 0)), fsm.TooLarge},
		"name":       {build(t, file(strings.Repeat("a", maxName+1), 0)), fsm.TooLarge},
		"file size":  {build(t, file("a", 101)), fsm.TooLarge},
		"overflow":   {build(t, file("a", 1<<63)), fsm.TooLarge},
		"total size": {build(t, file("a", 100), file("b", 51)), fsm.TooLarge},
	} {
		if _, err := open(c.archive); err == nil || fsm.KindOf(err) != c.want {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

func TestNamesAreNormalized(t *testing.T) {
	files, err := open(build(t, file(`a\b\c`, 0), file("./d", 0)))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"a/b/c", "d"} {
		if _, err := fs.ReadFile(files, name); err != nil {
			t.Error(err)
		}
	}
}

func TestContentLongerThanDeclared(t *testing.T) {
	var buf bytes.Buffer
	w := zip.NewWriter(&buf)
	content, _ := w.CreateRaw(&zip.FileHeader{Name: "a", UncompressedSize64: 10, CompressedSize64: 1000})
	_, _ = content.Write(make([]byte, 1000))
	_ = w.Close()
	files, err := open(buf.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	if b, err := fs.ReadFile(files, "a"); err == nil || len(b) > 10 {
		t.Errorf("read %d bytes, error %v", len(b), err)
	}
}

func FuzzOpen(f *testing.F) {
	f.Add(build(f, file("a/b", 0), file("c", 7)))
	f.Fuzz(func(t *testing.T, archive []byte) {
		files, err := open(archive)
		if err != nil {
			return
		}
		_ = fs.WalkDir(files, ".", func(name string, _ fs.DirEntry, err error) error {
			if b, _ := fs.ReadFile(files, name); int64(len(b)) > small.FileBytes {
				t.Errorf("%q has %d bytes", name, len(b))
			}
			return err
		})
	})
}

func TestLargeDirectoryIsNotLoaded(t *testing.T) {
	var files []*zip.FileHeader
	for range 2000 {
		files = append(files, file(strings.Repeat("a", 1000), 0))
	}
	if _, err := open(build(t, files...)); err == nil || !strings.Contains(err.Error(), "directory is too large") {
		t.Error(err)
	}
}
