package document

import (
	"slices"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm/game/rules"
)

// Photos is the size of photos, and the audience of the photos and videos that count. Each audience gets only those
// whose senders were told.
type Photos struct {
	// Whether a big screen that has a display token shows them.
	Slideshow bool `field:"slideshow" use:"service"`
	// Whether the teams that have solved a clue see those of that clue.
	Feed bool `field:"feed" use:"service"`
	// Whether every team can browse and download them after the end, and until then sees the photos of the clues that
	// it has solved. Photos that were sent without this setting are left out.
	Album bool `field:"album" use:"service"`
	// Whether all photos and videos count and are shared without waiting for a judge, who can still hide or reject
	// them. With open registration, it needs a registration code.
	AtOnce bool `field:"at_once" use:"matcher"`
	// The size to which phones reduce a photo: 1,600 pixels on the long side for a screen, or 2,560 for a print.
	ForPrint bool `field:"size" enum:"screen print" use:"service" level:"6"`
}

// checkPhotos keeps strangers from putting pictures on the big screen and into the album.
func (v *validator) checkPhotos(d *Document) {
	if d.Photos.AtOnce && d.OpenRegistration() && d.RegistrationCode == "" {
		v.problem("photos.at_once", "would show the photos of anyone who registers; set a registration code")
	}
}

// SharesPhotos reports whether teams can see each other's photos.
func (d *Document) SharesPhotos() bool { return d.Photos.Feed || d.Photos.Album }

// AwaitsJudge reports whether a guess that matches an answer counts only once a judge has accepted it.
func (d *Document) AwaitsJudge(a *answer.Answer) bool { return a.AwaitsJudge(d.Photos.AtOnce) }

// AllowsWithdrawals reports whether a team may take back a photo. That revokes a solve and a judge's mark, so it is
// only for photo hunts. Even there a team could gain by it: by ending its finish, by removing a solve that has a late
// penalty, or by removing a solve that makes its wrong answers cost points.
func (d *Document) AllowsWithdrawals() bool {
	chargesIfSolved := func(c Clue) bool { return c.TakesUpload() && d.WrongAnswer(&c).IfSolved }
	isRace := d.FinishClue != "" || d.Clock.Late.Per != 0
	return d.Occasion == PhotoHunt && !isRace && !slices.ContainsFunc(d.Clues, chargesIfSolved)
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
