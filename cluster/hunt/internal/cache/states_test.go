package cache

import (
	"testing"

	"cairn/fsm"
)

// TestStatesOfAHuntAreBounded checks that neither repeated freezes nor deleted hunts leave values behind.
func TestStatesOfAHuntAreBounded(t *testing.T) {
	s := NewStates[bool, int](0).(*states[bool, int])
	expect := func(hunt fsm.Incarnation, cutoff fsm.Time, want int) {
		t.Helper()
		err := s.Update(t.Context(), hunt, cutoff, false, func(updates *int) (int, error) {
			if *updates != want {
				t.Errorf("hunt %d, cutoff %d: %d earlier updates, want %d", hunt, cutoff, *updates, want)
			}
			*updates++
			return 1, nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	expect(2, 0, 0)
	for i := range 100 {
		expect(1, 0, i)
		expect(1, fsm.Time(i+1), 0)
		expect(1, fsm.Time(i+1), 1)
	}
	if n := len(s.lru.Values()); n != 3 {
		t.Errorf("%d values, want 3", n)
	}
	s.Expire(func(hunt fsm.Incarnation) bool { return hunt == 2 })
	expect(1, 0, 0)
	expect(2, 0, 1)
}
