package httpapi

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"cairn/cluster/game"
	"cairn/cluster/hunt"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/httpapi/rest"
)

// judgeAPI manages the tokens of a hunt's judges.
type judgeAPI struct{ *api }

func judgeRoutes(a judgeAPI) []route {
	const judges = "/v1/hunts/{hunt}/judges"
	return []route{
		{
			method: "POST", path: judges, access: organize, id: "createJudge", summary: "Create a token for a judge of the hunt",
			doc: fmt.Sprintf("A judge can use the hunt's inbox, and otherwise sees only what a spectator sees. The link `/admin#token=TOKEN` "+
				"signs a browser in. A hunt can have %d judges, and their tokens are deleted with it.", controller.MaxJudges),
			errors: []fsm.Kind{fsm.TooLarge},
			in:     rest.NewJudge{}, out: rest.TokenCreated{}, status: []int{http.StatusCreated}, fresh: true, handle: a.postJudge,
		},
		{
			method: "GET", path: judges, access: organize, id: "listJudges", summary: "List the hunt's judges, oldest first",
			doc: "The list has no secrets, and includes expired tokens.",
			out: rest.Judges{}, status: ok200, handle: a.getJudges,
		},
		{
			method: "DELETE", path: judges + "/{judge}", access: organize, id: "revokeJudge", summary: "Revoke a judge's token",
			doc:    "No node accepts the token once this returns. The judge's decisions remain in effect.",
			errors: []fsm.Kind{fsm.NotFound}, status: deleted, handle: a.deleteJudge,
		},
	}
}

func (a judgeAPI) postJudge(c *call) error {
	var in rest.NewJudge
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	name, err := hunt.CleanName(in.Name)
	if err != nil {
		return invalid("name", err.Error())
	}
	if len(name) > controller.MaxTokenName {
		return invalid("name", fmt.Sprintf("has more than %d bytes", controller.MaxTokenName))
	}
	ttl, err := checkNewToken(&rest.NewToken{Role: game.RoleJudge, Hunt: c.session.Ref().ID, TTL: in.TTL})
	if err != nil {
		return err
	}
	t, secret, err := a.Cluster.CreateJudge(c.ctx, c.session.Act(), c.session.Ref().ID, name, ttl)
	if err != nil {
		return err
	}
	return c.write(http.StatusCreated, rest.TokenCreated{Token: restToken(&t), Secret: secret})
}

// judgeTokens returns the tokens of the hunt's judges by id, which is the order of their creation.
func (a judgeAPI) judgeTokens(c *call) ([]controller.Token, error) {
	all, err := a.Cluster.ListTokens(c.ctx)
	judges := slices.DeleteFunc(slices.Clone(all), func(t controller.Token) bool {
		return t.Role != game.RoleJudge || t.Hunt != c.session.Ref().ID
	})
	slices.SortFunc(judges, func(x, y controller.Token) int { return strings.Compare(x.ID, y.ID) })
	return judges, err
}

func (a judgeAPI) getJudges(c *call) error {
	judges, err := a.judgeTokens(c)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, rest.Judges{Judges: convert(judges, restToken)})
}

func (a judgeAPI) deleteJudge(c *call) error {
	judges, err := a.judgeTokens(c)
	if err != nil {
		return err
	}
	id := c.param("judge")
	if !slices.ContainsFunc(judges, func(t controller.Token) bool { return t.ID == id }) {
		return fsm.Errorf(fsm.NotFound, "the hunt has no judge %.64q", id)
	}
	if err := a.Cluster.RevokeToken(c.ctx, c.session.Act(), id); err != nil {
		return err
	}
	c.w.WriteHeader(http.StatusNoContent)
	return nil
}
