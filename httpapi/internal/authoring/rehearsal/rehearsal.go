// Package rehearsal plays a hunt's document in memory, with the real rules and simulated teams, and reports
// what would go wrong. It stores nothing, and its result depends only on its arguments.
//
// Teams with the same division and time limit share a course. Each check plays the course with a strategy, and again
// with one thing changed, such as a skip or a late start, and compares the outcomes. course.check lists the checks,
// and DESIGN.md says what each one leaves out.
package rehearsal

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/message"
	"cairn/httpapi/rest"
)

// Limits of a rehearsal.
const (
	// MaxTeams limits the teams of a request.
	MaxTeams = 10_000
	// maxSteps limits the work; beyond it the result is incomplete. A step is about one evaluation of a clue or of
	// a condition.
	maxSteps = 20_000_000
	// maxAlike limits the findings with the same advice. The last one says that there are more.
	maxAlike = 3
)

// The codes of findings.
const (
	Stranded       = "stranded"         // a team can be left with no open clue and no way to the end
	WaitsForStaff  = "waits_for_staff"  // a team's clock runs while only staff can let it go on
	NeedsSignal    = "needs_signal"     // a team that is offline after its start cannot get to the end
	LateStartLoses = "late_start_loses" // a faster team that starts later ranks below a slower one
	ShortcutWins   = "shortcut_wins"    // skipping, not finishing or waiting improves a rank
	NoEffect       = "no_effect"        // the ranking ignores a cost or a penalty; also see IgnoredFieldFinding
	Crowding       = "crowding"         // many teams reach one station at once
	TooLong        = "too_long"         // no team can reach the finish within its limit
	ClosedAtStart  = "closed_at_start"  // a clue has closed before any team starts

	GuessableOptions = "guessable_options" // always pressing the same option solves most questions
	AnswerShown      = "answer_shown"      // a team can copy an answer from a text that it sees
	NoWayOn          = "no_way_on"         // one clue that a team cannot solve ends its hunt

	NeedsHTTPS      = "needs_https"      // a clue or offline play does not work over plain HTTP; see WithoutHTTPS
	RevealsPosition = "reveals_position" // a file says where it was made; see PositionFinding
)

// expectedTeam is a rest.RehearsalTeam whose start and limit have been parsed and checked.
type expectedTeam struct {
	StartsAt  fsm.Time      // 0 if it has no start of its own
	Division  string        // if it is empty and the hunt requires one, the hunt's divisions are assigned in turn
	TimeLimit time.Duration // 0 if it has no limit of its own
}

// newFinding returns a finding. clue is empty if the finding concerns no single clue. path names the setting to change,
// as in a document.Problem.
func newFinding(code string, clue fsm.ClueID, path string, text message.Message) rest.Finding {
	return rest.Finding{Code: code, Clue: clue, Path: path, Text: text.Text, Spans: text.Spans}
}

// IgnoredFieldFinding returns the finding for an unknown field of a team, which only the caller can see in its request.
func IgnoredFieldFinding(field string) rest.Finding {
	return newFinding(NoEffect, "", "", message.New(
		"The rehearsal has ignored %s. It reads only a team's start, division and time limit.", field,
	))
}

// rehearsal is the state of one Run.
type rehearsal struct {
	ctx   context.Context
	doc   *document.Document
	rules *rules.Hunt
	teams []expectedTeam
	clues []*clue
	usual map[string]*group // by division, the group whose durations are reported

	start     fsm.Time // of teams without their own
	scheduled bool     // start was given, not chosen

	searchSteps int // for each search of a course; see maxSearchSteps
	copySteps   int // that are left for the search for answers in texts; see maxCopySteps

	steps    int  // that are left
	stopped  bool // a play was cut short, so nothing more may be reported
	result   rest.Rehearsal
	alike    map[message.Message][]int // the indexes of findings, by their advice
	problems []message.Message         // the first sentence of each finding
	visits   []visit

	// fast and slow are the times that a fast and a slow team play; with divisions, the shortest and the longest.
	// A division counts with the limit that most of its teams have. They are 0 until a course has been played.
	fast, slow time.Duration
}

// Run rehearses a valid document as a new hunt, and sets the document's default ranking. teams may be empty.
//
// The error is Invalid for too many teams or for a team's start, limit or division, TooLarge if the rules could not be
// installed, and Unavailable if ctx ends.
func Run(ctx context.Context, doc *document.Document, teams []rest.RehearsalTeam) (*rest.Rehearsal, error) {
	expected := make([]expectedTeam, len(teams))
	for i, in := range teams {
		t := &expected[i]
		t.Division = in.Division
		if in.StartsAt != nil {
			t.StartsAt = *in.StartsAt
			if t.StartsAt <= 0 {
				return nil, input.Invalid(fmt.Sprintf("teams[%d].starts_at", i), "must be a time after 1970")
			}
		}
		t.TimeLimit, _ = time.ParseDuration(in.TimeLimit) // 0 after an error
		if in.TimeLimit != "" && (t.TimeLimit < time.Second || t.TimeLimit > rules.MaxDuration) {
			return nil, input.Invalid(fmt.Sprintf("teams[%d].time_limit", i),
				"must be a duration with a unit, as in 90m, from 1s to %.0fh", rules.MaxDuration.Hours())
		}
	}

	doc.ChooseRanking(nil)
	return run(ctx, doc, expected, maxSteps)
}

func newRehearsal(ctx context.Context, doc *document.Document, teams []expectedTeam, steps int) (*rehearsal, error) {
	compiled, err := doc.Rules(rules.Open)
	if err != nil {
		return nil, err
	}

	r := &rehearsal{ctx: ctx, doc: doc, rules: compiled, steps: steps, alike: map[message.Message][]int{}}
	if err := r.setTeams(teams); err != nil {
		return nil, err
	}
	r.chooseStart()
	for i := range doc.Clues {
		r.clues = append(r.clues, newClue(doc, i, &compiled.Clues[i]))
	}
	return r, nil
}

func run(ctx context.Context, doc *document.Document, teams []expectedTeam, steps int) (*rest.Rehearsal, error) {
	r, err := newRehearsal(ctx, doc, teams, steps)
	if err != nil {
		return nil, err
	}

	r.result = rest.Rehearsal{Findings: []rest.Finding{}, Checked: []rest.RehearsalCheck{}}
	r.copySteps = maxCopySteps
	r.checkPrices()
	r.checkOptions()
	r.analyzeOffline()
	groups := r.groups()
	r.usual = usualGroups(groups)
	r.searchSteps = maxSearchSteps / len(groups)
	for _, g := range groups {
		if r.stopped || len(r.clues) == 0 {
			break
		}
		r.newCourse(g).check()
	}
	r.checkCrowding()
	if len(r.visits) > 0 {
		r.record(crowdingCheck)
	}

	// The error of a context would tell the caller that the outcome is unknown, but a rehearsal changes nothing.
	if ctx.Err() != nil {
		return nil, fsm.Errorf(fsm.Unavailable,
			"the hunt could not be rehearsed in time; repeat the request with a longer timeout")
	}
	r.result.Incomplete = r.result.Incomplete || r.stopped
	r.result.Duration.Fast = r.fast.Round(time.Second).String()
	r.result.Duration.Slow = r.slow.Round(time.Second).String()
	return &r.result, nil
}

func (r *rehearsal) setTeams(teams []expectedTeam) error {
	if len(teams) > MaxTeams {
		return input.Invalid("teams", "has %d elements; at most %d are allowed", len(teams), MaxTeams)
	}
	for i, t := range teams {
		err := r.rules.CheckDivision(t.Division)
		if err != nil && t.Division != "" {
			return input.Invalid(fmt.Sprintf("teams[%d].division", i), "is not one of the hunt's divisions")
		} else if err != nil { // the hunt requires a division, and the team has none
			t.Division = r.rules.Divisions[i%len(r.rules.Divisions)].ID
		}
		r.teams = append(r.teams, t)
	}
	return nil
}

// chooseStart sets the common start. If none is given, it is so early that no deadline is near.
func (r *rehearsal) chooseStart() {
	first := fsm.Never
	for _, t := range r.teams {
		first = min(first, orNever(t.StartsAt))
	}
	r.start = cmp.Or(r.doc.StartsAt, first)
	r.scheduled = r.start != fsm.Never
	if r.scheduled {
		return
	}

	deadline := min(orNever(r.doc.EndsAt), rules.MaxTime)
	for i := range r.doc.Clues {
		deadline = min(deadline, orNever(r.doc.Clues[i].ClosesAt))
	}
	r.start = max(deadline-2*micros(rules.MaxDuration), setupTime)
}

// group is the teams of one division that have the same limit.
type group struct {
	division string
	ownLimit time.Duration
	teams    []int // indexes into rehearsal.teams
}

// groups returns at least one group, and one for each declared division.
func (r *rehearsal) groups() (groups []*group) {
	byKey := map[expectedTeam]*group{}
	used := map[string]bool{}
	for i, t := range r.teams {
		t.StartsAt = 0 // teams with different starts share a group
		if byKey[t] == nil {
			byKey[t] = &group{division: t.Division, ownLimit: t.TimeLimit}
			groups = append(groups, byKey[t])
		}
		byKey[t].teams = append(byKey[t].teams, i)
		used[t.Division] = true
	}

	for _, d := range r.rules.Divisions {
		if !used[d.ID] {
			groups = append(groups, &group{division: d.ID})
		}
	}
	if groups == nil {
		return []*group{{}}
	}
	return groups
}

// usualGroups returns each division's largest group; of equal ones, that with no limit of its own or the longest.
func usualGroups(groups []*group) map[string]*group {
	compare := func(a, b *group) int {
		longer := cmp.Compare(orNever(micros(a.ownLimit)), orNever(micros(b.ownLimit)))
		return cmp.Or(cmp.Compare(len(a.teams), len(b.teams)), longer)
	}

	usual := map[string]*group{}
	for _, g := range groups {
		if best := usual[g.division]; best == nil || compare(g, best) > 0 {
			usual[g.division] = g
		}
	}
	return usual
}

// spend accounts for work before it is done, and reports whether it may be done.
func (r *rehearsal) spend(steps int) bool {
	r.steps -= steps
	r.stopped = r.stopped || r.steps < 0 || admission.Yield(r.ctx) != nil
	return !r.stopped
}

// report adds a finding whose text is the sentence f.Text, without its period, and the advice. It returns whether
// to look for more with this advice.
func (r *rehearsal) report(f rest.Finding, advice string) (more bool) {
	return r.reportMessage(f, message.Plain(advice))
}

// reportMessage is report for advice that has arguments.
func (r *rehearsal) reportMessage(f rest.Finding, advice message.Message) (more bool) {
	if r.stopped {
		return false
	}

	problem := message.Message{Text: f.Text, Spans: f.Spans}
	f = newFinding(f.Code, f.Clue, f.Path, message.New("%s. %s", problem, advice))
	found := r.result.Findings
	alike := r.alike[advice]
	switch {
	case len(alike) > maxAlike:
		return false
	case slices.Contains(found, f):
		return true
	case len(alike) == maxAlike:
		// This is one too many. The last finding says so, and the extra entry keeps it from saying so twice.
		last := alike[maxAlike-1]
		text := message.New("%s (and there are more cases like this). %s", r.problems[last], advice)
		found[last].Text, found[last].Spans = text.Text, text.Spans
		r.alike[advice] = append(alike, -1)
		return false
	}

	r.alike[advice] = append(alike, len(found))
	r.result.Findings = append(found, f)
	r.problems = append(r.problems, problem)
	return true
}

// Times and their differences are both microseconds, as in the rules.
const (
	second = fsm.Time(time.Second / time.Microsecond)
	minute = 60 * second
)

func micros(d time.Duration) fsm.Time { return fsm.Time(d.Microseconds()) }

// duration saturates at about 292 years.
func duration(t fsm.Time) time.Duration {
	return time.Duration(min(t, math.MaxInt64/1000)) * time.Microsecond
}

func orNever(t fsm.Time) fsm.Time { return cmp.Or(t, fsm.Never) }

// inWords formats a duration, rounded down.
func inWords(t fsm.Time) message.Message {
	hours := t / minute / 60
	minutes := t / minute % 60
	switch {
	case t < minute:
		return message.New("%d s", t/second)
	case hours == 0:
		return message.New("%d min", minutes)
	case minutes == 0:
		return message.New("%d h", hours)
	}
	return message.New("%d h %d min", hours, minutes)
}
