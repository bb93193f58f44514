package live

import (
	"slices"
	"testing"
)

func deltaAt(seq uint32) *delta { return &delta{position: position{length: seq}, encoded: []byte{0}} }

// A needless Poll costs a goroutine and a turn, and keeps the client's next guess from being sent with its changes.
func TestOnlyDeltasThatTheClientLacksSignalReady(t *testing.T) {
	for name, tc := range map[string]struct {
		reported  []uint32 // the positions that the subscription reports; the client's own guess is the first
		wantReady bool
	}{
		"its own":                {[]uint32{1}, false},
		"its own and teammate's": {[]uint32{1, 2}, true},
	} {
		m := &mailbox{ready: make(chan struct{}, 1)}
		m.setGuessing(true)
		m.offer(deltaAt(1))
		m.takeDeltas()

		for _, seq := range tc.reported {
			m.addEntry(seq, deltaAt(seq))
		}
		m.setGuessing(false)

		if ready := len(m.ready) > 0; ready != tc.wantReady {
			t.Errorf("%s: ready is %v", name, ready)
		}
	}
}

// The result of a guess can overtake the delta of a teammate who plays through another node. That must cause no read.
func TestDeltasStayInOrder(t *testing.T) {
	m := &mailbox{ready: make(chan struct{}, 1)}
	m.offer(deltaAt(2))
	m.addEntry(1, deltaAt(1))
	m.addEntry(2, deltaAt(2))
	m.offer(deltaAt(3))
	m.addEntry(3, deltaAt(3))

	var got []uint32
	for _, d := range m.take().deltas {
		got = append(got, d.length)
	}
	if !slices.Equal(got, []uint32{1, 2, 3}) {
		t.Errorf("the mailbox has the deltas %v", got)
	}
}

// A stalled client keeps a limited number of deltas, few patches of its teammates, and the timeline's length.
func TestMailboxOfAStalledClient(t *testing.T) {
	m := &mailbox{ready: make(chan struct{}, 1)}
	var reported []*delta
	for seq := range uint32(3 * maxTeamBacklog) {
		reported = append(reported, deltaAt(seq+1))
		m.addEntry(seq+1, reported[seq])
	}

	d := m.take()
	shared := slices.DeleteFunc(slices.Clone(d.deltas), func(d *delta) bool { return !slices.Contains(reported, d) })
	if len(d.deltas) != maxTeamBacklog || len(shared) != maxSharedDeltas || d.length != 3*maxTeamBacklog {
		t.Errorf("%d deltas, of which %d are shared, and the length %d", len(d.deltas), len(shared), d.length)
	}
}
