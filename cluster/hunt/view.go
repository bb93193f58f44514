package hunt

import (
	"context"
	"fmt"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// Limits of the cache of summaries, and of a page of hunts. A page ends early
// once its text exceeds maxListBytes.
const (
	maxSummaries    = 10_000
	maxSummaryBytes = 16 << 20
	maxListBytes    = 4 << 20
)

// Summary is the part of a hunt's document that readers of the hunt may see.
type Summary struct {
	Title        string
	Description  string
	Public       bool
	StartsAt     fsm.Time // 0 if unset
	EndsAt       fsm.Time // 0 if unset
	Ranking      []string
	Rounds       []Round
	Registration string // closed, open, or code: open with a registration code
	Clock        rules.Clock
	Privacy      Privacy
	Dynamic      bool // a clue has a dynamic value or bonuses
}

// Round is the visible part of a round.
type Round struct{ ID, Title string }

// HuntView is a hunt as one caller may see it. Its slices must not be modified.
type HuntView struct {
	fsm.HuntRef
	Version uint64
	State   string
	Summary
	// Stable is false if the view can change without a new version, which happens
	// when the hunt starts.
	Stable bool
	// FreezeAt is zero if no freeze is set. Otherwise Frozen can change without a new version.
	FreezeAt fsm.Time
	Frozen   bool
	// Preview is true if the view has only what a registration form needs; see AccessPreview.
	Preview bool

	Map *document.Map // for the hunt's teams and organizers; not set in lists

	// The remaining fields are set for organizers only.
	Reason     string // of the last state change
	FinishClue fsm.ClueID
	Document   []byte            // JSON; not set in lists
	Warnings   document.Problems // about a document that was just stored
}

// summary is a Summary with all rounds, plus the rounds that are unlocked at the start.
type summary struct {
	Summary
	initial     []Round
	finishClue  fsm.ClueID
	freezeAt    fsm.Time
	revealAtEnd bool
}

func summarize(d *document.Document) *summary {
	s := &summary{initial: roundsOf(d.InitialRounds()), finishClue: d.FinishClue, Summary: Summary{
		Title: d.DisplayTitle(), Description: d.Description, Public: d.Public,
		StartsAt: d.StartsAt, EndsAt: d.EndsAt, Ranking: d.Ranking, Rounds: roundsOf(d.Rounds),
		Registration: registrationOf(d), Clock: d.Clock.Rule(), Privacy: privacyOf(d),
	}}
	s.freezeAt = d.FreezeAt
	s.revealAtEnd = d.RevealAtEnd
	for i := range d.Clues {
		s.Dynamic = s.Dynamic || d.Clues[i].Dynamic()
	}
	return s
}

func registrationOf(d *document.Document) string {
	switch {
	case !d.OpenRegistration:
		return "closed"
	case d.RegistrationCode != "":
		return "code"
	}
	return "open"
}

func roundsOf(rounds []document.Round) []Round {
	out := make([]Round, len(rounds))
	for i := range rounds {
		out[i] = Round{ID: rounds[i].ID, Title: rounds[i].DisplayTitle()}
	}
	return out
}

// size estimates the bytes that a summary takes, in memory and in a response.
func (s *summary) size() int {
	n := 256 + len(s.Title) + len(s.Description) + len(s.Privacy.Notice)
	for _, r := range s.Rounds {
		n += 64 + len(r.ID) + len(r.Title)
	}
	return n
}

// isPublic reports whether anyone may read a hunt. A draft is never public, because its organizer
// enters the teams before checking the settings.
func isPublic(entry *controller.Hunt, sum *summary) bool {
	return sum.Public && !isDraft(entry)
}

func isDraft(entry *controller.Hunt) bool {
	state, _ := document.ParseState(entry.State)
	return state == rules.Draft
}

func (h *Hunt) public() bool { return isPublic(&h.Hunt, h.summary) }

// view hides what the caller may not see: the reason, and rounds that are locked at the start.
func (s Hunts) view(entry *controller.Hunt, sum *summary) HuntView {
	v := HuntView{
		HuntRef: fsm.HuntRef{ID: entry.ID, Incarnation: entry.Incarnation},
		Version: entry.Version, State: entry.State, Summary: sum.Summary, Stable: true,
	}
	v.Public = isPublic(entry, sum)
	f := freezeOf(entry, sum)
	v.FreezeAt = f.from
	v.Frozen = f.at(s.service.meta.Now()).frozen
	switch {
	case s.req.Who.can(AccessOrganize, entry.ID, ""):
		v.Reason = entry.Reason
		v.FinishClue = sum.finishClue
	case started(entry, sum.StartsAt, s.service.meta.Now(), false):
		v.Rounds = sum.initial
	default:
		v.Rounds = nil
		v.Stable = false
	}
	return v
}

// fullView is view plus the document, for organizers.
func (s Hunts) fullView(h *Hunt) *HuntView {
	v := s.view(&h.Hunt, h.summary)
	if s.req.Who.can(AccessMember, h.ID, "") {
		v.Map = h.Document.Map
	}
	if s.organizes() {
		v.Document = h.JSON
	}
	return &v
}

// started reports whether play has begun. A hunt that was paused or closed before
// its start time begins when it is opened, unless the team in question has played.
func started(h *controller.Hunt, startsAt, now fsm.Time, played bool) bool {
	state, _ := document.ParseState(h.State)
	return state != rules.Draft && startsAt <= now &&
		(state == rules.Open || played || h.Transitioned > max(startsAt, h.Created))
}

// Hunt returns the session's hunt. It needs AccessPreview.
func (s Hunts) Hunt() *HuntView {
	h := s.hunt
	if !s.previews() {
		return s.fullView(h)
	}
	return &HuntView{
		HuntRef: h.Ref(), Version: h.Version, State: h.State, Preview: true,
		Summary: Summary{
			Title: h.summary.Title, Registration: h.summary.Registration, Privacy: h.summary.Privacy,
			Ranking: []string{},
		},
	}
}

// Tiles returns the URL template of the map's tiles, or "". It needs AccessPreview. The
// player app's security policy names its origin before a team has joined.
func (s Hunts) Tiles() string {
	if m := s.hunt.Document.Map; m != nil && !s.previews() {
		return m.Tiles
	}
	return ""
}

// ListHunts returns up to limit hunts that the caller may see, with ids greater
// than after, and whether more follow. It needs AccessList. Anonymous callers are
// served from this node's copy of the catalog. If the deadline passes, the error is
// Unavailable, and a retry continues from the summaries that were cached.
func (s Hunts) ListHunts(ctx context.Context, after fsm.HuntID, limit int) (page []HuntView, more bool, err error) {
	if err := s.checkToken(ctx, s.req.Consistency); err != nil {
		return nil, false, err
	}
	meta := s.service.meta
	if s.req.Who == nil {
		meta.AwaitStartup(ctx)
	} else if err := meta.ReadIndex(ctx); err != nil {
		return nil, false, err
	}
	st := meta.State()
	size := 0
	for _, entry := range st.Hunts() {
		if entry.ID <= after {
			continue
		}
		sum, err := s.store.cache.summary(ctx, st, entry)
		if ctx.Err() != nil {
			return nil, false, fsm.Errorf(fsm.Unavailable, "the hunts could not all be read in time; try again")
		}
		if err != nil { // one unreadable hunt must not hide the others
			s.service.log.Error("omitting an unreadable hunt from the list", "hunt", entry.ID, "error", err)
			continue
		}
		if !isPublic(&entry, sum) && !s.req.Who.can(AccessRead, entry.ID, "") {
			continue
		}
		if len(page) == limit || size > maxListBytes {
			return page, true, nil
		}
		page = append(page, s.view(&entry, sum))
		size = size + sum.size()
	}
	return page, false, nil
}

// CreateHunt creates a hunt from a JSON document, which it does not retain.
// Repeating it returns created false. It needs AccessCreate.
func (s Hunts) CreateHunt(ctx context.Context, source []byte) (view *HuntView, created bool, err error) {
	if err := s.require(AccessCreate); err != nil {
		return nil, false, err
	}
	doc, err := document.ParseContext(ctx, source)
	if err != nil {
		return nil, false, err
	}
	s.ref.ID = doc.ID
	if !s.organizes() {
		return nil, false, fsm.Errorf(fsm.Forbidden, "the token is for hunt %s only", s.req.Who.Hunt.ID)
	}
	h, created, err := s.store.as(s.Act()).CreateHunt(ctx, slices.Clone(source))
	if err != nil {
		return nil, false, err
	}
	view = s.fullView(h)
	view.Warnings = warningsOf(ctx, doc)
	view.Warnings = append(view.Warnings, warnBudget(h)...)
	return view, created, nil
}

// PutHunt replaces the hunt's document if the hunt has version ifVersion. It
// does not retain the document, and needs AccessOrganize.
func (s Hunts) PutHunt(ctx context.Context, ifVersion uint64, source []byte) (*HuntView, error) {
	if err := s.require(AccessOrganize); err != nil {
		return nil, err
	}
	doc, err := document.ParseContext(ctx, source)
	if err != nil {
		return nil, err
	}
	if doc.ID != s.ref.ID {
		return nil, invalid("id", fmt.Sprintf("is %s, but the path names %s; a hunt cannot be renamed",
			doc.ID, s.ref.ID))
	}
	// The upload may have been slow, and ifVersion refers to the session's incarnation.
	current, err := s.store.FreshHunt(ctx, s.ref.ID)
	if err != nil {
		return nil, err
	} else if current.Ref() != s.ref {
		return nil, fsm.Errorf(fsm.PreconditionFailed, "hunt %s was deleted and recreated during the request", s.ref.ID)
	}
	h, err := s.store.as(s.Act()).PutHunt(ctx, s.ref.ID, ifVersion, slices.Clone(source))
	if err != nil {
		return nil, err
	}
	view := s.fullView(h)
	view.Warnings = append(warningsOf(ctx, doc), s.warnKeptUnlocks(ctx, current, h)...)
	view.Warnings = append(view.Warnings, warnBudget(h)...)
	return view, nil
}

// warningsOf never returns nil, which distinguishes "none" from "not checked".
func warningsOf(ctx context.Context, doc *document.Document) document.Problems {
	return append(document.Problems{}, doc.WarningsContext(ctx)...)
}

// SetHuntState sets the hunt's state to draft, open, paused or closed. The reason
// is optional. It needs AccessOrganize.
func (s Hunts) SetHuntState(ctx context.Context, state, reason string) (*HuntView, error) {
	if err := s.require(AccessOrganize); err != nil {
		return nil, err
	}
	if _, ok := document.ParseState(state); !ok {
		return nil, invalid("state", "must be draft, open, paused or closed")
	}
	if err := checkReason(reason); err != nil {
		return nil, err
	}
	h, err := s.store.as(s.Act()).SetHuntState(ctx, s.ref.ID, state, reason)
	if err != nil {
		return nil, err
	}
	return s.fullView(h), nil
}

// DeleteHunt deletes the hunt and its teams. It needs AccessOrganize.
func (s Hunts) DeleteHunt(ctx context.Context) error {
	if err := s.require(AccessOrganize); err != nil {
		return err
	}
	return s.store.as(s.Act()).DeleteHunt(ctx, s.ref.ID)
}

// Stats are a hunt's counters, with the current value of each clue that it still has.
type Stats struct {
	*view.Stats
	Values map[fsm.ClueID]int64
}

// Stats returns the hunt's counters. It needs AccessOrganize.
func (s Standings) Stats(ctx context.Context, c engine.Consistency) (*Stats, error) {
	if err := s.require(AccessOrganize); err != nil {
		return nil, err
	}
	stats, age, err := s.store.Stats(ctx, s.ref, c)
	s.observe(age)
	if err != nil {
		return nil, err
	}
	h, err := s.store.load(ctx, s.ref)
	if err != nil {
		return nil, err
	}
	values := map[fsm.ClueID]int64{}
	for _, counts := range stats.Clues {
		if clue := h.Document.Clue(counts.ID); clue != nil {
			values[counts.ID] = clue.Value(counts.Ranked)
		}
	}
	return &Stats{stats, values}, nil
}
