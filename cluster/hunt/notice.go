package hunt

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// Limits of a notice. A hunt has at most controller.MaxNotices.
const (
	MaxNoticeText  = 4096 // bytes
	MaxNoticeTeams = 100
)

// Events sends and reads notices, and opens event streams.
type Events struct{ *Session }

// Events returns the session's operations on notices and streams.
func (s *Session) Events() Events { return Events{s} }

// Notice is a message from the organizers. Notices are stored in the catalog,
// so every node has them, and are never changed.
type Notice struct {
	ID    int // position among the hunt's notices, from 1
	At    fsm.Time
	Text  string       // Markdown
	Clue  fsm.ClueID   // if set, only teams that have unlocked the clue see the notice
	Teams []fsm.TeamID // if set, only these teams see it; hidden from all but organizers
}

// encode returns the stored body: text string, clue string, count uvarint, team strings.
func (n *Notice) encode() []byte {
	var w wire.Writer
	w.String(n.Text)
	w.String(string(n.Clue))
	w.Uvarint(uint64(len(n.Teams)))
	for _, team := range n.Teams {
		w.String(string(team))
	}
	return w.B
}

// decodeNotice decodes stored[i].
func decodeNotice(stored []controller.Notice, i int) (*Notice, error) {
	r := wire.NewReader(stored[i].Body)
	n := &Notice{ID: i + 1, At: stored[i].At, Text: r.String(MaxNoticeText), Clue: fsm.ClueID(r.String(fsm.MaxID))}
	for range r.Count(MaxNoticeTeams) {
		n.Teams = append(n.Teams, fsm.TeamID(r.String(fsm.MaxID)))
	}
	if err := r.Done(); err != nil {
		return nil, fmt.Errorf("decode notice %d: %w", n.ID, err)
	}
	return n, nil
}

// clean validates the fields and sorts the teams.
func (n *Notice) clean() error {
	control := func(r rune) bool { return unicode.IsControl(r) && !strings.ContainsRune("\t\r\n", r) }
	n.Teams = slices.Compact(slices.Sorted(slices.Values(n.Teams)))
	switch {
	case strings.TrimSpace(n.Text) == "":
		return invalid("text", "must not be empty")
	case len(n.Text) > MaxNoticeText:
		return invalid("text", fmt.Sprintf("has %d bytes; at most %d are allowed", len(n.Text), MaxNoticeText))
	case !utf8.ValidString(n.Text) || strings.ContainsFunc(n.Text, control):
		return invalid("text", "must be UTF-8 without control characters")
	case len(n.Teams) > MaxNoticeTeams:
		return invalid("teams", fmt.Sprintf("has %d teams; at most %d are allowed, so send several notices",
			len(n.Teams), MaxNoticeTeams))
	}
	if err := document.CheckMarkdown(n.Text); err != nil {
		return invalid("text", err.Error())
	}
	return nil
}

// SendNotice adds a notice with n's text, clue and teams, once per idempotency
// key. It needs AccessOrganize and a fresh session.
func (s Events) SendNotice(ctx context.Context, key string, n Notice) (sent *Notice, created bool, err error) {
	if err := s.require(AccessOrganize); err != nil {
		return nil, false, err
	}
	if n.Teams != nil && len(n.Teams) == 0 { // an empty selection must not reach everyone
		return nil, false, invalid("teams", "must not be empty; omit it to reach all teams")
	}
	if err := n.clean(); err != nil {
		return nil, false, err
	}
	meta := s.service.meta
	hasKey := func(n controller.Notice) bool { return n.Key == key }
	// A retry succeeds even if the clue is gone.
	if !slices.ContainsFunc(meta.State().Notices(s.ref.Incarnation), hasKey) {
		if err := s.checkAudience(ctx, &n); err != nil {
			return nil, false, err
		}
	}
	detail := details(labeled("clue", n.Clue), labeled("teams", len(n.Teams)))
	res, err := s.commit(ctx, "notice.send", "", detail, &controller.AddNotice{
		Hunt: s.ref, Notice: controller.Notice{At: meta.Now(), Key: key, Body: n.encode()},
	})
	if err != nil {
		return nil, false, err
	}
	stored := meta.State().Notices(s.ref.Incarnation)
	i := slices.IndexFunc(stored, hasKey)
	if i < 0 {
		return nil, false, errDeleted(s.ref.ID)
	}
	sent, err = decodeNotice(stored, i)
	return sent, res.Created, err
}

func errDeleted(id fsm.HuntID) error { return fsm.Errorf(fsm.NotFound, "hunt %s has been deleted", id) }

// checkAudience rejects a mistyped clue or team, whose notice would silently reach no one.
func (s Events) checkAudience(ctx context.Context, n *Notice) error {
	if n.Clue != "" && s.hunt.Document.Clue(n.Clue) == nil {
		return invalid("clue", fmt.Sprintf("the hunt has no clue %.64q", n.Clue))
	}
	for _, team := range n.Teams {
		var err error
		if fsm.ValidID(string(team)) {
			if err = s.store.CheckGeneration(ctx, s.ref, team, 0, engine.Stale); err == nil {
				continue
			}
		}
		if err == nil || fsm.KindOf(err) == fsm.NotFound {
			return invalid("teams", fmt.Sprintf("the hunt has no team %.64q", team))
		}
		return err
	}
	return nil
}

// Notices returns the notices that the caller may see, oldest first. It needs AccessRead.
func (s Events) Notices(ctx context.Context) ([]Notice, error) {
	if s.player() != "" && s.hunt.public() { // AccessRead has not checked the token
		if err := s.checkToken(ctx, engine.Default); err != nil {
			return nil, err
		}
	}
	stored := s.service.meta.State().Notices(s.ref.Incarnation)
	var list []Notice
	var team *view.Team
	for i := range stored {
		n, err := decodeNotice(stored, i)
		if err != nil {
			return nil, err
		}
		addressed, locked := s.audience(n)
		if locked && team == nil {
			if team, err = s.ownTeam(ctx); err != nil {
				return nil, err
			}
		}
		if addressed && (!locked || slices.ContainsFunc(team.Clues, func(c view.Clue) bool {
			return c.ID == n.Clue
		})) {
			list = append(list, *s.redact(n))
		}
	}
	return list, nil
}

// player returns the caller's team in the session's hunt, or "".
func (s Events) player() fsm.TeamID {
	if who := s.req.Who; who.isTeam() && who.Hunt == s.ref {
		return who.Team
	}
	return ""
}

// ownTeam reads the team of a player, with the clues that it may see.
func (s Events) ownTeam(ctx context.Context) (*view.Team, error) {
	own := *s.Session
	own.req.Team = s.player()
	return own.Teams().Team(ctx, engine.Default)
}

// audience reports whether a notice is addressed to the caller and, if so,
// whether the caller must also have unlocked its clue.
func (s Events) audience(n *Notice) (addressed, locked bool) {
	switch team := s.player(); {
	case s.req.Who.isDisplay():
		return false, false
	case s.organizes(), n.Clue == "" && n.Teams == nil:
		return true, false
	case team == "", n.Teams != nil && !slices.Contains(n.Teams, team):
		return false, false
	}
	return true, n.Clue != ""
}

func (s Events) redact(n *Notice) *Notice {
	if !s.organizes() {
		n.Teams = nil
	}
	return n
}
