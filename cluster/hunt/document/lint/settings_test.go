package lint

import (
	"strings"
	"testing"
)

func TestRetainWarnings(t *testing.T) {
	const photo = `"answers":[{"kind":"photo"}]`
	for _, tt := range []struct{ privacy, clue, want string }{
		{``, photo, ""},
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
