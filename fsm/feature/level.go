// Package feature lists the feature levels, and finds the level that a value needs.
//
// A replica stops at a field, a command or an event that it does not know. Whatever is stored
// therefore declares the level that introduced it, and is used only once the cluster has reached that
// level. docs/internals/compatibility.md has the rules.
package feature

import "fmt"

// Level is a feature level. The first is 1.
type Level uint8

// levels says what each level adds. A level is closed once testdata/compat has fixtures of it; until then, new
// features join it.
var levels = [...]string{
	1: "the first release",
	2: "languages, stories, arrival, brands, plans, runs, visitors, shared photos, invitations, offline play, " +
		"prizes, keys, answers by team, interactive clues, five replicas and single sign-on",
	3: "a reserve for admins beyond the cluster's limits, outdated translations, voucher codes that are unique " +
		"across runs, test teams that ignore dates, play in a draft and fast-forward, " +
		"results by a team's current division, rejudging in order, " +
		"a million hunts, the search for a hunt by its title or by any team's code, " +
		"the trash, late play, reports of phones, previews of places, uploads that replace abandoned ones, " +
		"owners with their quotas, " +
		"an address and an address search that an admin sets, " +
		"prizes by rank, by staff and after a judge's decision, limits of wins per address, undone collections, " +
		"the times of restores, categories, clues that break no tie, the ranking by release time, " +
		"unloaded hunts, " +
		"an order without rounds, quiz questions, forgiving answers, the times of joining, and the reset of all play",
	4: "quarantined hunts, limits on the work of a hunt's rules, one account for each owner, " +
		"documents as files, one clock for late play, " +
		"notices in a hunt's home partition, " +
		"the album, hidden photos, " +
		"the report, part of the points, the names of runs, " +
		"imported clues that are marked for review, " +
		"answers that are matched by their shape, a nudge for a typo, " +
		"shuffled choices, answers shown as solutions, " +
		"prizes for each division or category, one prize for each team, " +
		"points that fall with time, and a grace period for release times",
}

// Latest is the highest level that this build supports.
const Latest = Level(len(levels) - 1)

// CheckSupported returns an error if l is beyond this build. A replica must then stop.
func (l Level) CheckSupported() error {
	if l > Latest {
		return fmt.Errorf("the cluster is at feature level %d, but this build supports only %d: upgrade this node",
			l, Latest)
	}
	return nil
}
