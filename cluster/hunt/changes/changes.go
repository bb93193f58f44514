// Package changes makes several changes of a hunt as one request, such as "move the starts, and open the hunt".
//
// What the catalog stores about the hunt is changed in one log entry; see editor.Combined. No entry spans partitions,
// so teams and notices take further steps, with these guarantees:
//
//  1. Every part is checked before the first step. A rejection, or a missing confirmation, changes nothing.
//  2. Play stops before the other steps, and opens after them. Players therefore do not play a half-changed hunt.
//  3. Once the first step has begun, the others follow even if the client has gone.
//  4. After a failure, a request with the same idempotency key makes the missing steps, and none twice.
package changes

import (
	"context"
	"fmt"
	"slices"
	"time"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/editor"
	"cairn/cluster/hunt/hunts"
	"cairn/cluster/hunt/notices"
	"cairn/cluster/hunt/organize"
	"cairn/cluster/hunt/standings"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game"
)

// Service makes changes through the services that own their parts. It is safe for concurrent use.
type Service struct {
	Hunts   *hunts.Service
	Teams   *teams.Service
	Notices *notices.Service
	Inbox   *organize.Inbox
	Privacy *organize.Privacy
	Guesses *organize.Guesses
}

// Change is what an organizer changes with one request. Each field may be zero.
type Change struct {
	Hunt editor.Combined

	Shift       time.Duration // moves the teams' own starts
	UpdateTeams []game.PatchTeam
	AddTeams    []teams.NewTeam
	ResetTeams  []fsm.TeamID
	Reset       bool // all play; the hunt must be or become a draft

	ClaimedTimes bool
	LatePlay     []LateDecision

	Notice string // Markdown, for all teams
}

// LateDecision accepts or dismisses some late actions of a team.
type LateDecision struct {
	organize.LateActions
	Accept bool
	// Photos are files of the accepted actions that are also accepted as a judge would, if they then wait for that.
	Photos []string
}

// Result is the effect of a Change. Its counts leave out what an earlier attempt has done.
type Result struct {
	Hunt       *hunts.View
	AddedTeams int
	LatePlay   organize.AcceptedLatePlay
}

// teamsPerStep is how many teams are changed within the time limit of one step.
const teamsPerStep = 500

// Apply makes a change. It needs permission.Organize and a fresh session.
func (s *Service) Apply(ctx context.Context, session *access.Session, req Request, change *Change) (*Result, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	if err := s.check(ctx, session, req, change); err != nil {
		return nil, err
	}

	out := new(Result)
	run := &steps{Request: req}
	changeHunt := func(ctx context.Context) (err error) {
		out.Hunt, err = s.Hunts.Change(ctx, session, &change.Hunt)
		return err
	}
	stopsPlay := change.Hunt.State != "" && change.Hunt.State != "open"

	if stopsPlay {
		run.step(ctx, changeHunt)
	}
	s.changeTeams(ctx, run, session, change, out)
	s.decideLatePlay(ctx, run, session, change, out)
	if !stopsPlay {
		run.step(ctx, changeHunt)
	}
	if change.Reset {
		s.reset(ctx, run, session, out)
	}

	// A notice cannot be taken back, so it follows what it announces.
	if change.Notice != "" {
		run.step(ctx, func(ctx context.Context) error {
			_, _, err := s.Notices.Send(ctx, session, req.keyOf("notice"), notices.Notice{Text: change.Notice})
			return err
		})
	}
	return out, run.err
}

// check returns the first rejection of a part, or else one error that asks to confirm the effects of all parts.
func (s *Service) check(ctx context.Context, session *access.Session, req Request, change *Change) error {
	becomesDraft := change.Hunt.State == "draft" || (change.Hunt.State == "" && session.Hunt().State == "draft")
	if change.Reset && !becomesDraft {
		return game.ErrNotDraft
	}
	if change.Notice != "" {
		if err := s.Notices.Check(ctx, session, req.keyOf("notice"), change.Notice); err != nil {
			return err
		}
	}

	next, ofHunt := s.Hunts.CheckChange(ctx, session, &change.Hunt)
	if next == nil {
		return ofHunt
	}
	var ofShift error
	if change.Shift != 0 {
		ofShift = s.Teams.CheckShift(ctx, session, next, change.Shift)
	}

	return standings.JoinChecks(
		ofHunt,
		ofShift,
		s.Teams.CheckPatches(ctx, session, change.UpdateTeams),
		teams.CheckNew(next.Document, change.AddTeams),
		s.Teams.CheckResets(ctx, session, change.ResetTeams),
		s.checkLatePlay(ctx, session, change.LatePlay),
	)
}

func (s *Service) checkLatePlay(ctx context.Context, session *access.Session, decisions []LateDecision) error {
	for _, late := range decisions {
		if err := s.Guesses.CheckLate(ctx, session, late.LateActions, late.Accept); err != nil {
			return err
		}
	}
	return nil
}

func (s *Service) changeTeams(ctx context.Context, run *steps, session *access.Session, change *Change, out *Result) {
	if change.Shift != 0 {
		run.step(ctx, func(ctx context.Context) error {
			_, err := s.Teams.ShiftChecked(ctx, session, run.keyOf("shift"), change.Shift)
			return err
		})
	}

	for patches := range slices.Chunk(change.UpdateTeams, teamsPerStep) {
		run.several(ctx, func(ctx context.Context) error {
			return s.Teams.PatchChecked(ctx, session, patches, func(patch []byte) string {
				return run.keyOf("update:" + string(patch))
			})
		})
	}
	out.AddedTeams = s.addTeams(ctx, run, session, change.AddTeams)

	for _, team := range change.ResetTeams {
		run.step(ctx, func(ctx context.Context) error {
			_, err := s.Teams.Reset(ctx, session.ForTeam(team), run.keyOf("reset"))
			return err
		})
	}
}

// addTeams returns the number of teams that did not exist.
func (s *Service) addTeams(ctx context.Context, run *steps, session *access.Session, all []teams.NewTeam) (added int) {
	for from := 0; from < len(all); from += teamsPerStep {
		run.several(ctx, func(ctx context.Context) error {
			keyOf := func(i int) string { return run.keyOf(fmt.Sprint("add:", from+i)) }
			n, err := s.Teams.Add(ctx, session, all[from:min(from+teamsPerStep, len(all))], keyOf)
			added += n
			return err
		})
	}
	return added
}

func (s *Service) decideLatePlay(
	ctx context.Context, run *steps, session *access.Session, change *Change, out *Result,
) {
	if change.ClaimedTimes {
		run.several(ctx, func(ctx context.Context) error {
			_, err := s.Guesses.AcceptClaims(ctx, session)
			return err
		})
	}

	for _, late := range change.LatePlay {
		run.several(ctx, func(ctx context.Context) error {
			ofTeam := session.ForTeam(late.Team)
			if !late.Accept {
				return s.Guesses.DismissLate(ctx, ofTeam, late.Actions)
			}

			accepted, err := s.Guesses.AcceptLate(ctx, ofTeam, late.Actions)
			if err != nil {
				return err
			}
			out.LatePlay.Counted += accepted.Counted
			out.LatePlay.Rejected += accepted.Rejected
			return s.Inbox.AcceptWaiting(ctx, session, late.Team, late.Photos)
		})
	}
}

// reset discards all play of a draft.
func (s *Service) reset(ctx context.Context, run *steps, session *access.Session, out *Result) {
	for progress := new(organize.Reset); !progress.Done && run.err == nil; {
		run.several(ctx, func(ctx context.Context) error {
			return s.Privacy.Reset(ctx, session, run.keyOf("reset:all"), progress)
		})
	}

	// A freeze from a trial would hide all of the real play. It ends last, when it has nothing left to reveal.
	run.step(ctx, func(ctx context.Context) error {
		err := s.Hunts.RestoreFreeze(ctx, session)
		if err == nil {
			err = session.Refresh(ctx)
			out.Hunt = s.Hunts.Get(session)
		}
		return err
	})
}
