package document

import "testing"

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
