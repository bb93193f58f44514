package game

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

var update = flag.Bool("update", false, "rewrite the expected output in testdata")

// epoch is the time at which scripts and random histories begin.
const epoch = fsm.Time(1_767_225_600_000_000) // 2026-01-01

// TestScripts runs the scripts in testdata/fsm/game. A block consists of commands, a line of
// dashes and the expected output; indented lines belong to the preceding command. After each
// block, the invariants are checked and the machine is replaced by one restored from its snapshot.
// Run with -update to rewrite the output, and review the diff.
func TestScripts(t *testing.T) {
	paths, err := filepath.Glob("../../testdata/fsm/game/*.txt")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no scripts: %v", err)
	}
	for _, path := range paths {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".txt"), func(t *testing.T) { runScript(t, path) })
	}
}

func runScript(t *testing.T, path string) {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	s := &script{t: t, m: newMachine(), now: epoch, hunt: "h"}
	var out strings.Builder
	for i, block := range strings.Split(strings.TrimRight(string(text), "\n"), "\n\n") {
		input, _, _ := strings.Cut(block, "\n----")
		if i > 0 {
			out.WriteString("\n\n")
		}
		out.WriteString(input)
		if answer := s.block(input); answer != "" {
			out.WriteString("\n----\n" + strings.TrimRight(answer, "\n"))
		}
		if err := s.m.Check(); err != nil {
			t.Fatalf("after block %d: %v", i+1, err)
		}
		s.m = restored(t, s.m)
	}
	got := out.String() + "\n"
	if *update {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if got != string(text) {
		t.Errorf("%s differs; got:\n%s", path, got)
	}
}

// script holds the machine, the clock, and the defaults for commands that name no hunt,
// incarnation or version.
type script struct {
	t       testing.TB
	m       *machine
	now     fsm.Time
	hunt    fsm.HuntID
	inc     fsm.Incarnation
	version uint64
	level   feature.Level     // of the commands; 0 means the latest
	hash    [sha256.Size]byte // at the last hash command
	sent    []Command         // the actions with the option queued
}

func (s *script) block(input string) string {
	var out strings.Builder
	lines := strings.Split(input, "\n")
	for i := 0; i < len(lines); {
		line := lines[i]
		var below []string
		for i++; i < len(lines) && strings.HasPrefix(lines[i], " "); i++ {
			below = append(below, lines[i])
		}
		if line != "" && !strings.HasPrefix(line, "#") {
			out.WriteString(s.run(args(line), below))
		}
	}
	return out.String()
}

// words holds a line's positional arguments and its key=value options.
type words struct {
	at  []string
	opt map[string]string
}

func args(line string) words {
	w := words{opt: map[string]string{}}
	for _, f := range strings.Fields(line) {
		if k, v, ok := strings.Cut(f, "="); ok {
			w.opt[k] = v
		} else {
			w.at = append(w.at, f)
		}
	}
	return w
}

func (w words) get(i int) string {
	if i < len(w.at) {
		return w.at[i]
	}
	return ""
}

func (s *script) run(w words, below []string) string {
	if h, ok := w.opt["hunt"]; ok {
		s.hunt = fsm.HuntID(h)
	}
	inc, version := s.inc, s.version
	if v, ok := w.opt["inc"]; ok {
		inc = fsm.Incarnation(s.number(v))
	}
	if v, ok := w.opt["v"]; ok {
		version = s.number(v)
	}
	team := fsm.TeamID(w.get(1))
	switch w.at[0] {
	case "tick":
		s.now += s.span(w.get(1))
		return ""
	case "level":
		s.level = feature.Level(s.number(w.get(1)))
		return ""
	case "init":
		first, last, _ := strings.Cut(w.get(1), "-")
		return s.apply(partition.Init(7, fsm.Range{
			First: fsm.Slot(s.number(first)), Last: fsm.Slot(s.number(last)),
		}, 1))
	case "install":
		s.inc, s.version = inc, version
		next := s.rules(w, below)
		if h := s.m.hunt(s.hunt, inc); h != nil && h.Teams.Len() > 0 {
			keepDeleted(next, h.Rules)
		}
		if h := s.m.hunt(s.hunt, inc); h != nil && w.opt["dated"] != "" { // as the editor does
			for i, released := range ReleasesByEdit(h.Rules, next, s.now) {
				next.Clues[i].Released = released
			}
		}
		return s.apply(partition.InstallHunt(s.hunt, inc, version, fsm.Layout{}, next.Encode()))
	case "delete":
		return s.apply(partition.DeleteHunt(s.hunt, inc))
	case "team":
		c := &CreateTeam{
			Envelope: partition.Envelope{Hunt: s.hunt, Incarnation: inc, Team: team, Key: "make-" + w.get(1)},
			Name:     w.opt["name"], Division: w.opt["div"],
		}
		if k, ok := w.opt["key"]; ok {
			c.Key = k
		}
		c.Kind = scriptKinds[w.opt["kind"]]
		c.StartsAt, c.TimeLimit = s.instant(w.opt["starts"]), s.duration(cmp.Or(w.opt["limit"], "0"))
		c.Position = uint32(s.number("0" + w.opt["position"]))
		c.Public = w.opt["public"] != ""
		return s.apply(c)
	case "patch":
		return s.apply(s.patch(w, inc))
	case "start":
		return s.apply(&Start{Envelope: partition.Envelope{Hunt: s.hunt, Incarnation: inc, Team: team, Key: w.get(2)}})
	case "shift":
		return s.apply(&ShiftStart{
			Envelope: partition.Envelope{Hunt: s.hunt, Incarnation: inc, Team: team, Key: w.get(3)},
			By:       s.duration(w.get(2)),
		})
	case "reset":
		return s.apply(&ResetTeam{
			Envelope: partition.Envelope{Hunt: s.hunt, Incarnation: inc, Team: team, Key: w.get(2)},
		})
	case "rotate":
		return s.apply(&RotateToken{
			Envelope: partition.Envelope{Hunt: s.hunt, Incarnation: inc, Team: team, Key: w.opt["key"]},
		})
	case "submit":
		return s.send(w, s.submit(w, inc, version))
	case "hint", "skip", "adjust", "undo":
		return s.send(w, s.hintOrAdjustment(w, inc))
	case "late_play", "accept_late", "accept_claims", "times":
		return s.latePlay(w, inc)
	case "ask", "claim", "release", "answer", "accept", "reject", "reopen", "hide", "withdraw":
		return s.apply(s.inboxCommand(w, inc))
	case "gallery":
		return s.gallery(inc)
	case "rejudge":
		return s.rejudge(w, inc, version)
	case "sync":
		return s.apply(&Tick{Envelope: partition.Envelope{Hunt: s.hunt, Incarnation: inc, Team: team}})
	case "consistency":
		return s.apply(partition.ConsistencyCheck())
	}
	if move := s.move(w, inc); move != nil {
		return s.apply(move)
	}
	return s.query(w, inc, team)
}

// move reads "VERB TEAM [CLUE] KEY" for the Move whose action is team.VERB. It returns nil if there is none.
func (s *script) move(w words, inc fsm.Incarnation) Move {
	for _, kind := range allKinds(commands[:]) {
		if kind.action != "team."+w.at[0] {
			continue
		}
		move := kind.new().(Move)
		*move.Header() = s.envelope(w, inc)
		if clue := move.Inputs().Clue; clue != nil {
			*clue = fsm.ClueID(w.get(2))
		}
		if purchase, ok := move.(*BuyClue); ok {
			purchase.ProvenAt = s.instant(w.opt["receipt"])
		}
		return move
	}
	return nil
}

// envelope reads "VERB TEAM ... KEY [gen=N]".
func (s *script) envelope(w words, inc fsm.Incarnation) partition.Envelope {
	return partition.Envelope{
		Hunt: s.hunt, Incarnation: inc, Team: fsm.TeamID(w.get(1)), Key: w.get(len(w.at) - 1),
		Generation: uint32(s.number("0" + w.opt["gen"])),
	}
}

var scriptMatches = map[string]Match{
	"wrong": Wrong, "right": Correct, "near": Nudged, "pending": Pending, "malformed": Malformed, "poor": PoorFix,
	"far": NotThere, "almost": MaybeThere, "typo": Typo, "wordy": ExtraWords,
}

var scriptKinds = map[string]view.TeamKind{"test": view.Test, "guest": view.Guest}

// submit reads "submit TEAM CLUE MATCH:ANSWER KEY", with underscores for spaces. CLUE is "-" for
// a code without a clue, and an ANSWER that ends in .jpg is a photo.
func (s *script) submit(w words, inc fsm.Incarnation, version uint64) *Submit {
	match, answer, _ := strings.Cut(w.get(3), ":")
	answer = strings.ReplaceAll(answer, "_", " ")
	c := &Submit{
		Envelope: partition.Envelope{
			Hunt: s.hunt, Incarnation: inc, Version: version, Team: fsm.TeamID(w.get(1)), Key: w.get(4),
		},
		Clue: fsm.ClueID(w.get(2)), Digest: digest(answer), Answer: answer, Player: w.opt["player"],
		Reply: w.opt["reply"], Match: scriptMatches[match],
	}
	c.Part = uint32(s.number("0" + w.opt["part"]))
	if c.Clue == "-" {
		targets := strings.Split(w.opt["target"], ",")
		c.Clue = ""
		c.Target = fsm.ClueID(targets[0])
		for _, id := range targets[1:] {
			c.Others = append(c.Others, Target{Clue: fsm.ClueID(id), Match: c.Match})
		}
	}
	c.Position.Valid = w.opt["position"] != ""
	if strings.HasSuffix(answer, ".jpg") {
		c.Answer, c.Media = "", answer
	}
	c.Import, c.ClaimedAt = w.opt["import"] != "", s.instant(w.opt["claimed"])
	c.Contact = s.contact(w)
	c.NoFinish = w.opt["nofinish"] != ""
	if g, ok := w.opt["gen"]; ok {
		c.Generation = uint32(s.number(g))
	}
	if at, ok := w.opt["at"]; ok {
		c.At = epoch + s.span(at)
	}
	return c
}

// hintOrAdjustment reads one of
//
//	hint TEAM CLUE HINT KEY
//	skip TEAM CLUE KEY
//	adjust TEAM KIND KEY [clue=CLUE] [value=N|DURATION] [at=TIME]
//	undo TEAM ID KEY
func (s *script) hintOrAdjustment(w words, inc fsm.Incarnation) Command {
	e := s.envelope(w, inc)
	switch w.at[0] {
	case "hint":
		return &TakeHint{
			Envelope: e, Clue: fsm.ClueID(w.get(2)), Hint: w.get(3), VerifiedAt: s.instant(w.opt["claimed"]),
			VerifiedContact: s.contact(w),
		}
	case "skip":
		return &SkipClue{
			Envelope: e, Clue: fsm.ClueID(w.get(2)), VerifiedAt: s.instant(w.opt["claimed"]),
			VerifiedContact: s.contact(w),
		}
	case "undo":
		return &Undo{Envelope: e, ID: uint32(s.number(w.get(2)))}
	}
	kind, ok := view.ParseAdjustmentKind(w.get(2))
	value, err := strconv.ParseInt(cmp.Or(w.opt["value"], "0"), 10, 64)
	if err != nil {
		value = int64(s.duration(w.opt["value"]))
	}
	if !ok {
		s.t.Fatalf("unknown adjustment %q", w.get(2))
	}
	reason, given := w.opt["reason"]
	if !given {
		reason = "script"
	}
	return &Adjust{
		Envelope: e, Kind: kind, Clue: fsm.ClueID(w.opt["clue"]), Value: value, Reason: reason,
		At: s.instant(w.opt["at"]),
	}
}

// digest imitates the matcher's digest, ignoring case and spaces.
func digest(answer string) uint64 {
	sum := sha256.Sum256([]byte(strings.ToLower(strings.ReplaceAll(answer, " ", ""))))
	return binary.LittleEndian.Uint64(sum[:])
}

func (s *script) patch(w words, inc fsm.Incarnation) *PatchTeam {
	c := &PatchTeam{
		Envelope: partition.Envelope{Hunt: s.hunt, Incarnation: inc, Team: fsm.TeamID(w.get(1))},
		Reason:   w.opt["reason"],
	}
	for k, v := range w.opt {
		switch k {
		case "name":
			c.Name = &v
		case "div":
			c.Division = &v
		case "starts":
			c.StartsAt = new(s.instant(v))
		case "limit":
			c.TimeLimit = new(s.duration(v))
		case "meta":
			c.Meta = &v
		case "kind":
			c.Kind = new(scriptKinds[v])
		case "status":
			c.Status = new(map[string]view.TeamStatus{
				"active": view.Active, "hidden": view.Hidden, "disqualified": view.Disqualified,
			}[v])
		}
	}
	return c
}

func (s *script) apply(op operation) string { return describe(new(s.outcomeOf(op))) }

func (s *script) outcomeOf(op operation) outcome {
	b := batch{level: s.level}
	if !b.Add(s.now, op) {
		s.t.Fatalf("%T does not fit in an entry", op)
	}
	return must(s.m.run(b.Bytes()))[0]
}

func (s *script) number(v string) uint64 {
	n, err := strconv.ParseUint(v, 10, 64)
	if err != nil {
		s.t.Fatal(err)
	}
	return n
}

func (s *script) span(v string) fsm.Time { return state.Micros(s.duration(v)) }

func (s *script) duration(v string) time.Duration {
	d, err := time.ParseDuration(v)
	if err != nil {
		s.t.Fatal(err)
	}
	return d
}

// rules reads the options of an install and one clue a line:
//
//	ID POINTS [limit=N] [cooldown=AFTER/BASE/PERCENT/MAX] [hints=ID/COST/PENALTY/AFTER[/AT/REQUIRES],…]
//		[unlock=COND] [parts=NEEDED/ID,…] [costs=KEYS] [gives=KEYS] [then=continue]
//	  [closes=TIME] [skip=AFTER/COST/PENALTY] [route=ROUND/ORDER/OPEN] [wrong=COST/PENALTY[/solved]] [staff=1]
//	  [decay=AFTER/OVER/TO]
//	COND = ID, all(COND,…), any(COND,…), Nof(COND,…) or a threshold
func (s *script) rules(w words, below []string) *rules.Hunt {
	r := &rules.Hunt{
		HuntSettings: rules.HuntSettings{
			FinishClue:       fsm.ClueID(w.opt["finish"]),
			UnrankedAfterEnd: w.opt["after_end"] == "unranked",
			ClaimsAccepted:   w.opt["claims"] == "accepted",
		},
	}
	r.CodeCooldown = s.cooldown(w.opt["codes"])
	r.StartKeys = uint32(s.number("0" + w.opt["keys"]))
	r.ReleaseGrace = s.duration(cmp.Or(w.opt["release_grace"], "0"))
	r.OfflineAll = w.opt["offline"] == "all"
	r.Registration = w.opt["registration"] == "open"
	r.State = map[string]rules.State{
		"": rules.Open, "draft": rules.Draft, "paused": rules.Paused, "closed": rules.Closed,
	}[w.opt["state"]]
	for name, at := range map[string]*fsm.Time{"starts": &r.StartsAt, "ends": &r.EndsAt} {
		if v, ok := w.opt[name]; ok {
			*at = epoch + s.span(v)
		}
	}
	r.Clock, r.Pauses = s.clockRule(w), s.pauses(w)
	s.placeRules(r, w)
	ranking := w.opt["ranking"]
	if ranking == "" {
		ranking = "points,last_solve"
	}
	for c := range strings.SplitSeq(ranking, ",") {
		r.Ranking = append(r.Ranking, map[string]rules.Criterion{
			"points": rules.ByPoints, "solves": rules.BySolves, "finish": rules.ByFinish,
			"last_solve": rules.ByLastSolve,
			"last_score": rules.ByLastScore,
			"elapsed":    rules.ByElapsed,
			"solve_time": rules.BySolveTime,

			"release_time": rules.ByReleaseTime,
		}[c])
	}
	number := map[string]uint16{}
	for i, line := range below {
		number[args(line).at[0]] = uint16(i)
	}
	for _, line := range below {
		w := args(line)
		c := rules.Clue{ID: fsm.ClueID(w.at[0]), ClueSettings: rules.ClueSettings{Points: int64(s.number(w.at[1]))}}
		if v, ok := w.opt["limit"]; ok {
			c.Limit = uint32(s.number(v))
		}
		c.Cooldown = s.cooldown(w.opt["cooldown"])
		c.KeyCost = int(s.number("0" + w.opt["costs"]))
		c.GivesKeys = int(s.number("0" + w.opt["gives"]))
		if needed, ids, ok := strings.Cut(w.opt["parts"], "/"); ok {
			c.Parts.Needed = uint32(s.number(needed))
			for id := range strings.SplitSeq(ids, ",") {
				c.Parts.IDs = append(c.Parts.IDs, uint32(s.number(id)))
			}
		}
		for hint := range strings.SplitSeq(w.opt["hints"], ",") {
			if f := strings.Split(hint+"//", "/"); len(f) >= 6 {
				c.Hints = append(c.Hints, rules.Hint{
					ID: f[0], Cost: int64(s.number(f[1])), Penalty: s.duration(f[2]), After: s.duration(f[3]),
					At: s.instant(f[4]), Requires: f[5],
				})
			}
		}
		if f := strings.Split(w.opt["wrong"], "/"); len(f) > 1 {
			c.Wrong = rules.WrongAnswer{Cost: int64(s.number(f[0])), Penalty: s.duration(f[1]), IfSolved: len(f) > 2}
		}
		if f := strings.Split(w.opt["decay"], "/"); len(f) == 3 {
			c.TimeDecay = &rules.TimeDecay{After: s.duration(f[0]), Over: s.duration(f[1]), To: int64(s.number(f[2]))}
		}
		c.Continues = w.opt["then"] == "continue"
		c.Staff = w.opt["staff"] != ""
		c.NoTieBreak = w.opt["tie_break"] == "false"
		s.route(r, &c, w)
		if v, ok := w.opt["unlock"]; ok {
			rest := ""
			if c.Unlock, rest = s.cond(v, number); rest != "" {
				s.t.Fatalf("condition %q is left over", rest)
			}
		}
		r.Clues = append(r.Clues, c)
	}
	return r
}

func (s *script) cooldown(text string) (d rules.Cooldown) {
	if f := strings.Split(text, "/"); len(f) == 4 {
		d = rules.Cooldown{
			After: uint32(s.number(f[0])), Base: s.duration(f[1]), Max: s.duration(f[3]),
			FactorPercent: uint32(s.number(f[2])),
		}
	}
	return d
}

func (s *script) cond(text string, number map[string]uint16) (rules.Cond, string) {
	end := strings.IndexAny(text, "(,)")
	if end < 0 || text[end] != '(' {
		if end < 0 {
			end = len(text)
		}
		if f := strings.Split(text[:end], ":"); len(f) > 1 {
			return s.threshold(f, number), text[end:]
		}
		n, ok := number[text[:end]]
		if !ok {
			s.t.Fatalf("unknown clue in condition %q", text)
		}
		return rules.Cond{Op: rules.Solved, Clue: n}, text[end:]
	}
	var c rules.Cond
	switch op := text[:end]; op {
	case "all":
		c.Op = rules.All
	case "any":
		c.Op = rules.Any
	default:
		c.Op, c.K = rules.AtLeast, int(s.number(strings.TrimSuffix(op, "of")))
	}
	for rest := text[end:]; ; {
		if strings.HasPrefix(rest, ")") {
			return c, rest[1:]
		}
		var of rules.Cond
		of, rest = s.cond(rest[1:], number)
		c.Of = append(c.Of, of)
	}
}

func fail(err error) string { return fmt.Sprintf("%s: %v\n", fsm.KindOf(err), err) }
