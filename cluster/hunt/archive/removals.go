package archive

import (
	"context"
	"maps"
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
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// A removal is an act that takes away personal data or access. A restore must not undo it. All that a cluster still has
// of a deleted hunt is its audit log, so the removals to repeat are the records that the cluster has and the backup
// lacks. Comparing the two logs needs no clock, unlike comparing a record's time with that of the backup.

// removalActions are the actions of removals in the audit log.
var removalActions = []string{
	"hunt.erase", "hunt.expire", "hunt.reset", "team.reset", "team.delete", "team.replace_join_code",
	"team.rotate_token", "media.delete", "inbox.hide",
}

// auditMargin is how long before a backup the comparison begins. It covers requests that were in progress, and clocks
// that differ.
const auditMargin = 24 * time.Hour

// Removals says what a restore has done about the removals that followed its backup.
type Removals struct {
	Complete bool // the cluster knows of all

	ErasedTeams, ResetTeams, DeletedTeams int
	DeletedFiles                          int
	NewJoinCodes                          []fsm.TeamID
}

// removalQuery selects the records that are compared for a backup that began at a time.
func removalQuery(id fsm.HuntID, began fsm.Time, limit int) audit.Query {
	return audit.Query{Hunt: fsm.HuntRef{ID: id}, Since: began - fsm.Time(auditMargin.Microseconds()), Limit: limit}
}

// backedUpRemovals returns the removals that a backup has.
func backedUpRemovals(b *engine.HuntBackup) []audit.Record {
	since := removalQuery(b.Entry.ID, b.Began, 0).Since
	return slices.DeleteFunc(slices.Clone(b.Audit), func(r audit.Record) bool {
		return r.At < since || !slices.Contains(removalActions, r.Action)
	})
}

// laterRemovals returns the removals that x lacks, oldest first, and whether those are certainly all. h is the hunt
// that x is restored as.
func (s *Service) laterRemovals(ctx context.Context, h *compiled.Hunt, x *extract) ([]audit.Record, bool, error) {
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

	// Bulk work adds to the count of one record. Of equal acts only the last is needed.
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
		if ofThisHunt && slices.Contains(removalActions, r.Action) && r.Count > backedUp[r.Key] && !seen[act] {
			seen[act] = true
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
	records, complete, err := s.laterRemovals(ctx, h, x)
	if err != nil {
		return Removals{}, err
	}

	var list []game.Repetition
	deletedFiles := map[[32]byte]bool{}
	for _, r := range records {
		id, isFile := strings.CutPrefix(r.Target, "media/")
		if !isFile {
			list = append(list, s.repetitionOf(h, &r))
		} else if hash, ok := compiled.ParseMediaID(id); ok && h.Media()[id].Audience == compiled.AudienceNone {
			deletedFiles[hash] = true // unless the backup's document needs it
		}
	}
	effects, err := x.Game.Repeat(h.Rules, list)
	if err != nil {
		return Removals{}, err
	}

	erased, reset, deleted, newCode := teamSet{}, teamSet{}, teamSet{}, teamSet{}
	withoutFiles := teamSet{}
	for _, e := range effects {
		withoutFiles[e.Team] = withoutFiles[e.Team] || e.RemovesFiles
		switch e.Command.(type) {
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

	before := len(x.Blobs)
	x.Blobs = slices.DeleteFunc(x.Blobs, func(b partition.Blob) bool {
		return deletedFiles[b.Hash] || withoutFiles[b.Team]
	})
	return Removals{
		Complete:     complete,
		ErasedTeams:  len(erased),
		ResetTeams:   len(reset),
		DeletedTeams: len(deleted),
		DeletedFiles: before - len(x.Blobs),
		NewJoinCodes: append([]fsm.TeamID{}, slices.Sorted(maps.Keys(newCode))...),
	}, nil
}

type teamSet map[fsm.TeamID]bool

// repetitionOf returns the command of a removal that concerns teams.
func (s *Service) repetitionOf(h *compiled.Hunt, r *audit.Record) game.Repetition {
	// The time is that of the original, so that phones discard what came before it, and send the rest again.
	rep := game.Repetition{Team: fsm.TeamID(strings.TrimPrefix(r.Target, "team/")), At: min(r.Last, s.meta.Now())}
	typed := h.Document.CluesWithPositions()

	switch r.Action {
	case "hunt.erase":
		kinds := strings.Split(r.Detail, ", ")
		rep.Command = &game.Erase{
			Photos:    slices.Contains(kinds, "photos"),
			Positions: slices.Contains(kinds, "positions"),
			Nicknames: slices.Contains(kinds, "nicknames"),
			Name:      slices.Contains(kinds, "nicknames") && h.Document.Solo,
			Questions: slices.Contains(kinds, "questions"),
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
	case "inbox.hide":
		_, item, _ := view.ParseItemID(strings.TrimPrefix(r.Detail, "item ")) // the original request has parsed it
		rep.Command = &game.HidePhoto{Item: item}
	default:
		// The code that replaced the backup's was deleted with the hunt. A restore revokes all tokens anyway.
		envelope := partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: rep.Team}
		rep.Command = &game.ReplaceJoinCode{JoinCode: teams.NewJoinCode(s.engine, "restore", envelope)}
	}
	return rep
}
