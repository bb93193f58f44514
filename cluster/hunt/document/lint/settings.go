package lint

import (
	"slices"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
)

// minRegistrationCode is the length below which a registration code gets a warning.
const minRegistrationCode = 8

func warnRegistrationCode(w *report, d *document.Document) {
	code := d.RegistrationCode
	isShort := code != "" && len(code) < minRegistrationCode
	if isShort || code == "change-me" {
		w.add("registration_code", "the code is easy to guess; write %q to get a random one", document.GenerateCode)
	}
}

func warnOpenRegistration(w *report, d *document.Document) {
	anyoneRegisters := d.Registration == document.RegistrationOpen && d.RegistrationCode == ""
	hasAttemptLimit := func(c document.Clue) bool { return limitsAttempts(d, &c) }
	if anyoneRegisters && slices.ContainsFunc(d.Clues, hasAttemptLimit) {
		w.add("registration",
			"anyone can register up to %d teams, each with attempts of its own; set a registration code or "+
				"allow fewer teams", d.TeamLimit())
	}
}

func warnPrivacy(w *report, d *document.Document) {
	warnStrayField(w, "privacy.notice", d.Privacy.Notice)
	personal := func(c document.Clue) bool { return c.UsesPosition() || c.TakesUpload() || c.HasKind(answer.Open) }
	switch retain := d.Privacy.Retain.String(); {
	case retain == "" && slices.ContainsFunc(d.Clues, personal):
		w.add("privacy.retain", "is not set, so players' photos and positions are kept until you erase them; "+
			"choose how long to keep them")
	case d.Privacy.Retain.Period > 0 && d.Privacy.Retain.Period < 24*time.Hour:
		w.add("privacy.retain", "%s is less than a day (m is minutes), so teams may be signed out "+
			"and their photos erased before you have judged them", retain)
	}
}

func warnAlbum(w *report, d *document.Document) {
	if d.Photos.Album && d.OpenRegistration() && d.RegistrationCode == "" {
		w.add("photos.album", "anyone can register, and can then download all photos of the album; "+
			"set a registration code, or create the teams yourself")
	}
}

func warnKeys(w *report, d *document.Document) {
	if givesKeys(d) && !d.HasKeyCosts() {
		w.add("keys", "teams get keys, but no clue costs any")
	}
	for i := range d.Clues {
		if c := &d.Clues[i]; c.Teaser != "" && c.KeyCost == 0 {
			w.add(under(at("clues", i), "teaser"), "is never shown, because the clue costs no keys")
		}
	}
}

func givesKeys(d *document.Document) bool {
	return d.Keys.Start > 0 || slices.ContainsFunc(d.Clues, func(c document.Clue) bool { return c.GivesKeys > 0 })
}

func warnOrder(w *report, d *document.Document) {
	outsideRounds := func(c document.Clue) bool { return c.Round == "" }
	if d.Ordered && len(d.Clues) > 0 && !slices.ContainsFunc(d.Clues, outsideRounds) {
		w.add("order", "has no effect, because every clue is in a round; give the rounds an order")
	}
}
