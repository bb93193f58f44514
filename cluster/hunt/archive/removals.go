package archive

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/game"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// A removal is an act that takes away personal data or access. A restore must not undo it, nor a judge's decision or a
// disqualification. All that a cluster still has of a deleted hunt is its audit log, so the acts to repeat are the
// records that the cluster has and the backup lacks. Comparing the two logs needs no clock, unlike comparing a record's
// time with that of the backup.
//
// A record has no text that a user typed, so some acts cannot be repeated, such as an edit. The restore reports those.

// removalActions are the actions in the audit log of removals that a restore repeats.
var removalActions = []string{
	"hunt.erase", "hunt.expire", "hunt.reset", "team.reset", "team.delete", "team.replace_join_code",
	"team.rotate_token", "team.withdraw_photo", "media.delete",
}

// unrestoredActions matches the acts that change nothing of what a restore brings back.
var unrestoredActions = regexp.MustCompile(
	`^(token|webhook|backup)\.|^hunt\.(export|trash|untrash|delete|restore|finish_restore)$`,
)

// auditMargin is how long before a backup the comparison begins. It covers requests that were in progress, and clocks
// that differ.
const auditMargin = 24 * time.Hour

// Removals says what a restore has done about the acts that followed its backup.
type Removals struct {
	Complete bool // the cluster knows of all

	ErasedTeams, ResetTeams, DeletedTeams int
	DeletedFiles                          int
	NewJoinCodes                          []fsm.TeamID
	Decisions                             int
	Undone                                map[string]int // by action
}

// removalQuery selects the records that are compared for a backup that began at a time.
func removalQuery(id fsm.HuntID, began fsm.Time, limit int) audit.Query {
	return audit.Query{Hunt: fsm.HuntRef{ID: id}, Since: began - fsm.Time(auditMargin.Microseconds()), Limit: limit}
}

// backedUpActs returns the records that a backup has.
func backedUpActs(b *engine.HuntBackup) []audit.Record {
	q := removalQuery(b.Entry.ID, b.Began, math.MaxInt)
	all := slices.Concat(b.Audit, controller.Audit(b.Controller, &q).Records)
	return slices.DeleteFunc(all, func(r audit.Record) bool { return r.At < q.Since })
}

// laterActs returns the records that x lacks, oldest first, and whether those are certainly all. h is the hunt that
// x is restored as.
func (s *Service) laterActs(ctx context.Context, h *compiled.Hunt, x *extract) ([]audit.Record, bool, error) {
	// Incarnations mean nothing in another cluster, and a hunt with this id may be an unrelated one. A restored
	// cluster continues the incarnations and the audit log of its predecessor, but lacks the end of that log.
	st := s.meta.State()
	ofThisCluster := x.Cluster == st.Cluster()
	ofPredecessor := x.Cluster != "" && x.Cluster == st.Backups().Origin.Cluster
	if !ofThisCluster && !ofPredecessor {
		return nil, false, nil
	}
	records, dropped, err := s.readAudit(ctx, removalQuery(h.ID, x.Began, audit.MaxPage))
	if err != nil {
		return nil, false, err
	}
	complete := ofThisCluster && dropped < x.Began

	// The hunt may have been restored and deleted before, and what was removed then counts too. But once another hunt
	// was created with its id, it is not known which of the two a restore has brought back.
	end := h.Incarnation
	for _, r := range records {
		if r.Action == "hunt.create" && r.Hunt.Incarnation > x.Entry.Incarnation {
			end = min(end, r.Hunt.Incarnation)
		}
	}

	// Bulk work adds to the count of one record. Of equal removals only the last is needed.
	backedUp := map[audit.Key]uint64{}
	for _, r := range x.Removals {
		backedUp[r.Key] = r.Count
	}
	seen := map[audit.Act]bool{}
	var later []audit.Record
	for _, r := range records {
		if r.Action == "hunt.restore" && r.Hunt.Incarnation > end && r.Hunt.Incarnation < h.Incarnation {
			complete = false
		}
		ofThisHunt := r.Hunt.Incarnation >= x.Entry.Incarnation && r.Hunt.Incarnation < end
		act := audit.Act{}.Describe(r.Action, r.Target, r.Detail)
		if ofThisHunt && !unrestoredActions.MatchString(r.Action) && r.Count > backedUp[r.Key] && !seen[act] {
			seen[act] = slices.Contains(removalActions, r.Action)
			later = append(later, r)
		}
	}
	slices.Reverse(later)
	return later, complete, nil
}

// readAudit returns all records that q selects, newest first, and audit.Page.Dropped.
func (s *Service) readAudit(ctx context.Context, q audit.Query) (all []audit.Record, dropped fsm.Time, _ error) {
	for {
		var page audit.Page
		if err := retry(ctx, func(ctx context.Context) error {
			// A scope without a hunt reaches all partitions, also those that have lost the hunt in a split.
			pages, _, err := call.ReadAll(ctx, s.engine, view.Scope{}, engine.Strong, view.ListAudit{Query: q})
			page = audit.Merge(append(pages, controller.Audit(s.meta.State(), &q)), q.Limit)
			return err
		}); err != nil {
			return nil, 0, err
		}

		all = append(all, page.Records...)
		dropped = max(dropped, page.Dropped)
		if len(page.Records) < q.Limit {
			return all, dropped, nil
		}
		q.Before = all[len(all)-1].Key
	}
}

// repeatRemovals changes x as the hunt was changed after the backup. The result is the same for each attempt to
// restore it as h.
func (s *Service) repeatRemovals(ctx context.Context, h *compiled.Hunt, x *extract) (Removals, error) {
	records, complete, err := s.laterActs(ctx, h, x)
	if err != nil {
		return Removals{}, err
	}

	newJoinCode := func(team fsm.TeamID) joincode.Sealed {
		envelope := partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: team}
		return teams.NewJoinCode(s.engine, "restore", envelope)
	}

	var list []game.Repetition
	deletedFiles := map[[32]byte]bool{}
	undone := map[string]int{}
	decisions := map[game.Command]string{} // their actions, until they have had an effect
	for _, r := range records {
		if x.UndoDeletions && r.Removal() == audit.Deletion {
			undone[r.Action]++
			continue
		}
		if r.Action == "media.delete" {
			if hash, ok := deletedFile(h, &r); ok {
				deletedFiles[hash] = true
			}
			continue
		}

		rep, whole := repetitionOf(h, &r, x.Entry.Incarnation, s.meta.Now(), newJoinCode)
		if rep.Command != nil {
			list = append(list, rep)
		}
		if !whole {
			undone[r.Action]++
		} else if strings.HasPrefix(r.Action, "inbox.") || r.Action == "team.update" {
			decisions[rep.Command] = r.Action
		}
	}
	effects, err := x.Game.Repeat(h.Rules, s.meta.State().Level(), list)
	if err != nil {
		return Removals{}, err
	}

	erased, reset, deleted, newCode := teamSet{}, teamSet{}, teamSet{}, teamSet{}
	withoutFiles := teamSet{}
	withdrawn := map[partition.Blob]bool{} // with only a hash and a team
	repeated := 0
	for _, e := range effects {
		delete(decisions, e.Command)
		withoutFiles[e.Team] = withoutFiles[e.Team] || e.RemovesFiles
		if e.RemovesFile != nil {
			withdrawn[partition.Blob{Hash: *e.RemovesFile, Team: e.Team}] = true
		}
		switch e.Command.(type) {
		case *game.Decide, *game.HidePhoto, *game.PatchTeam:
			repeated++
		case *game.Erase:
			erased[e.Team] = true
		case *game.Expire:
			erased[e.Team] = true
			delete(newCode, e.Team)
		case *game.ResetTeam:
			reset[e.Team] = true
		case *game.ReplaceJoinCode:
			newCode[e.Team] = true
		case *game.DeleteTeam:
			deleted[e.Team] = true
			delete(erased, e.Team)
			delete(reset, e.Team)
			delete(newCode, e.Team)
		}
	}

	// Phones send the photos that the backup lacks again, and a judge must then decide them again.
	for _, action := range decisions {
		undone[action]++
	}

	before := len(x.Blobs)
	x.Blobs = slices.DeleteFunc(x.Blobs, func(b partition.Blob) bool {
		return deletedFiles[b.Hash] || withoutFiles[b.Team] || withdrawn[partition.Blob{Hash: b.Hash, Team: b.Team}]
	})
	return Removals{
		Complete:     complete,
		ErasedTeams:  len(erased),
		ResetTeams:   len(reset),
		DeletedTeams: len(deleted),
		DeletedFiles: before - len(x.Blobs),
		NewJoinCodes: append([]fsm.TeamID{}, slices.Sorted(maps.Keys(newCode))...),
		Decisions:    repeated,
		Undone:       undone,
	}, nil
}

type teamSet map[fsm.TeamID]bool

// repetitionOf returns the command that repeats an act on teams, if there is one, and whether that repeats the whole
// act. backedUp is the hunt's incarnation in the backup.
func repetitionOf(
	h *compiled.Hunt, r *audit.Record, backedUp fsm.Incarnation, now fsm.Time, newCode func(fsm.TeamID) joincode.Sealed,
) (_ game.Repetition, whole bool) {
	// The time is that of the original, so that phones discard what came before it, and send the rest again.
	rep := game.Repetition{Team: fsm.TeamID(strings.TrimPrefix(r.Target, "team/")), At: min(r.Last, now)}
	typed := h.Document.CluesWithPositions()
	details := strings.Split(r.Detail, ", ")

	switch r.Action {
	case "hunt.erase":
		rep.Command = &game.Erase{
			Photos:    slices.Contains(details, "photos"),
			Positions: slices.Contains(details, "positions"),
			Nicknames: slices.Contains(details, "nicknames"),
			Name:      slices.Contains(details, "nicknames") && h.Document.Solo,
			Questions: slices.Contains(details, "questions"),
			Typed:     typed,
			Restored:  fsm.Never, // phones may have what the backup lacks
		}
	case "hunt.expire":
		rep.Command = &game.Expire{Now: r.Last, Typed: typed, Name: h.Document.Solo}
		// If an edit has changed the period since the backup, all teams are taken to have expired.
		if retain := h.Document.Privacy.Retain; r.Detail == retain.AuditDetail() {
			rep.Retain = retain.Period
		}
	case "hunt.reset", "team.reset":
		rep.Command = new(game.ResetTeam)
	case "team.delete":
		rep.Command = new(game.DeleteTeam)
	case "team.update":
		for status := view.Active; status <= view.Disqualified; status++ {
			if details[0] == "status "+status.Name() {
				rep.Command = &game.PatchTeam{Status: new(status)}
			}
		}
		return rep, rep.Command != nil && len(details) == 1
	case "inbox.hide", "inbox.unhide", "inbox.accept", "inbox.reject", "inbox.reopen":
		// After an earlier restore, the item's id may have named another photo. Only hiding that does no harm.
		if r.Hunt.Incarnation == backedUp || r.Action == "inbox.hide" {
			rep.Command = decisionOf(r, details)
		}
	case "team.withdraw_photo":
		withdraw := new(game.WithdrawPhoto)
		for _, detail := range details { // each matches at most one of the formats
			_, _ = fmt.Sscanf(detail, "clue %s", &withdraw.Clue)
			_, _ = fmt.Sscanf(detail, "media %s", &withdraw.Media)
		}
		rep.Command = withdraw
	case "team.replace_join_code", "team.rotate_token":
		// The audit log does not have the code that replaced the backup's. Restoring a hunt revokes all tokens anyway.
		rep.Command = &game.ReplaceJoinCode{JoinCode: newCode(rep.Team)}
	}
	return rep, rep.Command != nil
}

// decisionOf returns the command of an act on an item of the inbox, without the judge's message.
func decisionOf(r *audit.Record, details []string) game.Command {
	_, item, _ := view.ParseItemID(strings.TrimPrefix(details[0], "item ")) // the original request has parsed it

	// The original request has also checked what the judge may do.
	judge := view.Judge{Token: r.Actor.Token, Name: cmp.Or(r.Actor.Name, "Organizer"), Organizer: true}
	switch r.Action {
	case "inbox.reject":
		return &game.Decide{Item: item, Judge: judge, Action: game.ActionReject}
	case "inbox.reopen":
		return &game.Decide{Item: item, Judge: judge, Action: game.ActionReopen}
	case "inbox.accept":
		accept := &game.Decide{Item: item, Judge: judge, Action: game.ActionAccept}
		accept.NoPoints = slices.Contains(details, "points 0")
		for _, detail := range details { // each matches at most one of the formats
			_, _ = fmt.Sscanf(detail, "bonus %d", &accept.Bonus)
			_, _ = fmt.Sscanf(detail, "points %d", &accept.Points)
		}
		return accept
	}
	return &game.HidePhoto{Item: item, Undo: r.Action == "inbox.unhide"}
}
