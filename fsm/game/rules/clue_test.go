package rules

import (
	"testing"
	"time"

	"cairn/fsm"
)

func TestTimeDecayWorth(t *testing.T) {
	quiz := TimeDecay{After: 5 * time.Second, Over: 20 * time.Second, To: 500}
	largest := TimeDecay{After: MaxDuration, Over: MaxDuration}
	for _, tt := range []struct {
		decay   TimeDecay
		points  int64
		elapsed time.Duration
		want    int64
	}{
		{quiz, 1000, -time.Hour, 1000},
		{quiz, 1000, 5 * time.Second, 1000},
		{quiz, 1000, 5020 * time.Millisecond, 1000}, // 999.5
		{quiz, 1000, 5021 * time.Millisecond, 999},
		{quiz, 1000, 15 * time.Second, 750},
		{quiz, 1000, 25 * time.Second, 500},
		{quiz, 500, 15 * time.Second, 500},
		{largest, MaxPoints, 0, MaxPoints},
		{largest, MaxPoints, MaxDuration * 3 / 2, MaxPoints / 2},
		{largest, MaxPoints, 1000 * MaxDuration, 0},
	} {
		if got := tt.decay.Worth(tt.points, fsm.Time(tt.elapsed.Microseconds())); got != tt.want {
			t.Errorf("%+v of %d points after %v: got %d, want %d", tt.decay, tt.points, tt.elapsed, got, tt.want)
		}
	}
}
