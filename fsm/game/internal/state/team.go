// Package state holds what is folded from one team's journal, and evaluates the installed rules for
// it: clocks, unlocks, scores and rank keys. It knows no command, no event and no other team.
package state

import (
	"errors"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Team is the state that is derived, or folded, from a team's journal. The fields that a submission uses come first, so
// that a submission touches few cache lines.
type Team struct {
	ID      fsm.TeamID
	Journal *partition.Journal
	Clues   ProgressTable

	Totals           // under the installed rules
	LastEvent        fsm.Time
	LastRecord       fsm.Time // the log time of its last record of any kind
	Retention        retention
	Verdicts         [view.Verdicts]int32
	Stored           int32 // bytes of the records that count against the quota
	work             int32 // see MaxWork
	Retained         int32 // bytes that events have added outside the lists that EstimateMemory counts
	ChargeNeedsSolve bool  // a charge has IfSolved, or is a ChargeWithheld
	LostSolve        bool  // a solve of the team was revoked
	HasImportedGuess bool  // a guess is dated before the command that recorded it
	// DivisionOnly means that only the clues of its division count. It is false for a team of an archive that got its
	// division under version 1.0, whose result an import must not change.
	DivisionOnly bool
	Memory       int64 // the result of EstimateMemory

	Generation      uint32 // of the valid token, from 1
	FirstGeneration uint32 // 1 unless a deleted team had the same id
	Kind            view.TeamKind
	Status          view.TeamStatus
	Public          bool   // self-registered
	Unindexed       bool   // left out of the statistics and leaderboards; false between commands
	Located         uint32 // journal position, from 1, of the latest submission with a position

	Created   fsm.Time
	ResetAt   fsm.Time      // of the latest ResetTeam
	StartsAt  fsm.Time      // assigned by an organizer or taken by the team; 0 if it has no start of its own
	TimeLimit time.Duration // 0 if the hunt's limit applies
	Division  string
	course    *courseClues // that count, under the installed rules; see SetCourse
	Items     []Item       // its questions and photos, oldest first
	Lineage

	Name          string
	JoinCode      joincode.Sealed
	Position      uint32   // see CreateTeam.Position
	VisitDay      view.Day // see CreateTeam.VisitDay
	IgnoresDates  bool     // it plays in a draft, and conditions on the date hold for it; only a test team
	CreatorJoined bool     // a phone of the team registered it; see JoinedAt
	StartedAt     fsm.Time // StartsAt if the team took it, else 0

	CodeStrikes, LastCodeStrike uint32 // as in Progress, of codes that belong to no unlocked clue

	releases    []Release // ordered by clue number; see SolveRelease
	Hints       map[HintKey]struct{}
	Charges     []Charge // except for wrong answers
	Wrong       []WrongAnswer
	Adjustments []Adjustment
	rare        *rareState // nil for most teams

	AdjustedPoints int64    // sum of the adjustments in effect
	AdjustedTime   fsm.Time // likewise, in microseconds
	CorrectedAt    fsm.Time // when an organizer last changed the points or the start
}

// Clone returns a copy of t that is in no index, with which to try out the effect of a record. Guesses, hints, skips
// and repairs can be folded into the copy without changing t, so it shares nothing that their events modify. Other
// events must not be folded into it.
func (t *Team) Clone() *Team {
	c := *t
	c.Unindexed = true
	c.Journal = t.Journal.Clone()
	c.Clues = t.Clues.Clone()
	c.releases = slices.Clone(t.releases)
	c.Items = slices.Clone(t.Items)
	c.Charges = slices.Clone(t.Charges)
	c.Wrong = slices.Clone(t.Wrong)
	c.Adjustments = slices.Clone(t.Adjustments)
	c.Hints = make(map[HintKey]struct{}, len(t.Hints))
	for key := range t.Hints {
		c.Hints[key] = struct{}{}
	}
	return &c // those events only append to the lists of rareState, beyond the elements of t
}

// Competes reports whether t counts for statistics, values and bonuses.
func (t *Team) Competes() bool { return t.Kind == view.Normal && t.HasRow() }

// IsVisitor reports whether t is a visitor of a self-guided trail, which is deleted when it has been idle.
func (t *Team) IsVisitor() bool { return t.VisitDay != 0 }

// IdleSince returns when t last played, or else when it registered.
func (t *Team) IdleSince() fsm.Time { return max(t.Created, t.LastEvent) }

// HasRow reports whether t appears on leaderboards.
func (t *Team) HasRow() bool {
	return t.Generation > 0 && t.Kind != view.Test && t.Status == view.Active && !t.Unindexed
}

// Absent reports whether t has neither joined nor played. A team that plays on paper or through the API never joins.
func (t *Team) Absent() bool { return t.JoinedAt() == 0 && !t.Retention.Played }

// AwaitsStart reports whether t has an assigned start, and has not played. Shifting the start times moves only such
// teams.
func (t *Team) AwaitsStart() bool { return t.StartsAt != 0 && !t.Retention.Played }

var ErrTimeOrder = errors.New("the event's time is before the team's last event or after the log time")

// Advance records the time of an event of play. It returns ErrTimeOrder if the team has a later event of play.
// Registration and profile changes do not call Advance, so that imported play may predate them.
func (t *Team) Advance(at fsm.Time) error {
	if t.precedes(at) {
		return ErrTimeOrder
	}
	t.LastEvent = at
	return nil
}

// precedes reports whether at is earlier than the team's last event of play.
func (t *Team) precedes(at fsm.Time) bool { return at < t.LastEvent }

func (t *Team) Submissions() (n int) {
	for _, count := range t.Verdicts {
		n += int(count)
	}
	return n
}

type HintKey struct {
	Clue uint32
	ID   string
}

func (t *Team) HasHint(clue uint32, id string) bool {
	_, taken := t.Hints[HintKey{clue, id}]
	return taken
}

// Change is what an adjustment does.
type Change struct {
	Kind    view.AdjustmentKind
	HasClue bool
	Clue    uint32
	Value   int64
}

// ValueIf returns the value if c has the given kind, and 0 otherwise.
func (c Change) ValueIf(kind view.AdjustmentKind) int64 {
	if c.Kind != kind {
		return 0
	}
	return c.Value
}

// Adjustment is the folded state of an adjustment, with what Undo needs.
type Adjustment struct {
	Change
	At     fsm.Time // when it takes effect
	Seq    uint32   // position in the journal, from 1
	Undone bool

	KeepsCharges bool // see the event adjusted

	Before []Progress // the clues that it has reset, unsolved or solved earlier, as they were
}

// Adjustment returns the team's adjustment with this id, or nil.
func (t *Team) Adjustment(id uint32) *Adjustment {
	if id == 0 || int64(id) > int64(len(t.Adjustments)) {
		return nil
	}
	return &t.Adjustments[id-1]
}

// Lineage is what remains of the records that a deletion or a reset of the team has discarded. Streams compare the
// epoch to detect that positions in the journal are used again.
type Lineage struct {
	Epoch   uint32    // counts deletions and resets; journal positions are unique within one epoch
	Retired []Request // oldest first
}

// Next returns the lineage after a further deletion or reset. requests are the commands whose records it discards, and
// whose retries must be rejected from now on.
func (l Lineage) Next(requests []Request) Lineage {
	retired := slices.Concat(l.Retired, requests)
	return Lineage{l.Epoch + 1, retired[max(len(retired)-MaxRetired, 0):]}
}

// Request identifies a command by its kind, in the low byte, and 56 bits of a hash of its key.
type Request uint64

func (r Request) Kind() partition.Kind { return partition.Kind(r & 0xff) }

// MaxRetired limits the requests that a team remembers from discarded records. The oldest are
// dropped. It exceeds MaxSubmissions, so a reset remembers every guess.
const MaxRetired = 1 << 14

// View returns t without its clock and clues.
func (h *Ruleset) View(t *Team, now fsm.Time) *view.Team {
	s := h.StandingIf(t, h.EndedBy(now))
	score := h.Score(t)
	return &view.Team{
		ID:          t.ID,
		Name:        t.Name,
		Kind:        t.Kind,
		Status:      t.Status,
		Division:    t.Division,
		Categories:  h.Rules.DeclaredCategories(t.Categories()),
		Meta:        t.Meta(),
		Visitor:     t.IsVisitor(),
		Created:     t.Created,
		JoinedAt:    t.JoinedAt(),
		Generation:  t.Generation,
		SealedCode:  t.JoinCode,
		PackVersion: t.PackVersion(),
		Version:     h.Version,

		Score:         score,
		LatePoints:    t.Score - score,
		Solves:        t.Solves,
		ClaimedSolves: t.claimedSolves(),
		Submitted:     uint32(t.Submissions()),
		Listed:        s.Listed,
		Rank:          s.Place.Key,
		Placing:       s.Place.Key.Placing(),

		StartsAt:   t.StartsAt,
		TimeLimit:  t.TimeLimit,
		LastSolve:  t.lastSolve,
		FinishedAt: h.finishedAt(t),
		Elapsed:    Duration(h.elapsed(t)),
		Penalty:    t.Penalty(),
		ChangedAt:  t.ChangedAt,

		VerdictsWithheld: h.WithholdsVerdicts(t, now),
	}
}

// ViewAt is View plus the team's clock.
func (h *Ruleset) ViewAt(t *Team, now fsm.Time) *view.Team {
	shown := h.View(t, now)
	shown.Clock = h.clock(t, now)
	return shown
}
