package jepsen

import "testing"

func TestCheckRestores(t *testing.T) {
	first, second := Result{Number: 1, Key: "a"}, Result{Number: 2, Key: "b"}
	replayed, hint := first, Entry{Type: TakeHint, Clue: "c", Detail: "h"}
	replayed.Replayed = true
	original := []Op{
		{Kind: Submit, Team: "t", Key: "a", Call: 1, Return: 2, Outcome: OK},
		{
			Kind: ChangeTeam, Team: "t", Request: &Request{Type: TakeHint, Clue: "c", Detail: "h"}, Call: 1,
			Return: 2, Outcome: OK,
		},
		{Kind: Register, Team: "t", Created: 5, Call: 1, Return: 2, Outcome: OK},
		{Kind: Register, Team: "u", Created: 6, Call: 4, Return: 5, Outcome: OK},
		{Kind: Edit, Number: 7, Version: 2, Call: 1, Return: 2, Outcome: OK},
		{Kind: Restore, Backup: "1", Call: 3, Return: 6, Outcome: OK},
		{Kind: Submit, Team: "t", Key: "b", Call: 4, Return: 5, Outcome: OK},
		{Kind: Edit, Number: 8, Version: 3, Call: 4, Return: 5, Outcome: OK},
		{Kind: History, Team: "t", Results: []Result{first, second}, Timeline: []Entry{hint}, Call: 7, Outcome: OK},
	}
	team := func(retry *Result, timeline []Entry, results ...Result) Op {
		return Op{Kind: RestoredTeam, Team: "t", Result: retry, Timeline: timeline, Results: results, Outcome: OK}
	}
	for name, tt := range map[string]struct {
		read     Op
		findings int
	}{
		"the state at the start":   {team(&replayed, []Entry{hint}, first), 0},
		"the state at the end":     {team(&replayed, []Entry{hint}, first, second), 0},
		"a lost submission":        {team(nil, []Entry{hint}), 1},
		"a lost hint":              {team(&replayed, nil, first), 1},
		"a duplicate":              {team(&replayed, []Entry{hint}, first, first), 1},
		"a forgotten key":          {team(&first, []Entry{hint}, first), 1},
		"a restored team":          {Op{Kind: RestoredLate, Team: "t", Created: 5, Outcome: OK}, 0},
		"a lost team":              {Op{Kind: RestoredLate, Team: "t", Created: 9, Outcome: OK}, 1},
		"a later team":             {Op{Kind: RestoredLate, Team: "u", Created: 9, Outcome: OK}, 0},
		"an unreadable file":       {Op{Kind: RestoredFile, Key: "id", Outcome: Unknown}, 1},
		"an altered file":          {Op{Kind: RestoredFile, Key: "id", Answer: "other", Outcome: OK}, 1},
		"the last edit":            {Op{Kind: RestoredHunt, Number: 7, Version: 100, Outcome: OK}, 0},
		"an edit during it":        {Op{Kind: RestoredHunt, Number: 8, Version: 100, Outcome: OK}, 0},
		"a lost edit":              {Op{Kind: RestoredHunt, Version: 100, Outcome: OK}, 1},
		"a version that was taken": {Op{Kind: RestoredHunt, Number: 7, Version: 2, Outcome: OK}, 1},
	} {
		tt.read.Backup, tt.read.Call = "1", 8
		if got := checkRestores(newHistory(append([]Op{tt.read}, original...))); len(got) != tt.findings {
			t.Errorf("%s: %q", name, got)
		}
	}
}
