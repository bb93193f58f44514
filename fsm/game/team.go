package game

import (
	"time"

	"cairn/fsm"
	"cairn/fsm/partition"
)

// TeamKind distinguishes test teams, which may play before the start and are
// never ranked.
type TeamKind uint8

const (
	Normal TeamKind = iota
	Test
)

// TeamStatus controls visibility: only active teams are on leaderboards, and a
// disqualified team cannot play.
type TeamStatus uint8

const (
	Active TeamStatus = iota
	Hidden
	Disqualified
)

// Name returns the name of a valid kind.
func (k TeamKind) Name() string { return teamKindNames[k] }

// Name returns the name of a valid status.
func (s TeamStatus) Name() string { return teamStatusNames[s] }

// team is the fold of a team's journal. The fields that a submission uses come first, so that it
// touches few cache lines.
type team struct {
	id      fsm.TeamID
	journal *partition.Journal
	clues   progressTable

	totals        // under the installed rules
	lastEvent     fsm.Time
	lastMilestone fsm.Time
	retention     retention
	verdicts      [Verdicts]int32
	stored        int32 // bytes of the records that count against the quota
	work          int32 // see maxWork
	retained      int32 // bytes that events have added outside the lists that estimateMemory counts
	memory        int64 // the result of estimateMemory

	generation      uint32 // of the valid token, from 1
	firstGeneration uint32 // 1 unless a deleted team had the same id
	kind            TeamKind
	status          TeamStatus
	public          bool   // self-registered
	unindexed       bool   // left out of the statistics and leaderboards; false between commands
	located         uint32 // journal position, from 1, of the latest submission with a position

	created   fsm.Time
	resetAt   fsm.Time      // of the latest ResetTeam
	opened    fsm.Time      // for an imported team, replaces huntState.opened
	startsAt  fsm.Time      // assigned by an organizer or taken by the team; 0 if it has no start of its own
	timeLimit time.Duration // 0 if the hunt's limit applies
	division  string
	items     []item // its questions and photos, oldest first
	lineage

	name      string
	meta      string
	joinCode  SealedCode
	position  uint32   // see CreateTeam.Position
	startedAt fsm.Time // startsAt if the team took it, else 0

	codeStrikes, lastCodeStrike uint32 // as in progress, of codes that belong to no unlocked clue

	hints       map[hintKey]struct{}
	charges     []charge
	adjustments []adjustment

	adjustedPoints int64    // sum of the adjustments in effect
	adjustedTime   fsm.Time // likewise, in microseconds
	correctedAt    fsm.Time // when an organizer last changed the points or the start
	corrections    []correction
}

// competes reports whether t appears in leaderboards and statistics.
func (t *team) competes() bool {
	return t.generation > 0 && t.kind == Normal && t.status == Active && !t.unindexed
}

// checkToken returns NotFound if t, the team with this id, is nil, and Unauthenticated for a
// revoked token. Generation 0 stands for an organizer and is always valid.
func (h *hunt) checkToken(t *team, id fsm.TeamID, generation uint32) *fsm.Error {
	switch {
	case t == nil && generation != 0 && h.Deleted(id):
		return fsm.Errorf(fsm.Unauthenticated, "team %s was deleted", id)
	case t == nil:
		return errNoTeam(id)
	case generation != 0 && generation != t.generation:
		return fsm.Errorf(fsm.Unauthenticated, "this token of team %s was revoked; use the latest one", id)
	}
	return nil
}

func errNoTeam(id fsm.TeamID) *fsm.Error { return fsm.Errorf(fsm.NotFound, "there is no team %s", id) }

// Team is the current state of a team.
type Team struct {
	ID         fsm.TeamID
	Name       string
	Kind       TeamKind
	Status     TeamStatus
	Division   string
	Meta       string     // a JSON object, or empty
	SealedCode SealedCode // in a result, empty if the code that the command issued has been replaced
	JoinCode   JoinCode   // not encoded; the holder of the key sets it from SealedCode
	Created    fsm.Time
	Generation uint32        // of the valid token; in a result, of the token that the command issued
	Score      int64         // after the late penalty
	Penalty    time.Duration // sum of the time penalties
	Solves     uint32        // ranked ones
	FinishedAt fsm.Time      // zero if the team has not finished
	LastSolve  fsm.Time      // zero if it has no ranked solve
	ChangedAt  fsm.Time      // of the latest ranked solve, charge or correction; zero if there was none
	Submitted  uint32        // number of submissions
	Listed     bool          // it is on the leaderboard
	Rank       RankKey       // set if the team competes; comparable across partitions
	Version    uint64        // of the rules in the team's partition

	StartsAt   fsm.Time      // its own start, assigned or taken; zero if it has none
	TimeLimit  time.Duration // its own limit; zero if it has none
	Elapsed    time.Duration // set once it has solved the finish clue
	LatePoints int64         // deducted from Score
	Clock      *Clock        // nil in lists

	// Only Reader.Team sets these, as of the partition's log time.
	Clues      []Clue       // the unlocked clues in the team's order
	Route      []fsm.ClueID // the clues of all routes in the team's order, locked ones too
	NextChange fsm.Time     // when a clue unlocks or closes if there is no event until then; zero if none does
}

func (t *Team) code(c *codec) {
	text(c, &t.ID)
	text(c, &t.Name)
	unsigned(c, &t.Kind)
	unsigned(c, &t.Status)
	c.require(t.Kind <= Test && t.Status <= Disqualified, "unknown team kind or status")
	text(c, &t.Division)
	text(c, &t.Meta)
	text(c, &t.SealedCode)
	signed(c, &t.Created)
	unsigned(c, &t.Generation)
	signed(c, &t.Score)
	signed(c, &t.Penalty)
	unsigned(c, &t.Solves)
	signed(c, &t.FinishedAt)
	signed(c, &t.LastSolve)
	signed(c, &t.ChangedAt)
	unsigned(c, &t.Submitted)
	boolean(c, &t.Listed)
	t.Rank.code(c)
	unsigned(c, &t.Version)
	values(c, &t.Clues, MaxClues)
	signed(c, &t.StartsAt)
	signed(c, &t.TimeLimit)
	signed(c, &t.Elapsed)
	signed(c, &t.LatePoints)
	optional(c, &t.Clock, func(c *codec, k *Clock) { k.code(c) })
	list(c, &t.Route, MaxClues, text)
	signed(c, &t.NextChange)
}

func (h *ruleset) view(t *team) *Team {
	s := h.standing(t)
	score := h.score(t)
	finished, _ := h.finishedAt(t)
	return &Team{
		ID: t.id, Name: t.name, Kind: t.kind, Status: t.status, Division: t.division, Meta: t.meta,
		SealedCode: t.joinCode,
		Created:    t.created, Generation: t.generation, Score: score, Solves: t.solves, FinishedAt: finished,
		LastSolve: t.lastSolve, Submitted: uint32(t.submissions()), Listed: s.listed, Rank: s.place.Key,
		Version: h.version, Penalty: duration(t.penalty), ChangedAt: t.changedAt,
		StartsAt: t.startsAt, TimeLimit: t.timeLimit, Elapsed: duration(h.elapsed(t)), LatePoints: t.score - score,
	}
}

// Clue is a team's state of an unlocked clue.
type Clue struct {
	ID       fsm.ClueID
	Attempts uint32   // incorrect answers
	Limit    uint32   // of Attempts; 0 means unlimited
	SolvedAt fsm.Time // zero if unsolved
	Ranked   bool     // the solve counts

	UnlockedAt    fsm.Time
	NextAttemptAt fsm.Time // end of the last cooldown, which may have passed; zero if there is none
	Hints         []Hint

	Pending       bool   // a photo awaits a judge
	Found, Needed uint32 // parts; zero if the clue has none
	Accepted      []Guess

	ClosesAt fsm.Time // zero if the clue never closes
	Closed   bool     // ClosesAt has passed
	Skipped  bool
	Skip     *SkipOffer // nil unless the clue is open and can be skipped
}

func (v *Clue) code(c *codec) {
	text(c, &v.ID)
	unsigned(c, &v.Attempts)
	unsigned(c, &v.Limit)
	signed(c, &v.SolvedAt)
	boolean(c, &v.Ranked)
	signed(c, &v.UnlockedAt)
	signed(c, &v.NextAttemptAt)
	values(c, &v.Hints, MaxHints)
	boolean(c, &v.Pending)
	unsigned(c, &v.Found)
	unsigned(c, &v.Needed)
	values(c, &v.Accepted, MaxSubmissions)
	signed(c, &v.ClosesAt)
	boolean(c, &v.Closed)
	boolean(c, &v.Skipped)
	optional(c, &v.Skip, func(c *codec, skip *SkipOffer) { skip.code(c) })
}

func (h *ruleset) viewClue(t *team, i int, unlockedAt, now fsm.Time) Clue {
	rule := &h.rules.Clues[i]
	p := t.progress(h.numbers[i])
	v := Clue{
		ID: rule.ID, Attempts: p.attempts, Limit: rule.limit(p), SolvedAt: p.solvedAt, Ranked: p.ranked,
		UnlockedAt: unlockedAt, NextAttemptAt: rule.nextAttempt(t, p, h.rules.Pauses.End(now)),
	}
	v.ClosesAt = rule.Closes
	v.Closed = h.missed(rule.Closes, 0, now)
	v.Skipped = p.skipped
	if skip := rule.Skip; skip != nil && !p.solved && !p.skipped && !v.Closed {
		v.Skip = &SkipOffer{
			Cost: skip.Cost, Penalty: skip.Penalty, AvailableAt: h.estimate(unlockedAt, skip.After, now),
		}
	}
	t.viewGuesses(&v, rule, p)
	for j := range rule.Hints {
		hint := h.offerHint(rule, p, &rule.Hints[j], v.UnlockedAt, now)
		hint.Taken = t.hasHint(p.clue, hint.ID)
		v.Hints = append(v.Hints, hint)
	}
	return v
}
