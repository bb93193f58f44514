package game

import (
	"cmp"
	"time"

	"cairn/fsm"
)

// ClockStates is the number of clock states.
const ClockStates = int(ClockOver) + 1

// maxScanCells bounds the pairs of a team and a clue that one call of Reader.ScanProgress
// evaluates, and so how long it delays Apply.
const maxScanCells = 1 << 16

// ProgressFilter selects the teams of a progress report.
type ProgressFilter struct {
	Division string // empty for all
	// NotBack keeps only the teams that have started and have not solved the finish clue,
	// and orders them by their deadline.
	NotBack bool
}

// ProgressKey is a team's position in a progress report. It is comparable across partitions.
type ProgressKey struct {
	Order int64 // smaller is first
	Team  fsm.TeamID
}

// Compare orders keys as a report lists them.
func (k ProgressKey) Compare(other ProgressKey) int {
	return cmp.Or(cmp.Compare(k.Order, other.Order), cmp.Compare(k.Team, other.Team))
}

func (k *ProgressKey) code(c *codec) {
	signed(c, &k.Order)
	text(c, &k.Team)
}

// ProgressTotals counts the teams of a division, whether or not a report lists them.
type ProgressTotals struct {
	Clocks  [ClockStates]int
	NotBack int
}

// Add adds other's counts.
func (p *ProgressTotals) Add(other ProgressTotals) {
	for state, n := range other.Clocks {
		p.Clocks[state] += n
	}
	p.NotBack += other.NotBack
}

// ProgressScan is the result of one step of a scan over a partition's teams.
type ProgressScan struct {
	Keys   []ProgressKey // of the teams that match, by id
	Totals ProgressTotals
	Next   fsm.TeamID // the last team that was scanned; empty at the end
}

func (s *ProgressScan) code(c *codec) {
	values(c, &s.Keys, anyLength)
	for i := range s.Totals.Clocks {
		signed(c, &s.Totals.Clocks[i])
	}
	signed(c, &s.Totals.NotBack)
	text(c, &s.Next)
}

// ScanProgress evaluates at most limit teams whose ids are greater than after, and fewer if
// the hunt has many clues.
func (q Reader) ScanProgress(
	hunt fsm.HuntID, inc fsm.Incarnation, f ProgressFilter, after fsm.TeamID, limit int,
) (s ProgressScan) {
	h := q.hunt(hunt, inc)
	if h == nil {
		return s
	}
	now := q.time(hunt)
	left := min(limit, maxScanCells/max(len(h.numbers), 1))
	h.teams.Ascend(after, func(id fsm.TeamID, t *team) bool {
		if id == after {
			return true
		}
		if f.Division == "" || t.division == f.Division {
			s.add(&unlocks{h: &h.ruleset, t: t}, f.NotBack, now)
		}
		left--
		if left <= 0 {
			s.Next = id
		}
		return left > 0
	})
	return s
}

func (s *ProgressScan) add(u *unlocks, onlyNotBack bool, now fsm.Time) {
	clock := u.h.clock(u.t, now)
	notBack := u.notBack(clock)
	s.Totals.Clocks[clock.State]++
	if notBack {
		s.Totals.NotBack++
	}
	switch {
	case !onlyNotBack:
		s.Keys = append(s.Keys, ProgressKey{-int64(u.stuck(clock, now)), u.t.id})
	case notBack:
		s.Keys = append(s.Keys, ProgressKey{int64(cmp.Or(clock.Deadline, never)), u.t.id})
	}
}

// playing reports whether the team's time is running, or would be without a pause.
func (k *Clock) playing() bool {
	return k.State == ClockRunning || k.State == ClockPaused || k.State == ClockLate
}

// notBack reports whether the team has started and has yet to solve the finish clue. It is
// false for a test team, and in a hunt without a finish clue.
func (u *unlocks) notBack(k *Clock) bool {
	started := k.playing() || k.State == ClockOver && u.h.start(u.t) != never
	return started && !k.Finished && u.h.rules.Finish != "" && u.t.kind != Test
}

// ClueState is a team's state of an unlocked clue.
type ClueState uint8

const (
	ClueOpen    ClueState = iota
	CluePending           // a photo awaits a judge
	ClueSolved
	ClueSkipped
	ClueClosed
)

// String returns the state's name in the API.
func (s ClueState) String() string {
	return [...]string{"open", "pending", "solved", "skipped", "closed"}[s]
}

func (u *unlocks) state(i int, p progress, now fsm.Time) ClueState {
	switch {
	case p.solved:
		return ClueSolved
	case p.skipped:
		return ClueSkipped
	case p.pending != 0:
		return CluePending
	case u.h.missed(u.h.rules.Clues[i].Closes, 0, now):
		return ClueClosed
	}
	return ClueOpen
}

// stuck returns the unpaused time since the team last solved or skipped a clue, or since
// it has had an open clue if that is later. It is 0 unless the team can play a clue now.
func (u *unlocks) stuck(k *Clock, now fsm.Time) time.Duration {
	if !k.playing() || k.Finished || u.t.status == Disqualified {
		return 0
	}
	advanced := u.h.firstPlay(u.t)
	since := never
	for p := range u.t.clues.all() {
		if at := p.doneAt(); at != never {
			advanced = max(advanced, at)
		}
	}
	for i := 0; i < len(u.h.numbers) && since > advanced; i++ {
		if u.state(i, u.t.progress(u.h.numbers[i]), now) == ClueOpen {
			since = min(since, u.at(i))
		}
	}
	return duration(u.h.rules.Pauses.Between(max(since, advanced), now))
}

// TeamProgress is one row of a progress report.
type TeamProgress struct {
	Team    Team // with its Clock, and without Clues and Meta
	Stuck   time.Duration
	NotBack bool
	Clues   []ClueProgress // the unlocked clues, in the hunt's order

	// The latest submission that had a position. All are zero if there is none.
	Position     Position
	PositionAt   fsm.Time
	PositionClue fsm.ClueID
}

func (p *TeamProgress) code(c *codec) {
	p.Team.code(c)
	signed(c, &p.Stuck)
	boolean(c, &p.NotBack)
	values(c, &p.Clues, MaxClues)
	p.Position.code(c)
	signed(c, &p.PositionAt)
	text(c, &p.PositionClue)
}

// ClueProgress is one cell of a progress report.
type ClueProgress struct {
	ID         fsm.ClueID
	State      ClueState
	UnlockedAt fsm.Time
	DoneAt     fsm.Time      // of the solve, or else of the skip; zero if there is neither
	Guessed    bool          // the team's own guess solved it
	OpenFor    time.Duration // unpaused; 0 unless the clue is open and the team is playing
	Attempts   uint32        // incorrect answers
	Exhausted  bool          // it is open, and no attempt is left
	Hints      uint32        // taken
}

func (p *ClueProgress) code(c *codec) {
	text(c, &p.ID)
	unsigned(c, &p.State)
	c.require(p.State <= ClueClosed, "unknown clue state")
	signed(c, &p.UnlockedAt)
	signed(c, &p.DoneAt)
	boolean(c, &p.Guessed)
	signed(c, &p.OpenFor)
	unsigned(c, &p.Attempts)
	boolean(c, &p.Exhausted)
	unsigned(c, &p.Hints)
}

// Progress returns the rows of those of the given teams that this partition has. Unlike
// Team it evaluates unlocks at the Reader's time, because nothing is played from a report.
func (q Reader) Progress(hunt fsm.HuntID, inc fsm.Incarnation, ids []fsm.TeamID) (rows []TeamProgress) {
	for _, id := range ids {
		if h, t, err := q.lookup(hunt, inc, id, 0); err == nil {
			rows = append(rows, (&unlocks{h: &h.ruleset, t: t}).report(q.time(hunt)))
		}
	}
	return rows
}

func (u *unlocks) report(now fsm.Time) TeamProgress {
	h := u.h
	t := u.t
	row := TeamProgress{Team: *h.viewAt(t, now)}
	clock := row.Team.Clock
	row.Team.Meta = ""
	row.Stuck = u.stuck(clock, now)
	row.NotBack = u.notBack(clock)
	for i := range h.numbers {
		if at := u.at(i); at <= now && h.rules.State != Draft {
			row.Clues = append(row.Clues, u.reportClue(i, at, clock.playing() && !clock.Finished, now))
		}
	}
	if t.located != 0 {
		rec := mustDecode(t.journal.At(int(t.located - 1)))
		if e := find[*submitted](rec); e.position.Valid {
			row.Position = e.position
			row.PositionAt = rec.at
			row.PositionClue = h.clueID(e.clue)
		}
	}
	return row
}

func (u *unlocks) reportClue(i int, unlockedAt fsm.Time, playing bool, now fsm.Time) ClueProgress {
	rule := &u.h.rules.Clues[i]
	p := u.t.progress(u.h.numbers[i])
	c := ClueProgress{ID: rule.ID, State: u.state(i, p, now), UnlockedAt: unlockedAt, Attempts: p.attempts}
	switch c.State {
	case ClueSolved:
		c.DoneAt = p.solvedAt
		c.Guessed = p.accepted.len() > 0
	case ClueSkipped:
		c.DoneAt = p.skippedAt
	case ClueOpen:
		limit := rule.limit(p)
		c.Exhausted = limit != 0 && p.attempts >= limit
		if playing {
			c.OpenFor = duration(u.h.rules.Pauses.Between(unlockedAt, now))
		}
	case CluePending, ClueClosed:
	}
	for j := range rule.Hints {
		if u.t.hasHint(p.clue, rule.Hints[j].ID) {
			c.Hints++
		}
	}
	return c
}
