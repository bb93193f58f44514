package answer

func checkPhoto(_ *Answer, c *Clue, report Report) {
	if c.count(Photo) > 1 {
		report("", "a clue can have only one photo answer; use a clue for each photo")
	}
}

// photoMatcher accepts any photo. The service has checked that it is the team's own upload, and a
// judge decides whether it shows the right thing.
type photoMatcher struct{ rank int }

func newPhotoMatcher(*Clue) matcher { return &photoMatcher{rank: none} }

func (m *photoMatcher) add(rank int, _ *Answer) { m.rank = min(m.rank, rank) }

func (m *photoMatcher) match(g Guess) (int, uint64, error) {
	return m.rank, digestf("photo %s", g.Media), nil
}
