package archive

import (
	"archive/zip"
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/media/zipfs"
	"cairn/cluster/worker"
	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
)

// reader parses an archive. It runs in a worker; see Service.Open.
type reader struct {
	Contents
	doc     *document.Document
	files   map[string]*zip.File   // by path
	removed []document.DeletedClue // see results.RemovedClues
}

func invalid(format string, args ...any) error { return fsm.Errorf(fsm.Invalid, format, args...) }

// readRequest is the input of readTask.
type readRequest struct {
	Parts
	Owned     bool       // the new hunt is an owner's, whose id gets a random suffix
	FileLimit int64      // bytes of the hunt's files
	TooLarge  *fsm.Error // the error beyond that
}

// readTask checks an archive. Its output is the teams' events, as Archive.readBatches expects them.
var readTask = worker.Define("read-archive", read)

func read(ctx context.Context, in *readRequest, s worker.Streams) (_ *Contents, err error) {
	a := &reader{files: map[string]*zip.File{}}
	if err := a.readDirectory(s.File); err != nil {
		return nil, err
	}
	if err := a.readManifest(); err != nil {
		return nil, err
	}
	draft, err := a.readDraft(ctx)
	if err != nil {
		return nil, err
	}
	// An archive holds a stored hunt, which must play and rank as it did.
	if a.doc, a.Warnings, err = draft.Editing(document.FirstDefaults).WithoutRemovedSettings(ctx); err != nil {
		return nil, err
	}
	a.doc.PinDefaults()

	a.doc.DeletedClues = append(a.doc.DeletedClues, a.removed...)

	if in.Hunt {
		if a.doc.HasCodes() {
			a.PrintedID = a.doc.ID
		}

		// Under another id the hunt needs a new poster anyway, and its old code would lead players to the original.
		id := cmp.Or(in.ID, a.doc.ID)
		if a.doc.HasGeneratedCode() && (in.Owned || id != a.doc.ID) {
			a.doc.RegistrationCode = document.GenerateCode
		}
		a.doc.ID = id
		if err := a.cleanShown(ctx, in.FileLimit, in.TooLarge); err != nil {
			return nil, err
		}
		a.Document = a.doc.JSON()
		a.References = slices.Collect(a.doc.Media())
	}
	if in.Results && a.Schedule != nil {
		if err := a.readEvents(func(b *Batch) error { return writeBatch(s.Output, b) }); err != nil {
			return nil, err
		}
	}
	return new(a.Contents), nil // a copy, so that the directory is garbage while the result is encoded
}

// readDirectory finds the archive's files.
func (a *reader) readDirectory(file *io.SectionReader) error {
	z, err := zipfs.Open(file, file.Size(), limits)
	if err != nil {
		return err
	}

	// The node reads the media files. If they could share their bytes, it would read those again for each.
	left := uint64(file.Size())
	for _, f := range z.File {
		if f.CompressedSize64 > left {
			return invalid("cannot read %s: %v", f.Name, zip.ErrFormat)
		}
		left -= f.CompressedSize64
		if !f.Mode().IsDir() {
			a.files[zipfs.Path(f)] = f
		}
	}

	for _, name := range slices.Sorted(maps.Keys(a.files)) {
		if err := a.addFile(name); err != nil {
			return invalid("cannot read %s: %v", name, err)
		}
	}
	return nil
}

func (a *reader) readDraft(ctx context.Context) (*document.Draft, error) {
	name := yamlName
	limit := int64(document.MaxRemoteYAML)
	parse := document.ParseDraftYAML
	if a.files[jsonName] != nil {
		if a.files[yamlName] != nil {
			return nil, invalid("the archive has both %s and %s; remove one", yamlName, jsonName)
		}
		name = jsonName
		limit = document.MaxDocument
		parse = document.ParseDraft
	}

	text, err := a.readFile(name, limit)
	if err != nil {
		return nil, err
	}
	return parse(ctx, text)
}

func (a *reader) readFile(name string, limit int64) ([]byte, error) {
	f, err := a.open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, limit+1))
	if err == nil && int64(len(content)) > limit {
		err = fsm.Errorf(fsm.TooLarge, "%s exceeds %d MiB", name, limit>>20)
	}
	return content, err
}

// open opens a file by its path. A corrupt file fails with Invalid when it is read.
func (a *reader) open(name string) (io.ReadCloser, error) {
	if a.files[name] == nil {
		return nil, invalid(
			"the archive has no %s, so it is not an export of a hunt; for another format, use the import", name,
		)
	}
	f, err := a.files[name].Open()
	if err != nil {
		return nil, invalid("cannot read %s: %v", name, err)
	}
	return entry{f, name}, nil
}

// entry is an open file whose read errors are Invalid, because they mean that the archive is corrupt.
type entry struct {
	io.ReadCloser
	name string
}

func (e entry) Read(p []byte) (int, error) {
	n, err := e.ReadCloser.Read(p)
	if err != nil && err != io.EOF { //nolint:errorlint // io.Reader returns it unwrapped
		err = invalid("cannot read %s: %v", e.name, err)
	}
	return n, err
}

func (a *reader) readManifest() error {
	text, err := a.readFile(manifestName, maxManifest)
	if err != nil {
		return err
	}

	// A newer release may write a manifest that this one cannot decode. The advice to upgrade is then more useful
	// than the decoding error, so the version is checked first.
	var m manifest
	malformed := json.Unmarshal(text, &m)
	switch {
	case m.Format == format && (m.Version > version || m.Level > feature.Latest):
		return invalid(
			"the archive is too new: it has version %d of the format and feature level %d, and this release "+
				"reads version %d and level %d; upgrade it to the release that wrote the archive (%.64q)",
			m.Version, m.Level, version, feature.Latest, m.WrittenBy,
		)
	case malformed != nil:
		return invalid("%s: %v", manifestName, malformed)
	case m.Format != format || m.Version < 1:
		return invalid("%s is not the manifest of an exported hunt", manifestName)
	}

	a.Version = m.Version
	if m.Results == nil {
		return nil
	}

	a.Schedule = &Schedule{State: m.Results.State, Opened: m.Results.OpenedAt}
	if a.Schedule.State == "closed" { // an older archive shows only that the hunt was closed before its export
		a.Schedule.Closed = max(cmp.Or(m.Results.ClosedAt, m.ExportedAt), 0)
	}
	a.Schedule.PastVisits = m.Results.PastVisits.decode()
	for _, id := range slices.Sorted(maps.Keys(m.Results.RemovedClues)) {
		settings := rules.ClueSettings{Points: m.Results.RemovedClues[id], NoTieBreak: m.Results.NoTieBreak[id]}
		a.removed = append(a.removed, document.DeletedClue{ID: id, ClueSettings: settings})
	}
	for _, p := range m.Results.Pauses {
		a.Schedule.Pauses = append(a.Schedule.Pauses, fsm.Pause{From: p.From, Until: cmp.Or(p.Until, fsm.Never)})
	}
	if r := m.Results; r.Revealed {
		a.Schedule.FreezeAt = new(fsm.Time(0))
	} else if r.FreezeAt > 0 {
		a.Schedule.FreezeAt = &r.FreezeAt
	}

	if _, ok := document.ParseState(a.Schedule.State); !ok || !a.Schedule.Pauses.Valid() {
		return invalid("%s: the state is unknown, or the pauses overlap or are more than %d",
			manifestName, fsm.MaxPauses)
	}
	return nil
}

// addFile ignores what is not named like a media file, such as the metadata that some programs add.
func (a *reader) addFile(name string) (err error) {
	dir := path.Dir(name)
	team, isPhoto := strings.CutPrefix(dir, photosDir+"/")
	isPhoto = isPhoto && fsm.ValidID(team)
	id, _, _ := strings.Cut(path.Base(name), ".")
	if !document.IsMediaID(id) || (dir != mediaDir && !isPhoto) {
		return nil
	}

	f := File{ID: id, Path: name}
	if f.Extent, err = zipfs.ExtentOf(a.files[name]); err != nil {
		return err
	}
	if isPhoto {
		f.Team = fsm.TeamID(team)
		a.Photos = append(a.Photos, f)
	} else {
		a.Media = append(a.Media, f)
	}
	return nil
}

// batchBytes bounds the records of a Batch, with the clues that they name, and leaves room for the rest of a log entry.
// It is large because a partition folds a team's whole journal for each batch.
const batchBytes = partition.MaxEntry * 3 / 4

// Batch is a part of a team's events.
type Batch struct {
	Team fsm.TeamID
	game.Excerpt
	Last bool // the team has no further events

	// The length of a line bounds the size of its record and its clues. Most teams never get near the limit by that
	// bound, so records are measured only when it matters.
	measured, measuredBytes int // the first records, and their size
	boundOfRest             int // of the other records and all clues
}

// hasRoom reports whether the record of a line of that length fits.
func (b *Batch) hasRoom(length int) bool {
	fits := func() bool { return b.measuredBytes+b.boundOfRest+length <= batchBytes }
	if fits() {
		return true
	}

	for ; b.measured < len(b.Records); b.measured++ {
		b.measuredBytes += b.Records[b.measured].Size()
	}
	b.boundOfRest = 0
	for _, clue := range b.Clues {
		const overhead = 4
		b.boundOfRest += len(clue.ID) + overhead
	}
	return fits()
}

// readEvents passes the teams' events to handle, in the order of the file, until it returns an error.
func (a *reader) readEvents(handle func(*Batch) error) error {
	f, err := a.open(eventsName)
	if err != nil {
		return err
	}
	defer f.Close()

	r := eventReader{handle: handle, seen: map[fsm.TeamID]bool{}}
	lines := bufio.NewScanner(f)
	lines.Buffer(nil, maxLine)
	for r.line = 1; lines.Scan(); r.line++ {
		if len(bytes.TrimSpace(lines.Bytes())) == 0 {
			continue
		}
		if err := r.add(lines.Bytes()); err != nil {
			// After a read error the scanner still returns the partial line, so that error is the cause.
			if readErr := lines.Err(); readErr != nil {
				return readErr
			}
			return err
		}
	}

	if err := lines.Err(); errors.Is(err, bufio.ErrTooLong) {
		return fsm.Errorf(fsm.TooLarge, "%s, line %d: exceeds %d KiB", eventsName, r.line, maxLine>>10)
	} else if err != nil {
		return err
	}

	if a.Version == 1 {
		a.Warnings = append(a.Warnings, r.starts.warnings()...)
	}
	return r.flush(true)
}

// eventReader groups lines into batches.
type eventReader struct {
	handle func(*Batch) error
	seen   map[fsm.TeamID]bool
	parser lineParser
	line   int
	batch  *Batch
	starts startCheck
}

// add parses a line, and appends its record to the batch of its team.
func (r *eventReader) add(text []byte) (err error) {
	fail := func(cause any) error { return invalid("%s, line %d: %v", eventsName, r.line, cause) }
	l, err := r.parser.parse(text)
	if err != nil {
		return fail(err)
	}
	r.starts.observe(l)

	sameTeam := r.batch != nil && r.batch.Team == l.Team
	switch b := r.batch; {
	case sameTeam && b.hasRoom(len(text)):
	case sameTeam:
		next := &Batch{Team: l.Team, Excerpt: game.Excerpt{Offset: b.Offset + uint32(len(b.Records))}}
		err = r.flush(false)
		r.batch = next
	case r.seen[l.Team]:
		return fail("the lines of a team must be consecutive")
	case len(r.seen) == document.MaxTeams:
		return fsm.Errorf(fsm.TooLarge, "the archive has more than %d teams", document.MaxTeams)
	default:
		err = r.flush(true)
		r.batch = &Batch{Team: l.Team}
		r.seen[l.Team] = true
	}
	if err != nil {
		return err
	}

	b := r.batch
	rec, err := l.record(&b.Excerpt)
	if err != nil {
		return fail(err)
	}
	b.Records = append(b.Records, rec)
	b.boundOfRest += len(text)
	return nil
}

func (r *eventReader) flush(last bool) error {
	if r.batch == nil {
		return nil
	}
	r.batch.Last = last
	return r.handle(r.batch)
}
