package zipfs

import (
	"bytes"
	"image"
	"image/png"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

func TestLoadBundle(t *testing.T) {
	dir := fstest.MapFS{
		"good/index.html": {Data: []byte("<p>")},
		"good/js/main.js": {Data: []byte("go()")},
		"good/.env":       {Data: []byte("hidden")},
		"good/.git/HEAD":  {Data: []byte("hidden")},
		"bare/main.html":  {Data: []byte("<p>")},
		"leaky/hunt.yaml": {Data: []byte("id: h\nclues: [{id: a, answers: [b]}]")},
		"link/index.html": {Data: []byte("../good/.env"), Mode: fs.ModeSymlink},
	}
	data, err := LoadBundle(dir, "good")
	if err != nil {
		t.Fatal(err)
	}
	z, err := OpenBundle(bytes.NewReader(data), int64(len(data)))
	if err != nil || len(z.File) != 2 || Find(z, "js/main.js") == nil {
		t.Fatalf("the bundle is %q: %v", data, err)
	}
	dir["good/index.html"].ModTime = time.Unix(1e9, 0)
	dir["good.zip"] = &fstest.MapFile{Data: data}
	for _, name := range []string{"good", "good.zip"} {
		if again, err := LoadBundle(dir, name); err != nil || !bytes.Equal(again, data) {
			t.Errorf("%s gives another bundle: %v", name, err)
		}
	}
	for name, want := range map[string]string{
		"bare": "has no index.html", "leaky": "has answers", "link": "is hidden",
		"good/index.html": "name the directory",
	} {
		if _, err := LoadBundle(dir, name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", name, err, want)
		}
	}
}

func TestBundlesLoseMetadata(t *testing.T) {
	var photo bytes.Buffer
	if err := png.Encode(&photo, image.NewGray(image.Rect(0, 0, 1, 1))); err != nil {
		t.Fatal(err)
	}
	const avif = "\x00\x00\x00\x18ftypavif"
	dir := fstest.MapFS{
		"page/index.html": {Data: []byte("<p>")},
		"page/gate.png":   {Data: []byte(photo.String() + "GPS")},
		"page/logo.avif":  {Data: []byte(avif)},
	}
	data, err := LoadBundle(dir, "page")
	if err != nil || bytes.Contains(data, []byte("GPS")) || !bytes.Contains(data, photo.Bytes()) {
		t.Fatalf("got %q, %v", data, err)
	}

	dir["page/logo.avif"].Data = []byte(avif + "Exif")
	if _, err := LoadBundle(dir, "page"); err == nil || !strings.Contains(err.Error(), "logo.avif") {
		t.Errorf("a picture whose metadata cannot be removed: got %v", err)
	}
}
