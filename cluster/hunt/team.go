package hunt

import (
	"cmp"
	"context"
	"slices"
	"time"

	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// A partition installs a new version a few milliseconds after the catalog has it.
// In between, a clue that the new version locks would be shown with its new text,
// so a read of a team retries with exponential backoff before it accepts the old state.
const (
	installBackoff = 20 * time.Millisecond
	installRetries = 6
)

// Team returns the request's team as the caller may see it: without clues if the
// hunt has not begun for it or it is disqualified, and with Meta and Route for
// organizers only. A cooldown that has ended is omitted. It needs AccessTeam.
func (s Teams) Team(ctx context.Context, c engine.Consistency) (*view.Team, error) {
	if err := s.requireTeam(AccessTeam); err != nil {
		return nil, err
	}
	if err := s.load(ctx); err != nil {
		return nil, err
	}
	t, err := s.readInstalled(ctx, c)
	if err != nil {
		return nil, err
	}
	t = s.applyDueChanges(ctx, t)
	if t.Version > s.hunt.Version && c != engine.Stale { // this node's catalog lags behind the partition
		h, err := s.store.FreshHunt(ctx, s.ref.ID)
		if err != nil {
			return nil, err
		}
		s.hunt = h
		if h.Ref() != s.ref {
			return nil, s.noTeam()
		}
		if h.summary.Dynamic || s.visibility().cutoff != 0 || s.values.valuation != nil {
			// The valuation may have changed.
			if t, err = s.readInstalled(ctx, c); err != nil {
				return nil, err
			}
		}
	}
	now := s.service.meta.Now()
	if !begun(s.hunt, t, now) || s.barred(t) {
		t.Clues = nil
		if state, _ := document.ParseState(s.hunt.State); state != rules.Open || s.barred(t) {
			t.NextChange = 0
		}
	}
	for i := range t.Clues {
		if t.Clues[i].NextAttemptAt <= now {
			t.Clues[i].NextAttemptAt = 0
		}
	}
	if !s.organizes() {
		t.Meta = ""
		t.Route = nil
	}
	return t, nil
}

// readInstalled reads the team, preferably under the session's version of the hunt or a later one.
func (s *Session) readInstalled(ctx context.Context, c engine.Consistency) (*view.Team, error) {
	store, err := s.valued(ctx, c)
	if err != nil {
		return nil, err
	}
	t, age, err := store.Team(ctx, s.ref, s.req.Team, c)
	s.observe(age)
	for n := 0; err == nil && n < installRetries && c != engine.Stale && t.Version < s.hunt.Version; n++ {
		if !delay.Sleep(ctx, installBackoff<<n) {
			return t, nil
		}
		if newer, _, err := store.Team(ctx, s.ref, s.req.Team, c); err == nil {
			t = newer
		}
	}
	return t, err
}

// barred reports whether the caller is the team itself, and it is disqualified.
func (s *Session) barred(t *view.Team) bool {
	return t.Status == view.Disqualified && !s.organizes()
}

// begun reports whether clues may be shown to a team. Test teams play before the
// hunt's start, but not in a draft.
func begun(h *Hunt, t *view.Team, now fsm.Time) bool {
	switch {
	case t.StartsAt == 0 && h.Document.Clock.TeamStart:
		return false
	case now < t.StartsAt: // the team may just have started, at a leader whose clock is ahead
		return t.Clock.State == view.ClockRunning
	}
	state, _ := document.ParseState(h.State)
	if t.Kind == view.Test {
		return state != rules.Draft
	}
	played := slices.ContainsFunc(t.Clues, func(c view.Clue) bool { return c.Attempts > 0 || c.SolvedAt != 0 })
	return started(&h.Hunt, cmp.Or(t.StartsAt, h.Document.StartsAt), now, played)
}

// ClueView is an unlocked clue: the team's progress and the text that it may see.
type ClueView struct {
	view.Clue
	Round       string
	Title       string
	Prompt      string
	Points      int64   // the initial value
	Value       int64   // the current one
	Solved      int     // ranked solves of competing teams
	Bonus       int64   // of this team
	FirstSolves []int64 // the bonuses of all first solves
	Finish      bool    // solving it ends the team's play
	Solution    string  // set once the hunt is closed
	Hints       []HintView
	Files       []document.File
	Form        document.Form
	Tags        []string
	Meta        string // JSON; empty if the clue has none
}

func clueView(doc *document.Document, c *document.Clue, progress view.Clue) ClueView {
	v := ClueView{Clue: progress, Round: c.Round, Title: c.DisplayTitle(), Prompt: c.Prompt, Points: c.Points}
	v.Value = c.Points
	v.FirstSolves = c.FirstSolves
	v.Hints = hintViews(c, progress.Hints)
	v.Files = c.Files
	v.Form = c.Form()
	v.Tags = c.Tags
	v.Meta = c.Meta
	v.Finish = doc.Clock.Enabled && c.ID == doc.FinishClue
	return v
}

// ClueList is what a team may see of a hunt's clues.
type ClueList struct {
	Clues      []ClueView
	Rounds     []RoundProgress // those with an unlocked clue
	NextChange fsm.Time        // when a clue unlocks or closes if there is no event until then; zero if none does
}

// Clues returns the team's unlocked clues and the rounds that contain them. It
// needs AccessTeam, and is Forbidden to a disqualified team.
func (s Play) Clues(ctx context.Context, c engine.Consistency) (*ClueList, error) {
	t, err := s.Teams().Team(ctx, c)
	if err != nil {
		return nil, err
	}
	if s.barred(t) {
		return nil, fsm.Errorf(fsm.Forbidden, "team %s is disqualified; ask the organizers", t.ID)
	}
	if !s.hunt.summary.Dynamic { // otherwise Team has read the counts
		if err := s.readValues(ctx, c, true); err != nil {
			return nil, err
		}
	}
	// The team's partition must have applied the closing too, or an answer could still count.
	state, _ := document.ParseState(s.hunt.State)
	closed := state == rules.Closed && t.Version >= s.hunt.Version
	var clues []ClueView
	for _, progress := range t.Clues {
		d := s.hunt.Document.Clue(progress.ID)
		if d == nil { // it belongs to another version
			continue
		}
		v := clueView(s.hunt.Document, d, progress)
		s.values.apply(&v, d, t.ID)
		if closed {
			v.Solution = d.Solution
		}
		clues = append(clues, v)
	}
	return &ClueList{Clues: clues, Rounds: roundProgress(s.hunt.Document, clues), NextChange: t.NextChange}, nil
}

// MaxSearch is the length of the longest text that Search accepts, in bytes.
const MaxSearch = 256

// List returns up to limit teams with ids greater than after. It needs AccessOrganize.
func (s Teams) List(ctx context.Context, after fsm.TeamID, limit int, c engine.Consistency) ([]view.Team, error) {
	return s.Search(ctx, "", after, limit, c)
}

// Search is List for the teams whose id, name or division contains text, ignoring case.
func (s Teams) Search(
	ctx context.Context, text string, after fsm.TeamID, limit int, c engine.Consistency,
) ([]view.Team, error) {
	if err := s.require(AccessOrganize); err != nil {
		return nil, err
	}
	if len(text) > MaxSearch {
		return nil, fsm.Errorf(fsm.Invalid, "search: must be at most %d bytes", MaxSearch)
	}
	store, err := s.valued(ctx, c)
	if err != nil {
		return nil, err
	}
	teams, age, err := store.searchTeams(ctx, s.ref, text, after, limit, c)
	s.observe(age)
	return teams, err
}

// PatchTeam changes the fields of the request's team that are set in patch. The
// session supplies the hunt and team. It needs AccessOrganize.
func (s Teams) PatchTeam(ctx context.Context, patch game.PatchTeam) (*view.Team, error) {
	if err := cmp.Or(cleanPatch(&patch), s.requireTeam(AccessOrganize)); err != nil {
		return nil, err
	}
	patch.Envelope = s.envelope("")
	t, err := s.store.PatchTeam(ctx, &patch)
	if err == nil {
		s.revalue(ctx, t)
	}
	return t, err
}

func cleanPatch(p *game.PatchTeam) (err error) {
	if p.Name != nil {
		err = cleanName("name", p.Name)
	}
	if err == nil && p.Division != nil {
		err = CleanDivision(p.Division)
	}
	if err == nil && p.Meta != nil {
		err = compactMeta(p.Meta)
	}
	return cmp.Or(err, checkReason(p.Reason))
}

// RotateToken revokes the team's tokens and join code, and returns new ones. A retry
// with the same idempotency key returns the same token. It needs AccessOrganize.
func (s Teams) RotateToken(ctx context.Context, key string) (*TeamWithToken, error) {
	if err := s.requireTeam(AccessOrganize); err != nil {
		return nil, err
	}
	code, err := s.service.newJoinCode(ctx, "rotate", s.envelope(key))
	if err != nil {
		return nil, err
	}
	t, err := s.store.RotateToken(ctx, &game.RotateToken{
		Envelope: s.envelope(key), JoinCode: code, MinGeneration: s.service.minGeneration(),
	})
	if err != nil {
		return nil, err
	}
	s.revalue(ctx, t)
	return s.service.withToken(ctx, s.ref, t, false)
}

// generation returns the token generation that the caller's commands must match; 0 matches any.
func (s *Session) generation() uint32 {
	if s.req.Who.isTeam() {
		return s.req.Who.Generation
	}
	return 0
}

// envelope returns the envelope of a command for the request's team.
func (s *Session) envelope(key string) partition.Envelope {
	return partition.Envelope{
		Hunt: s.ref.ID, Incarnation: s.ref.Incarnation, Team: s.req.Team, Generation: s.generation(), Key: key,
		Act: s.teamAct(),
	}
}

// Submissions returns a page of the team's history; see Store.Submissions. It needs AccessTeam.
func (s Play) Submissions(
	ctx context.Context, below uint32, limit int, c engine.Consistency,
) ([]view.Submission, error) {
	if err := s.requireTeam(AccessTeam); err != nil {
		return nil, err
	}
	list, age, err := s.store.Submissions(ctx, s.ref, s.req.Team, below, limit, c)
	s.observe(age)
	return list, err
}

// Find returns a team other than the request's. It needs AccessOrganize.
func (s Teams) Find(ctx context.Context, id fsm.TeamID) (*view.Team, error) {
	if err := s.require(AccessOrganize); err != nil {
		return nil, err
	}
	if !fsm.ValidID(string(id)) {
		return nil, fsm.Errorf(fsm.NotFound, "%.64q is not the id of a team", id)
	}
	t, _, err := s.store.Team(ctx, s.ref, id, engine.Default)
	return t, err
}
