package feature

import "slices"

// gated lists, under the name that users know, the types and fields that each feature has added. An error names the
// feature, because a Go identifier means nothing to an organizer. A name is the subject of "needs", so it is singular.
//
// A type stands for all of its fields, and %v for the value of an enumeration. The fields of a hunt's document are not
// listed: they have their names in the document. That includes the settings in fsm/game/rules/settings.go.
var gated = map[string][]string{
	"an address of tiles with {-y}":                    {"document.Map.FromSouth"},
	"a mark of 0 points":                               {"game.Decide.NoPoints", "game.decided.noPoints"},
	"a granted solve that breaks a tie":                {"game.solved.timed"},
	"a deleted clue that keeps its share of the total": {"rules.Clue.DeletedAt"},
	"a clue that counts from an edit":                  {"rules.Clue.Released", "state.gate.Released"},

	"a miss that costs nothing":        {"game.Match"},
	"taking back a photo":              {"game.WithdrawPhoto", "game.photoWithdrawn", "game.submitted.hidden"},
	"a reason for a change of a team":  {"game.patched.reason"},
	"a corrected key":                  {"catalog.Hunt.Correction", "catalog.PutHunt.Correction"},
	"a mark that needs a confirmation": {"catalog.Listing.Unconfirmed"},
	"a combined change of a hunt":      {"catalog.ChangeHunt"},
	"replacing a decision":             {"game.Decide.Replaces"},

	"reserving the name of a division": {"catalog.SwapDivisionLock", "catalog.Hunt.DivisionLock"},

	"dismissing a former destination of backups": {"table.ForgetBackupDestinations"},

	"a hunt's timeline":      {"view.ListEvents", "view.Cursor.Window", "game.storedState.RewrittenAt"},
	"the event team.changed": {"view.ListMilestones.Results"},
	"the time of a deletion": {"game.registered.deletedAt"},
	"the time of an import":  {"game.submitted.importedAt"},
	"keeping voided events":  {"game.ExpireVoided"},

	"meta on a new team":                {"game.CreateTeam.Meta", "game.registered.meta"},
	"a search for a run's name or meta": {"catalog.Listing.Labels"},

	"a webhook for all runs": {"catalog.Webhook.Series"},
	"taking over a webhook":  {"catalog.TakeOverWebhook"},
	"a webhook that rests or stops": {
		"catalog.Delivery", "catalog.WakeWebhooks", "catalog.Webhook.Stopped", "catalog.SetWebhookProgress.Hunts",
		"catalog.SetWebhookProgress.Stop", "webhook.Progress.RetryAt",
	},

	"a visitor that keeps its prize": {"game.tokenRotated.keepsToken"},
	"keeping the date of an erasure": {
		"catalog.Hunt.Returned", "catalog.Hunt.GraceEnded", "catalog.Hunt.Closed", "catalog.AdvanceHunt.Returned",
		"catalog.AdvanceHunt.Closed", "catalog.AdvanceHunt.EndGrace", "rules.Hunt.Returned", "rules.Hunt.Closed",
		"game.ImportTeam.KeepsPeriod",
	},
}

// nameOf returns the name that users know for the feature that has added a type, such as "game.WithdrawPhoto", or a
// field of that type. field is empty for the type itself. If gated lists neither the field nor the type, nameOf returns
// the Go identifier.
func nameOf(typ, field string) string {
	identifier := typ
	if field != "" {
		identifier += "." + field
	}

	for _, wanted := range []string{identifier, typ} {
		for name, added := range gated {
			if slices.Contains(added, wanted) {
				return name
			}
		}
	}
	return identifier
}
