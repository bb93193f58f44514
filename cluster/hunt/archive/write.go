package archive

import (
	"archive/zip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"path"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/worker"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// Writer writes an archive as a stream. The calls of Events must not be interleaved with those of
// File. After an error the output is not a valid archive.
type Writer struct {
	zip      *zip.Writer
	manifest manifest
	events   *lineWriter
}

// huntFile is the hunt in an archive.
type huntFile struct {
	Name string
	Text []byte
}

// huntFileSource is the input of huntFileTask.
type huntFileSource struct {
	Stored  []byte
	Variant Variant
	// StatesDefaults keeps the hunt's rules if its file is taken out of the archive. Version 2.1 cannot read that.
	StatesDefaults bool

	Origin copyOrigin // only for AsCopy
}

// huntFileTask converts a stored document.
var huntFileTask = worker.Define("export-hunt", newHuntFile)

func newHuntFile(_ context.Context, in *huntFileSource, _ worker.Streams) (*huntFile, error) {
	doc, err := document.ParseStored(in.Origin.removeFrom(in.Stored))
	if err != nil {
		return nil, err
	}
	doc.RemovePrizeCodes() // a hunt that is created from the archive would issue them again
	if in.StatesDefaults {
		doc.PinDefaults()
	}
	if in.Variant != WithResults {
		doc.ForgetPlay()
	}
	if in.Variant == AsCopy {
		doc.PrepareCopy()
		in.Origin.rename(doc)
	}

	// A larger YAML file would be rejected on import, so a large hunt is written as JSON.
	if text := doc.YAML(); len(text) <= document.MaxRemoteYAML {
		return &huntFile{yamlName, text}, nil
	}
	return &huntFile{jsonName, doc.JSON()}, nil
}

// newWriter begins the archive of a hunt. If schedule is not nil, it is one with results.
func newWriter(out io.Writer, origin Origin, hunt *huntFile, schedule *Schedule) (*Writer, error) {
	w := &Writer{zip: zip.NewWriter(out), manifest: manifest{Format: format, Version: version, Origin: origin}}

	file, err := w.create(hunt.Name, zip.Deflate)
	if err == nil {
		_, err = file.Write(hunt.Text)
	}
	if err != nil || schedule == nil {
		return w, err
	}

	r := &results{
		State:        schedule.State,
		Pauses:       []pause{},
		OpenedAt:     schedule.Opened,
		ClosedAt:     schedule.Closed,
		RemovedClues: map[fsm.ClueID]int64{},
		PastVisits:   encodeVisits(schedule.PastVisits),
	}
	for _, p := range schedule.Pauses {
		if p.Until == fsm.Never {
			p.Until = 0
		}
		r.Pauses = append(r.Pauses, pause(p))
	}
	if at := schedule.FreezeAt; at != nil {
		r.FreezeAt = *at
		r.Revealed = *at == 0
	}
	w.manifest.Results = r

	file, err = w.create(eventsName, zip.Deflate)
	w.events = newLineWriter(file)
	return w, err
}

func (w *Writer) create(name string, method uint16) (io.Writer, error) {
	return w.zip.CreateHeader(&zip.FileHeader{Name: name, Method: method, Modified: w.manifest.ExportedAt.Std()})
}

// Events appends a part of a team's journal. A team's parts must be consecutive and in order.
func (w *Writer) Events(team fsm.TeamID, x *game.Excerpt) error {
	for _, clue := range x.Clues {
		if clue.Removed {
			w.manifest.Results.RemovedClues[clue.ID] = 0
		}
	}

	for i := range x.Records {
		if err := w.events.write(team, x, &x.Records[i]); err != nil {
			return fmt.Errorf("write event %d of team %s: %w", int(x.Offset)+i+1, team, err)
		}
	}
	return nil
}

// extensions make the files of an unpacked archive open with a double click. Readers ignore them.
var extensions = map[string]string{
	"image/jpeg":              ".jpg",
	"image/png":               ".png",
	"image/webp":              ".webp",
	"image/gif":               ".gif",
	"image/svg+xml":           ".svg",
	"audio/mpeg":              ".mp3",
	"video/mp4":               ".mp4",
	"video/webm":              ".webm",
	"text/plain":              ".txt",
	"application/pdf":         ".pdf",
	"application/zip":         ".zip",
	"application/vnd.pmtiles": ".pmtiles",
}

// File adds a file of the hunt, or a photo if b belongs to a team. Most are compressed already.
func (w *Writer) File(b partition.Blob, content io.Reader) error {
	dir := mediaDir
	if b.Team != "" {
		dir = path.Join(photosDir, string(b.Team))
	}
	mediaType, _, _ := strings.Cut(b.Type, ";")
	file, err := w.create(fmt.Sprintf("%s/%x%s", dir, b.Hash, extensions[mediaType]), zip.Store)
	if err == nil {
		_, err = io.Copy(file, content)
	}
	return err
}

// Close completes the archive. The manifest is written last, because it lists the removed clues that Events found.
func (w *Writer) Close() error {
	file, err := w.create(manifestName, zip.Deflate)
	if err != nil {
		return err
	}
	enc := json.NewEncoder(file)
	enc.SetIndent("", "  ")
	if err := enc.Encode(w.manifest); err != nil {
		return err
	}
	return w.zip.Close()
}
