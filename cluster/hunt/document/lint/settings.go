package lint

import (
	"slices"
	"time"

	"cairn/cluster/hunt/document"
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
	if retain := d.Privacy.Retain; retain.Period > 0 && retain.Period < 24*time.Hour {
		w.add("privacy.retain", "%s is less than a day (m is minutes), so teams may be signed out "+
			"and their photos erased before you have judged them", retain.String())
	}
}

// warnAlbum reports shared photos that any stranger could see. Visitors cannot have the code that protects them
// elsewhere.
func warnAlbum(w *report, d *document.Document) {
	if d.HasVisitors() && d.SharesPhotos() && !d.DeclinesCode() {
		w.reject("photos", "would show the teams' photos to any stranger, because visitors need no code; "+
			"let teams register with a code, do not share the photos, or set the registration code to none")
	}
}

func warnKeys(w *report, d *document.Document) {
	if givesKeys(d) && !d.HasKeyCosts() {
		w.add("keys", "teams get keys, but no clue costs any; give a clue a price in keys, or remove the keys")
	}
	for i := range d.Clues {
		if c := &d.Clues[i]; c.Teaser != "" && c.KeyCost == 0 {
			w.reject(under(at("clues", i), "teaser"),
				"is never shown, because the clue costs no keys; give the clue a price in keys, or remove this")
		}
	}
}

func givesKeys(d *document.Document) bool {
	return d.Keys.Start > 0 || slices.ContainsFunc(d.Clues, func(c document.Clue) bool { return c.GivesKeys > 0 })
}

func warnOrder(w *report, d *document.Document) {
	outsideRounds := func(c document.Clue) bool { return c.Round == "" }
	if d.Ordered && len(d.Clues) > 0 && !slices.ContainsFunc(d.Clues, outsideRounds) {
		w.reject("order", "has no effect, because every clue is in a round; give the rounds an order")
	}
}
