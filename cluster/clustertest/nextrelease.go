package clustertest

import (
	"fmt"

	"cairn/fsm/feature"
)

// FrequentSnapshots makes a run of a minute take and install snapshots. It changes a package that few
// others import, because each importer is compiled again.
var FrequentSnapshots = Change{
	File: "httpapi/server/server.go",
	Old:  "Advertise: advertise,", New: "Advertise: advertise, Trailing: 64,",
}

// NextRelease returns the changes that turn this tree into a release at the next feature level, by the
// rules in docs/CONTRIBUTING.md. It adds lanterns. A team has 100 of them, and gains
//
//   - when it starts, those of the hunt's field "lanterns", and one for each * in the player's name;
//   - one for each guess, which changes the effect of an existing command.
//
// So every team's view has a new field at once, and after finalizing so has every guess's event.
func NextRelease() []Change {
	next := feature.Latest + 1
	insert := func(file, after, text string) Change {
		return Change{File: file, Old: after, New: after + "\n" + text + "\n"}
	}
	// The high numbers, and the deferred call of Added, leave room for real fields.
	const key = `cbor:"999,keyasint,omitempty"`
	const added = "defer wire.Added(c, 99, &e.lanterns, wire.Signed)"
	level := fmt.Sprintf(`level:"%d"`, next)
	return []Change{
		insert("fsm/feature/level.go", "var levels = [...]string{", fmt.Sprintf(`%d: "lanterns",`, next)),

		// A rule.
		insert("cluster/hunt/document/document.go", "type Document struct {",
			"Lanterns int `field:\"lanterns\" min:\"1\" max:\"99\" "+level+"`"),
		insert("cluster/hunt/document/document.go", "&rules.Hunt{", "Lanterns: d.Lanterns,"),
		insert("fsm/game/rules/rules.go", "type Hunt struct {", "Lanterns int `"+key+" "+level+"`"),

		// A command and its event.
		insert("cluster/hunt/play/moves.go", "import (", `lanternstrings "strings"`),
		insert("cluster/hunt/play/moves.go", "started := new(view.Team)",
			`move.Lanterns = lanternstrings.Count(move.Player, "*")`),
		insert("fsm/game/rule_start.go", "type Start struct {", "Lanterns int `"+key+` json:"-" `+level+"`"),
		insert("fsm/game/rule_start.go", "type started struct {", "lanterns int `"+level+"`"),
		insert("fsm/game/rule_start.go", "&started{", "lanterns: h.Rules.Lanterns + cmd.Lanterns,"),
		insert("fsm/game/rule_start.go", "*started) code(c *wire.Codec) {", added),
		insert("fsm/game/rule_start.go", "*started) fold(h *hunt, t *state.Team, at fsm.Time) error {",
			"t.Lanterns += e.lanterns"),

		// Another effect of an existing command.
		insert("fsm/game/rule_submit_event.go", "type submitted struct {", "lanterns int `"+level+"`"),
		insert("fsm/game/rule_submit.go", "*e = submitted{", "lanterns: h.lanternsPerGuess(),"),
		insert("fsm/game/rule_submit_event.go", "*submitted) code(c *wire.Codec) {", added),
		insert("fsm/game/rule_submit_event.go", "*submitted) fold(h *hunt, t *state.Team, at fsm.Time) error {",
			"t.Lanterns += e.lanterns"),
		{File: "fsm/game/rule_lanterns.go", New: fmt.Sprintf(`package game
			func (h *hunt) lanternsPerGuess() int {
				if h.level() < %d {
					return 0
				}
				return 1
			}`, next)},

		// A view.
		insert("fsm/game/internal/state/team.go", "type Team struct {", "Lanterns int"),
		insert("fsm/game/internal/state/team.go", "return &view.Team{", "Lanterns: 100 + t.Lanterns,"),
		insert("fsm/game/view/team.go", "type Team struct {", "Lanterns int `"+key+"`"),
		insert("cluster/hunt/show/team.go", "type Team struct {", "Lanterns int `json:\"lanterns\"`"),
		insert("cluster/hunt/show/team.go", "out := Team{", "Lanterns: t.Lanterns,"),
	}
}
