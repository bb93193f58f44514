package httpapi

import (
	"bufio"
	"context"
	"io"
	"time"

	"cairn/cluster/hunt/archive"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/show"
	"cairn/cluster/worker"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

var archiveRoutes = []route{
	bindWriter(rest.ExportHunt, exportHunt),
	bindUpload(rest.ImportArchive, importArchive),
	bindUpload(rest.ImportResults, importResults),
	bindUpload(rest.RestoreHunt, restoreHunt),
}

func exportHunt(c *call, p rest.ExportParams, _ rest.None) error {
	// An archive with personal data must not be mistaken for one that can be passed on.
	name := string(c.session.Ref().ID)
	variant := archive.HuntOnly
	switch {
	case p.Results && p.Copy:
		return problem.Invalid("copy", "cannot be combined with results")
	case p.Results:
		name += "-results"
		variant = archive.WithResults
	case p.Copy:
		name = "hunt-copy" // the id would lead the recipient to the original
		variant = archive.AsCopy
	}

	return c.serveZip(name, func(out io.Writer) error {
		return c.game.Archives.Export(c.R.Context(), c.session, out, variant)
	})
}

// serveZip responds with the archive that write generates.
func (c *call) serveZip(name string, write func(io.Writer) error) error {
	if err := c.BeginTransfer(); err != nil {
		return err
	}

	// The buffer delays the headers, so that an early failure still gets an error response.
	file := &attachment{call: c, media: "application/zip", name: name + ".zip", checkAccess: c.accessCheck()}
	out := bufio.NewWriterSize(file, 64<<10)
	c.Extend(archiveTimeout)
	if err := write(out); err != nil {
		return err
	}
	return out.Flush()
}

// attachment is the body of a response that is a generated file. Only a write has to make progress in
// time; between two, the export waits for the cluster.
type attachment struct {
	call        *call
	name, media string
	body        io.Writer // the default is call.W

	// checkAccess is set for a file that may take hours, in which the caller can lose its token or its hunt.
	checkAccess func(context.Context) error
	checked     time.Time
}

// accessInterval is the time between two checks of an attachment's caller.
const accessInterval = time.Second

func (a *attachment) Write(p []byte) (int, error) {
	if a.checkAccess != nil && time.Since(a.checked) >= accessInterval {
		if err := a.checkAccess(a.call.R.Context()); err != nil {
			return 0, err
		}
		a.checked = time.Now()
	}

	h := a.call.W.Header()
	if !a.call.W.Begun() {
		h.Set("Content-Type", a.media)
		h.Set("Content-Disposition", `attachment; filename="`+a.name+`"`)
	}
	a.call.Extend(pipeline.TransferIdle)
	defer a.call.Extend(archiveTimeout)
	if a.body != nil {
		return a.body.Write(p)
	}
	return a.call.W.Write(p)
}

// archiveTimeout bounds the import of an archive that has been received.
const archiveTimeout = 2 * time.Hour

func importArchive(c *call, p rest.ImportArchiveParams, in io.Reader) (*rest.ArchiveImport, error) {
	parts := archive.Parts{Hunt: true, ID: p.ID, Results: p.Results}
	return c.withArchive(in, parts, func(ctx context.Context, a *archive.Archive) (*rest.ArchiveImport, error) {
		created, err := c.game.Archives.CreateHunt(ctx, c.session, a)
		if err != nil {
			return nil, err
		}

		out := rest.ArchiveImport{Created: created, Files: len(a.Media)}
		found, unsearched := c.game.Media.WarnOfPositions(ctx, c.session.Who(), c.session.Ref().ID, a.References)
		addWarnings(&out, append(found, unsearched...))
		addWarnings(&out, a.HuntWarnings(c.session.Hunt()))
		return c.finishImport(ctx, a, out, p.Results && a.Schedule != nil)
	})
}

func importResults(c *call, _ rest.HuntPath, in io.Reader) (*rest.ArchiveImport, error) {
	parts := archive.Parts{Results: true}
	return c.withArchive(in, parts, func(ctx context.Context, a *archive.Archive) (*rest.ArchiveImport, error) {
		return c.finishImport(ctx, a, rest.ArchiveImport{}, true)
	})
}

// finishImport imports the results if they are wanted.
func (c *call) finishImport(
	ctx context.Context, a *archive.Archive, out rest.ArchiveImport, results bool,
) (*rest.ArchiveImport, error) {
	out.Hunt = c.session.Ref().ID
	out.HasResults = a.Schedule != nil
	addWarnings(&out, a.Warnings)

	if results {
		r, err := c.game.Archives.ImportResults(ctx, c.session, a)
		if err != nil {
			return nil, err
		}
		out.Teams = r.Teams
		out.Events = r.Events
		out.Replayed = r.Replayed
		out.Photos = r.Photos
		out.OverdueTeams = r.Overdue
		addWarnings(&out, r.Warnings(c.session.Hunt()))
		c.Log().Info("results imported", "hunt", out.Hunt, "teams", r.Teams, "events", r.Events, "replayed", r.Replayed)
	}

	c.existed = !out.Created
	return &out, nil
}

func addWarnings(out *rest.ArchiveImport, warnings document.Problems) {
	for _, w := range warnings {
		out.Warnings = append(out.Warnings, show.NewFieldError(w.Path, w.Detail))
	}
}

// withArchive receives a hunt's archive, and passes it to use.
func (c *call) withArchive(
	body io.Reader, parts archive.Parts, use func(context.Context, *archive.Archive) (*rest.ArchiveImport, error),
) (*rest.ArchiveImport, error) {
	return withZip(c, body, func(ctx context.Context, file *worker.File) (*rest.ArchiveImport, error) {
		a, err := c.game.Archives.Open(ctx, c.session, file, parts)
		if err != nil {
			return nil, err
		}
		defer a.Close()
		return use(ctx, a)
	})
}

func restoreHunt(c *call, _ rest.None, in io.Reader) (*rest.RestoredHunt, error) {
	return withZip(c, in, func(ctx context.Context, file *worker.File) (*rest.RestoredHunt, error) {
		r, err := c.game.Archives.Restore(ctx, c.session, file.Reader())
		if err != nil {
			return nil, err
		}
		return &rest.RestoredHunt{
			Hunt:         r.Hunt,
			Backup:       r.Backup,
			Restored:     r.Restored,
			State:        r.State,
			Teams:        r.Teams,
			Files:        r.Files,
			HasPrizes:    r.HasPrizes,
			SharesCodes:  r.SharesCodes,
			Expires:      r.Expires,
			KeptDates:    r.KeptPeriods,
			OverdueTeams: r.Overdue,
			Removals:     rest.Removals(r.Removals),
		}, nil
	})
}

// withZip receives the whole body before it calls use, because the directory of a zip archive is at its end.
func withZip[T any](c *call, body io.Reader, use func(context.Context, *worker.File) (*T, error)) (*T, error) {
	limit, tooLarge := c.game.Archives.Limit(c.session)
	file, err := c.receive(body, limit, tooLarge)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	ctx, cancel := c.afterUpload(archiveTimeout)
	defer cancel()
	return use(ctx, file)
}
