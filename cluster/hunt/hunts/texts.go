package hunts

import (
	"context"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
)

// textByteWork is for a byte of a table of texts. Most of it is the search for spreadsheet formulas.
const textByteWork admission.Work = 150 * time.Nanosecond

// ExportTexts returns the hunt's texts as CSV; see document.Document.ExportTexts. It needs permission.Organize.
func (s *Service) ExportTexts(ctx context.Context, session *access.Session) ([]byte, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	admission.Spend(ctx, textByteWork*admission.Work(len(session.Hunt().JSON)))
	return session.Hunt().Document.ExportTexts()
}

// ImportTexts stores the translations in a CSV file, and returns the hunt's version afterwards. That is a new one
// only if a translation has changed. See document.Document.ImportTexts. It needs permission.Organize.
func (s *Service) ImportTexts(
	ctx context.Context, session *access.Session, file []byte,
) (result *document.TextImport, version uint64, err error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, 0, err
	}

	admission.Spend(ctx, session.Hunt().Work()+textByteWork*admission.Work(len(file)))
	result, err = session.Hunt().Document.ImportTexts(ctx, file)
	if err != nil || result.Changed == 0 {
		return result, session.Version(), err
	}

	view, err := s.Put(ctx, session, session.Version(), result.JSON)
	if fsm.KindOf(err) == fsm.PreconditionFailed {
		return nil, 0, fsm.Errorf(fsm.Conflict, "the hunt was edited at the same time; import the file again")
	}
	if err != nil {
		return nil, 0, err
	}
	return result, view.Version, nil
}
