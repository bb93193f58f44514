package game

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// generator produces random commands. Most fit the state, some are retries, and some have one
// wrong field. pick(n) returns 0..n-1 and is its only source of randomness.
type generator struct {
	pick      func(n int) int
	hunts     []fsm.HuntID
	teams     int
	keys      int // per team; fewer keys cause more retries
	lifetime  int // a hunt is deleted every lifetime*500 commands
	now       fsm.Time
	states    map[fsm.HuntID]*generatedHunt
	init      bool
	keyed     bool // all rules have keys
	lastRules *rules.Hunt
	last      []*Submit // some submissions to repeat
	pauses    fsm.Pauses
}

type generatedHunt struct {
	inc     fsm.Incarnation
	version uint64
}

func newGenerator(pick func(int) int, hunts, teams, keys, lifetime int) *generator {
	g := &generator{
		pick: pick, teams: teams, keys: keys, lifetime: lifetime, now: epoch, states: map[fsm.HuntID]*generatedHunt{},
	}
	for i := range hunts {
		id := fsm.HuntID("hunt-" + strconv.Itoa(i))
		g.hunts = append(g.hunts, id)
		g.states[id] = &generatedHunt{}
	}
	return g
}

func (g *generator) one(in int) bool { return g.pick(in) == 0 }

var generatedRange = fsm.Range{First: 0, Last: fsm.Slots/8*7 - 1} // a few teams belong elsewhere

// next returns a command and its timestamp, which may be earlier than the previous one.
func (g *generator) next() (fsm.Time, operation) {
	if !g.init {
		g.init = true
		return g.now, partition.Init(3, generatedRange, 9)
	}
	g.now += fsm.Time(g.pick(3)) * 1_000_000
	now := g.now - fsm.Time(g.pick(2)*g.pick(5_000_000)) // another leader's clock may be behind
	hunt := g.hunts[g.pick(len(g.hunts))]
	state := g.states[hunt]
	if state.version == 0 && g.one(10) { // leave the hunt uninstalled for a while
		state.inc, state.version = state.inc+1, 1
		return now, partition.InstallHunt(hunt, state.inc, 1, fsm.Layout{}, uncompressed(g.rules()))
	}
	inc := state.inc
	if g.one(40) {
		inc += fsm.Incarnation(g.pick(3)) - 1
	}
	switch n := g.pick(1000); {
	case n < 2, n < 80 && g.lastRules != nil && g.lastRules.UsesKeys():
		return now, g.purchase(partition.Envelope{Hunt: hunt, Incarnation: inc, Team: g.team(), Key: g.key()})
	case n < 200:
		return now, g.hintOrAdjustment(partition.Envelope{Hunt: hunt, Incarnation: inc, Team: g.team(), Key: g.key()})
	case n < 250:
		return now, g.clockCommand(partition.Envelope{Hunt: hunt, Incarnation: inc, Team: g.team(), Key: g.key()})
	case n < 255:
		return now, &SkipClue{
			Envelope: partition.Envelope{Hunt: hunt, Incarnation: inc, Team: g.team(), Key: g.key()}, Clue: g.clue(),
		}
	case n < 257:
		return now, &Tick{Envelope: partition.Envelope{Hunt: hunt, Incarnation: inc, Team: g.team()}}
	case n >= 765 && n < 780:
		return now, g.inboxCommand(partition.Envelope{Hunt: hunt, Incarnation: inc, Team: g.team(), Key: g.key()},
			uint32(g.pick(1+g.pick(30))))
	case n < 262:
		return now, g.rejudge(partition.Envelope{
			Hunt: hunt, Incarnation: inc, Team: g.team(), Key: g.key(),
		}, state.version)
	case n < 780:
		return now, g.submit(hunt, inc, state.version, now)
	case n < 900:
		return now, g.create(hunt, inc)
	case n < 950:
		return now, g.patch(hunt, inc)
	case n == 950:
		return now, &RecordJoin{Envelope: partition.Envelope{Hunt: hunt, Incarnation: inc, Team: g.team()}}
	case n < 957:
		return now, &ConfirmPack{
			Envelope: partition.Envelope{Hunt: hunt, Incarnation: inc, Team: g.team()}, PackVersion: uint64(g.pick(4)),
		}
	case n < 979:
		return now, g.rotation(partition.Envelope{Hunt: hunt, Incarnation: inc, Team: g.team(), Key: g.key()})
	case n == 979:
		return now, partition.ConsistencyCheck()
	case n < 997:
		if g.one(4) || state.version == 0 { // the same, or an older one; a deleted incarnation gets no new version
			return now, partition.InstallHunt(
				hunt, state.inc, state.version-uint64(g.pick(2)), fsm.Layout{}, uncompressed(g.rules()),
			)
		}
		state.version++
		return now, partition.InstallHunt(hunt, state.inc, state.version, fsm.Layout{}, uncompressed(g.rules()))
	case n == 997 || !g.one(g.lifetime):
		return now, partition.Init(0, generatedRange, 0)
	default:
		if g.one(4) { // an earlier incarnation
			return now, partition.DeleteHunt(hunt, state.inc-1)
		}
		state.version = 0
		if g.one(4) { // the next incarnation arrives before the deletion
			return now, partition.InstallHunt(hunt, state.inc+1, 1, fsm.Layout{}, uncompressed(g.rules()))
		}
		return now, partition.DeleteHunt(hunt, state.inc)
	}
}

func (g *generator) team() fsm.TeamID { return fsm.TeamID("team-" + strconv.Itoa(g.pick(g.teams))) }

func (g *generator) key() string { return "key-" + strconv.Itoa(g.pick(g.keys)) }

const generatedClues = 10

func (g *generator) clue() fsm.ClueID {
	return fsm.ClueID("clue-" + strconv.Itoa(g.pick(generatedClues)))
}

func (g *generator) submit(hunt fsm.HuntID, inc fsm.Incarnation, version uint64, now fsm.Time) *Submit {
	if len(g.last) > 0 && g.one(8) {
		return g.last[g.pick(len(g.last))]
	}
	answer := strconv.Itoa(g.pick(6))
	c := &Submit{
		Envelope: partition.Envelope{Hunt: hunt, Incarnation: inc, Version: version, Team: g.team(), Key: g.key()},
		Clue:     g.clue(), Match: [...]Match{Wrong, Wrong, Wrong, Correct, Nudged}[g.pick(5)], Answer: answer,
		Digest: uint64(answer[0] / 2),
	}
	if g.one(30) {
		c.Version += uint64(g.pick(3)) - 1
	}
	if g.one(20) {
		c.Generation = uint32(g.pick(3))
	}
	if g.one(10) {
		c.At = now - fsm.Time(g.pick(20)-1)*1_000_000
	}
	c.Import = g.one(10)
	g.vary(c)
	if g.one(2) {
		c.ClaimedAt = now - state.Micros(g.seconds(100))
	}
	if g.one(3) {
		c.Reply, c.Player = "well", "ann"
	}
	if len(g.last) < 32 {
		g.last = append(g.last, c)
	} else {
		g.last[g.pick(len(g.last))] = c
	}
	return c
}

func (g *generator) seconds(below int) time.Duration {
	return time.Duration(g.pick(below)) * time.Second
}

func (g *generator) hintOrAdjustment(e partition.Envelope) Command {
	if g.one(20) {
		e.Generation = uint32(g.pick(3))
	}
	switch g.pick(4) {
	case 0:
		return &TakeHint{Envelope: e, Clue: g.clue(), Hint: strconv.Itoa(g.pick(2))}
	case 1:
		return &Undo{Envelope: e, ID: uint32(g.pick(1 + g.pick(24)))}
	}
	c := &Adjust{Envelope: e, Kind: view.AdjustmentKind(g.pick(int(modeledAdjustments))), Reason: "because"}
	kind := adjustmentKinds[c.Kind]
	if kind.needClue || g.one(2) {
		c.Clue = g.clue()
	}
	if kind.max > 0 {
		c.Value = int64(1 + g.pick(5))
	}
	if c.Kind == view.AdjustTime {
		c.Value *= int64(time.Second) * int64(1+40*(g.pick(4)/3)) // some exceed the limit
	}
	if takesTime(c.Kind) && g.one(2) {
		c.At = g.now - state.Micros(g.seconds(1+g.pick(300)))
	}
	if kind.min < 0 && g.one(2) {
		c.Value = -c.Value
	}
	return c
}

func (g *generator) create(hunt fsm.HuntID, inc fsm.Incarnation) *CreateTeam {
	team := g.team()
	c := &CreateTeam{
		Envelope: partition.Envelope{Hunt: hunt, Incarnation: inc, Team: team, Key: "make"},
		Name:     fmt.Sprintf("Team %q", team), Division: [...]string{"", "", "north", "south"}[g.pick(4)],
		Public: g.one(10),
	}
	c.JoinCode = g.joinCode(c.Envelope)
	c.Position = uint32(g.pick(9))
	if g.one(8) {
		c.Categories = g.categories()
	}
	if g.one(5) {
		c.Kind = [...]view.TeamKind{view.Test, view.Guest}[g.pick(2)]
	}
	if g.one(4) {
		c.StartsAt, c.TimeLimit = g.now+state.Micros(g.seconds(10)), g.seconds(100)
	}
	if g.one(8) {
		c.Key = g.key()
	}
	return c
}

func (g *generator) patch(hunt fsm.HuntID, inc fsm.Incarnation) *PatchTeam {
	c := &PatchTeam{Envelope: partition.Envelope{Hunt: hunt, Incarnation: inc, Team: g.team()}}
	switch g.pick(5) {
	case 0:
		c.Name = new("renamed " + strconv.Itoa(g.pick(5)))
	case 1:
		c.Kind = new([...]view.TeamKind{view.Normal, view.Normal, view.Test, view.Guest}[g.pick(4)])
	case 2:
		c.Status = new(view.TeamStatus(g.pick(2) * (1 + g.pick(4)/3)))
	case 3:
		c.Division = new([...]string{"", "north", "south"}[g.pick(3)])
	case 4:
		c.Meta = new("{}")
		if g.one(2) {
			c.Categories = new(g.categories())
		}
	}
	return c
}

// rules returns a random selection of clues in random order. Their conditions may form cycles.
func (g *generator) rules() *rules.Hunt {
	r := &rules.Hunt{
		HuntSettings: rules.HuntSettings{UnrankedAfterEnd: g.one(2)},
		Registration: g.one(2),
		Retain:       time.Second,
	}
	if g.one(8) {
		r.State = rules.State(g.pick(4))
	}
	if g.one(3) {
		r.StartsAt = g.now - fsm.Time(g.pick(20)-2)*1_000_000
	}
	if g.one(3) {
		r.EndsAt = g.now + fsm.Time(g.pick(200))*1_000_000
	}
	for _, c := range g.shuffled(int(rules.ByReleaseTime) + 1)[:1+g.pick(rules.MaxCriteria)] {
		r.Ranking = append(r.Ranking, rules.Criterion(c))
	}
	if g.one(2) {
		r.FinishClue = g.clue()
		r.FinishRequired = !g.one(3)
	}
	r.Opened = epoch + state.Micros(g.seconds(100))
	timing := g.pick(4)
	r.TimePrecision = [...]time.Duration{0, 0, time.Second, 7 * time.Second}[timing]
	r.PenaltiesInAllTimes = [...]bool{false, true, false, true}[timing]
	if g.one(5) {
		r.Divisions = []rules.Division{g.division("north"), g.division("south")}[:2-g.pick(4)/3]
	}
	for range g.pick(6) {
		r.Revoked = append(r.Revoked, g.clue())
	}
	if g.one(2) {
		r.CodeCooldown = rules.Cooldown{
			After: 1, Base: g.seconds(100) + time.Second, Max: time.Hour, FactorPercent: 200,
		}
	}
	g.addClock(r)
	clues := g.shuffled(generatedClues)[:generatedClues-g.pick(3)*g.pick(4)]
	priced := g.one(2)
	for _, n := range clues {
		c := rules.Clue{
			ID:           fsm.ClueID("clue-" + strconv.Itoa(n)),
			ClueSettings: rules.ClueSettings{Points: int64(g.pick(4) * 5)},
			Parts:        g.parts(),
		}
		c.Bonuses = uint32(g.pick(4))
		if g.one(3) {
			c.Limit = uint32(1 + g.pick(4))
		}
		if g.one(3) {
			c.Unlock = g.cond(len(clues), 2)
		}
		if g.one(2) {
			c.Cooldown = rules.Cooldown{
				After: uint32(1 + g.pick(2)), Base: g.seconds(20) + time.Second, Max: g.seconds(200) + time.Second,
				FactorPercent: uint32(100 + 50*g.pick(3)),
			}
		}
		c.Hints = g.hints()
		c.Staff = g.one(3)
		if g.one(5) {
			c.Arrive = rules.Arrival(1 + g.pick(2))
		}
		if priced {
			c.Wrong = g.wrongAnswer()
		}
		r.Clues = append(r.Clues, c)
	}
	g.addRoutes(r)
	g.addRanking(r)
	if g.keyed || g.one(8) {
		g.addKeys(r)
	}
	g.addDeleted(r)
	return r
}

// addDeleted adds the clues that r lacks as deleted clues. Each has the terms of one of its clues.
func (g *generator) addDeleted(r *rules.Hunt) {
	all := &rules.Hunt{Divisions: r.Divisions}
	for n := range generatedClues {
		c := r.Clues[n%len(r.Clues)]
		c.ID = fsm.ClueID("clue-" + strconv.Itoa(n))
		all.Clues = append(all.Clues, c)
	}
	keepDeleted(r, all)
}

// keepDeleted gives next the clues of previous that it lacks as deleted clues, as an edit of the document does.
func keepDeleted(next, previous *rules.Hunt) {
	next.Deleted = nil
	for old := range previous.AllClues() {
		if slices.ContainsFunc(next.Clues, func(c rules.Clue) bool { return c.ID == old.ID }) {
			continue
		}
		deleted := *old
		deleted.Round = ""
		deleted.Unlock = rules.Cond{}
		deleted.Parts = rules.Parts{}
		for _, d := range previous.Divisions {
			if !d.HasRound(old.Round) {
				deleted.NotInDivisions = append(deleted.NotInDivisions, d.ID)
			}
		}
		next.Deleted = append(next.Deleted, deleted)
	}
}

func (g *generator) hints() (hints []rules.Hint) {
	for i := range g.pick(3) {
		hint := rules.Hint{
			ID: strconv.Itoa(i), Cost: int64(g.pick(8)), Penalty: g.seconds(3), After: 100 * g.seconds(4),
		}
		if g.one(5) {
			hint.At = g.now + state.Micros(g.seconds(100))
		}
		if i > 0 && g.one(2) {
			hint.Requires = "0"
			hint.After = 0
		}
		hints = append(hints, hint)
	}
	return hints
}

func (g *generator) wrongAnswer() rules.WrongAnswer {
	return rules.WrongAnswer{Cost: int64(g.pick(3)), Penalty: g.seconds(3), IfSolved: g.one(2)}
}

func (g *generator) division(id string) rules.Division {
	rounds := [...][]string{nil, {"east"}, {"west"}, {"east", "west"}}[g.pick(4)]
	return rules.Division{ID: id, Rounds: rounds, Limit: g.seconds(2) * time.Duration(g.pick(200))}
}

func (g *generator) shuffled(n int) []int {
	out := make([]int, n)
	for i := range out {
		j := g.pick(i + 1)
		out[i], out[j] = out[j], i
	}
	return out
}

func (g *generator) cond(clues, depth int) rules.Cond {
	if g.one(2) {
		return g.threshold(clues)
	}
	op := rules.CondOp(g.pick(int(rules.AtLeast) + 1))
	if op == rules.Solved || (op != rules.Always && depth == 0) {
		return rules.Cond{Op: rules.Solved, Clue: uint16(g.pick(clues))}
	}
	c := rules.Cond{Op: op}
	if op != rules.Always {
		for range g.pick(4) {
			c.Of = append(c.Of, g.cond(clues, depth-1))
		}
	}
	if op == rules.AtLeast {
		c.K = g.pick(len(c.Of) + 1)
	}
	return c
}

func seeded(seed uint64) func(int) int { return rand.New(rand.NewPCG(seed, 0)).IntN }
