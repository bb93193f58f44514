package huntfiles

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"image"
	"image/jpeg"
	"image/png"
	"io"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/lint"
	"cairn/httpapi"
	"cairn/httpapi/client"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
	"cairn/store"
)

func id(content string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(content))) }

func resolve(t *testing.T, yaml string, files map[string]string) (*document.Document, *Set, error) {
	t.Helper()
	doc, err := document.ParseYAML([]byte(yaml))
	if err != nil {
		t.Fatal(err)
	}
	dir := fstest.MapFS{}
	for name, content := range files {
		dir[name] = &fstest.MapFile{Data: []byte(content)}
	}
	set, err := Resolve(doc, dir)
	return doc, set, err
}

func withPrompt(markdown string) string {
	return fmt.Sprintf(`{id: h, clues: [{id: a, answers: [x], prompt: %q}]}`, markdown)
}

func TestMarkdown(t *testing.T) {
	files := map[string]string{"a.svg": "<svg></svg>", "my file (1).pdf": "%PDF-", "d/ä.txt": "text", "50%.txt": "half"}
	ids := strings.NewReplacer("SVG", "media:"+id("<svg></svg>"), "PDF", "media:"+id("%PDF-"),
		"TXT", "media:"+id("text"), "HALF", "media:"+id("half"))
	for in, want := range map[string]string{
		`![a](a.svg "title") [![](./a.svg)](d/ä.txt)`:       `![a](SVG "title") [![](SVG)](TXT)`,
		"[x](<my file (1).pdf>) [y](my%20file%20(1).pdf#p)": "[x](PDF) [y](PDF#p)",
		"![x][ref] [p](50%.txt)\n\n[ref]: a.svg":            "![x][ref] [p](HALF)\n\n[ref]: SVG",
		"`a[i](x)`\n\n    b[j](y)\n\n```\n[c](z)\n```":      "",
		"[a](https://example.org/a.svg) [b](#top) [c](/h)":  "",
		"[mail](mailto:a@example.org) [m](SVG)":             "",
	} {
		in = ids.Replace(in)
		if want == "" {
			want = in
		}
		doc, _, err := resolve(t, withPrompt(in), files)
		warnings := lint.Warnings(t.Context(), doc)
		if got := doc.Clues[0].Prompt; err != nil || got != ids.Replace(want) || len(warnings) > 0 {
			t.Errorf("%q: got %q, %v, %v, want %q", in, got, err, warnings, want)
		}
	}
	for in, want := range map[string]string{
		"[x](../secret)": "outside", "[x](d/../../secret)": "outside", "[x](%2e%2e/secret)": "outside",
		"[x](www.example.org)": "does not exist", "[x](d)": "not a regular file", "![x](d/ä.txt)": "not a picture",
	} {
		if _, _, err := resolve(t, withPrompt(in), files); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", in, err, want)
		}
	}
	doc, _, _ := resolve(t, withPrompt("![](https://example.org/a.png)"), nil)
	if !strings.Contains(fmt.Sprint(lint.Warnings(t.Context(), doc)), "another site") {
		t.Errorf("a remote image: %v", lint.Warnings(t.Context(), doc))
	}
}

func TestUpload(t *testing.T) {
	var plain bytes.Buffer
	jpeg.Encode(&plain, image.NewGray(image.Rect(0, 0, 8, 8)), nil)
	tagged := "\xff\xd8\xff\xfe\x00\x05GPS" + plain.String()[2:]
	doc, set, err := resolve(t, `{id: h, keep_metadata: true, description: "![](p.jpg) ![](p.jpg)",
		clues: [{id: a, answers: [x], files: [p.jpg]}]}`, map[string]string{"p.jpg": tagged})
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(httpapi.New(httpapi.Config{Cluster: apitest.New()}))
	defer server.Close()
	c := &client.Client{Addrs: []string{server.URL}, Token: apitest.Organizer, HTTP: server.Client()}
	if _, err := client.Call(t.Context(), c, rest.CreateHunt, nil, doc.JSON()); err != nil {
		t.Fatal(err)
	}
	for _, want := range []int{2, 0} {
		if n, err := set.Upload(t.Context(), c, nil); n != want || err != nil {
			t.Fatalf("uploaded %d files, %v, want %d", n, err, want)
		}
	}
	file := doc.Clues[0].Files[0]
	if file != (document.File{Name: "p.jpg", Media: id(tagged)}) ||
		!strings.Contains(doc.Description, id(plain.String())) {
		t.Errorf("only the image should lose its metadata: %+v, %s", file, doc.Description)
	}
	for ref := range doc.Media() {
		if err := c.DownloadMedia(t.Context(), "h", ref.ID, io.Discard); err != nil {
			t.Errorf("%s: %v", ref.Path, err)
		}
	}
}

func TestDataDirectoryIsNotPublished(t *testing.T) {
	dir := t.TempDir()
	data, err := store.Open(filepath.Join(dir, "data"), store.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer data.Close()
	if err := os.WriteFile(filepath.Join(dir, "data", "files", "keys"), []byte("any content"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err = Resolve(&document.Document{Description: "[](data/files/keys)"}, os.DirFS(dir))
	if err == nil || !strings.Contains(err.Error(), "data directory") {
		t.Errorf("got %v", err)
	}
}

func TestLocalPicturesAreCleaned(t *testing.T) {
	var plain bytes.Buffer
	png.Encode(&plain, image.NewGray(image.Rect(0, 0, 8, 8)))
	tagged := plain.String() + "GPS"
	files := map[string]string{"p.png": tagged, "media/" + id(tagged): tagged, "p.avif": "\x00\x00\x00\x18ftypavif"}
	for _, prompt := range []string{"![](p.png)", "[![](p.png)](p.png)", "![](media:" + id(tagged) + ")"} {
		_, set, err := resolve(t, withPrompt(prompt), files)
		if err != nil || set.Len() != 1 || set.files[0].id != id(plain.String()) {
			t.Errorf("%s: got %+v, %v", prompt, set.files, err)
		}
	}
	if _, _, err := resolve(t, withPrompt("![](p.avif)"), files); err == nil {
		t.Error("a picture that cannot be cleaned was accepted")
	}
}

func TestLocalDownloadsAreCleaned(t *testing.T) {
	var plain bytes.Buffer
	png.Encode(&plain, image.NewGray(image.Rect(0, 0, 8, 8)))
	tagged := plain.String() + "<exif:GPSLatitude>47,12N"

	for _, use := range []string{`files: [p.png]`, `prompt: "[A view](p.png)"`} {
		for _, c := range []struct {
			settings, want string
			warnings       int
		}{
			{"", plain.String(), 0},
			{"keep_metadata: true,", tagged, 0},
			{"defaults: 1,", tagged, 1},
		} {
			hunt := fmt.Sprintf(`{id: h, %s clues: [{id: a, answers: [x], %s}]}`, c.settings, use)
			_, set, err := resolve(t, hunt, map[string]string{"p.png": tagged})
			if err != nil || set.files[0].id != id(c.want) || len(set.Warnings) != c.warnings {
				t.Errorf("%s: got %+v, %v", hunt, set, err)
			}
		}
	}
}

func TestUnpackedRecordingsAreCleaned(t *testing.T) {
	sound, err := os.ReadFile("../../../../testdata/recordings/place.mp3")
	if err != nil {
		t.Fatal(err)
	}
	original := id(string(sound))
	files := map[string]string{"media/" + original: string(sound)}

	for fragment, kept := range map[string]bool{"": true, "#audio": false} {
		_, set, err := resolve(t, withPrompt("[](media:"+original+fragment+")"), files)
		if err != nil || set.Len() != 1 || (set.files[0].id == original) != kept || set.files[0].position != kept {
			t.Errorf("with %q: got %+v, %v", fragment, set.files, err)
		}
	}
}

func TestTileID(t *testing.T) {
	// The examples of the specification.
	for want, tile := range map[uint64][3]uint64{
		0: {}, 1: {1, 0, 0}, 2: {1, 0, 1}, 3: {1, 1, 1}, 4: {1, 1, 0}, 5: {2, 0, 0}, 19078479: {12, 3423, 1763},
	} {
		if got := tileID(uint8(tile[0]), tile[1], tile[2]); got != want {
			t.Errorf("%v: got %d, want %d", tile, got, want)
		}
	}
	if x, y := tileAt(52.5163, 13.3777, 14); x != 8800 || y != 5373 {
		t.Errorf("Berlin is in tile %d/%d", x, y)
	}
}

// archiveOf returns an archive of zoom level 14 whose only tile is listed in a leaf directory.
func archiveOf(tile uint64, data string) string {
	directory := func(run, length uint64) (b []byte) {
		for _, v := range []uint64{1, tile, run, length, 1} {
			b = binary.AppendUvarint(b, v)
		}
		return b
	}
	leaf := directory(1, uint64(len(data)))
	root, h := directory(0, uint64(len(leaf))), []byte("PMTiles\x03")
	for _, v := range []int{
		headerSize, len(root), 0, 0, headerSize + len(root), len(leaf), headerSize + len(root) + len(leaf), len(data),
	} {
		h = binary.LittleEndian.AppendUint64(h, uint64(v))
	}
	h = append(h, make([]byte, headerSize-len(h))...)
	h[97], h[101] = compressionNone, 14
	return string(h) + string(root) + string(leaf) + data
}

func TestTilesAtEachStop(t *testing.T) {
	const yaml = `{id: h, map: {pmtiles: m}, clues: [
	  {id: berlin, answers: [x], location: {lat: 52.5163, lon: 13.3777, show: exact}},
	  {id: potsdam, answers: [x], location: {lat: 52.4, lon: 13.06, show: exact}}]}`
	good := archiveOf(tileID(14, 8800, 5373), "tile")
	if _, set, err := resolve(t, yaml, map[string]string{"m": good}); err != nil || len(set.Warnings) != 1 ||
		set.Warnings[0].Path != "clues[1].location" {
		t.Errorf("got %v, %v, want a warning for the second clue", set.Warnings, err)
	}
	for content, want := range map[string]string{
		archiveOf(1, ""): "no tiles", good[:len(good)-1]: "truncated", "SQLite format 3": "header",
	} {
		_, _, err := resolve(t, yaml, map[string]string{"m": content})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestUndrawableArchive(t *testing.T) {
	for _, tt := range []struct {
		tileType, compression byte
		layer, want           string
	}{
		{typeMVT, compressionGzip, "roads", ""},
		{typeAVIF, compressionNone, "", ""},
		{typeMVT, compressionGzip, "transportation", "schema of Protomaps"},
		{typeMVT, compressionGzip + 1, "roads", "decompress"},
		{typeAVIF + 1, compressionNone, "roads", "type 6"},
	} {
		content := []byte(archiveOf(1, "tile"))
		metadata := `{"vector_layers": [{"id": "water"}, {"id": "` + tt.layer + `"}]}`
		binary.LittleEndian.PutUint64(content[24:], uint64(len(content)))
		binary.LittleEndian.PutUint64(content[32:], uint64(len(metadata)))
		content[98], content[99] = tt.compression, tt.tileType

		_, set, err := resolve(t, "{id: h, map: {pmtiles: m}}", map[string]string{"m": string(content) + metadata})
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, w := range set.Warnings {
			got += w.Detail.Text
		}
		if !strings.Contains(got, tt.want) || (tt.want == "" && got != "") {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}

func FuzzArchive(f *testing.F) {
	f.Add(archiveOf(7, "tile"), uint64(7))
	f.Fuzz(func(_ *testing.T, content string, tile uint64) {
		if a, err := openArchive(io.NewSectionReader(strings.NewReader(content), 0, int64(len(content)))); err == nil {
			a.has(tile)
			a.hasLayer("roads")
		}
	})
}

func TestDownloadWithPositionGetsWarning(t *testing.T) {
	clip, err := os.ReadFile("../../../../testdata/recordings/place.mp4")
	if err != nil {
		t.Fatal(err)
	}
	const hunt = "{id: g, defaults: 1, clues: [{id: a, answers: [x], prompt: '[](a.mp4)', files: [a.mp4]}]}"
	_, set, err := resolve(t, hunt, map[string]string{"a.mp4": string(clip)})
	if err != nil || len(set.Warnings) != 1 || !strings.HasPrefix(set.Warnings[0].Path, "clues[0].files[0]") {
		t.Errorf("got %v, %v; want a warning about the download alone", set.Warnings, err)
	}
}
