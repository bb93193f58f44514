// Package notices stores the organizers' messages, and decides which of them a caller sees.
package notices

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/wire"
)

// Service sends and lists notices. It is safe for concurrent use.
type Service struct {
	engine engine.Engine
	meta   engine.Metadata
	teams  *teams.Service
}

// New returns the service of a node.
func New(e engine.Engine, teams *teams.Service) *Service {
	return &Service{engine: e, meta: e.Metadata(), teams: teams}
}

// Limits of a notice. A hunt has at most catalog.MaxNotices.
const (
	MaxText  = 4096 // bytes
	MaxTeams = 100
)

// Notice is a message from the organizers. Notices are stored in the catalog,
// so every node has them, and are never changed.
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
func Decode(ctx context.Context, stored []catalog.Notice, i int) (*Notice, error) {
	const perNotice, perByte = 2 * time.Microsecond, 8 * time.Nanosecond
	admission.Spend(ctx, perNotice+perByte*admission.Work(len(stored[i].Body)))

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
func Size(stored []catalog.Notice) (bytes int) {
	const perNotice = 96
	for i := range stored {
		bytes += perNotice + len(stored[i].Body)
	}
	return bytes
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

	// The audience is checked only the first time. A retry must succeed even if the clue has been removed since.
	hasKey := func(n catalog.Notice) bool { return n.Key == key }
	if !slices.ContainsFunc(s.meta.State().Notices(session.Ref().Incarnation), hasKey) {
		if err := s.checkAudience(ctx, session, &n); err != nil {
			return nil, false, err
		}
	}

	detail := audit.Details(audit.Labeled("clue", n.Clue), audit.Labeled("teams", len(n.Teams)))
	res, err := session.Commit(ctx, "notice.send", "", detail, &catalog.AddNotice{
		Hunt:   session.Ref(),
		Notice: catalog.Notice{At: s.meta.Now(), Key: key, Body: wire.Marshal(n)},
	})
	if err != nil {
		return nil, false, err
	}

	// A notice's id is its position, and a retry returns the time of the first attempt, so the stored one is returned.
	stored := s.meta.State().Notices(session.Ref().Incarnation)
	i := slices.IndexFunc(stored, hasKey)
	if i < 0 {
		return nil, false, compiled.Deleted(session.Ref().ID)
	}
	sent, err = Decode(ctx, stored, i)
	return sent, res.Created, err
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
	if session.OwnTeam() != "" && session.Hunt().Public() { // permission.Read has not checked the token
		if err := session.CheckToken(ctx, engine.Default); err != nil {
			return nil, err
		}
	}

	stored := s.meta.State().Notices(session.Ref().Incarnation)
	if err := admission.Reserve(ctx, Size(stored)); err != nil {
		return nil, err
	}

	var list []Notice
	var team *show.State // read only if a notice depends on one of the team's clues
	for i := range stored {
		n, err := Decode(ctx, stored, i)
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
