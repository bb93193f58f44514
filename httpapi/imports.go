package httpapi

import (
	"bytes"
	"context"
	"errors"
	"io"
	"time"

	"cairn/cluster/admission"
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
	// importWork is for converting a byte of a file, or for producing one of a hunt.
	importWork admission.Work = 200 * time.Nanosecond
)

// readImport takes a lease for an import, and reads its file of at most limit bytes.
func (c *call) readImport(in io.Reader, limit int64) ([]byte, error) {
	if c.R.ContentLength > limit {
		return nil, pipeline.TooLarge(limit)
	}
	if err := c.Acquire(c.Pools.Imports); err != nil {
		return nil, err
	}

	data, err := io.ReadAll(io.LimitReader(in, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(data)) > limit {
		return nil, pipeline.TooLarge(limit)
	}
	return data, nil
}

func importHunt(c *call, p rest.ImportHuntParams, in io.Reader) (*rest.Import, error) {
	columns, err := importer.ParseColumns(p.Columns)
	if err != nil {
		return nil, err
	}
	data, err := c.readImport(in, maxImport)
	if err != nil {
		return nil, err
	}

	// The request's timeout starts again, because the upload may have taken all of it.
	ctx, cancel := context.WithTimeout(c.R.Context(), c.Timeout)
	defer cancel()
	c.Account().Spend(importWork * admission.Work(len(data)))
	options := importer.Options{Name: p.Name, Course: p.Course, Columns: columns}
	r, err := importer.Read(ctx, bytes.NewReader(data), int64(len(data)), options)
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
		Format:   r.Format,
		Document: r.Document.JSON(),
		YAML:     string(r.Document.YAML()),
		Courses:  r.Courses,
		Notes:    []rest.ImportNote{},
	}
	c.Account().Spend(importWork * admission.Work(len(out.Document))) // the file may have been compressed
	for _, u := range uploads {
		out.Files = append(out.Files, rest.ImportFile(u))
	}
	for _, column := range r.Columns {
		out.Columns = append(out.Columns, rest.ImportColumn(column))
	}
	for _, n := range r.Notes {
		out.Notes = append(out.Notes, rest.ImportNote(n))
	}
	return &out, nil
}
