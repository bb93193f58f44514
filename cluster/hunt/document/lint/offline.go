package lint

import (
	"slices"
	"time"

	"cairn/cluster/hunt/document"
)

// minOfflineGrace is a short walk back to a signal.
const minOfflineGrace = 10 * time.Minute

// warnOffline reports settings that do not suit play without a connection.
func warnOffline(w *report, d *document.Document) {
	c := &d.Clock
	if d.Offline == "" {
		if c.ClaimedTimes {
			w.add("clock.offline_times", "has no effect unless the hunt can be played without a signal")
		}
		return
	}

	// A new walk has a street map and claimed times. Its arrows need no map, and little depends on a tie.
	isWalk := d.Occasion == "walk"
	if d.Map != nil && d.Map.Tiles != "" && !isWalk {
		w.add("map", "comes from a tile server, so it is blank without a signal; "+
			"upload a picture of the map or a PMTiles archive")
	}
	if deadline := offlineDeadline(d); deadline != "" && d.Grace() < minOfflineGrace {
		w.add("clock.grace", "is short, so answers that were given in time may be lost if the phone finds a "+
			"signal only after %s; allow enough time to walk back to one", deadline)
	}

	gain := gainOfFalseTimes(d)
	isHarmless := gain == "" || (isWalk && gain == winsTie)
	if c.ClaimedTimes && !isHarmless {
		w.add("clock.offline_times", "can decide a rank, because a team can %s by reporting false times; "+
			"if much is at stake, count answers when they reach the server", gain)
	}
}

// offlineDeadline names a time after which a queued answer needs a grace period, or returns "".
func offlineDeadline(d *document.Document) string {
	switch {
	case d.EndsAt != 0:
		return "the hunt's end"
	case d.HasTimeLimit():
		return "the team's time limit"
	case d.Clock.Enabled && d.FinishClue != "":
		return "a teammate's finish"
	}
	return ""
}

const winsTie = "win a tie"

// gainOfFalseTimes says how earlier times would improve a team's rank, or returns "".
func gainOfFalseTimes(d *document.Document) string {
	byTime := slices.IndexFunc(d.Ranking, func(by string) bool { return by != "points" && by != "solves" })
	hasBonus := slices.ContainsFunc(d.Clues, func(c document.Clue) bool { return len(c.FirstSolves) > 0 })
	switch {
	case byTime == 0:
		return "appear faster"
	case d.HasTimeLimit():
		return "play beyond its time limit"
	case hasBonus && slices.Contains(d.Ranking, "points"):
		return "take the bonus for a first solve"
	case d.HasTimeDecay() && slices.Contains(d.Ranking, "points"):
		return "keep points that fall with time"
	case byTime > 0:
		return winsTie
	}
	return ""
}
