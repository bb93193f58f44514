//go:build full

package phone_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/phone"
	"cairn/httpapi/rest"
)

// TestPhoneAgreesWithServer plays random hunts on a phone and on the server. After each action both must return the
// same result, team, clues and timeline. The phone gets a checkpoint only at random points, and when it has to wait.
func TestPhoneAgreesWithServer(t *testing.T) {
	always := "correct incorrect partial duplicate already_solved arrived hunt_over unlock ending contained " +
		"rejudge state reset adjustments "
	for mode, expected := range map[string]string{
		"sealed": always + "waits withheld",
		"all": always + "cooldown nudge pending hint skip " +
			"not_there poor_fix not_arrived clue_locked hint_not_available",
	} {
		for seed := range seeds() {
			t.Run(fmt.Sprint(mode, "/", seed), func(t *testing.T) {
				t.Parallel()
				r := newRun(t, mode, seed)
				for range 60 {
					r.playHunt()
				}
				for _, name := range strings.Fields(expected) {
					if seed == 0 && r.seen[name] == 0 {
						t.Errorf("no history covers %s", name)
					}
				}
				t.Log(r.seen)
			})
		}
	}
}

func seeds() int {
	if os.Getenv("CAIRN_LONG") != "" {
		return 25
	}
	return 1
}

// TestServerConfirmsQueue plays random hunts on the phone alone, and then sends all actions at once with their
// claimed times. The server must confirm each verdict, and end with the same clues and score.
func TestServerConfirmsQueue(t *testing.T) {
	for _, mode := range []string{"sealed", "all"} {
		for seed := range seeds() {
			t.Run(fmt.Sprint(mode, "/", seed), func(t *testing.T) {
				t.Parallel()
				r := newRun(t, mode, seed)
				r.g.claimed = true
				for range 10 {
					r.playApart()
				}
				if r.seen["solves"] == 0 {
					t.Error("no history has a solve")
				}
			})
		}
	}
}

func (r *run) playApart() {
	r.edit()
	r.join(object{"division": pick(r.g, "short", "long")})
	contact := read[rest.Checkpoint](r.world, "/checkpoint").Contact
	out := r.evaluate()
	for step := 0; step < 25 && out.Clues.Ending == ""; step++ {
		r.wait(pick(r.g, time.Second, 10*time.Second, 90*time.Second))
		a := r.g.action(out.Clues.Clues)
		if a.Guess != nil && a.Guess.Clue == "" && out.Clues.NextChangeAt != nil {
			continue // the server also counts a scan for a clue whose timer has run out by its received time
		}
		if next, got := r.queue(a); got.State == phone.Judged && a.Upload == "" {
			out = next
		} else {
			r.input.Actions = r.input.Actions[:len(r.input.Actions)-1]
		}
	}
	r.wait(time.Minute)
	out = r.evaluate()
	r.engine = phone.Engine{}
	r.requireEqual("the output after a restart", r.evaluate(), out)
	for i, a := range r.input.Actions {
		at := new(fsm.Time(a.At) * 1000)
		switch {
		case a.Guess != nil:
			a.Guess.ClaimedAt, a.Guess.Contact, a.Guess.Phone = at, contact, "phone"
		case a.Hint != nil:
			a.Hint.ClaimedAt, a.Hint.Contact, a.Hint.Phone = at, contact, "phone"
		default:
			a.Skip.ClaimedAt, a.Skip.Contact, a.Skip.Phone = at, contact, "phone"
		}
		r.requireEqual("the result of "+a.Key, summary(out.Outcomes[i]), summary(r.send(a)))
	}
	team := read[rest.Team](r.world, "")
	totals := func(t rest.Team) []any { return []any{t.Score, t.Solves, t.Penalty, t.FinishedAt} }
	r.requireEqual("the totals", totals(out.Team), totals(team))
	r.requireEqual("the number of clues", len(out.Clues.Clues)+out.Withheld, len(team.Clues))
	r.seen["solves"] += int(team.Solves)
}

// summary omits what depends on the received time.
func summary(o phone.Outcome) any {
	switch {
	case o.Submission != nil:
		return []any{o.Submission.Clue, o.Submission.Verdict, o.Submission.Points}
	case o.Hint != nil:
		return []any{o.Hint.Text, o.Hint.Cost}
	case o.Skip != nil:
		return o.Skip.Cost
	}
	return o.Problem
}

// run is a series of versions of a hunt, each played by a new team.
type run struct {
	*world
	g        *generator
	mode     string
	document object
	seen     map[string]int
	intro    string // as the server showed it at the last checkpoint
}

func newRun(t *testing.T, mode string, seed int) *run {
	r := &run{
		world: newWorld(t), g: &generator{Rand: rand.New(rand.NewPCG(uint64(seed), 0))}, mode: mode,
		seen: map[string]int{},
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("hunt: %s", encode(r.document))
		}
	})
	return r
}

func (r *run) edit() {
	for tries := 0; ; tries++ {
		r.document = r.g.hunt(r.mode, r.now)
		if response := r.put(r.document); response.Code != http.StatusBadRequest || tries == 100 {
			decode[object](r.world, response)
			return
		}
	}
}

func (r *run) playHunt() {
	g := r.g
	r.edit()
	r.wait(time.Second)
	r.language = pick(g, "en", "de")
	r.join(object{"division": pick(g, "short", "long"), "kind": pick(g, "normal", "normal", "guest", "test")})
	out := r.reconnect()
	for step := 0; step < 30 && (out.Clues.Ending == "" || !g.oneIn(3)); step++ {
		r.wait(pick(g, time.Second, 10*time.Second, 90*time.Second))
		switch g.IntN(20) {
		case 0:
			r.intervene()
			out = r.reconnect()
		case 1:
			out = r.reconnect()
		default:
			out = r.act(g.action(out.Clues.Clues))
		}
	}
}

// intervene changes the team or the hunt as an organizer. The server may reject the change.
func (r *run) intervene() {
	g := r.g
	post := func(url string, body any) {
		if r.do("POST", url, apitest.Organizer, body).Code < 300 {
			r.seen[path.Base(strings.TrimSuffix(url, "?confirm=true"))]++
		}
	}
	switch g.IntN(8) {
	case 0, 1:
		r.edit()
		post(apitest.Confirmed(huntPath+"/rejudge"), object{"revoke": g.oneIn(2)})
	case 2:
		post(huntPath+"/state", object{"state": pick(g, "paused", "closed")})
		r.act(g.action(r.reconnect().Clues.Clues))
		r.wait(time.Minute)
		reopened := r.do("POST", huntPath+"/state?confirm=true", apitest.Organizer, object{"state": "open"})
		decode[object](r.world, reopened)
	case 3:
		post(r.teamPath+"/reset", nil)
		r.input.Actions = nil
		post(r.teamPath+"/start", object{})
	case 4:
		r.do("PATCH", r.teamPath, apitest.Organizer, object{"meta": object{"note": "staff only"}})
		post(r.teamPath+"/adjustments", object{"kind": "points", "value": 7, "reason": "Bonus"})
	default:
		kind := pick(g, "unlock", "arrive", "solve", "unsolve")
		post(r.teamPath+"/adjustments", object{"kind": kind, "clue": clueID(g.IntN(len(g.guesses))), "reason": "Fix"})
	}
}

// reconnect takes a new checkpoint. The recorded guesses stay in the queue, as if their responses had been lost.
func (r *run) reconnect() *phone.Output {
	r.download()
	r.intro = read[rest.Clues](r.world, "/clues").Intro
	recorded := read[rest.Submissions](r.world, "/submissions").Submissions
	r.input.Actions = slices.DeleteFunc(r.input.Actions, func(a phone.Action) bool {
		return !slices.ContainsFunc(recorded, func(s rest.Submission) bool { return s.Key == a.Key })
	})
	out := r.evaluate()
	for _, o := range out.Outcomes {
		r.requireEqual("the state of a recorded guess", o.State, phone.Contained)
		r.seen["contained"]++
	}
	r.input.Actions = nil
	r.compare(out, true)
	r.checkSecrets(out)
	return out
}

// checkSecrets looks for names in the checkpoint that the team has not seen.
func (r *run) checkSecrets(out *phone.Output) {
	names := []string{"staff only", "round-a", "round-b"}
	for id := range r.g.guesses {
		names = append(names, string(id), string(id)+"-a")
	}
	shown := encode(out)
	for _, name := range names {
		if bytes.Contains(r.input.Checkpoint, []byte(name)) && !bytes.Contains(shown, []byte(name)) {
			r.t.Fatalf("the checkpoint reveals %q", name)
		}
	}
}

func (r *run) act(a phone.Action) *phone.Output {
	if a.Upload != "" {
		response := r.do("POST", huntPath+"/media", r.token, grayPicture(1+r.g.IntN(3)), "Content-Type", "image/png")
		if response.Code >= 300 { // no open clue takes a photo
			return r.evaluate()
		}
		a.Guess.Media = decode[struct{ ID string }](r.world, response).ID
	}
	out, got := r.queue(a)
	a.Key = got.Key
	want := r.send(a)
	if got.State == phone.Waits {
		r.checkWait(a, out, want)
		r.seen["waits"]++
		return r.reconnect()
	}
	if s := want.Submission; s != nil && out.Withheld > 0 {
		s.Unlocked = slices.DeleteFunc(s.Unlocked, func(id fsm.ClueID) bool { return shownClue(out, id) == nil })
	}
	r.requireEqual("the outcome", got, want)
	r.compare(out, r.mode == "all")
	switch {
	case got.Problem != nil:
		r.seen[got.Problem.Code]++
	case got.Hint != nil:
		r.seen["hint"]++
	case got.Skip != nil:
		r.seen["skip"]++
	default:
		r.seen[got.Submission.Verdict]++
		r.seen["unlock"] += len(got.Submission.Unlocked)
	}
	r.seen["withheld"] += out.Withheld
	if out.Clues.Ending != "" {
		r.seen["ending"]++
	}
	return out
}

func shownClue(out *phone.Output, id fsm.ClueID) *rest.Clue {
	if i := slices.IndexFunc(out.Clues.Clues, func(c rest.Clue) bool { return c.ID == id }); i >= 0 {
		return &out.Clues.Clues[i]
	}
	return nil
}

func takesAnyText(c *rest.Clue) bool {
	return slices.Contains(c.Kinds, "open") || slices.Contains(c.Kinds, "continue")
}

// checkWait fails if the phone has left progress to the server that its mode promises offline.
func (r *run) checkWait(a phone.Action, out *phone.Output, server phone.Outcome) {
	s := server.Submission
	if server.State == phone.Rejected || (s != nil && s.Verdict == "incorrect" && s.Clue == "") {
		return
	}
	if s != nil && r.mode == "sealed" {
		code, _, _ := answer.ReadCode("walk", "", a.Guess.Answer)
		c := shownClue(out, s.Clue)
		hidden := c == nil || (c.Location != nil && c.Location.Show != "exact" && c.Location.RequiredWithinM > 0)
		advances := slices.Contains([]string{"correct", "partial", "arrived"}, s.Verdict)
		if hidden || !advances || !answer.IsGenerated(code) || takesAnyText(c) {
			return
		}
	}
	if s != nil || r.mode == "all" {
		r.t.Fatalf("%s waits needlessly: %s", encode(a), encode(server))
	}
}

// compare requires that the phone shows the server's state. Unless it is complete, the phone may withhold texts.
func (r *run) compare(out *phone.Output, complete bool) {
	team := read[rest.Team](r.world, "")
	team.JoinCode = ""
	team.Rank = out.Team.Rank
	team.DivisionRank = out.Team.DivisionRank
	team.Clues = nil
	r.requireEqual("the team", out.Team, team)
	r.requireEqual("the timeline", out.Timeline, read[rest.Timeline](r.world, "/timeline").Events)

	want := read[rest.Clues](r.world, "/clues")
	r.requireEqual("the number of clues", len(out.Clues.Clues)+out.Withheld, len(want.Clues))
	if !complete && out.Withheld > 0 {
		want.Rounds = out.Clues.Rounds
		want.Clues = slices.DeleteFunc(want.Clues, func(c rest.Clue) bool { return shownClue(out, c.ID) == nil })

		// The intro comes with the first clue. If time unlocks that, a sealed pack must reveal neither.
		if len(want.Clues) == 0 {
			want.Intro = r.intro
		}
	}
	r.requireEqual("the number of shown clues", len(out.Clues.Clues), len(want.Clues))
	for i, got := range out.Clues.Clues {
		want.Clues[i].Solved = got.Solved // by other teams
		if !complete && got.Solution == "" {
			want.Clues[i].Solution = ""
		}
		for j := range min(len(got.Accepted), len(want.Clues[i].Accepted)) {
			if got.MaxAccuracyM == 0 && got.Accepted[j].Position == nil { // kept for a locked clue of the station
				want.Clues[i].Accepted[j].Position = nil
			}
		}
		r.requireEqual("a clue", got, want.Clues[i])
	}
	if !complete && out.Clues.Ending == "" {
		want.Ending = ""
	}
	r.requireEqual("the list of clues", out.Clues, want)
}
