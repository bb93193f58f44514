package httpapi

import (
	"cmp"
	"time"

	"cairn/cluster/hunt/organize"
	"cairn/fsm"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

var erasureRoutes = []route{
	bind(rest.EraseHunt, eraseHunt),
	bind(rest.ResetHunt, resetHunt),
	bind(rest.GetRetention, getRetention),
}

func eraseHunt(c *call, _ rest.HuntPath, in rest.NewErasure) (*rest.Erasure, error) {
	if in.Overdue {
		return eraseOverdue(c, &in)
	}

	e := erasureOf(&in)
	list := c.listing(e.Kinds())
	after, err := list.idPosition(in.PageToken)
	if err != nil {
		return nil, err
	}
	e.After = fsm.TeamID(after)

	// Each step erases some teams. The loop stops at half the timeout, so that the last step has time to finish, and
	// the client gets a token to continue with.
	for more := true; more; more = !e.Done && time.Since(c.Began) < c.Timeout/2 {
		if err := c.game.Privacy.Erase(c.Ctx, c.session, &e); err != nil {
			return nil, err
		}
	}
	c.Log().Info("hunt erased", "hunt", c.session.Ref().ID, "submissions", e.Submissions, "photos", e.Files,
		"done", e.Done)

	out := rest.Erasure{Teams: e.Teams, Submissions: e.Submissions, Photos: e.Files, Delayed: e.Delayed, Done: e.Done}
	if !e.Done {
		out.NextPageToken = list.idToken(string(e.After))
	}
	return &out, nil
}

func eraseOverdue(c *call, in *rest.NewErasure) (*rest.Erasure, error) {
	if cmp.Or(in.Photos, in.Positions, in.Nicknames, in.Questions) != nil || in.Teams != nil {
		return nil, problem.Invalid("overdue", "erases all kinds of data of those teams, so leave out the other fields")
	}
	teams, err := c.game.Privacy.EndGrace(c.Ctx, c.session)
	if err != nil {
		return nil, err
	}
	return &rest.Erasure{Teams: teams, Done: true}, nil
}

func erasureOf(in *rest.NewErasure) organize.Erasure {
	// A request that names teams and no kind of data erases every kind.
	all := in.Teams != nil && in.Photos == nil && in.Positions == nil && in.Nicknames == nil && in.Questions == nil
	chosen := func(kind *bool) bool { return all || (kind != nil && *kind) }
	return organize.Erasure{
		Photos:    chosen(in.Photos),
		Positions: chosen(in.Positions),
		Nicknames: chosen(in.Nicknames),
		Questions: chosen(in.Questions),
		Only:      in.Teams,
	}
}

func resetHunt(c *call, _ rest.HuntPath, in rest.NewReset) (*rest.Reset, error) {
	list := c.listing("reset")
	after, err := list.idPosition(in.PageToken)
	if err != nil {
		return nil, err
	}

	r := organize.Reset{After: fsm.TeamID(after)}
	for more := true; more; more = !r.Done && time.Since(c.Began) < c.Timeout/2 { // as in eraseHunt
		if err := c.game.Privacy.Reset(c.Ctx, c.session, c.key, &r); err != nil {
			return nil, err
		}
	}
	if !r.Done {
		return &rest.Reset{Teams: r.Teams, NextPageToken: list.idToken(string(r.After))}, nil
	}

	// A freeze from a trial would hide all of the real play. It ends last, when it has nothing left to reveal.
	if err := c.game.Hunts.RestoreFreeze(c.Ctx, c.session); err != nil {
		return nil, err
	}
	return &rest.Reset{Teams: r.Teams, Done: true}, nil
}

func getRetention(c *call, p rest.RetentionParams, _ rest.None) (*rest.Retention, error) {
	expiries, err := c.game.Privacy.Expiries(c.Ctx, c.session, timeOrZero(p.Until))
	return &expiries, err
}
