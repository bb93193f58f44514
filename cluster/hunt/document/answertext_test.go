package document

import (
	"fmt"
	"strings"
	"testing"
)

func TestAnswerTextIsLimited(t *testing.T) {
	long := strings.Repeat("\ufdfa", 200) // 6,600 bytes after decomposition
	huntWith := func(copies int, answer string) []byte {
		return fmt.Appendf(nil, `{"id":"h","languages":["en","ar"],"clues":[{"id":"c","answers":[%s"a"]}]}`,
			strings.Repeat(answer+",", copies))
	}

	for name, answer := range map[string]string{
		"value":       `"` + long + `"`,
		"translation": `{"en":"a","ar":"` + long + `"}`,
	} {
		d, _, err := Prepare(huntWith(100, answer), nil)
		if err != nil {
			t.Fatalf("%s, within the limit: %v", name, err)
		}

		large := huntWith(200, answer)
		if _, _, err := Prepare(large, d); err == nil || !strings.Contains(err.Error(), "too much text") {
			t.Errorf("%s, beyond the limit: %v", name, err)
		}
	}
}

func TestStationCodeCountsForEachUse(t *testing.T) {
	d, err := Parse([]byte(`{"id":"h","stations":[{"id":"s","code":"\ufdfa"}],"clues":[
		{"id":"a","answers":[{"kind":"code","station":"s"}]},
		{"id":"b","answers":["b"],"arrive":{"station":"s"}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	if got := d.answerText(); got != 2*33 {
		t.Errorf("two uses of 33 bytes count as %d", got)
	}
}
