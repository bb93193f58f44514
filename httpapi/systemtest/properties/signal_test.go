//go:build full

package properties

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cairn/cluster/hunt/archive"
	"cairn/cluster/hunt/hunttest/randomhunt"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// drawMode returns the fields of a document that choose how the hunt treats play without a signal.
func drawMode(tr *trial) object {
	tr.Chances = map[string]float64{"Hunt.offline": 0, "Clock.offline_times": 0, "Clue.unlock": 1, "Round.order": 1}
	claimed := object{"offline_times": "claimed"}
	modes := []object{
		{"offline": "all", "clock": claimed},
		{},
		{"offline": "sealed", "clock": claimed},
		{"offline": "all"},
		{"offline": "all", "clock": claimed},
		{},
		{"offline": "sealed"},
	}
	return modes[tr.seed%uint64(len(modes))]
}

// TestSignal plays the same actions on one phone with a signal and without. The lack of a signal must earn no solve and
// no place. If the hunt counts claimed times, or has neither deadlines nor timers, the lack must not cost either.
func TestSignal(t *testing.T) {
	s := startSimulator(t)
	required := []string{"claimed", "arrival", "the engine has judged", "five actions wait"}
	eachSeed(t, 5, required, func(tr *trial) {
		hunt := tr.Hunt(drawMode(tr))
		online := tr.newWorld("with a signal", hunt)
		teams := online.drawTeams(1)
		online.register(teams)

		var actions []action
		needsSignal := map[fsm.Time]bool{}
		online.withPhones(s, func(p *phones) {
			p.join("phone", "red")
			for range 20 {
				p.wait(p.nextTime())
				a := p.drawAction("red")
				needsSignal[a.at] = p.isEarlyScan(a)
				// If the app rejects a hint, a skip or a purchase, the player has done nothing.
				if p.act("phone", a) == "" {
					actions = append(actions, a)
				}
			}
			p.drain()
		})
		for _, guess := range read[rest.Submissions](online, "/teams/red/submissions").Submissions {
			tr.count("a scan is out of order", guess.Clue == "" && online.isCode(guess.Answer))
		}

		offline := tr.newWorld("without a signal", hunt)
		offline.register(teams)
		claimed := offline.document.Clock.ClaimedTimes
		grace := fsm.Time(offline.document.Grace().Microseconds())
		offline.withPhones(s, func(p *phones) {
			p.join("phone", "red")
			connected := p.now
			noClaimRanks := claimed && (grace == 0 || p.hasLongPassedLimit("red"))
			for _, a := range actions {
				// Claimed times count only if the phone is back within the grace period.
				if claimed && a.at-connected >= grace-10_000_000 {
					p.setSignal("phone", true)
				}
				p.wait(a.at)
				p.setSignal("phone", needsSignal[a.at] || tr.oneIn(10) || noClaimRanks)
				if p.states["phone"].Queued == 0 {
					connected = p.now
				}

				// Some moves need the server, so the player looks for a signal.
				if a.kind != "guess" && (hunt["offline"] != "all" || a.kind == "buy") {
					p.setSignal("phone", true)
				}
				if p.act("phone", a) == "offline" {
					p.setSignal("phone", true)
					p.act("phone", a)
				}
				tr.count("five actions wait", p.states["phone"].Queued >= 5)
			}
			p.wait(p.now + 5_000_000)
			p.setSignal("phone", true)
			p.drain()
			tr.count("the engine has judged", p.states["phone"].Evaluations > 0)
		})

		end := max(online.now, offline.now) + 1_000_000
		var results []result
		for _, w := range []*world{online, offline} {
			w.setTime(end)
			w.judge(byClue)
			results = append(results, w.end())
		}
		want, got := results[0], results[1]

		tr.requireNoGain("the lack of a signal", "red", got, want)
		for clue, at := range got.Solves["red"] {
			if at < want.Solves["red"][clue] {
				tr.Fatalf("without a signal, %s counts at %v, and with one at %v", clue, at, want.Solves["red"][clue])
			}
		}
		tr.count("claimed", claimed)
		tr.count("arrival", !claimed)
		if claimed {
			tr.requireEqual("the solves without a signal", got.Solves, want.Solves)
			tr.requireEqual("the leaderboard without a signal", got.Rows, want.Rows)
		} else if !offline.hasDeadline() && !timer.MatchString(randomhunt.Encode(hunt)) {
			tr.count("arrival, where time does not matter", true)
			tr.requireEqual("the solves without a signal", got.solved("red"), want.solved("red"))
		}
	})
}

// hasLongPassedLimit reports whether the grace period after a team's time limit is over. The team can play on under a
// late penalty, but counts at its received time; see "Times of offline play" in docs/organize/hunt-file.md.
func (w *world) hasLongPassedLimit(team fsm.TeamID) bool {
	clock := read[rest.Team](w, teamPath(team)).Clock
	return clock != nil && clock.State == "late" && w.now.Std().Sub(clock.Deadline.Std()) >= w.document.Grace()
}

// isCode reports whether a scan has one of the hunt's codes.
func (w *world) isCode(text string) bool { return len(w.cluesWithCode(text)) > 0 }

func (w *world) cluesWithCode(code string) (clues []fsm.ClueID) {
	for i, c := range w.document.Clues {
		isScan := func(g randomhunt.Guess) bool { return g.Clue == "" && g.Answer == code }
		if slices.ContainsFunc(randomhunt.Guesses(w.document, &w.document.Clues[i], ""), isScan) {
			clues = append(clues, c.ID)
		}
	}
	return clues
}

// isEarlyScan reports whether an action scans the code of a clue that time may be about to unlock: by a timer, or by
// closing a stop of the team's route. Such a scan counts if it arrives after that; see cluster/hunt/offline/DESIGN.md.
func (w *world) isEarlyScan(a action) bool {
	type withUnlock []struct{ Unlock any }
	type conditions struct{ Clues, Rounds withUnlock }
	text := randomhunt.Encode(read[struct{ Document conditions }](w, ""))
	hasTimer := strings.Contains(text, `"after"`) || strings.Contains(text, `"at"`)

	team := read[rest.Team](w, teamPath(a.team))
	willClose := func(id fsm.ClueID) bool { return w.document.Clue(id).ClosesAt > a.at }
	if a.guess.Clue != "" || (!hasTimer && !slices.ContainsFunc(team.Route, willClose)) {
		return false
	}

	return slices.ContainsFunc(w.cluesWithCode(a.guess.Answer), func(id fsm.ClueID) bool {
		return !slices.ContainsFunc(team.Clues, func(c rest.TeamClue) bool { return c.ID == id })
	})
}

// TestRestore checks that a restore, followed by the return of all phones, gives the same solves as no restore. One
// team has two phones. The second team has a single phone, which often has no signal, and so may have queued new
// actions behind the actions that the restore has lost.
func TestRestore(t *testing.T) {
	s := startSimulator(t)
	required := []string{"a lost solve returns", "new actions wait behind lost ones", "no deadline"}
	eachSeed(t, 3, required, func(tr *trial) {
		mode := drawMode(tr)
		for _, deadline := range []string{"Hunt.ends_at", "Clock.limit", "Division.limit", "Clue.closes_at"} {
			tr.Chances[deadline] = 0.08
		}
		hunt := tr.Hunt(mode)
		teamOf := map[string]fsm.TeamID{"red": "red", "blue-1": "blue", "blue-2": "blue"}
		names := []string{"red", "blue-1", "blue-2"}

		type step struct {
			action
			phone  string
			signal bool
		}
		var steps []step
		play := func(p *phones, st step) {
			p.wait(st.at)
			p.setSignal(st.phone, st.signal)
			p.act(st.phone, st.action)
		}

		undisturbed := tr.newWorld("without a restore", hunt)
		teams := undisturbed.drawTeams(2)
		undisturbed.register(teams)
		var returned fsm.Time
		undisturbed.withPhones(s, func(p *phones) {
			for _, name := range names {
				p.join(name, teamOf[name])
			}
			lostSignal := 12 + tr.Rand.IntN(24)
			for i := range 32 {
				p.wait(p.nextTime())
				name := pick(tr, names...)
				steps = append(steps, step{p.drawAction(teamOf[name]), name, name != "red" || i < lostSignal})
				play(p, steps[i])
			}
			returned = p.now + 60_000_000
			p.wait(returned)
			p.setSignal("red", true)
			p.drain()
		})

		restored := tr.newWorld("with a restore", hunt)
		restored.register(teams)
		var lost result
		restored.withPhones(s, func(p *phones) {
			for _, name := range names {
				p.join(name, teamOf[name])
			}
			var backup bytes.Buffer
			taken := tr.Rand.IntN(8)
			for i, st := range steps {
				if i == taken {
					p.note("%s backup", p.clock())
					if err := archive.WriteExtract(&backup, p.cluster.HuntBackup("walk"), false); err != nil {
						tr.Fatal(err)
					}
				}
				play(p, st)
			}

			p.wait(returned)
			tr.count("new actions wait behind lost ones", p.states["red"].Queued > 0)
			p.organize("DELETE", "", nil)
			p.mustSend("POST", "/v1/cluster/restores", backup.Bytes())
			lost = p.result()

			tr.Rand.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
			for _, name := range names {
				p.setSignal(name, true)
				p.wait(p.now + 1_000_000)
				p.join(name, teamOf[name])
				tr.count("a phone waits for its teammate", p.states[name].AwaitsClue)
			}
			for range 4 { // timers that run from a solve may have to run again
				p.drain()
				p.wait(p.now + 21*60_000_000)
			}
			p.drain()
		})

		undisturbed.setTime(max(restored.now, undisturbed.now))
		restored.setTime(undisturbed.now)
		want, got := undisturbed.end(), restored.end()
		for _, team := range restored.teamIDs() {
			// The order between two phones is not kept; see "What phones send again" in docs/operate/backup.md.
			text := randomhunt.Encode(hunt)
			if team == "blue" && (strings.Contains(text, `"score":`) || attemptLimit.MatchString(text)) {
				tr.count("excepted: the order between phones matters", true)
				continue
			}
			tr.requireNoGain("the restore", team, got, want)
			tr.count("a lost solve returns", len(got.Solves[team]) > len(lost.Solves[team]))
			if !restored.hasDeadline() {
				tr.count("no deadline", true)
				tr.requireEqual("the solves of "+string(team)+" after the restore", got.solved(team), want.solved(team))
			}
		}
	})
}

// These patterns match the JSON of a hunt.
var (
	attemptLimit = regexp.MustCompile(`"limit":\d`)
	timer        = regexp.MustCompile(`"(after|at)":"\d`)
)

// hasDeadline reports whether play can be too late. What a phone sends again has to meet a deadline like any other
// action that has waited.
func (w *world) hasDeadline() bool {
	d := w.document
	has := d.EndsAt != 0 || d.Clock.Limit != 0
	for _, division := range d.Divisions {
		has = has || division.Limit != 0
	}
	for _, c := range d.Clues {
		has = has || c.ClosesAt != 0
	}
	return has
}

// Each rejected attempt reads the hunt again, which once caused the next attempt at once. exchange fails on that.
func TestEndedSessionDoesNotLoop(t *testing.T) {
	s := startSimulator(t)
	eachSeed(t, 1, nil, func(tr *trial) {
		clues := []object{{"id": "a", "answers": []string{"x"}}}
		w := tr.newWorld("public", object{"id": "walk", "public": true, "clues": clues})
		w.register(w.drawTeams(1))
		w.withPhones(s, func(p *phones) {
			p.join("phone", "red")
			p.setSignal("phone", false)
			p.act("phone", action{at: p.now, kind: "guess", guess: p.WrongGuess("a")})
			p.organize("POST", "/teams/red/token", nil)
			p.setSignal("phone", true)
			p.wait(p.now + 30_000_000)
			if state := p.states["phone"]; state.Session != "expired" || state.Queued != 1 {
				tr.Errorf("the phone is %+v", state)
			}
		})
	})
}
