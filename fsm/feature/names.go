package feature

import "slices"

// gated lists, under the name that users know, the types and fields that each feature has added. An error names the
// feature, because a Go identifier means nothing to an organizer. A name is the subject of "needs", so it is singular.
//
// A type stands for all of its fields, and %v for the value of an enumeration. The fields of a hunt's document are not
// listed: they have their names in the document. That includes the settings in fsm/game/rules/settings.go.
var gated = map[string][]string{
	// Level 2.
	"the answer kind %v":       {"answer.Kind"},
	"registration for %v":      {"document.Registration"},
	"a %v submission":          {"view.Form"},
	"the adjustment %v":        {"view.AdjustmentKind"},
	"a plan":                   {"document.Map.Plan"},
	"the gallery":              {"view.ListGallery", "view.ListAcceptedPhotos"},
	"another run of a hunt":    {"catalog.CreateHunt.RunOf", "catalog.CreateHunt.RunKey"},
	"an invitation":            {"catalog.Token.AcceptBy", "catalog.AcceptInvitation"},
	"single sign-on":           {"catalog.SignIn", "catalog.Token.Account", "catalog.Session.Expires"},
	"restoring one hunt":       {"catalog.RestoreHunt", "game.RestoreTeam"},
	"a number of replicas":     {"table.SetReplicas"},
	"the history of a visitor": {"game.ImportVisits"},

	// Level 3.
	"the trash": {
		"catalog.TrashHunt", "catalog.Hunt.Trashed", "catalog.Hunt.PausedByTrash",
		"catalog.DeleteHunt.IfTrashed",
	},
	"an owner of hunts": {
		"catalog.Owner", "catalog.UpdateOwner", "catalog.DeleteOwner", "catalog.TransferHunt",
		"catalog.CreateToken.NewOwner", "catalog.SignIn.NewOwner", "catalog.Token.Owner",
		"catalog.CreateHunt.Owner", "catalog.CreateHunt.RequestedID", "catalog.Hunt.Owner",
		"catalog.Hunt.RequestedID", "catalog.PutChunk.Owner", "catalog.document.Owner",
	},
	"a quota": {
		"catalog.SetDefaultQuota", "controller.metadata.Quota", "catalog.RecordStorage",
		"catalog.Hunt.Storage", "view.GetStorage",
	},
	"changing the server's settings": {"catalog.SetSite", "controller.metadata.Site"},
	"the search for a hunt": {
		"catalog.SetListings", "catalog.Hunt.Listing", "catalog.CreateHunt.Listing",
		"catalog.PutHunt.Listing", "view.FindHuntsByJoinCode",
	},
	"placing a hunt by load":          {"catalog.CreateHunt.Homes", "catalog.CreateHunt.HomesAt"},
	"checking the vouchers of a run":  {"catalog.PutHunt.IfOtherRuns"},
	"a test team that ignores dates":  {"game.registered.ignoresDates", "game.patched.ignoresDates"},
	"the time at which a team joined": {"game.RecordJoin", "game.joined", "game.registered.joined"},
	"a phone's report":                {"game.ReportPhone"},
	"going back to draft":             {"game.ResetTeam.IfDraft"},
	"a preview of the results":        {"game.PreviewTeam"},
	"rejudging in order":              {"game.PlanRejudges", "game.Rejudge.Replayed"},
	"the ranking by release_time":     {"rules.Criterion", "game.solved.releasedAt"},
	"a quiz question":                 {"rules.Clue.Continues", "game.spent", "game.Rejudge.Spent"},
	"replacing an upload":             {"partition.Replacement", "partition.expireBody.Replace"},
	"sending play again after a restore": {
		"catalog.Hunt.Restored", "catalog.Hunt.FirstIncarnation", "game.Erase.Restored",
		"game.Submit.CountedFor", "game.submitted.withheld",
	},
	"late play": {
		"game.RecordLate", "game.DecideLate", "game.PlanLatePlay", "game.lateRecorded", "game.lateDecided",
		"game.Submit.Accepted", "game.TakeHint.Accepted", "game.SkipClue.Accepted", "game.Adjust.KeepCharges",
		"game.adjusted.keepsCharges",
	},
	"a category": {
		"rules.Hunt.Categories", "game.CreateTeam.Categories", "game.PatchTeam.Categories",
		"game.registered.categories", "game.patched.categories",
	},
	"scoring by a team's current division": {
		"game.registered.divisionOnly", "game.patched.divisionOnly", "game.rejudged.moved",
	},
	"a clue that breaks no tie": {"state.History.NoTieBreak", "game.ExcerptClue.NoTieBreak"},
	"awarding a prize": {
		"game.AwardPrize", "view.GetEntrants", "view.ListRunnersUp", "view.Winner.Awarded",
		"game.prizeRecorded.awarded",
	},
	"a prize that waits for a judge": {"game.submitted.provisional", "game.ClaimPrize.PendingBefore"},
	"a limit of wins per address": {
		"rules.Prize.PerAddress", "view.ListHeldGroups", "game.ForgetAddresses", "game.ClaimPrize.Addresses",
		"game.RecordPrize.HeldAt", "game.prizeRecorded.heldAt", "game.Submit.Address", "game.submitted.address",
		"view.Winner.Address",
	},
	"undoing the collection of a prize": {
		"game.MarkWinner.Undo", "game.prizeRecorded.undos", "view.Winner.Undos", "view.Winner.Undoer",
	},
	"unloading a hunt": {
		"partition.Kind", "partition.loadBody", "partition.unloadBody", "partition.stubHeader",
		"partition.snapshotHeader.Stubs", "view.GetExpiries.Until",
	},

	// Level 4.
	"one clock for late play": {
		"game.AcceptClaims", "game.ScanClaims", "game.PlanLatePlay.OneClock", "game.PreviewTeam.OneClock",
		"game.PreviewTeam.ClaimsAccepted", "state.Queued.ArrivedAt", "game.solved.acceptedLate",
		"game.hintTaken.claimedAt", "game.skipped.claimedAt",
	},
	"a period that waits for a correct clock": {
		"catalog.SuspendPeriods", "catalog.RestartPeriods",
		"catalog.Hunt.PeriodsSuspended", "catalog.Hunt.PeriodsRestarted",
	},
	"the album": {
		"game.Submit.Album", "game.submitted.album", "game.RecordLate.Album", "game.lateRecorded.album",
		"view.ListAlbum", "view.Item.Album",
	},
	"hiding a photo": {"game.HidePhoto", "game.photoHidden", "view.Item.Hidden"},
	"a notice in a partition": {
		"partition.NewNotice", "partition.huntHeader.Notices", "view.ListNotices",
	},
	"an incremental backup": {
		"table.Backup.Sequence", "table.Backups.Verification", "table.RecordBackupVerification",
	},
	"the report":                {"view.ScanOutcomes", "view.ListOutcomes"},
	"giving part of the points": {"game.Decide.Points", "game.decided.credit"},
	"a quota of requests":       {"catalog.Quota.Rate"},
	"a quota for the size of a hunt file": {
		"catalog.Quota.DocumentBytes", "catalog.document.Inflated",
	},
	"the first partition of a hunt": {"catalog.Hunt.FirstSlots"},
	"a document as a file": {
		"catalog.MoveDocuments", "catalog.CreateHunt.File", "catalog.PutHunt.File", "catalog.RestoreHunt.File",
		"catalog.document.InFile", "catalog.PutHunt.OnlyContent", "catalog.PutHunt.Incarnation",
	},
	"this outcome of a guess":           {"game.Match"},
	"an owner's share of the audit log": {"audit.Act.Owner"},
	"a snapshot of a quarantined hunt": {
		"partition.huntHeader.Backlog", "partition.huntHeader.Slots", "partition.snapshotHeader.Unsettled",
	},
}

// nameOf returns the feature that has added a type, such as "game.ResetTeam", or a field of it. The field may be
// empty. If gated has neither, it returns their identifier.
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
