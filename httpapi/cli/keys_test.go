package cli

import "testing"

func TestCorrectingAKey(t *testing.T) {
	const sheet = "question,answer\nCapital?,"
	played := func() importedHunt {
		h := newImportedHunt(t, sheet+"Sydney\n")
		for team, answer := range map[string]string{"right": "Canberra", "wrong": "Sydney"} {
			h.run(0, "team add q "+team, "")
			h.guess(team, "Capital", answer)
		}
		return h
	}
	const changes = `right[^\n]*unsolved to solved.*wrong[^\n]*solved to unsolved`

	for _, edit := range []func(h importedHunt) string{
		func(h importedHunt) string { return "hunt import --into q " + h.file(sheet+"Canberra\n") },
		func(h importedHunt) string {
			return "hunt update -f " + written(t, "q.yaml", h.run(0, "hunt import "+h.file(sheet+"Canberra\n"), ""))
		},
	} {
		h := played()
		h.run(4, edit(h), changes+".*with --revoke.*with --yes")
		h.run(0, edit(h)+" --revoke", "judged again.*"+changes)
		h.run(0, edit(h)+" --revoke", "No past verdict had to change")
		h.wantScore("right", "10")
		h.wantScore("wrong", "0")

		h = played()
		h.run(0, edit(h)+" --yes", "no solve is taken away")
		h.wantScore("right", "0")
		h.run(4, "hunt rejudge q", changes+".*with --revoke")
		h.run(0, "hunt rejudge q --yes", "")
		h.wantScore("right", "10")
		h.wantScore("wrong", "10")
	}

	h := played()
	h.run(0, "hunt import --into q "+h.file(sheet+"Sydney; Canberra\n"), `run "cairn hunt rejudge q".*right`)
}
