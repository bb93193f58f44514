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
	return []route{
		{Operation: rest.CreateJudge.Operation, handle: a.postToken},
		{Operation: rest.ListJudges.Operation, handle: a.getJudges},
		{Operation: rest.RevokeJudge.Operation, handle: a.deleteToken},
	}
}

func displayRoutes(a delegatedAPI) []route {
	return []route{
		{Operation: rest.CreateDisplay.Operation, handle: a.postToken},
		{Operation: rest.ListDisplays.Operation, handle: a.getDisplays},
		{Operation: rest.RevokeDisplay.Operation, handle: a.deleteToken},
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
