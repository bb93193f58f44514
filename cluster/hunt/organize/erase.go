package organize

import (
	"context"
	"slices"
	"sync"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

const (
	// eraseStep is the number of teams in one step of an erasure.
	eraseStep = 256
	// eraseWorkers is the number of teams that an erasure works on at a time.
	eraseWorkers = 32
	// storeTimeout is how long an erasure waits to learn what the object store has kept.
	storeTimeout = 3 * time.Second
)

// MaxErasureTeams is the number of teams that an erasure can name.
const MaxErasureTeams = 100

// Erasure is an erasure of personal data in progress. The teams are erased in the order of their ids.
type Erasure struct {
	Photos, Positions, Nicknames, Questions bool // see game.Erase

	Only  []fsm.TeamID // the teams to erase; nil means all
	After fsm.TeamID   // the last team that has been erased
	Done  bool

	Teams, Submissions, Files int
	Delayed                   bool // some copies of the files remain until the garbage collection removes them
}

// Kinds lists the kinds of data that e erases. It is the detail of the audit record, from which a restore repeats e.
func (e *Erasure) Kinds() string {
	return audit.Details(audit.Flag(e.Photos, "photos"), audit.Flag(e.Positions, "positions"),
		audit.Flag(e.Nicknames, "nicknames"), audit.Flag(e.Questions, "questions"))
}

// Erase advances e by a bounded number of teams. After an error, the step can be repeated. It is
// NotFound, and erases nothing, if a named team does not exist. The last step is a Conflict, after it has erased all
// that it can, if the object store keeps the photos. It needs permission.Organize.
func (s *Privacy) Erase(ctx context.Context, session *access.Session, e *Erasure) error {
	if err := session.Require(permission.Organize); err != nil {
		return err
	}
	if e.Kinds() == "" {
		return input.Invalid("photos", "or positions, nicknames or questions must be true")
	}

	teams, err := s.nextToErase(ctx, session, e)
	if err != nil {
		return err
	}

	// An erasure of all teams is one entry in the audit log. One of named teams has an entry for each.
	typed := session.Hunt().Document.CluesWithPositions()
	act := session.BulkAct("hunt.erase", e.Kinds())
	var cmds []game.Command
	for _, team := range teams {
		if e.Only != nil {
			act = new(session.Act().Describe("hunt.erase", "team/"+string(team), e.Kinds()))
		}
		cmds = append(cmds, &game.Erase{
			Envelope: partition.Envelope{
				Hunt:        session.Ref().ID,
				Incarnation: session.Ref().Incarnation,
				Team:        team,
				Act:         act,
			},
			Photos:    e.Photos,
			Positions: e.Positions,
			Nicknames: e.Nicknames,
			Name:      e.Nicknames && session.Hunt().Document.Solo,
			Questions: e.Questions,
			Typed:     typed,
			Restored:  session.RestoredAt(),
		})
	}

	// Some commands may have been committed despite an error. A repetition would no longer find their files, so
	// those are purged first.
	total, err := rewriteAll(ctx, s.engine, cmds)
	e.Submissions += total.Records
	e.Files += len(total.Files)
	if !s.teams.Purge(ctx, session.Ref(), total.Files) {
		e.Delayed = true
	}
	if err != nil {
		return err
	}

	done := e.Only != nil || len(teams) < eraseStep
	if done && e.Nicknames {
		if err := s.forgetAddresses(ctx, session, e.Only); err != nil {
			return err
		}
	}

	if done && e.Only == nil && e.Submissions+e.Files == 0 {
		if err := recordEmptyErasure(ctx, s.engine, session.Act().Describe("hunt.erase", "", e.Kinds())); err != nil {
			return err
		}
	}

	if done && e.Photos && (e.Files > 0 || takesUploads(session)) {
		if err := s.checkStore(ctx, e); err != nil {
			return err
		}
	}

	e.Teams += len(teams)
	e.Done = done
	if !e.Done {
		e.After = teams[len(teams)-1]
	}
	return nil
}

// checkStore asks the object store itself what is left, because a repeated erasure no longer finds the files.
func (s *Privacy) checkStore(ctx context.Context, e *Erasure) error {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()

	retains, err := s.engine.Blobs().RetainsDeleted(ctx)
	if retains {
		return fsm.Errorf(fsm.Conflict, "the erasure is incomplete: the photos are gone from Cairn, but the object "+
			"store keeps them as old versions; ask the server's admin to allow their deletion")
	}
	e.Delayed = e.Delayed || err != nil
	return nil
}

func takesUploads(session *access.Session) bool {
	clues := session.Hunt().Document.Clues
	for i := range clues {
		if clues[i].TakesUpload() {
			return true
		}
	}
	return false
}

// recordEmptyErasure records an erasure that has found nothing, whose commands therefore have no record. A backup may
// still have the data, for example from before a reset, and a restore repeats only recorded erasures.
func recordEmptyErasure(ctx context.Context, e engine.Engine, act audit.Act) error {
	record := partition.RecordAct(act)
	record.Class = uint8(admission.Bulk)
	_, err := e.Propose(ctx, record)
	return err
}

// forgetAddresses erases the hashed addresses of some winners from the ledgers of the prizes. nil stands for all,
// including those of deleted teams.
func (s *Privacy) forgetAddresses(ctx context.Context, session *access.Session, only []fsm.TeamID) error {
	cmd := game.ForgetAddresses{Teams: only}
	if only == nil {
		cmd.Before = fsm.Never
	}
	for _, p := range session.Hunt().Document.Prizes {
		if err := s.editor.ForgetAddresses(ctx, session.Ref(), p.ID, cmd); err != nil {
			return err
		}
	}
	return nil
}

// nextToErase returns the teams of e's next step.
func (s *Privacy) nextToErase(ctx context.Context, session *access.Session, e *Erasure) (ids []fsm.TeamID, _ error) {
	if e.Only == nil {
		page, _, err := teams.ReadAll(ctx, s.engine, session.Scope(), "", e.After, eraseStep, engine.Default)
		for i := range page {
			ids = append(ids, page[i].ID)
		}
		return ids, err
	}

	if len(e.Only) == 0 || len(e.Only) > MaxErasureTeams {
		return nil, input.Invalid("teams", "must have 1 to %d ids; leave it out for all teams",
			MaxErasureTeams)
	}
	ids = slices.Compact(slices.Sorted(slices.Values(e.Only)))
	for _, id := range ids {
		if _, err := s.teams.Find(ctx, session, id); err != nil {
			return nil, err
		}
	}
	return ids, nil
}

// rewriteAll commits commands for different teams. It returns the sum of their results even after an
// error, because the caller must purge the files.
func rewriteAll(ctx context.Context, e engine.Engine, cmds []game.Command) (total view.Rewritten, _ error) {
	var (
		mu      sync.Mutex
		workers engine.Group
	)
	workers.SetLimit(eraseWorkers)
	for _, cmd := range cmds {
		workers.Go(ctx, func() error {
			result, _, err := call.Propose[view.Rewritten](ctx, e, admission.Bulk, cmd)
			if err != nil {
				return call.IgnoreNotFound(err)
			}

			// The act of a named team is its own, so no other team's command records it.
			if act := cmd.Header().Act; act != nil && act.Target != "" && result.Records+len(result.Files) == 0 {
				return recordEmptyErasure(ctx, e, *act)
			}

			mu.Lock()
			defer mu.Unlock()
			total.Records += result.Records
			total.Files = append(total.Files, result.Files...)
			return nil
		})
	}

	err := workers.Wait(ctx)
	return total, err
}
