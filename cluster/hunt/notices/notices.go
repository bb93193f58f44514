// Package notices stores the organizers' messages, and decides which of them a caller sees. DESIGN.md explains
// where they are stored, and how they reach a node.
package notices

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/wire"
)

// Service sends and lists notices. It is safe for concurrent use.
type Service struct {
	engine engine.Engine
	meta   engine.Metadata
	store  *Store
	teams  *teams.Service
}

// New returns the service of a node.
func New(e engine.Engine, store *Store, teams *teams.Service) *Service {
	return &Service{engine: e, meta: e.Metadata(), store: store, teams: teams}
}

// Limits of a notice. A hunt has at most fsm.MaxNotices.
const (
	MaxText  = 4096 // bytes
	MaxTeams = 100
)

// Notice is a message from the organizers. It is never changed.
type Notice struct {
	ID int      `cbor:"-"` // position among the hunt's notices, from 1
	At fsm.Time `cbor:"-"`
	// Text is Markdown.
	Text string `cbor:"1,keyasint,omitempty"`
	// If Clue is set, only teams that have its task see the notice.
	Clue fsm.ClueID `cbor:"2,keyasint,omitempty"`
	// If Teams is set, only they see the notice. It is hidden from all but organizers.
	Teams []fsm.TeamID `cbor:"3,keyasint,omitempty"`
}

// Decode decodes stored[i]. An unknown field is an error, because it may restrict the audience.
func Decode(stored []fsm.Notice, i int) (*Notice, error) {
	n := &Notice{ID: i + 1, At: stored[i].At}
	if err := wire.UnmarshalStrict(stored[i].Body, n); err != nil {
		return nil, fmt.Errorf("decode notice %d: %w", i+1, err)
	}
	if len(n.Teams) == 0 {
		n.Teams = nil
	}
	return n, nil
}

// Size estimates the bytes of notices once they are decoded.
func Size(stored []fsm.Notice) (size int) {
	const perNotice = 96
	for i := range stored {
		size += perNotice + stored[i].Size()
	}
	return size
}

// clean validates the fields and sorts the teams.
func (n *Notice) clean() error {
	control := func(r rune) bool { return unicode.IsControl(r) && !strings.ContainsRune("\t\r\n", r) }
	n.Teams = slices.Compact(slices.Sorted(slices.Values(n.Teams)))
	switch {
	case strings.TrimSpace(n.Text) == "":
		return input.Invalid("text", "must not be empty")
	case len(n.Text) > MaxText:
		return input.Invalid("text", "has %d bytes; at most %d are allowed", len(n.Text), MaxText)
	case !utf8.ValidString(n.Text) || strings.ContainsFunc(n.Text, control):
		return input.Invalid("text", "must be UTF-8 without control characters")
	case len(n.Teams) > MaxTeams:
		return input.Invalid("teams", "has %d teams; at most %d are allowed, so send several notices",
			len(n.Teams), MaxTeams)
	}
	if err := document.CheckMarkdown(n.Text); err != nil {
		return input.Invalid("text", "%v", err)
	}
	return nil
}

// Send adds a notice with n's text, clue and teams, once per idempotency
// key. It needs permission.Organize and a fresh session.
func (s *Service) Send(
	ctx context.Context, session *access.Session, key string, n Notice,
) (sent *Notice, created bool, err error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, false, err
	}
	if n.Teams != nil && len(n.Teams) == 0 { // an empty selection must not reach everyone
		return nil, false, input.Invalid("teams", "must not be empty; omit it to reach all teams")
	}
	if err := n.clean(); err != nil {
		return nil, false, err
	}
	if err := s.meta.CheckLevel(ctx, n); err != nil {
		return nil, false, err
	}

	// A retry must succeed even if its clue or team has been removed since.
	if rejection := s.checkAudience(ctx, session, &n); rejection != nil {
		stored, err := s.store.Read(ctx, session.Ref(), engine.Strong)
		if err != nil {
			return nil, false, err
		}
		if !slices.ContainsFunc(stored, func(n fsm.Notice) bool { return n.Key == key }) {
			return nil, false, rejection
		}
	}

	detail := audit.Details(audit.Labeled("clue", n.Clue), audit.Labeled("teams", len(n.Teams)))
	act := session.Act().Describe("notice.send", "", detail)
	end, created, err := s.store.Add(ctx, session.Ref(), fsm.Notice{Key: key, Body: wire.Marshal(n)}, &act)
	if err != nil {
		return nil, false, err
	}

	// A notice's id is its position, and a retry returns the time of the first attempt.
	n.ID = end.Count
	n.At = end.At
	return &n, created, nil
}

// Check returns the error that Send would return for a notice to all teams, and changes nothing. It asks no partition,
// so that a hunt can be paused whatever their state, and knows only the notices that this node has read.
func (s *Service) Check(ctx context.Context, session *access.Session, key, text string) error {
	n := Notice{Text: text}
	if err := n.clean(); err != nil {
		return err
	}

	stored, err := s.store.Read(ctx, session.Ref(), engine.Stale)
	added := fsm.Notice{Key: key, Body: wire.Marshal(n)}
	switch {
	case err != nil, slices.ContainsFunc(stored, func(n fsm.Notice) bool { return n.Key == key }):
		return nil
	case len(stored) >= fsm.MaxNotices:
		return fsm.ErrNoticeLimit
	case int64(stored.Size()+added.Size()) > session.Hunt().NoticeBudget():
		return fsm.ErrNoticeBudget
	}
	return nil
}

// checkAudience rejects a mistyped clue or team, whose notice would silently reach no one.
func (s *Service) checkAudience(ctx context.Context, session *access.Session, n *Notice) error {
	if n.Clue != "" && session.Hunt().Document.Clue(n.Clue) == nil {
		return input.Invalid("clue", "the hunt has no clue %.64q", n.Clue)
	}

	for _, team := range n.Teams {
		if fsm.ValidID(string(team)) {
			// Generation 0 matches any token, so this only checks that the team exists.
			err := access.CheckGeneration(ctx, s.engine, session.Ref(), team, 0, engine.Stale)
			if err == nil {
				continue
			}
			if fsm.KindOf(err) != fsm.NotFound {
				return err
			}
		}
		return input.Invalid("teams", "the hunt has no team %.64q", team)
	}
	return nil
}

// List returns the notices that the caller may see, oldest first. It needs permission.Read.
func (s *Service) List(ctx context.Context, session *access.Session) ([]Notice, error) {
	if err := session.RequireReader(); err != nil {
		return nil, err
	}
	stored, err := s.store.Read(ctx, session.Ref(), consistencyFor(session))
	if err != nil {
		return nil, err
	}
	return s.visible(ctx, session, stored)
}

// consistencyFor lets only the hunt's own teams and staff cause reads of its home partition at will.
func consistencyFor(session *access.Session) engine.Consistency {
	if session.Who().Can(permission.Read, session.Ref().ID, "") {
		return engine.Strong
	}
	return engine.Default
}

// Mentions reports whether a notice that the caller may see contains a text. It needs permission.Read.
func (s *Service) Mentions(ctx context.Context, session *access.Session, text string) (bool, error) {
	if err := session.RequireReader(); err != nil {
		return false, err
	}

	// All phones ask for a notice's picture at once. The node's copy usually has that notice, so it is tried first.
	encoded := []byte(text)
	for _, consistency := range []engine.Consistency{engine.Stale, consistencyFor(session)} {
		stored, err := s.store.Read(ctx, session.Ref(), consistency)
		if err != nil {
			return false, err
		}

		// A search of the stored bytes rules out most texts without decoding the notices or reading the team.
		if !slices.ContainsFunc(stored, func(n fsm.Notice) bool { return bytes.Contains(n.Body, encoded) }) {
			continue
		}
		list, err := s.visible(ctx, session, stored)
		if err != nil {
			return false, err
		}
		if slices.ContainsFunc(list, func(n Notice) bool { return strings.Contains(n.Text, text) }) {
			return true, nil
		}
	}
	return false, nil
}

// visible decodes the notices that the caller may see.
func (s *Service) visible(ctx context.Context, session *access.Session, stored fsm.Notices) ([]Notice, error) {
	if session.OwnTeam() != "" && session.Hunt().Public() { // permission.Read has not checked the token
		if err := session.CheckToken(ctx, engine.Default); err != nil {
			return nil, err
		}
	}

	if err := admission.Reserve(ctx, Size(stored)); err != nil {
		return nil, err
	}

	var list []Notice
	var team *show.State // read only if a notice depends on one of the team's clues
	for i := range stored {
		n, err := Decode(stored, i)
		if err != nil {
			return nil, err
		}

		addressed, locked := Audience(session, n)
		if locked && team == nil {
			if team, err = s.teams.GetShown(ctx, session.ForTeam(session.OwnTeam())); err != nil {
				return nil, err
			}
		}
		if addressed && (!locked || team.HasTask(n.Clue)) {
			list = append(list, *Redact(session, n))
		}
	}
	return list, nil
}

// Audience reports whether a notice is addressed to the caller and, if so,
// whether the caller must also have unlocked its clue.
func Audience(session *access.Session, n *Notice) (addressed, locked bool) {
	switch team := session.OwnTeam(); {
	case session.Organizes(), n.Clue == "" && n.Teams == nil:
		return true, false
	case team == "", n.Teams != nil && !slices.Contains(n.Teams, team):
		return false, false
	}
	return true, n.Clue != ""
}

// Redact hides a notice's teams from all but organizers.
func Redact(session *access.Session, n *Notice) *Notice {
	if !session.Organizes() {
		n.Teams = nil
	}
	return n
}
