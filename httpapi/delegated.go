package httpapi

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/httpapi/rest"
)

// delegatedAPI manages the tokens of a hunt's judges or displays, which its organizers create.
type delegatedAPI struct {
	*api
	role string
}

func judgeRoutes(a delegatedAPI) []route {
	const judges = "/v1/hunts/{hunt}/judges"
	return []route{
		{
			method: "POST", path: judges, access: organize, id: "createJudge",
			summary: "Create a token for a judge of the hunt",
			doc: fmt.Sprintf(
				"A judge can use the hunt's inbox, and otherwise sees only what a spectator sees. The link `/admin#token=TOKEN` "+
					"signs a browser in. A hunt can have %d judges, whose tokens end with it and with the token "+
					"that created them.", controller.MaxDelegated,
			),
			errors: []fsm.Kind{fsm.TooLarge},
			in:     rest.NewHuntToken{}, out: rest.TokenCreated{}, status: []int{http.StatusCreated}, fresh: true,
			handle:       a.postToken,
			grantsAccess: true,
		},
		{
			method: "GET", path: judges, access: organize, id: "listJudges",
			summary: "List the hunt's judges, oldest first",
			doc:     "The list has no secrets, and includes expired tokens.",
			out:     rest.Judges{}, status: ok200, handle: a.getJudges,
		},
		{
			method: "DELETE", path: judges + "/{judge}", access: organize, id: "revokeJudge",
			summary: "Revoke a judge's token",
			doc:     "No node accepts the token once this returns. The judge's decisions remain in effect.",
			errors:  []fsm.Kind{fsm.NotFound}, status: deleted, handle: a.deleteToken,
		},
	}
}

func displayRoutes(a delegatedAPI) []route {
	const displays = "/v1/hunts/{hunt}/displays"
	return []route{
		{
			id: "createDisplay", method: "POST", path: displays, access: organize,
			summary: "Create a token that shows the hunt's big screen",
			doc: fmt.Sprintf("It reads the hunt's summary, leaderboard and score history as a spectator does, "+
				"even if the hunt is private, and nothing else. The link `/h/HUNT/board#token=TOKEN` signs a "+
				"screen in. A hunt can have %d, which end with it and with the token that created them.",
				controller.MaxDelegated),
			errors: []fsm.Kind{fsm.TooLarge},
			in:     rest.NewHuntToken{}, out: rest.TokenCreated{}, status: []int{http.StatusCreated},
			fresh: true, grantsAccess: true, handle: a.postToken,
		},
		{
			id: "listDisplays", method: "GET", path: displays, access: organize,
			summary: "List the hunt's display tokens, oldest first",
			out:     rest.Displays{}, status: ok200, handle: a.getDisplays,
		},
		{
			id: "revokeDisplay", method: "DELETE", path: displays + "/{display}", access: organize,
			summary: "Revoke a display token",
			errors:  []fsm.Kind{fsm.NotFound}, status: deleted, handle: a.deleteToken,
		},
	}
}

func (a delegatedAPI) postToken(c *call) error {
	var in rest.NewHuntToken
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	name, err := document.CleanName(in.Name)
	if err != nil {
		return invalid("name", err.Error())
	}
	if len(name) > controller.MaxTokenName {
		return invalid("name", fmt.Sprintf("has more than %d bytes", controller.MaxTokenName))
	}
	ttl, err := checkNewToken(&rest.NewToken{Role: a.role, Hunt: c.session.Ref().ID, TTL: in.TTL})
	if err != nil {
		return err
	}
	t, secret, err := a.Cluster.CreateDelegated(c.ctx, c.session.Act(), a.role, c.session.Ref().ID, name, ttl)
	if err != nil {
		return err
	}
	return c.write(http.StatusCreated, rest.TokenCreated{Token: restToken(&t), Secret: secret})
}

// tokens returns the hunt's tokens of the role by id, which is the order of their creation.
func (a delegatedAPI) tokens(c *call) ([]controller.Token, error) {
	all, err := a.Cluster.ListTokens(c.ctx)
	tokens := slices.DeleteFunc(slices.Clone(all), func(t controller.Token) bool {
		return t.Role != a.role || t.Hunt != c.session.Ref().ID
	})
	slices.SortFunc(tokens, func(x, y controller.Token) int { return strings.Compare(x.ID, y.ID) })
	return tokens, err
}

func (a delegatedAPI) getJudges(c *call) error {
	judges, err := a.tokens(c)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, rest.Judges{Judges: convert(judges, restToken)})
}

func (a delegatedAPI) getDisplays(c *call) error {
	displays, err := a.tokens(c)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, rest.Displays{Displays: convert(displays, restToken)})
}

func (a delegatedAPI) deleteToken(c *call) error {
	tokens, err := a.tokens(c)
	if err != nil {
		return err
	}
	id := c.param(a.role)
	if !slices.ContainsFunc(tokens, func(t controller.Token) bool { return t.ID == id }) {
		return fsm.Errorf(fsm.NotFound, "the hunt has no %s %.64q", a.role, id)
	}
	if err := a.Cluster.RevokeToken(c.ctx, c.session.Act(), id); err != nil {
		return err
	}
	c.w.WriteHeader(http.StatusNoContent)
	return nil
}
