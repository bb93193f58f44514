package httpapi

import (
	"context"
	"errors"
	"io"
	"strings"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/document"
	"cairn/cluster/worker"
	"cairn/fsm"
	"cairn/httpapi/internal/authoring/importer"
	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/internal/authoring/merge"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

var importRoutes = []route{
	bindUpload(rest.ImportHunt, importHunt),
	bindUpload(rest.ReadRoster, readRoster),
}

// maxImport bounds the bytes of an imported file, and those of its attachments.
const maxImport = 64 << 20

func importHunt(c *call, p rest.ImportHuntParams, in io.Reader) (*rest.Import, error) {
	written := schema.WrittenChoices{
		Columns: p.Columns, Sheet: p.Sheet, HeaderRow: p.HeaderRow, Separator: p.Separator, Skip: p.Skip,
	}
	choices, err := written.Parse(schema.Meanings)
	if err != nil {
		return nil, err
	}
	request := &importRequest{Answers: merge.Answers{Yes: strings.Split(p.Yes, ","), No: strings.Split(p.No, ",")}}
	request.Options = importer.Options{
		Name:          p.Name,
		Course:        p.Course,
		Choices:       choices,
		Occasion:      p.Occasion,
		Making:        p.Making,
		Order:         p.Order,
		Language:      p.Language,
		Young:         p.Young,
		Kind:          p.Kind,
		Points:        p.Points,
		DefaultPoints: p.DefaultPoints,
		ForMerge:      p.Hunt != "",
	}
	request.IsUpgrading = c.game.Metadata().State().Level() < 7
	if p.Hunt != "" {
		// The result shows which tasks and answers that hunt has, so only its organizers may name it.
		need := access.Request{Who: c.Principal, Level: permission.Organize, Hunt: p.Hunt, Fresh: true}
		session, err := c.game.Access.Authorize(c.Ctx, need)
		if err != nil {
			return nil, err
		}
		request.Hunt = session.Hunt().JSON
		request.Options.IntoLesson = session.Hunt().Document.Occasion == document.Lesson
	}

	file, err := c.receive(in, maxImport, pipeline.TooLarge(maxImport))
	if err != nil {
		return nil, err
	}
	defer file.Close()

	ctx, cancel := c.afterUpload(c.Timeout)
	defer cancel()
	attachments := worker.NewBuffer(ctx, maxImport)
	out, err := importTask.Run(ctx, c.game.Workers, request, worker.Options{File: file, Output: attachments})
	if errors.Is(err, worker.ErrTimeout) && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return nil, fsm.Errorf(fsm.TooLarge,
			"the file could not be converted in %v; set a longer Cairn-Timeout, or use cairn hunt import", c.Timeout)
	} else if err != nil {
		return nil, err
	}

	for i, size := range out.Sizes {
		out.Files[i].Data = make([]byte, size)
		if _, err := io.ReadFull(attachments, out.Files[i].Data); err != nil {
			return nil, err
		}
	}
	return &out.Import, nil
}

// importRequest is the argument of importTask.
type importRequest struct {
	Options importer.Options
	Hunt    []byte // the stored document into which the source is merged, or nil
	Answers merge.Answers

	IsUpgrading bool // the caller may send the result to a node of version 2.1
}

// imported is the result of importTask. The content of the files is its output, so that a worker need not copy that.
type imported struct {
	rest.Import
	Sizes []int // of the files
}

var importTask = worker.Define("import", convertImport)

func convertImport(ctx context.Context, request *importRequest, s worker.Streams) (*imported, error) {
	r, err := importer.Read(ctx, s.File, s.File.Size(), request.Options)
	if err != nil {
		return nil, err
	}
	if request.Options.ForMerge {
		if err := r.CleanFilesLike(request.Hunt); err != nil {
			return nil, err
		}
	}
	uploads, err := r.Load(maxImport)
	if err != nil {
		return nil, err
	}

	var out imported
	for _, u := range uploads {
		if _, err := s.Output.Write(u.Data); err != nil {
			return nil, err
		}
		out.Files = append(out.Files, rest.ImportFile{Path: u.Path, ID: u.ID})
		out.Sizes = append(out.Sizes, len(u.Data))
	}

	if request.Options.ForMerge && !schema.Asks(r.Table) {
		merged, err := r.MergeInto(ctx, request.Hunt, request.Answers)
		if err != nil {
			return nil, err
		}
		r.Document = merged.Document
		out.Changes = merged.Changes
		out.Questions = merged.Questions
	} else if request.IsUpgrading {
		r.Document.DropDefaultsVersion()
	}

	out.Format = r.Format
	out.Document = r.Document.JSON()
	out.YAML = string(r.Document.YAML())
	out.Table = r.Table
	out.Courses = r.Courses
	out.Making = r.Making
	out.Title = r.Title
	out.Intro = r.Intro
	out.Rows = r.Rows
	out.Lines = r.Lines
	out.Columns = r.Columns
	out.Notes = r.Notes
	return &out, nil
}
