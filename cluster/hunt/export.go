package hunt

import (
	"context"
	"io"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/archive"
	"cairn/cluster/hunt/query"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/feature"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Archives exports hunts and imports them again. Its operations take as long as their data requires:
// ctx should have no deadline, and each request to the cluster gets one of its own.
type Archives struct{ *Session }

// Archives returns the session's operations on archives.
func (s *Session) Archives() Archives { return Archives{s} }

// stepTimeout bounds one request of an export or an import, with its retries.
const stepTimeout = 40 * time.Second

// step runs an idempotent request until it has a definite result or stepTimeout has passed.
func step(ctx context.Context, request func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	for attempt := 0; ; attempt++ {
		if err := request(ctx); !unconfirmed(err) || !delay.Backoff(ctx, attempt) {
			return err
		}
	}
}

// Export writes the hunt's archive to out. Each team is read at one instant, but not all at the
// same. After an error, out has received an incomplete archive. It needs AccessOrganize.
func (s Archives) Export(ctx context.Context, out io.Writer, results bool) error {
	if err := s.require(AccessOrganize); err != nil {
		return err
	}
	var schedule *archive.Schedule
	if results {
		record := &controller.Audited{Act: s.Act().Describe("hunt.export", "", "with results")}
		if err := step(ctx, func(ctx context.Context) error {
			_, err := s.service.meta.Propose(ctx, record)
			return err
		}); err != nil {
			return err
		}
		schedule = &archive.Schedule{State: s.hunt.State, Pauses: s.hunt.Pauses}
		if f := s.hunt.Freeze; f.Set && f.Replaces == s.hunt.Document.FreezeAt {
			schedule.FreezeAt = &f.At
		}
	}
	files, err := s.huntFiles(ctx)
	if err != nil {
		return err
	}
	meta := s.service.meta
	origin := archive.Origin{
		ExportedAt: meta.Now(), WrittenBy: meta.Version(), Level: feature.Level(meta.State().Level()),
	}
	w, err := archive.NewWriter(out, origin, s.hunt.Document, schedule)
	if err != nil {
		return err
	}
	if results {
		photos, err := s.exportTeams(ctx, w)
		if err != nil {
			return err
		}
		files = append(files, photos...)
	}
	for _, b := range files {
		if err := s.exportFile(ctx, w, b); err != nil {
			return err
		}
	}
	return w.Close()
}

// huntFiles returns those of the files that the document refers to that have been uploaded.
func (s Archives) huntFiles(ctx context.Context) (files []partition.Blob, _ error) {
	for _, id := range slices.Sorted(maps.Keys(s.hunt.media())) {
		hash, _ := parseMediaID(id)
		if err := step(ctx, func(ctx context.Context) error {
			found, err := s.store.blobs(ctx, s.ref, "", hash)
			files = append(files, found...)
			return err
		}); err != nil {
			return nil, err
		}
	}
	return files, nil
}

func (s Archives) exportFile(ctx context.Context, w *archive.Writer, b partition.Blob) error {
	var content io.ReadSeekCloser
	if err := step(ctx, func(ctx context.Context) (err error) {
		content, err = s.store.engine.Blobs().Open(ctx, s.ref.ID, b)
		return err
	}); err != nil {
		return err
	}
	defer content.Close()
	return w.File(b, content)
}

// exportStep is the number of teams whose first pages an export holds in memory.
const exportStep = 256

// exportTeams writes the events of all teams, in the order of their ids, and returns their photos.
func (s Archives) exportTeams(ctx context.Context, w *archive.Writer) (photos []partition.Blob, _ error) {
	for after := fsm.TeamID(""); ; {
		var teams []view.Team
		if err := step(ctx, func(ctx context.Context) (err error) {
			teams, _, err = s.store.Teams(ctx, s.ref, after, exportStep, engine.Default)
			return err
		}); err != nil || len(teams) == 0 {
			return photos, err
		}
		pages := make([]*game.Export, len(teams))
		var reads errgroup.Group
		reads.SetLimit(bulkWorkers)
		for i := range teams {
			reads.Go(func() (err error) {
				pages[i], err = s.readExport(ctx, teams[i].ID, 0)
				return ignoreNotFound(err)
			})
		}
		if err := reads.Wait(); err != nil {
			return nil, err
		}
		for i, first := range pages {
			after = teams[i].ID
			if first == nil {
				continue
			}
			if err := s.exportTeam(ctx, w, after, first); err != nil {
				return nil, err
			}
			photos = append(photos, first.Files...)
		}
	}
}

// exportTeam writes the records that a team had when its first page was read.
func (s Archives) exportTeam(
	ctx context.Context, w *archive.Writer, team fsm.TeamID, first *game.Export,
) (err error) {
	for page := first; ; {
		page.Records = page.Records[:min(len(page.Records), int(first.Len-page.Offset))]
		next := page.Offset + uint32(len(page.Records))
		if err := w.Events(team, &page.Excerpt); err != nil || next == first.Len {
			return err
		}
		if page, err = s.readExport(ctx, team, next); err != nil {
			return err
		}
		if page.Epoch != first.Epoch || len(page.Records) == 0 {
			return fsm.Errorf(fsm.Conflict, "team %s was reset during the export; repeat it", team)
		}
	}
}

func (s Archives) readExport(ctx context.Context, team fsm.TeamID, offset uint32) (page *game.Export, _ error) {
	err := step(ctx, func(ctx context.Context) error {
		read, _, err := query.Team(ctx, s.store.engine, view.Scope{Hunt: s.ref}, team, engine.Default,
			game.ExportTeam{Team: team, Offset: offset})
		if err == nil {
			page = read
		}
		return err
	})
	return page, err
}
