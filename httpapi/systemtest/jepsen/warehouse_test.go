package jepsen

import (
	"fmt"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/httpapi/rest"
)

func TestWarehouseChecker(t *testing.T) {
	// An event is written as TYPE:SEQ:TIME, and its id is its text.
	parse := func(text string) (events []rest.TimelineEvent, entries []rest.Event) {
		for word := range strings.FieldsSeq(text) {
			e := rest.TimelineEvent{ID: word, Team: "red"}
			var name string
			if _, err := fmt.Sscan(strings.ReplaceAll(word, ":", " "), &name, &e.Seq, (*int64)(&e.At)); err != nil {
				t.Fatal(err)
			}
			e.Type = view.EntryType(name)
			events, entries = append(events, e), append(entries, e.Event)
		}
		return events, entries
	}

	const played = "registered:1:1 hint:2:2 updated:3:3"
	for _, tt := range []struct{ got, timeline, finding string }{
		{played, played, ""},
		{played + " reset:3:4", "registered:1:1 updated:2:3 reset:3:4", ""},
		{played + " deleted:0:4", "", ""},
		{played + " deleted:0:4 registered:1:5", "registered:1:5", ""},
		{played + " updated:3:3", played, "twice"},
		{"registered:1:1 updated:3:3", played, "missing"},
		{"registered:1:1 updated:3:3 hint:2:2", played, "out of order"},
		{played, "registered:1:1 hint:2:2", "not in the team's timeline"},
		{played, "", "deletion"},
		{played, "registered:1:1 updated:2:3 reset:3:4", "missing"},
		{"registered:1:1 reset:3:4", "registered:1:1 updated:2:3 reset:3:4", "missing"},
		{played + " registered:1:5", "registered:1:5", "missing"},
	} {
		events, _ := parse(tt.got)
		timelines := map[fsm.TeamID][]rest.Event{}
		if tt.timeline != "" {
			_, timelines["red"] = parse(tt.timeline)
		}

		err := checkEvents(events, timelines)

		if (err == nil) != (tt.finding == "") || !strings.Contains(fmt.Sprint(err), tt.finding) {
			t.Errorf("%q against %q: got %v, want %q", tt.got, tt.timeline, err, tt.finding)
		}
	}
}
