package notices

import (
	"reflect"
	"testing"

	"cairn/fsm"
	"cairn/fsm/wire"
)

func FuzzNotice(f *testing.F) {
	f.Add(wire.Marshal(&Notice{Text: "text", Clue: "c", Teams: []fsm.TeamID{"a", "b"}}))
	f.Fuzz(func(t *testing.T, body []byte) {
		n, err := Decode([]fsm.Notice{{Body: body}}, 0)
		if err != nil {
			return
		}
		if again, err := Decode([]fsm.Notice{{Body: wire.Marshal(n)}}, 0); err != nil ||
			!reflect.DeepEqual(n, again) {
			t.Errorf("%+v comes back as %+v: %v", n, again, err)
		}
	})
}
