package answer

// A Staff answer has no matcher: only an organizer's adjustment solves it.

func checkStaff(a *Answer, _ *Guessable, report Report) {
	if a.Reply != "" {
		report("reply", "is never shown for a staff answer; the team sees the reason of the adjustment")
	}
}
