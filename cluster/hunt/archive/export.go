package archive

import (
	"context"
	"io"
	"maps"
	"slices"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/teams"
	"cairn/cluster/worker"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// retryTimeout bounds one request of an export or an import, with its retries.
const retryTimeout = 40 * time.Second

// retry runs an idempotent request until it has a definite result or retryTimeout has passed.
func retry(ctx context.Context, request func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, retryTimeout)
	defer cancel()
	return delay.Retry(ctx, delay.Policy{If: call.Unconfirmed}, func() error { return request(ctx) })
}

// Variant says what an export has.
type Variant uint8

const (
	HuntOnly Variant = iota // with the codes of its printed sheets
	WithResults
	AsCopy // for another organizer; see document.Document.PrepareCopy
)

// Export writes the hunt's archive to out. Each team is read at one instant, but not all at the
// same. After an error, out has received an incomplete archive. It needs permission.Organize.
func (s *Service) Export(ctx context.Context, session *access.Session, out io.Writer, variant Variant) error {
	if err := session.Require(permission.Organize); err != nil {
		return err
	}

	var schedule *Schedule
	if variant == WithResults {
		if err := s.AuditExport(ctx, session, "with results"); err != nil {
			return err
		}

		schedule = &Schedule{State: session.Hunt().State, Pauses: session.Hunt().Pauses, Opened: session.Hunt().Opened}
		// An organizer's override of the freeze applies only until an edit changes the document's own freeze_at.
		if f := session.Hunt().Freeze; f.Set && f.Replaces == session.Hunt().Document.FreezeAt {
			schedule.FreezeAt = &f.At
		}
		past, err := s.pastVisits(ctx, session.Ref())
		if err != nil {
			return err
		}
		schedule.PastVisits = past

		expiries, err := s.readExpiries(ctx, session.Hunt())
		if err != nil {
			return err
		}
		schedule.Closed = expiries.Closed
	}

	files, err := s.huntFiles(ctx, session)
	if err != nil {
		return err
	}

	source := &huntFileSource{Stored: session.Hunt().JSON, Variant: variant}
	source.StatesDefaults = s.meta.State().Level() >= 7
	if variant == AsCopy {
		source.Origin = s.originOf(session.Hunt())
	}
	hunt, err := huntFileTask.Run(ctx, s.workers, source, worker.Options{})
	if err != nil {
		return err
	}
	if err := reserveExport(ctx, session, len(hunt.Text)+fileBytes*len(files)); err != nil {
		return err
	}
	origin := Origin{ExportedAt: s.meta.Now(), WrittenBy: s.meta.Version(), Level: s.meta.State().Level()}
	w, err := newWriter(out, origin, hunt, schedule)
	if err != nil {
		return err
	}

	if variant == WithResults {
		photos, err := s.exportTeams(ctx, session, w)
		if err != nil {
			return err
		}
		files = append(files, photos...)
	}

	if err := reserveExport(ctx, session, fileBytes*len(files)); err != nil {
		return err
	}
	for _, b := range files {
		if err := s.exportFile(ctx, session, w, b); err != nil {
			return err
		}
	}
	return w.Close()
}

// The memory of an export, which it holds for as long as its client takes to read.
const (
	writerBytes = 2 << 20   // the compressor and the buffers
	fileBytes   = 512       // an entry of the archive's directory
	pageBytes   = 512 << 10 // a page of a team's events, decoded
)

// reserveExport reserves what every export holds, and further bytes. The error is Overloaded.
func reserveExport(ctx context.Context, session *access.Session, bytes int) error {
	return admission.Reserve(ctx, session.Hunt().Memory()+writerBytes+bytes)
}

// AuditExport records that staff download a file with players' data. It must be called before any of the file is sent,
// and does nothing for other callers. The detail names the kind of file. The record goes to a partition of the hunt,
// because every node would have to store an entry of the controller's log.
func (s *Service) AuditExport(ctx context.Context, session *access.Session, detail string) error {
	if !session.IsStaff() {
		return nil
	}
	act := session.Act().Describe("hunt.export", "", detail)
	return retry(ctx, func(ctx context.Context) error {
		record := partition.RecordAct(act)
		record.Class = uint8(admission.Operator)
		_, err := s.engine.Propose(ctx, record)
		return err
	})
}

// huntFiles returns the files that the document refers to, without those that have not been uploaded.
func (s *Service) huntFiles(ctx context.Context, session *access.Session) (files []partition.Blob, _ error) {
	for _, id := range slices.Sorted(maps.Keys(session.Hunt().Media())) {
		hash, _ := compiled.ParseMediaID(id)
		if err := retry(ctx, func(ctx context.Context) error {
			found, err := call.ReadBlob(ctx, s.engine, session.Ref(), "", hash)
			files = append(files, found...)
			return err
		}); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// openFile opens a file of a hunt. retryTimeout limits only the retries, because fetching the file from an object
// store can take much longer.
func (s *Service) openFile(
	ctx context.Context, hunt fsm.HuntRef, b partition.Blob,
) (content io.ReadSeekCloser, err error) {
	err = retry(ctx, func(context.Context) error {
		content, err = s.media.OpenBlob(ctx, hunt, b)
		return err
	})
	return content, err
}

func (s *Service) exportFile(ctx context.Context, session *access.Session, w *Writer, b partition.Blob) error {
	content, err := s.openFile(ctx, session.Ref(), b)
	if err != nil {
		return err
	}
	defer content.Close()
	return w.File(b, content)
}

// exportPageSize is the number of teams or photos that an export lists at a time.
const exportPageSize = 256

// exportTeams writes the events of all teams, in the order of their ids, and returns their photos.
func (s *Service) exportTeams(
	ctx context.Context, session *access.Session, w *Writer,
) (photos []partition.Blob, _ error) {
	for after := fsm.TeamID(""); ; {
		var list []view.Team
		if err := retry(ctx, func(ctx context.Context) (err error) {
			list, _, err = teams.ReadAll(ctx, s.engine, session.Scope(), "", after, exportPageSize, engine.Default)
			return err
		}); err != nil || len(list) == 0 {
			return photos, err
		}

		after = list[len(list)-1].ID
		for group := range slices.Chunk(list, teamWorkers) {
			if err := reserveExport(ctx, session, pageBytes*len(group)+fileBytes*len(photos)); err != nil {
				return nil, err
			}
			more, err := s.exportGroup(ctx, session, w, group)
			if err != nil {
				return nil, err
			}
			photos = append(photos, more...)
		}
	}
}

// exportGroup writes the events of up to teamWorkers teams, and returns their photos.
func (s *Service) exportGroup(
	ctx context.Context, session *access.Session, w *Writer, group []view.Team,
) (photos []partition.Blob, _ error) {
	// Most teams fit in one page, so the first pages are read concurrently. The archive is written in order.
	pages := make([]*game.Export, len(group))
	var reads engine.Group
	for i := range group {
		reads.Go(ctx, func() (err error) {
			pages[i], err = s.readExport(ctx, session, group[i].ID, 0)
			return call.IgnoreNotFound(err)
		})
	}
	if err := reads.Wait(ctx); err != nil {
		return nil, err
	}

	for i, first := range pages {
		if first == nil { // the team was deleted after it was listed
			continue
		}
		if err := s.exportTeam(ctx, session, w, group[i].ID, first); err != nil {
			return nil, err
		}
		photos = append(photos, first.Files...)
	}
	return photos, nil
}

// exportTeam writes the records that a team had when its first page was read.
func (s *Service) exportTeam(
	ctx context.Context, session *access.Session, w *Writer, team fsm.TeamID, first *game.Export,
) (err error) {
	for page := first; ; {
		// The team may still be playing. Records that it has added since the first page are left out.
		page.Records = page.Records[:min(len(page.Records), int(first.Len-page.Offset))]
		next := page.Offset + uint32(len(page.Records))
		if err := w.Events(team, &page.Excerpt); err != nil || next == first.Len {
			return err
		}

		if page, err = s.readExport(ctx, session, team, next); err != nil {
			return err
		}
		if page.Epoch != first.Epoch || len(page.Records) == 0 {
			return fsm.Errorf(fsm.Conflict, "team %s was reset during the export; repeat it", team)
		}
	}
}

func (s *Service) readExport(
	ctx context.Context, session *access.Session, team fsm.TeamID, offset uint32,
) (page *game.Export, _ error) {
	err := retry(ctx, func(ctx context.Context) error {
		read, _, err := call.ReadTeam(ctx, s.engine, session.Scope(), team, engine.Default,
			game.ExportTeam{Team: team, Offset: offset})
		if err == nil {
			page = read
		}
		return err
	})
	return page, err
}
