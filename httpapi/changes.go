package httpapi

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"cairn/cluster/hunt/changes"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/editor"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/organize"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/message"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

var changeRoutes = []route{
	bind(rest.ChangeHunt, changeHunt),
	bind(rest.DecideInboxItems, decideInboxItems),
}

// maxChangeWait is how long a client can wait for a change of many steps. A longer change goes on without it.
const maxChangeWait = 10 * time.Minute

// beginSteps prepares the connection for a change of several steps, each of which has the request's timeout.
func (c *call) beginSteps() changes.Request {
	c.Extend(maxChangeWait)
	return changes.Request{Key: c.key, Timeout: c.Timeout}
}

func changeHunt(c *call, _ rest.HuntPath, in rest.HuntChange) (*rest.HuntChanged, error) {
	change := &changes.Change{
		ResetTeams:   in.ResetTeams,
		Reset:        in.Reset,
		ClaimedTimes: in.ClaimedTimes,
		Notice:       in.Notice,
	}
	if err := cmp.Or(parseHuntChange(&in, change), parseTeamChanges(&in, change)); err != nil {
		return nil, err
	}

	result, err := c.game.Changes.Apply(c.Ctx, c.session, c.beginSteps(), change)
	if err != nil {
		return nil, err
	}
	c.warnOfPositions(result.Hunt)
	return &rest.HuntChanged{
		Hunt:       c.api.restHunt(result.Hunt),
		AddedTeams: result.AddedTeams,
		LatePlay:   rest.LateDecision(result.LatePlay),
	}, nil
}

// parseHuntChange copies the parts of a request that concern the whole hunt.
func parseHuntChange(in *rest.HuntChange, change *changes.Change) error {
	switch {
	case in.Reveal != "" && in.Reveal != "manual" && in.Reveal != "at_end":
		return problem.Invalid("reveal", "must be manual or at_end")
	case in.Start != nil && in.Start.At <= 0:
		return problem.Invalid("start.at", "must be a time after 1970")
	case in.Start != nil && in.Start.AssumedStart < 0:
		return problem.Invalid("start.assumed_start", "must be a time after 1970")
	case in.Reason != "" && in.State == "":
		return problem.Invalid("state", "is missing")
	}

	change.Hunt = editor.Combined{State: in.State, Reason: in.Reason, Freeze: in.Freeze, Pause: (*fsm.Pause)(in.Pause)}
	if in.Start != nil || in.Reveal != "" || in.CloseRegistration {
		change.Hunt.Edit = func(doc *document.Document) bool { return editSettings(doc, in) }
	}
	return nil
}

// editSettings makes the edits of a request, and reports whether there were any left to make.
func editSettings(doc *document.Document, in *rest.HuntChange) (differs bool) {
	if start := in.Start; start != nil && start.At != doc.StartsAt {
		doc.TimeZone = cmp.Or(doc.TimeZone, start.TimeZone)
		if start.MoveTimes {
			doc.Reschedule(start.At, start.AssumedStart)
		}
		doc.StartsAt = start.At
		differs = true
	}

	if atEnd := in.Reveal == "at_end"; in.Reveal != "" && atEnd != doc.RevealAtEnd {
		doc.RevealAtEnd = atEnd
		differs = true
	}

	if in.CloseRegistration && doc.OpenRegistration() {
		doc.Registration, doc.RegistrationCode = document.RegistrationClosed, ""
		doc.WriteField("registration") // or a lesson's default would open it again
		differs = true
	}
	return differs
}

// parseTeamChanges copies the parts of a request that concern teams.
func parseTeamChanges(in *rest.HuntChange, change *changes.Change) (err error) {
	if in.Shift != "" {
		if change.Shift, err = teams.ParseShift("shift", in.Shift); err != nil {
			return err
		}
	}

	for i := range in.UpdateTeams {
		patch, err := teamPatch(&in.UpdateTeams[i].Patch)
		if err != nil {
			return within(fmt.Sprintf("update_teams[%d].patch", i), err)
		}
		patch.Team = in.UpdateTeams[i].Team
		change.UpdateTeams = append(change.UpdateTeams, patch)
	}

	for i := range in.AddTeams {
		team, err := newTeam(&in.AddTeams[i])
		if err != nil {
			return within(fmt.Sprintf("add_teams[%d]", i), err)
		}
		change.AddTeams = append(change.AddTeams, team)
	}

	for i, late := range in.LatePlay {
		if err := checkLateDecision(rest.NewLateDecision{Decision: late.Decision, Actions: late.Actions}); err != nil {
			return within(fmt.Sprintf("late_play[%d]", i), err)
		}
		change.LatePlay = append(change.LatePlay, changes.LateDecision{
			LateActions: organize.LateActions{Team: late.Team, Actions: late.Actions},
			Accept:      late.Decision == "accept",
			Photos:      late.AcceptMedia,
		})
	}
	return nil
}

func decideInboxItems(c *call, _ rest.HuntPath, in rest.NewDecisions) (_ *rest.None, err error) {
	decisions := make([]organize.Decision, len(in.Decisions))
	for i, d := range in.Decisions {
		decisions[i].Item = d.Item
		switch {
		case (d.Accept == nil) == (d.Reject == nil):
			err = problem.Invalid("", "send exactly one of accept and reject")
		case d.Accept != nil:
			decisions[i].Command, err = acceptance(d.Accept)
		default:
			decisions[i].Command = rejection(d.Reject)
		}
		if err != nil {
			return nil, within(fmt.Sprintf("decisions[%d]", i), err)
		}
	}
	return nil, c.game.Changes.Decide(c.Ctx, c.session, c.beginSteps(), decisions)
}

// within is input.Within for an error of problem.Invalid.
func within(path string, err error) error {
	if invalid, ok := errors.AsType[*problem.InvalidError](err); ok {
		field := &invalid.Fields[0]
		err = &input.FieldError{Path: field.Path, Detail: message.Message{Text: field.Detail, Spans: field.Spans}}
	}
	return input.Within(path, err)
}
