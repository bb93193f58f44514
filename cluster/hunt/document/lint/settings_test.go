package lint

import (
	"strings"
	"testing"
)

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
		d := mustParse(t, `{"id":"h","privacy":{`+tt.privacy+`},"clues":[{"id":"a",`+tt.clue+`}]}`)

		var got string
		for _, w := range Warnings(t.Context(), d) {
			if w.Path == "privacy.retain" {
				got = w.Detail.Text
			}
		}
		if (got == "") != (tt.want == "") || !strings.Contains(got, tt.want) {
			t.Errorf("%+v: the warning is %q", tt, got)
		}
	}
}
