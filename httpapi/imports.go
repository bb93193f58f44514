package httpapi

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"

	"cairn/cluster/hunt/document/importer"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

const (
	// maxImport bounds the bytes of an imported file, and those of its attachments.
	maxImport = 64 << 20
	// maxImports bounds the imports in progress. Each holds its file, attachments and response in memory.
	maxImports = 2
)

func importRoutes() []route {
	return []route{
		{Operation: rest.ImportHunt.Operation, handle: postImport},
	}
}

func postImport(c *call) error {
	if c.r.ContentLength > maxImport {
		return tooLarge(maxImport)
	}
	if err := c.acquire(c.pools.imports); err != nil {
		return err
	}
	data, err := io.ReadAll(io.LimitReader(&uploadBody{call: c, pace: newPace(c)}, maxImport+1))
	if err != nil {
		return err
	}
	if len(data) > maxImport {
		return tooLarge(maxImport)
	}
	// The request's timeout starts again, because the upload may have taken all of it.
	ctx, cancel := context.WithTimeout(c.r.Context(), c.budget)
	defer cancel()
	query := c.r.URL.Query()
	r, err := importer.Read(ctx, bytes.NewReader(data), int64(len(data)), importer.Options{
		Name: query.Get("name"), Course: query.Get("course"),
	})
	if errors.Is(err, context.DeadlineExceeded) {
		return fsm.Errorf(fsm.TooLarge,
			"the file could not be converted in %v; set a longer Cairn-Timeout, or use cairn hunt import", c.budget)
	} else if err != nil {
		return err
	}
	uploads, err := r.Load(maxImport)
	if err != nil {
		return err
	}
	out := rest.Import{
		Format: r.Format, Document: r.Document.JSON(), YAML: string(r.Document.YAML()), Courses: r.Courses,
		Notes: []rest.ImportNote{},
	}
	for _, u := range uploads {
		out.Files = append(out.Files, rest.ImportFile(u))
	}
	for _, n := range r.Notes {
		out.Notes = append(out.Notes, rest.ImportNote(n))
	}
	return c.write(http.StatusOK, out)
}
