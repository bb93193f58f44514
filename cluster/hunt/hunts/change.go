package hunts

import (
	"context"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/editor"
)

// Parse returns the document that Create would store, and stores nothing. It needs permission.Create.
func (s *Service) Parse(ctx context.Context, session *access.Session, source []byte) (*document.Document, error) {
	if err := session.Require(permission.Create); err != nil {
		return nil, err
	}
	return s.editor.ParseNew(ctx, source)
}

// CheckChange returns the error that Change would return or the confirmation that it needs, and changes nothing. Unless
// the change is invalid, it also returns the session's hunt with the new document, which only serves further checks. It
// needs permission.Organize and a fresh session.
func (s *Service) CheckChange(
	ctx context.Context, session *access.Session, change *editor.Combined,
) (*compiled.Hunt, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	if change.State != "" {
		if err := checkState(change.State, change.Reason); err != nil {
			return nil, err
		}
	}

	doc, err := s.editor.CheckCombined(ctx, session.Act(), session.Ref(), change)
	if doc == nil {
		return nil, err
	}
	return &compiled.Hunt{Hunt: session.Hunt().Hunt, Document: doc}, err
}

// Change makes a change that has passed CheckChange. It needs permission.Organize.
func (s *Service) Change(ctx context.Context, session *access.Session, change *editor.Combined) (*View, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	h, err := s.editor.ApplyCombined(ctx, session.Act(), session.Ref(), change)
	if err != nil {
		return nil, err
	}

	session.SetHunt(h)
	if change.State == "" {
		return s.fullView(session, h), nil
	}
	return s.viewInState(ctx, session, h, change.State), nil
}
