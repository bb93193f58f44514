package jepsen

import "testing"

func TestCheckMedia(t *testing.T) {
	upload := Op{Kind: Upload, Key: "id", Outcome: OK}
	read := func(kind Kind, content string) Op { return Op{Kind: kind, Key: "id", Answer: content, Outcome: OK} }
	for name, tt := range map[string]struct {
		ops      []Op
		findings int
	}{
		"intact":           {[]Op{upload, read(FinalFile, "id")}, 0},
		"not acknowledged": {[]Op{{Kind: Upload, Key: "id", Outcome: Unknown}}, 0},
		"lost":             {[]Op{upload, read(Download, "id"), {Kind: FinalFile, Key: "id", Outcome: Unknown}}, 1},
		"altered":          {[]Op{upload, read(Download, "other"), read(FinalFile, "id")}, 1},
	} {
		if got := checkMedia(newHistory(tt.ops)); len(got) != tt.findings {
			t.Errorf("%s: %q", name, got)
		}
	}
}
