package organizer

import (
	"slices"
	"strings"
	"testing"
)

func TestDifferences(t *testing.T) {
	const old = `{"id":"h","title":"A","clues":[{"id":"a","answers":["x"],"points":1},{"id":"b"},{"id":"c"}]}`
	for _, tt := range []struct{ now, want string }{
		{old, ""},
		{`{"id":"h","title":"B","clues":[{"id":"a","answers":["x"],"points":1},{"id":"b"},{"id":"c"}]}`, "title"},
		{
			`{"id":"h","title":"A","public":true,"clues":[{"id":"a","answers":["x","y"],"points":2},{"id":"c"},{"id":"d"}]}`,
			"clue a (answers, points)|clue b removed|new clue d|public",
		},
		{`{"id":"h","title":"A","clues":[{"id":"b"},{"id":"a","answers":["x"],"points":1},{"id":"c"}]}`, "order of clues"},
		{`{"id":"h","after":"A","title":"A","clues":[{"id":"b"},{"id":"a","answers":["x"],"points":1},{"id":"c"}]}`, "after|order of clues"},
		{`{"id":"h","title":"A","state":"draft","clues":[{"id":"a","answers":["x"],"points":1},{"id":"b"},{"id":"c"}]}`, ""}, // no update changes it
		{`no json`, ""},
	} {
		if got := strings.Join(differences([]byte(old), []byte(tt.now)), "|"); got != tt.want {
			t.Errorf("%s: %q, want %q", tt.now, got, tt.want)
		}
	}
	restored := differences([]byte(`{"clues":[],"deleted_clues":[{"id":"a"}]}`), []byte(`{"clues":[{"id":"a"}]}`))
	if !slices.Equal(restored, []string{"clue a restored"}) {
		t.Errorf("of a clue that returns: %q", restored)
	}
	many := `{"clues":[` + strings.TrimSuffix(strings.Repeat(`{"id":"n"},`, 1), ",")
	for i := range 20 {
		many += `,{"id":"` + string(rune('a'+i)) + `z"}`
	}
	if got := differences([]byte(`{"clues":[]}`), []byte(many+`]}`)); len(got) != maxDifferences+1 || !slices.Contains(got, "and 9 more") {
		t.Errorf("of 21 differences: %q", got)
	}
}
