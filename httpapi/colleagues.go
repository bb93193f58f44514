package httpapi

import (
	"cmp"
	"fmt"
	"time"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

var colleagueRoutes = []route{
	bind(rest.InviteColleague, inviteColleague),
	bind(rest.ListColleagues, listColleagues),
	bind(rest.RevokeColleague, revokeColleague),
	bind(rest.AcceptInvitation, acceptInvitation).after(checkOrigin),
}

const (
	defaultInvitationTTL = 7 * 24 * time.Hour
	maxInvitationTTL     = 30 * 24 * time.Hour
)

func inviteColleague(c *call, p rest.HuntPath, in rest.NewInvitation) (*rest.Invitation, error) {
	if in.Role != access.RoleOrganizer && in.Role != access.RoleJudge {
		return nil, problem.Invalid("role", "must be organizer or judge")
	}
	name, err := cleanTokenName(in.Name)
	if err != nil {
		return nil, err
	}
	ttl, err := parseTTL(in.TTL, maxInvitationTTL)
	if err != nil {
		return nil, err
	}

	ttl = cmp.Or(ttl, defaultInvitationTTL)
	t, secret, err := c.api.tokens.Invite(c.Ctx, c.session.Act(), in.Role, p.Hunt, name, ttl)
	if err != nil {
		return nil, err
	}

	// A browser does not send a URL's fragment, so the secret stays out of the logs of proxies.
	link := fmt.Sprintf("%s/admin/h/%s#invitation=%s", c.api.site.BaseURL(c.R), p.Hunt, secret)
	sharesCodes := in.Role == access.RoleOrganizer && len(c.game.Metadata().State().Runs(p.Hunt)) > 1
	return &rest.Invitation{Token: restToken(&t), Secret: secret, URL: link, SharesCodes: sharesCodes}, nil
}

// warnOfColleagues returns a warning for a new run if the hunt that it repeats has organizers of its own.
func (c *call) warnOfColleagues(source fsm.HuntID) []rest.FieldError {
	for t := range c.game.Metadata().State().HuntTokens(source) {
		if t.Role == access.RoleOrganizer {
			const detail = "the organizers who were invited to the earlier run know this run's answers and codes"
			return []rest.FieldError{{Path: "clues", Detail: detail}}
		}
	}
	return nil
}

func listColleagues(c *call, _ rest.HuntPath, _ rest.None) (*rest.Colleagues, error) {
	tokens, err := delegatedTokens(c, access.RoleOrganizer, access.RoleJudge)
	if err != nil {
		return nil, err
	}
	return &rest.Colleagues{Colleagues: show.List(tokens, restToken)}, nil
}

func revokeColleague(c *call, p rest.ColleaguePath, _ rest.None) (*rest.None, error) {
	return nil, revokeDelegated(c, p.Colleague, access.RoleOrganizer, access.RoleJudge)
}

func acceptInvitation(c *call, _ rest.None, in rest.Acceptance) (*rest.AcceptedInvitation, error) {
	if len(in.Nonce) < minSessionKey {
		return nil, problem.Invalid("nonce", "must have at least %d random characters", minSessionKey)
	}
	t, secret, err := c.api.tokens.AcceptInvitation(c.Ctx, in.Invitation, in.Nonce, in.DryRun)
	if err != nil {
		return nil, err
	}

	if t.Role == access.RoleCreator {
		return &rest.AcceptedInvitation{Token: restToken(&t), Secret: secret}, nil
	}

	// The response has the hunt's title, which is read with the role that the invitation grants.
	session, err := c.game.Access.Authorize(c.Ctx, access.Request{
		Who:   &access.Principal{Role: t.Role, Hunt: fsm.HuntRef{ID: t.Hunt}},
		Level: permission.Read,
		Hunt:  t.Hunt,
	})
	if err != nil {
		return nil, err
	}
	return &rest.AcceptedInvitation{Token: restToken(&t), Secret: secret, Title: c.game.Hunts.Get(session).Title}, nil
}
