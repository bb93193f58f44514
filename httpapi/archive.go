package httpapi

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"cairn/cluster/hunt/archive"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

func archiveRoutes() []route {
	return []route{
		{Operation: rest.ExportHunt.Operation, handle: exportHunt},
		{Operation: rest.ImportArchive.Operation, handle: importArchive},
		{Operation: rest.ImportResults.Operation, handle: importResults},
	}
}

func exportHunt(c *call) error {
	results, err := boolParam(c.r.URL.Query(), "results")
	if err != nil {
		return err
	}
	if err := c.acquire(c.pools.archives); err != nil {
		return err
	}
	// An archive with personal data must not be mistaken for one that can be passed on.
	name := string(c.session.Ref().ID)
	if results {
		name += "-results"
	}
	// The buffer delays the headers, so that an early failure still gets an error response.
	out := bufio.NewWriterSize(&attachment{call: c, media: "application/zip", name: name + ".zip"}, 64<<10)
	newPace(c).extend(archiveTimeout)
	if err := c.game.Archives.Export(c.r.Context(), c.session, out, results); err != nil {
		return err
	}
	return out.Flush()
}

// attachment is the body of a response that is a generated file. Only a write has to make progress in
// time; between two, the export waits for the cluster.
type attachment struct {
	call        *call
	name, media string
}

func (a *attachment) Write(p []byte) (int, error) {
	h := a.call.w.Header()
	if a.call.w.status == 0 {
		h.Set("Content-Type", a.media)
		h.Set("Content-Disposition", `attachment; filename="`+a.name+`"`)
	}
	pace := newPace(a.call)
	pace.extend(transferIdle)
	defer pace.extend(archiveTimeout)
	return a.call.w.Write(p)
}

// archiveTimeout bounds the import of an archive that has been received.
const archiveTimeout = 2 * time.Hour

func importArchive(c *call) error {
	q := c.r.URL.Query()
	results, err := boolParam(q, "results")
	if err != nil {
		return err
	}
	return c.withArchive(func(ctx context.Context, a *archive.Archive) error {
		created, err := c.game.Archives.CreateHunt(ctx, c.session, a, fsm.HuntID(q.Get("id")))
		if err != nil {
			return err
		}
		return c.finishImport(ctx, a, rest.ArchiveImport{Created: created, Files: len(a.Media)},
			results && a.Schedule != nil)
	})
}

func importResults(c *call) error {
	return c.withArchive(func(ctx context.Context, a *archive.Archive) error {
		return c.finishImport(ctx, a, rest.ArchiveImport{}, true)
	})
}

// finishImport imports the results if they are wanted, and responds.
func (c *call) finishImport(ctx context.Context, a *archive.Archive, out rest.ArchiveImport, results bool) error {
	out.Hunt = c.session.Ref().ID
	out.HasResults = a.Schedule != nil
	if results {
		r, err := c.game.Archives.ImportResults(ctx, c.session, a)
		if err != nil {
			return err
		}
		out.Teams = r.Teams
		out.Events = r.Events
		out.Replayed = r.Replayed
		out.Photos = r.Photos
		c.log().Info("results imported", "hunt", out.Hunt, "teams", r.Teams, "events", r.Events, "replayed", r.Replayed)
	}
	if out.Created {
		return c.write(http.StatusCreated, out)
	}
	return c.write(http.StatusOK, out)
}

// withArchive receives the request's body into a temporary file, because the directory of a zip
// archive is at its end. The file has no name, so it does not survive the process.
func (c *call) withArchive(use func(context.Context, *archive.Archive) error) error {
	tooLarge := fsm.Errorf(fsm.TooLarge, "an archive may have at most %d GiB", archive.MaxSize>>30)
	if c.r.ContentLength > archive.MaxSize {
		return tooLarge
	}
	if err := c.acquire(c.pools.archives); err != nil {
		return err
	}
	file, err := os.CreateTemp("", "cairn-archive-")
	if err != nil {
		return fmt.Errorf("create a file for the archive; set TMPDIR to a writable directory: %w", err)
	}
	if os.Remove(file.Name()) != nil { // some systems cannot remove an open file
		defer os.Remove(file.Name())
	}
	defer file.Close()
	body := &uploadBody{call: c, pace: newPace(c)}
	size, err := io.Copy(file, io.LimitReader(body, archive.MaxSize+1))
	if err != nil {
		return err
	} else if size > archive.MaxSize {
		return tooLarge
	}
	openCtx, cancelOpen := context.WithTimeout(c.r.Context(), MaxTimeout)
	defer cancelOpen()
	a, err := archive.Open(openCtx, file, size)
	if err != nil {
		return err
	}
	body.pace.extend(archiveTimeout + transferIdle)
	ctx, cancel := context.WithTimeout(c.r.Context(), archiveTimeout)
	defer cancel()
	return use(ctx, a)
}
