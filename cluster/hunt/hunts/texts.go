package hunts

import (
	"context"
	"io"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/translation"
	"cairn/cluster/worker"
	"cairn/fsm"
)

var (
	exportTextsTask = worker.Define("export-texts", exportTexts)
	importTextsTask = worker.Define("import-texts", importTexts)
)

// textsRequest is the argument of exportTextsTask.
type textsRequest struct {
	Stored    []byte // the hunt's document
	Delimiter rune
}

func exportTexts(_ context.Context, request *textsRequest, _ worker.Streams) (*[]byte, error) {
	doc, err := document.ParseStored(request.Stored)
	if err != nil {
		return nil, err
	}
	table, err := translation.Export(doc, request.Delimiter)
	return &table, err
}

func importTexts(ctx context.Context, stored *[]byte, s worker.Streams) (*translation.Imported, error) {
	doc, err := document.ParseStored(*stored)
	if err != nil {
		return nil, err
	}
	table, err := io.ReadAll(s.File)
	if err != nil {
		return nil, err
	}
	return translation.Import(ctx, doc, table)
}

// ExportTexts returns the hunt's texts as CSV; see translation.Export. It needs permission.Organize.
func (s *Service) ExportTexts(ctx context.Context, session *access.Session, delimiter rune) ([]byte, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	request := &textsRequest{Stored: session.Hunt().JSON, Delimiter: delimiter}
	table, err := exportTextsTask.Run(ctx, s.workers, request, worker.Options{})
	if err != nil {
		return nil, err
	}
	return *table, nil
}

// ImportTexts stores the translations in a CSV file, and returns the hunt afterwards. It has a new version
// only if a translation has changed. See translation.Import. It needs permission.Organize.
func (s *Service) ImportTexts(
	ctx context.Context, session *access.Session, file *worker.File,
) (result *translation.Imported, view *View, err error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, nil, err
	}

	result, err = importTextsTask.Run(ctx, s.workers, &session.Hunt().JSON, worker.Options{File: file})
	if err != nil {
		return nil, nil, err
	}
	if result.Changed == 0 {
		if !session.Revokes() {
			return result, s.Get(session), nil
		}
		result.JSON = session.Hunt().JSON // the request may repeat a correction that was interrupted
	}

	view, err = s.Put(ctx, session, session.Version(), result.JSON)
	if fsm.KindOf(err) == fsm.PreconditionFailed {
		return nil, nil, fsm.Errorf(fsm.Conflict, "the hunt was edited at the same time; import the file again")
	}
	if err != nil {
		return nil, nil, err
	}
	return result, view, nil
}
