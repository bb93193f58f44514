package document

import (
	"strings"
	"testing"
)

func TestRetain(t *testing.T) {
	for text, want := range map[string]string{
		`"90d"`: "90d", `"48h"`: "2d", `"90m"`: "1h30m", `"forever"`: "forever", `"3650d"`: "3650d",
		`"3651d"`: "", `"0d"`: "", `"-1d"`: "", `"1.5d"`: "", `90`: "", `0`: "", `"never"`: "", `"213504d"`: "",
	} {
		d, err := Parse([]byte(`{"id":"h","privacy":{"retain":` + text + `}}`))
		if (err != nil) != (want == "") {
			t.Errorf("%s: the error is %v", text, err)
		} else if err == nil && string(d.JSON()) != `{"id":"h","privacy":{"retain":"`+want+`"}}` {
			t.Errorf("%s is stored as %s", text, d.JSON())
		}
	}
}

func TestRetainWarnings(t *testing.T) {
	const photo = `"answers":[{"kind":"photo"}]`
	for _, tt := range []struct{ privacy, clue, want string }{
		{``, `"answers":["x"],"location":{"lat":1,"lon":2}`, ""},
		{``, `"answers":["x"],"location":{"lat":1,"lon":2,"required_within_m":50}`, "is not set"},
		{``, `"answers":[{"kind":"geo","lat":1,"lon":2}]`, "is not set"},
		{``, photo, "is not set"},
		{`"retain":"forever"`, photo, ""},
		{`"retain":"90d"`, photo, ""},
		{`"retain":"3m"`, photo, "less than a day"},
	} {
		var got string
		for _, w := range mustParse(t, `{"id":"h","privacy":{`+tt.privacy+`},"clues":[{"id":"a",`+tt.clue+`}]}`).Warnings() {
			if w.Path == "privacy.retain" {
				got = w.Detail.Text
			}
		}
		if (got == "") != (tt.want == "") || !strings.Contains(got, tt.want) {
			t.Errorf("%+v: the warning is %q", tt, got)
		}
	}
}
