package document

import "cairn/cluster/hunt/document/answer"

// The consequences of plain HTTP, on which browsers allow no location, camera, service worker or cryptography.
const (
	noCheckIn = "needs the phone's location, which phones do not allow because this server's address has no HTTPS"
	noVideo   = "needs a video, which phones cannot record because this server's address has no HTTPS"
	noScanner = "cannot be scanned in the app because this server's address has no HTTPS, so players must use " +
		"their camera app or type the code"
	noOffline = "works only while the page stays open, if at all, because this server's address has no HTTPS"
)

// WarningsWithoutHTTPS returns what players cannot do if they reach the server over plain HTTP. All have the same
// remedy, so there is one warning for each consequence, at the first setting that has it.
func (d *Document) WarningsWithoutHTTPS() (w Problems) {
	paths := map[string]string{} // by consequence
	counts := map[string]int{}
	note := func(consequence string, clue int, field string) {
		if counts[consequence] == 0 {
			paths[consequence] = under(at("clues", clue), field)
		}
		counts[consequence]++
	}

	for i := range d.Clues {
		c := &d.Clues[i]
		switch {
		case c.Arrive != nil && c.Arrive.WithinM > 0:
			note(noCheckIn, i, "arrive")
		case c.HasKind(answer.Geo):
			note(noCheckIn, i, "answers")
		case c.Location != nil && c.Location.RequiredWithinM > 0:
			note(noCheckIn, i, "location")
		}

		if c.HasKind(answer.Video) {
			note(noVideo, i, "answers")
		}

		if c.ArrivalStation() != "" {
			note(noScanner, i, "arrive")
		} else if c.HasKind(answer.Code) {
			note(noScanner, i, "answers")
		}
	}

	const advice = "; ask the server's operator to set up HTTPS"
	for _, consequence := range []string{noCheckIn, noVideo, noScanner} {
		if n := counts[consequence]; n == 1 {
			w.add(0, paths[consequence], "%s", consequence+advice)
		} else if n > 1 {
			w.add(0, paths[consequence], "%s (%d clues are affected)%s", consequence, n, advice)
		}
	}
	if d.Offline != "" {
		w.add(0, "offline", "%s", noOffline+advice)
	}
	return w
}
