package httpapi

import (
	"bytes"
	"context"
	"errors"
	"io"

	"cairn/cluster/hunt/document/importer"
	"cairn/fsm"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

var importRoutes = []route{
	bindUpload(rest.ImportHunt, importHunt),
}

const (
	// maxImport bounds the bytes of an imported file, and those of its attachments.
	maxImport = 64 << 20
)

func importHunt(c *call, p rest.ImportHuntParams, in io.Reader) (*rest.Import, error) {
	if c.R.ContentLength > maxImport {
		return nil, pipeline.TooLarge(maxImport)
	}
	if err := c.Acquire(c.Pools.Imports); err != nil {
		return nil, err
	}
	data, err := io.ReadAll(io.LimitReader(in, maxImport+1))
	if err != nil {
		return nil, err
	}
	if len(data) > maxImport {
		return nil, pipeline.TooLarge(maxImport)
	}
	// The request's timeout starts again, because the upload may have taken all of it.
	ctx, cancel := context.WithTimeout(c.R.Context(), c.Timeout)
	defer cancel()
	r, err := importer.Read(ctx, bytes.NewReader(data), int64(len(data)), importer.Options{
		Name: p.Name, Course: p.Course,
	})
	if errors.Is(err, context.DeadlineExceeded) {
		return nil, fsm.Errorf(fsm.TooLarge,
			"the file could not be converted in %v; set a longer Cairn-Timeout, or use cairn hunt import", c.Timeout)
	} else if err != nil {
		return nil, err
	}
	uploads, err := r.Load(maxImport)
	if err != nil {
		return nil, err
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
	return &out, nil
}
