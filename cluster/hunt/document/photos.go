package document

import (
	"slices"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm/game/rules"
)

// Photos is the audience of the photos and videos that a judge has accepted.
type Photos struct {
	// Whether a big screen that has a display token shows them.
	Slideshow bool `field:"slideshow" use:"service"`
	// Whether the teams that have solved a clue see those of that clue.
	Feed bool `field:"feed" use:"service"`
	// Whether every team can browse and download them after the end, and until then sees the photos of the clues that
	// it has solved. Photos that were sent without this setting are left out.
	Album bool `field:"album" use:"service"`
}

// TakesUpload reports whether the clue asks for a photo or a video.
func (c *Clue) TakesUpload() bool { return c.HasKind(answer.Photo) || c.HasKind(answer.Video) }

// OpenToAll reports whether every team has the clue as soon as it starts.
func (d *Document) OpenToAll(c *Clue) bool {
	round := d.roundOf(c)
	lacksClue := func(division Division) bool {
		return c.Round != "" && len(division.Rounds) > 0 && !slices.Contains(division.Rounds, c.Round)
	}
	return c.Unlock.Op == rules.Always && round.Unlock.Op == rules.Always && round.Open == 0 &&
		!slices.ContainsFunc(d.Divisions, lacksClue)
}
