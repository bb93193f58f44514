package hunt

import (
	"reflect"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller"
)

// FuzzPosition checks that an accepted position is within the timeline and survives a round trip.
func FuzzPosition(f *testing.F) {
	for _, seed := range []string{"0", "7.10.zz", "7.11.0", "8.1.1", "7.1.-1", ".."} {
		f.Add(seed)
	}
	service, _ := newTestService()
	f.Fuzz(func(t *testing.T, position string) {
		session := Events{&Session{service: service, ref: fsm.HuntRef{ID: "h", Incarnation: 7}}}
		s, again := &Stream{session: session, length: 10}, &Stream{session: session, length: 10}
		if !s.seek(position) {
			return
		}
		if s.seq > s.length || !again.seek(s.Position()) || again.Position() != s.Position() {
			t.Errorf("%q is read as %q, and that as %q", position, s.Position(), again.Position())
		}
	})
}

func TestPositionFitsAllNotices(t *testing.T) {
	service, _ := newTestService()
	s := &Stream{session: Events{&Session{service: service}}}
	s.notices.sent.SetBit(&s.notices.sent, controller.MaxNotices-1, 1)
	if !s.seek(s.Position()) {
		t.Errorf("%s is rejected", s.Position())
	}
}

func FuzzNotice(f *testing.F) {
	f.Add((&Notice{Text: "text", Clue: "c", Teams: []fsm.TeamID{"a", "b"}}).encode())
	f.Fuzz(func(t *testing.T, body []byte) {
		n, err := decodeNotice([]controller.Notice{{Body: body}}, 0)
		if err != nil {
			return
		}
		if again, err := decodeNotice([]controller.Notice{{Body: n.encode()}}, 0); err != nil ||
			!reflect.DeepEqual(n, again) {
			t.Errorf("%+v comes back as %+v: %v", n, again, err)
		}
	})
}
