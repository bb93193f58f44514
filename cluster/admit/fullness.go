package admit

import "time"

// fullnessOver is about how far fullness looks back: further than an entry of the log takes, and not
// as far as a refusal is held back.
const fullnessOver = 150 * time.Millisecond

// fullness is the part of a gate's places that were taken lately, 0 to 1: a mean over time.
type fullness struct {
	at   time.Time
	mean float64
}

// note takes how many places were taken since it was called last, and returns the mean.
func (f *fullness) note(now time.Time, taken, places int) float64 {
	if since := now.Sub(f.at); since > 0 {
		part := min(float64(taken)/float64(places), 1)
		f.mean += (part - f.mean) * min(float64(since)/float64(fullnessOver), 1)
		f.at = now
	}
	return f.mean
}
