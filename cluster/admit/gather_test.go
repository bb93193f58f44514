package admit

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
)

// second is how many teams of each hunt ask in one.
type second map[fsm.HuntID]int

// flows are its requests, so many of each team.
func (s second) flows(each int) (all []Flow) {
	for hunt, teams := range s {
		for i := range teams * each {
			all = append(all, Flow{Hunt: hunt, Team: fsm.TeamID(fmt.Sprint(i % teams))})
		}
	}
	return all
}

// TestCrowds: who is a crowd, after some seconds in which each team asks a hundred times.
func TestCrowds(t *testing.T) {
	alone, both := second{"a": 90}, second{"a": 90, "b": 10}
	silence := func(seconds int) []second {
		all := []second{both, both}
		for range seconds {
			all = append(all, alone)
		}
		return all
	}
	for _, tt := range []struct {
		name    string
		seconds []second
		crowds  string
	}{
		{"alone", []second{alone, alone, alone}, ""},
		{"nine to one", []second{both, both}, "a"},
		{"a small hunt comes", []second{alone, both}, "a"},
		{"a first second", []second{{"b": 10}, both}, ""},
		{"two crowds", []second{{"a": 90, "c": 90}, {"a": 90, "b": 10, "c": 90}}, "ac"},
		{"small beside a third", []second{{"a": 400, "b": 60}, {"a": 400, "b": 60, "c": 1}}, "a"},
		{"somewhat larger", []second{{"a": 90, "b": 30}, {"a": 90, "b": 30}}, ""},
		{"few teams that hammer", []second{{"a": 40, "b": 1}, {"a": 40, "b": 1}}, ""},
		{"the small one is silent", silence(9), "a"},
		{"the small one has gone", silence(10), ""},
		{"the small one has grown", []second{both, both, {"a": 90, "b": 90}}, ""},
		{"the crowd has gone", []second{both, both, {"a": 20, "b": 1}}, ""},
		{"a rest", []second{both, both, {}, {}}, ""},
		{"one after the other", []second{{"b": 10}, both, alone, alone}, ""},
	} {
		var c crowds
		now := time.Unix(1000, 0)
		for _, s := range tt.seconds {
			for _, f := range s.flows(100) {
				c.note(now, f)
			}
			now = now.Add(sharesFor)
		}
		got := ""
		for _, hunt := range []fsm.HuntID{"a", "b", "c"} {
			if c.is(now, hunt) {
				got += string(hunt)
			}
		}
		if got != tt.crowds {
			t.Errorf("%s: the crowds are %q, want %q", tt.name, got, tt.crowds)
		}
	}
}

// TestGather: a crowd is gathered beside the places, which stay free for the small hunt; within a bound, and not if
// it is in a hurry, an import, or places were short.
func TestGather(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g, crowd := New(nil), Flow{Hunt: "a"}
		gathers := func(ctx context.Context, f Flow) bool {
			leave := g.Gather(ctx, f)
			if leave != nil {
				leave()
			}
			return leave != nil
		}
		play := func() {
			for _, f := range (second{"a": 90, "b": 10}).flows(1) {
				g.Played(t.Context(), f)
			}
			time.Sleep(sharesFor)
		}
		play()
		play()
		hurried, cancel := context.WithTimeout(t.Context(), leastToGather-1)
		defer cancel()
		if gathers(t.Context(), Flow{Hunt: "b"}) || gathers(hurried, crowd) || gathers(Patient(t.Context()), crowd) {
			t.Error("the small hunt, who is in a hurry, or an import is gathered")
		}
		var leaves []func()
		for range maxGathered {
			if leave := g.Gather(t.Context(), crowd); leave != nil {
				leaves = append(leaves, leave)
			}
		}
		if s := g.Stats(); s.Gathered != gatherTimes*s.Limit || s.Gathered != len(leaves) || s.Busy != 0 {
			t.Fatalf("%d are gathered: %+v", len(leaves), s)
		}
		for _, leave := range leaves {
			leave()
		}
		for range startLimit + 1 {
			if pass, err := g.Enter(t.Context(), crowd); err == nil {
				defer pass.Leave(true)
			}
		}
		if gathers(t.Context(), crowd) {
			t.Error("it is gathered though places are short")
		}
		play()
		if !gathers(t.Context(), crowd) || g.Stats().Gathered != 0 {
			t.Errorf("a second later it is not: %+v", g.Stats())
		}
	})
}
