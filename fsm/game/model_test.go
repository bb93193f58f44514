package game

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// model is a naive second implementation of the partition and the game: it keeps
// lists and maps, and recomputes every total. Its rejections carry only a kind.
type model struct {
	started bool
	bounds  fsm.Range
	now     fsm.Time // of the current command: its timestamp, and then the log time of its hunt
	hunts   map[fsm.HuntID]*modelHunt
}

type modelHunt struct {
	deleted, inc fsm.Incarnation // inc 0: nothing installed
	version      uint64
	rules        *rules.Hunt
	opened       fsm.Time
	wasOpen      bool
	postponed    fsm.Time
	closed       fsm.Time // since when its state is Closed
	seen         []fsm.ClueID
	now          *fsm.Time // the log time
	versions     []modelVersion
	teams        map[fsm.TeamID]*modelTeam
	currentOnly  bool // unlocks ignore the past versions
}

type modelTeam struct {
	view.Team
	hunt        *modelHunt
	position    uint32
	correctedAt fsm.Time
	skips       map[fsm.ClueID]*modelSkip
	purchases   []view.Entry
	unlocks     modelUnlocks
	releases    modelReleases
	createKey   string
	rotations   map[string]uint32          // the generation that each key issued
	codes       map[string]joincode.Sealed // by the command that issued them
	subs        []view.Submission
	sent        []*Submit // the commands of subs
	guesses     []*modelGuess
	items       []*modelItem
	claims      []fsm.Time // of subs, where they decided a deadline
	afterFinish []bool     // of each submission
	charges     []modelCharge
	firstPhoto  map[fsm.ClueID]fsm.Time // that awaited a judge
	arrivals    map[fsm.ClueID]uint32   // positions in the timeline
	solved      map[fsm.ClueID]*modelSolve
	strikes     []modelStrike
	hints       []view.HintResult
	modelRejudges
	adjustments []*modelAdjustment
	requests    map[string]modelRequest
	timeline    []view.Entry        // without their effects
	accounts    []modelAccount      // after each entry
	keyTimes    map[string]fsm.Time // of the commands whose result is a Team

	replaced     map[fsm.ClueID]fsm.Time // the times of the void solves that it has replaced
	withVoid     bool                    // void solves unlock clues
	divisionOnly bool
	divisions    []string // at each entry of the timeline
	suspended    []modelOwnSolve
}

func rejected(k fsm.Kind) outcome { return outcome{Err: &fsm.Error{Kind: k}} }

func (w *model) apply(now fsm.Time, op operation) outcome {
	w.now = now
	if c, ok := op.(*partition.Command); ok && c.Kind == partition.KindInit {
		if w.started {
			return rejected(fsm.Conflict)
		}
		w.started, w.bounds, w.hunts = true, generatedRange, map[fsm.HuntID]*modelHunt{}
		return outcome{}
	}
	if !w.started {
		return rejected(fsm.Unavailable)
	}
	switch c := op.(type) {
	case *partition.Command:
		switch c.Kind {
		case partition.KindInstallHunt:
			return w.install(c)
		case partition.KindDeleteHunt:
			return w.delete(c)
		}
		return outcome{ConsistencyCheck: true}
	case *CreateTeam:
		return w.enter(c.Hunt, c.Incarnation, c.Team, func(h *modelHunt) outcome { return h.create(w.now, c) })
	case *PatchTeam:
		return w.enter(c.Hunt, c.Incarnation, c.Team, func(h *modelHunt) outcome { return h.patch(w.now, c) })
	case *ConfirmPack:
		return w.enter(c.Hunt, c.Incarnation, c.Team, func(h *modelHunt) outcome { return h.confirmPack(w.now, c) })
	case *RecordJoin:
		return w.enter(c.Hunt, c.Incarnation, c.Team, func(h *modelHunt) outcome { return h.recordJoin(w.now, c) })
	case *ReplaceJoinCode:
		return w.enter(c.Hunt, c.Incarnation, c.Team, func(h *modelHunt) outcome { return h.replaceJoinCode(w.now, c) })
	case *RotateToken:
		return w.enter(c.Hunt, c.Incarnation, c.Team, func(h *modelHunt) outcome { return h.rotate(w.now, c) })
	case *Start:
		return w.enter(c.Hunt, c.Incarnation, c.Team, func(h *modelHunt) outcome { return h.startClock(w.now, c) })
	case *Submit:
		return w.enter(c.Hunt, c.Incarnation, c.Team, func(h *modelHunt) outcome { return h.submit(w.now, c) })
	case *TakeHint:
		return w.enter(c.Hunt, c.Incarnation, c.Team, func(h *modelHunt) outcome {
			return h.once(c, func(t *modelTeam) outcome { return h.takeHint(t, w.now, c) })
		})
	case *BuyClue:
		return w.enter(c.Hunt, c.Incarnation, c.Team, func(h *modelHunt) outcome {
			return h.once(c, func(t *modelTeam) outcome { return h.buy(t, w.now, c) })
		})
	case *SkipClue:
		return w.enter(c.Hunt, c.Incarnation, c.Team, func(h *modelHunt) outcome {
			return h.once(c, func(t *modelTeam) outcome { return h.skip(t, w.now, c) })
		})
	case *Ask, *Claim, *Decide:
		e := op.Header()
		return w.enter(e.Hunt, e.Incarnation, e.Team, func(h *modelHunt) outcome {
			return h.inboxCommand(w.now, op.(Command))
		})
	case *Rejudge:
		return w.enter(c.Hunt, c.Incarnation, c.Team, func(h *modelHunt) outcome { return h.rejudge(w.now, c) })
	case *Tick:
		return w.enter(c.Hunt, c.Incarnation, c.Team, func(h *modelHunt) outcome { return h.tick(c) })
	case *Adjust:
		return w.enter(c.Hunt, c.Incarnation, c.Team, func(h *modelHunt) outcome {
			return h.once(c, func(t *modelTeam) outcome { return h.adjust(t, w.now, c) })
		})
	case *ShiftStart:
		return w.enter(c.Hunt, c.Incarnation, c.Team, func(h *modelHunt) outcome {
			return h.once(c, func(t *modelTeam) outcome { return h.shift(t, w.now, c) })
		})
	case *Undo:
		return w.enter(c.Hunt, c.Incarnation, c.Team, func(h *modelHunt) outcome {
			return h.once(c, func(t *modelTeam) outcome { return h.undo(t, w.now, c) })
		})
	}
	panic("unknown command")
}

func (w *model) hunt(id fsm.HuntID) *modelHunt {
	if w.hunts[id] == nil {
		w.hunts[id] = &modelHunt{}
	}
	return w.hunts[id]
}

func (w *model) install(c *partition.Command) outcome {
	if c.Incarnation == 0 || c.Version == 0 {
		return rejected(fsm.Invalid)
	}
	h := w.hunt(c.Hunt)
	if c.Incarnation <= h.deleted || c.Incarnation < h.inc || (c.Incarnation == h.inc && c.Version < h.version) {
		return rejected(fsm.Stale)
	}
	if c.Incarnation == h.inc && c.Version == h.version {
		return outcome{}
	}
	compiled, err := rules.Decode(installedRules(c))
	if err != nil {
		return rejected(fsm.Invalid)
	}
	if c.Incarnation != h.inc {
		*h = modelHunt{deleted: h.deleted, inc: c.Incarnation, now: new(fsm.Time), teams: map[fsm.TeamID]*modelTeam{}}
	}
	w.advance(h)
	if h.rules != nil && h.rules.State == rules.Draft && compiled.State != rules.Draft &&
		(compiled.Opened == 0 || compiled.Opened != h.rules.Opened) {
		h.opened = w.now
	}
	if h.rules == nil || h.rules.State != rules.Closed {
		h.closed = w.now
	}
	if compiled.StartsAt < h.postponed || (h.rules != nil && compiled.StartsAt > w.now) {
		h.postponed = compiled.StartsAt
	}
	h.addVersion(compiled, w.now)
	h.version, h.rules = c.Version, compiled
	for clue := range compiled.AllClues() {
		if !slices.Contains(h.seen, clue.ID) {
			h.seen = append(h.seen, clue.ID)
		}
	}
	return outcome{}
}

func (w *model) delete(c *partition.Command) outcome {
	if c.Incarnation == 0 {
		return rejected(fsm.Invalid)
	}
	h := w.hunt(c.Hunt)
	h.deleted = max(h.deleted, c.Incarnation)
	if h.inc <= c.Incarnation {
		*h = modelHunt{deleted: h.deleted}
	}
	return outcome{}
}

func (w *model) enter(hunt fsm.HuntID, inc fsm.Incarnation, team fsm.TeamID, do func(*modelHunt) outcome) outcome {
	h := w.hunt(hunt)
	if inc <= h.deleted || inc < h.inc {
		return rejected(fsm.NotFound)
	}
	if inc != h.inc {
		return rejected(fsm.Stale)
	}
	if slot := fsm.SlotOf(hunt, team); slot < w.bounds.First || slot > w.bounds.Last {
		return rejected(fsm.Moved)
	}
	w.advance(h)
	if t := h.teams[team]; t != nil {
		t.observe()
	}
	return do(h)
}

// installedRules returns the encoded rules of an InstallHunt.
func installedRules(c *partition.Command) []byte {
	var in partition.Installation
	if err := wire.Unmarshal(c.Body, &in); err != nil {
		panic(err)
	}
	return in.Rules
}

func (w *model) advance(h *modelHunt) {
	if *h.now > w.now+fsm.MaxLead {
		w.now = *h.now + 1
	}
	w.now = max(w.now, *h.now)
	*h.now = w.now
}

func (h *modelHunt) create(now fsm.Time, c *CreateTeam) outcome {
	if t := h.teams[c.Team]; t != nil {
		if t.createKey != c.Key {
			return rejected(fsm.Conflict)
		}
		shown := h.issued(t, "create", c.JoinCode, now)
		shown.Generation = 1
		return outcome{Team: &shown}
	}
	if c.Public && !h.rules.Registration {
		return rejected(fsm.Forbidden)
	}
	if c.Public && h.over(now) {
		return rejected(fsm.HuntOver)
	}
	if !h.allowsDivision(c.Division) || h.declared(c.Categories) != c.Categories {
		return rejected(fsm.Invalid)
	}
	h.teams[c.Team] = &modelTeam{
		Team: view.Team{
			ID: c.Team, Name: c.Name, Kind: c.Kind, Division: c.Division, Created: now, Generation: 1,
			StartsAt: c.StartsAt, TimeLimit: c.TimeLimit, Categories: c.Categories,
		},
		hunt: h, position: c.Position, skips: map[fsm.ClueID]*modelSkip{}, firstPhoto: map[fsm.ClueID]fsm.Time{},
		createKey: c.Key, rotations: map[string]uint32{}, keyTimes: map[string]fsm.Time{},
		codes: map[string]joincode.Sealed{}, arrivals: map[fsm.ClueID]uint32{},
		solved: map[fsm.ClueID]*modelSolve{}, requests: map[string]modelRequest{}, modelRejudges: newModelRejudges(),
		divisionOnly: c.Division != "", replaced: map[fsm.ClueID]fsm.Time{},
	}
	if c.Public {
		h.teams[c.Team].JoinedAt = now
	}
	h.teams[c.Team].record(view.Entry{At: now, Type: "registered"})
	shown := h.issued(h.teams[c.Team], "create", c.JoinCode, now)
	return outcome{Team: &shown, Created: true}
}

func (h *modelHunt) allowsDivision(id string) bool {
	divisions := h.rules.Divisions
	if id == "" {
		return !slices.ContainsFunc(divisions, func(d rules.Division) bool { return d.Limit != 0 || d.Rounds != nil })
	}
	return divisions == nil || slices.ContainsFunc(divisions, func(d rules.Division) bool { return d.ID == id })
}

func (h *modelHunt) patch(now fsm.Time, c *PatchTeam) outcome {
	t := h.teams[c.Team]
	if t == nil {
		return rejected(fsm.NotFound)
	}
	if c.Division != nil && *c.Division != t.Division && !h.allowsDivision(*c.Division) {
		return rejected(fsm.Invalid)
	}
	if c.Categories != nil {
		if h.declared(*c.Categories) != *c.Categories {
			return rejected(fsm.Invalid)
		}
	}
	if c.Division != nil && *c.Division != t.Division && h.hasImpossibleAction(t, c) {
		return rejected(fsm.Conflict)
	}
	if c.Categories != nil {
		t.Categories = *c.Categories
	}
	if c.Name != nil {
		t.Name = *c.Name
	}
	if c.Kind != nil {
		t.Kind = *c.Kind
	}
	if c.Status != nil {
		t.Status = *c.Status
	}
	moves := c.Division != nil && *c.Division != t.Division
	if moves {
		t.Division, t.divisionOnly, t.correctedAt = *c.Division, true, now
	}
	if c.Meta != nil {
		t.Meta = *c.Meta
	}
	t.StartsAt, t.TimeLimit = *cmp.Or(c.StartsAt, &t.StartsAt), *cmp.Or(c.TimeLimit, &t.TimeLimit)
	if c.StartsAt != nil {
		t.correctedAt = now
	}
	entry := view.Entry{At: now, Type: "updated"}
	if c.Status != nil {
		entry.Detail = c.Status.Name()
	}
	t.record(entry)
	if moves {
		h.move(t, now)
	}
	shown := h.viewAt(t, now)
	return outcome{Team: &shown}
}

func (h *modelHunt) rotate(now fsm.Time, c *RotateToken) outcome {
	t := h.teams[c.Team]
	if t == nil {
		return rejected(fsm.NotFound)
	}
	if c.Key == "" || t.rotations[c.Key] == 0 {
		t.Generation++
		t.record(view.Entry{At: now, Type: "token_rotated"})
		t.rotations[c.Key] = t.Generation
	}
	shown := h.issued(t, fmt.Sprint("rotate ", t.rotations[c.Key]), c.JoinCode, now)
	shown.Generation = t.rotations[c.Key]
	return outcome{Team: &shown}
}

func (h *modelHunt) submit(now fsm.Time, c *Submit) outcome {
	t := h.teams[c.Team]
	known := t != nil && slices.ContainsFunc(t.subs, func(s view.Submission) bool { return s.Key == c.Key })
	if !known && c.Version != 0 && c.Version != h.version {
		return rejected(fsm.Stale)
	}
	if t == nil {
		return rejected(fsm.NotFound)
	}
	if c.Generation != 0 && c.Generation != t.Generation {
		return rejected(fsm.Unauthenticated)
	}
	for i, s := range t.subs {
		if s.Key == c.Key {
			if t.sent[i].Clue != c.Clue || s.Answer != c.Answer ||
				(s.Position.Valid && c.Position.Valid && s.Position != c.Position) || s.Media != c.Media {
				return rejected(fsm.KeyReused)
			}
			s.Replayed = true
			return outcome{Submission: &s}
		}
	}
	at := c.At
	if at == 0 {
		at = now
	}
	c = h.withoutLaterVisits(t, c)
	targets := c.Targets()
	c = h.aimed(t, c, at)
	clue := h.clueOf(t, c)
	if kind := h.rejection(t, c, now, at, clue); kind != fsm.Internal {
		return rejected(kind)
	}
	if clue < 0 {
		return h.unknownCode(t, c, at)
	}
	return h.verdictWithArrivals(t, c, targets, at, clue)
}

// rejection returns the kind of the first rule that a new submission breaks, or Internal if it
// breaks none.
func (h *modelHunt) rejection(t *modelTeam, c *Submit, now, at fsm.Time, clue int) fsm.Kind {
	r, target := h.rules, &rules.Clue{ID: "none"}
	if clue >= 0 {
		target = &r.Clues[clue]
	}
	byClock := h.answerRejection(t, c, at)
	unsolved := clue >= 0 && t.solve(target.ID) == nil
	for _, rule := range []struct {
		broken bool
		kind   fsm.Kind
	}{
		{c.Version != h.version, fsm.Stale},
		{t.Status == view.Disqualified, fsm.Forbidden},
		{h.stateFor(t) == rules.Draft, fsm.HuntNotOpen},
		{r.State == rules.Paused, fsm.HuntPaused},
		{r.State == rules.Closed, fsm.HuntOver},
		{at > now, fsm.Invalid},
		{t.playedAfter(at), fsm.Invalid},
		{byClock != fsm.Internal, byClock},
		{len(t.subs) >= rules.MaxSubmissions, fsm.AttemptsExhausted},
		{c.Clue == "" && !exempt(c) && now < t.nextAttempt(h.codeRule(), r.Pauses), fsm.Cooldown},
		{c.Clue != "" && clue < 0 && c.Generation == 0, fsm.NotFound},
		{c.Clue != "" && (clue < 0 || !h.open(t, clue)), fsm.ClueLocked},
		{unsolved && (t.skips[target.ID] != nil || !h.meets(target.ClosesAt, h.claim(t, c, at), at)), fsm.ClueClosed},
		{t.away(target) && !triesToArrive(c, target), fsm.NotArrived},
		{!t.away(target) && triesToArrive(c, target), fsm.Internal},
		{unsolved && target.Limit > 0 && t.attempts(target.ID) >= t.limit(target), fsm.AttemptsExhausted},
		{!exempt(c) && now < t.nextAttempt(target, r.Pauses), fsm.Cooldown},
		{unsolved && c.Match == Malformed, fsm.Invalid},
		{unsolved && c.Match == PoorFix, fsm.PoorFix},
	} {
		if rule.broken {
			return rule.kind
		}
	}
	return fsm.Internal
}

func exempt(c *Submit) bool { return c.Generation == 0 && (c.Import || c.At != 0) }

func (h *modelHunt) verdict(t *modelTeam, c *Submit, at fsm.Time, rule *rules.Clue) outcome {
	var before []bool
	for i := range h.rules.Clues {
		before = append(before, h.open(t, i))
	}
	s := h.newSubmission(t, c, at)
	s.Clue, s.Limit = rule.ID, t.limit(rule)
	t.claims = append(t.claims, h.claim(t, c, at))
	t.afterFinish = append(t.afterFinish, h.afterFinish(t, c, at))
	switch {
	case t.solve(s.Clue) != nil:
		s.Verdict = view.VerdictAlreadySolved
	case c.Match == Arrived, triesToArrive(c, rule) && !t.away(rule):
		s.Verdict = view.VerdictArrived
	case c.Match == Nudged:
		s.Verdict, s.Reply = view.VerdictNudge, c.Reply
	case c.Match == FreeTypo, c.Match == Typo && !slices.ContainsFunc(t.subs, func(earlier view.Submission) bool {
		return earlier.Clue == s.Clue && earlier.Reply == view.TypoReply
	}):
		s.Verdict, s.Reply = view.VerdictNudge, view.TypoReply
	case c.Match == MaybeThere:
		s.Verdict = view.VerdictPoorFix
		s.Reply = c.Reply
		s.Distance = c.Distance
	case c.Match == OnTheWay:
		s.Verdict, s.Reply, s.Distance = view.VerdictNotThere, c.Reply, c.Distance
	case c.Match == NotThere:
		s.Verdict = view.VerdictNotThere
		s.Reply = c.Reply
		if rule.Cooldown.After > 0 && !exempt(c) && c.Position.Valid {
			t.strikes = append(t.strikes, modelStrike{clue: s.Clue, at: at})
			s.NextAttemptAt = t.nextAttempt(rule, nil)
		}
	case c.Match == Correct || c.Match == Pending:
		if s.Verdict, s.Reply = t.accept(c, rule); s.Verdict != view.VerdictCorrect {
			break
		}
		t.solved[s.Clue] = &modelSolve{
			At: at, practice: t.Kind == view.Test, claimed: t.claims[s.Number-1],
			afterFinish: t.afterFinish[s.Number-1],
		}
		t.releaseSolves()
		s.Points = t.solve(s.Clue).Points
	default:
		sent := false
		s.Distance = c.Distance
		for i, earlier := range t.subs {
			if earlier.Verdict == view.VerdictIncorrect && earlier.Clue == s.Clue && t.sent[i].Digest == c.Digest {
				s.Verdict = view.VerdictDuplicate
			}
			// A typo that was nudged is a new guess when it is sent again.
			sent = sent || (earlier.Reply != view.TypoReply && earlier.Clue == s.Clue &&
				earlier.Answer == c.Answer && t.sent[i].Digest == c.Digest)
		}
		if rule.Cooldown.After > 0 && !exempt(c) && (s.Verdict == view.VerdictIncorrect || !sent) {
			t.strikes = append(t.strikes, modelStrike{clue: s.Clue, at: at})
			s.NextAttemptAt = t.nextAttempt(rule, nil)
		}
		if s.Verdict == view.VerdictIncorrect && t.Kind != view.Test {
			s.Points = -t.score()
			t.charge(modelCharge{
				kind: "wrong", clue: s.Clue, seq: uint32(len(t.timeline) + 1), at: at, inGrace: s.InGrace,
			})
			s.Points += t.score()
		}
	}
	t.record(view.Entry{
		At: at, Type: "submission", Detail: s.Verdict.String(), Clue: s.Clue, Text: c.Answer, Player: c.Player,
		Media: c.Media, ClaimedAt: s.ClaimedAt, InGrace: s.InGrace, AfterFinish: t.afterFinish[s.Number-1],
	})
	s.Found, s.Needed = t.partsShown(rule), rule.Parts.Needed
	t.addPhoto(&s)
	t.subs, t.sent = append(t.subs, s), append(t.sent, c)
	last := &t.subs[len(t.subs)-1]
	last.Score, last.Solves, last.Attempts = h.score(t), t.solves(), t.attempts(s.Clue)
	for i := range h.rules.Clues {
		if s.Verdict == view.VerdictCorrect && !before[i] && h.open(t, i) {
			last.Unlocked = append(last.Unlocked, h.rules.Clues[i].ID)
		}
	}
	s = *last
	return outcome{Submission: &s}
}

// solve returns the team's solve of a clue under the installed rules, or nil if it has none or a void one.
func (t *modelTeam) solve(clue fsm.ClueID) *modelSolve {
	if t.solved[clue] == nil || t.isVoid(t.solved[clue]) {
		return nil
	}
	return t.valuedSolve(clue, *t.solved[clue], t.hunt.current())
}

func (t *modelTeam) attempts(clue fsm.ClueID) (n uint32) {
	for _, s := range t.subs {
		if s.Clue == clue && s.Verdict == view.VerdictIncorrect {
			n++
		}
	}
	return n
}

func (t *modelTeam) solves() (n uint32) {
	for _, s := range t.now().solved {
		if s.Ranked {
			n++
		}
	}
	return n
}

func (h *modelHunt) view(t *modelTeam) view.Team { return h.viewAsOf(t, *h.now) }

// viewAsOf uses the time only to decide whether play has ended.
func (h *modelHunt) viewAsOf(t *modelTeam, now fsm.Time) view.Team {
	v := t.Team
	v.Score, v.Solves, v.Submitted, v.Version = h.score(t), t.solves(), uint32(len(t.subs)), h.version
	v.Categories = h.declared(t.Categories)
	var lastScore, lastTimed fsm.Time
	solveTime := state.Micros(t.penalty())
	elapsed, elapsedKey := h.elapsed(t)
	v.Penalty, v.Elapsed, v.LatePoints = t.penalty(), elapsed, t.score()-v.Score
	start, earlyPlay := h.scheduled(t), false
	v.ChangedAt = max(t.correctedAt, t.now().changedAt())
	for clue, s := range t.now().solved {
		if s.Points > 0 && t.withheld(clue) != view.WholeFraction && !h.current().scored(clue).NoTieBreak {
			lastScore = max(lastScore, s.At)
		}
		if s.Ranked && !h.current().scored(clue).NoTieBreak {
			lastTimed = max(lastTimed, s.At)
			earlyPlay = earlyPlay || (!s.untimed && s.At < start)
			if us, fromOpening := h.timeTo(t, s.At); us > 0 || fromOpening {
				solveTime += us
			}
		}
		if s.Ranked {
			v.LastSolve = max(v.LastSolve, s.At)
			present := slices.ContainsFunc(h.rules.Clues, func(r rules.Clue) bool { return r.ID == clue })
			if present && clue == h.rules.FinishClue {
				v.FinishedAt = h.finishTime(t.now().solved)
			}
		}
	}
	for _, event := range []*fsm.Time{&v.FinishedAt, &lastTimed, &lastScore} {
		if *event < start {
			*event = 0
		}
	}
	lastSummed := lastTimed
	if earlyPlay {
		lastSummed = 0
	}
	if v.Kind == view.Test || v.Status != view.Active {
		return v
	}
	v.Listed = v.Solves > 0 || v.Score != 0
	switch latest := state.Micros(h.rules.Clock.LateMax); {
	case v.Kind == view.Guest:
		v.Placing = view.GuestPlacing
	case h.rules.FinishRequired && v.FinishedAt == 0 && h.ended(now):
		v.Placing = view.NotFinished
	case latest != 0 && h.lateness(t, t.now()) > latest:
		v.Placing = view.OverTime
	}
	v.Rank[0] = int64(v.Placing)
	toLastSolve, _ := h.timeTo(t, lastTimed)
	toLastScore, _ := h.timeTo(t, lastScore)
	var added fsm.Time
	if h.rules.PenaltiesInAllTimes {
		added = state.Micros(t.penalty())
	}
	for i, by := range h.rules.Ranking {
		v.Rank[1+i] = map[rules.Criterion]int64{
			rules.ByPoints:    -v.Score,
			rules.BySolves:    -int64(v.Solves),
			rules.ByFinish:    orLast(v.FinishedAt, h.truncated(v.FinishedAt-h.rules.StartsAt)+added),
			rules.ByLastSolve: orLast(lastTimed, toLastSolve+added),
			rules.ByLastScore: orLast(lastScore, toLastScore+added),
			rules.ByElapsed:   elapsedKey,
			rules.BySolveTime: orLast(lastSummed, solveTime),

			rules.ByReleaseTime: orLast(lastSummed, h.releaseTime(t)+added),
		}[by]
	}
	return v
}

// orLast returns the key of a time that a team has only if an event took place.
func orLast(event, us fsm.Time) int64 {
	if event == 0 {
		return math.MaxInt64
	}
	return int64(us)
}

func (h *modelHunt) row(v view.Team) view.Row {
	row := view.Row{
		Place: view.Place{Key: v.Rank, Team: v.ID}, Name: v.Name, Division: v.Division, Score: v.Score,
		Solves: v.Solves, FinishedAt: v.FinishedAt, LastSolve: v.LastSolve, Elapsed: v.Elapsed,
		Categories: v.Categories,
	}
	has := func(by rules.Criterion) bool {
		i := slices.Index(h.rules.Ranking, by)
		return i >= 0 && v.Rank[1+i] != math.MaxInt64
	}
	shown := func(by rules.Criterion) time.Duration {
		if has(by) {
			return state.Duration(fsm.Time(v.Rank[1+slices.Index(h.rules.Ranking, by)]))
		}
		return 0
	}
	row.Times = view.Times{
		ToLastScore: shown(rules.ByLastScore), ToLastSolve: shown(rules.ByLastSolve),
		SolveTime: shown(rules.BySolveTime),
		RanksSolveTime: has(rules.BySolveTime) ||
			(v.Solves == 0 && slices.Contains(h.rules.Ranking, rules.BySolveTime)),
		ReleaseTime:    shown(rules.ByReleaseTime),
		HasReleaseTime: has(rules.ByReleaseTime),
	}
	if h.rules.PenaltiesInAllTimes {
		row.Penalty = v.Penalty
	}

	t, withoutPoints := h.teams[v.ID], map[fsm.ClueID]bool{}
	for _, c := range t.charges {
		if t.withheld(c.clue) == view.WholeFraction {
			withoutPoints[c.clue] = true
		}
	}
	row.ZeroMarks = uint32(len(withoutPoints))
	return row
}

func (h *modelHunt) sorted() []*modelTeam {
	var out []*modelTeam
	for _, t := range h.teams {
		out = append(out, t)
	}
	slices.SortFunc(out, func(a, b *modelTeam) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

// board is the whole board of a division.
func (h *modelHunt) board(division string) view.Page {
	p := view.Page{Version: h.version}
	for _, t := range h.teams {
		p.AsOf = max(p.AsOf, h.view(t).ChangedAt)
	}
	for _, t := range h.sorted() {
		v := h.view(t)
		if v.Listed && (division == "" || division == v.Division) {
			p.Rows = append(p.Rows, h.row(v))
		}
	}
	slices.SortStableFunc(p.Rows, func(a, b view.Row) int {
		return slices.Compare(a.Key[:], b.Key[:])
	})
	p.Total = len(p.Rows)
	return p
}
