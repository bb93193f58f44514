package handlers

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

func TestDivisionHasOneSpelling(t *testing.T) {
	withTimedHunt(t, sheetsHunt, func(t *testing.T, h *timedHunt) {
		h.add(`a,"division":"5a"`, `b,"division":"5A"`, "c", `g,"division":"kids"`)
		h.organize("PATCH", "/teams/c", `{"division":"5 A "}`)
		h.organize("POST", "/teams:batch", `{"id":"d","name":"d","division":"５Ａ"}
			{"id":"e","name":"e","division":"Élite"}
			{"id":"f","name":"f","division":"E\u0301LITE"}`+"\n")
		h.organize("PATCH", "/teams/a", `{"division":"5A"}`)
		h.organize("PATCH", "/teams/g", `{"division":"Kids"}`) // it is the only team there

		if got, want := h.column("/results", ",", 3), "5a|5a|5a|5a|Élite|Élite|Kids"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	})

	withTimedHunt(t, sheetsHunt+`,"registration":"open","divisions":[{"id":"w21"}]`, func(t *testing.T, h *timedHunt) {
		h.add(`a,"division":"W21"`)
		h.must(t, nil, "POST", "/v1/hunts/h/teams", "", `{"name":"b","division":"W 21"}`)

		if got := h.column("/results", ",", 3); got != "w21|w21" {
			t.Errorf("got %s", got)
		}
	})
}

// wantOneSpelling requires that the given number of teams are in the division of the juniors, under one name.
func (h *timedHunt) wantOneSpelling(teams int) {
	h.t.Helper()
	var list rest.Teams
	h.organize("GET", "/teams?search=juniors", "").decode(h.t, &list)

	var names []string
	for _, team := range list.Teams {
		if input.DivisionKey(team.Division) == "juniors" {
			names = append(names, team.Division)
		}
	}
	if len(names) != teams || len(slices.Compact(slices.Clone(names))) != 1 {
		h.t.Errorf("got %q, want one spelling for %d teams", names, teams)
	}
}

func TestSimultaneousRequestsMakeOneDivision(t *testing.T) {
	requests := map[string]func(h *timedHunt, team, division string){
		"create": func(h *timedHunt, team, division string) {
			h.organize("POST", "/teams", fmt.Sprintf(`{"name":"new %s","division":%q}`, team, division))
		},
		"batch": func(h *timedHunt, team, division string) {
			h.organize("POST", "/teams:batch", fmt.Sprintf(`{"name":"new %s","division":%q}`+"\n", team, division))
		},
		"patch": func(h *timedHunt, team, division string) {
			h.organize("PATCH", "/teams/"+team, fmt.Sprintf(`{"division":%q}`, division))
		},
		"add_teams": func(h *timedHunt, team, division string) {
			h.organize("POST", "/changes", fmt.Sprintf(`{"add_teams":[{"name":"new %s","division":%q}]}`, team, division))
		},
		"update_teams": func(h *timedHunt, team, division string) {
			h.organize("POST", "/changes",
				fmt.Sprintf(`{"update_teams":[{"team":%q,"patch":{"division":%q}}]}`, team, division))
		},
	}

	// race holds back each change of a team, so that both requests read the divisions before either is applied.
	race := func(h *timedHunt, first, second func()) {
		h.cluster.Fault = func(op string) error {
			if op == "CreateTeam" || op == "PatchTeam" {
				time.Sleep(time.Second)
			}
			return nil
		}
		var both sync.WaitGroup
		both.Go(first)
		time.Sleep(time.Millisecond)
		both.Go(second)
		both.Wait()
	}

	for name, send := range requests {
		for otherName, sendOther := range requests {
			t.Run(name+" and "+otherName, func(t *testing.T) {
				withTimedHunt(t, sheetsHunt, func(_ *testing.T, h *timedHunt) {
					h.add("a", "b")
					race(h, func() { send(h, "a", "Juniors") }, func() { sendOther(h, "b", "juniors") })
					h.wantOneSpelling(2)
				})
			})
		}

		for _, respellsFirst := range []bool{true, false} {
			t.Run(fmt.Sprint(name, " and a new spelling, which is first: ", respellsFirst), func(t *testing.T) {
				withTimedHunt(t, sheetsHunt, func(_ *testing.T, h *timedHunt) {
					h.add(`a,"division":"juniors"`, "b")
					respell := func() { requests["patch"](h, "a", "Juniors") }
					join := func() { send(h, "b", "juniors") }
					if respellsFirst {
						race(h, respell, join)
					} else {
						race(h, join, respell)
					}
					h.wantOneSpelling(2)
				})
			})
		}
	}
}

// A leaderboard names only the first 100 divisions, and none that has only test teams or hidden teams.
func TestUnlistedDivisionHasOneSpelling(t *testing.T) {
	withTimedHunt(t, sheetsHunt, func(_ *testing.T, h *timedHunt) {
		h.add(`a,"division":"Juniors","kind":"test"`, `b,"division":"juniors"`)
		h.wantOneSpelling(2)
	})

	withTimedHunt(t, sheetsHunt, func(_ *testing.T, h *timedHunt) {
		var lines strings.Builder
		for i := range 100 {
			fmt.Fprintf(&lines, `{"name":"t%d","division":"A%[1]d"}`+"\n", i)
		}
		h.organize("POST", "/teams:batch", lines.String())
		h.add(`a,"division":"Juniors"`, `b,"division":"juniors"`, `c,"division":"JUNIORS"`)
		h.wantOneSpelling(3)
	})
}

func TestDivisionLock(t *testing.T) {
	withTimedHunt(t, sheetsHunt, func(t *testing.T, h *timedHunt) {
		h.add(`a,"division":"Juniors"`, `b,"division":"Juniors"`)

		// This request cannot release its lock, as if its node had crashed.
		swaps := h.cluster.Calls("SwapDivisionLock")
		h.cluster.Fault = func(op string) error {
			if op == "SwapDivisionLock" && h.cluster.Calls(op) == swaps+2 {
				return fsm.Errorf(fsm.Unavailable, "the node is down")
			}
			return nil
		}
		h.add(`c,"division":"Seniors"`)

		h.add(`d,"division":"juniors"`) // a division with several teams needs no lock
		h.wantOneSpelling(3)
		if a := h.try("POST", "/teams", `{"name":"e","division":"Kids"}`); a.status != http.StatusServiceUnavailable {
			t.Errorf("while the lock is held: %d %s", a.status, a.body)
		}

		h.at("-59m").add(`e,"division":"Kids"`)
	})
}
