package httpapi

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"cairn/cluster/hunt/access"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/httpapi/rest"
)

const (
	roleJoin = "join"
	// maxTTL is the longest lifetime of a token that expires.
	maxTTL = 10 * 365 * 24 * time.Hour
)

// clusterAPI has the handlers for tokens and for operating the cluster.
type clusterAPI struct{ Cluster Cluster }

func (a clusterAPI) getWhoAmI(c *call) error {
	return c.writeWhoAmI(c.principal)
}

// writeView responds with the result of a method of Operator.
func writeView[T any](c *call, get func(context.Context) (*T, error)) error {
	v, err := get(c.ctx)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, v)
}

func (a clusterAPI) getRouting(c *call) error   { return writeView(c, a.Cluster.Routing) }
func (a clusterAPI) getSnapshots(c *call) error { return writeView(c, a.Cluster.Snapshots) }

func (a clusterAPI) getCluster(c *call) error {
	cl, err := a.Cluster.Cluster(c.ctx, c.consistency())
	if err != nil {
		return err
	}
	return a.writeView(c, cl, cl.Local)
}

func (a clusterAPI) getNodes(c *call) error {
	cl, err := a.Cluster.Cluster(c.ctx, c.consistency())
	if err != nil {
		return err
	}
	return a.writeView(c, rest.Nodes{Nodes: cl.Nodes, Local: cl.Local}, cl.Local)
}

func (a clusterAPI) getPartitions(c *call) error {
	parts, err := a.Cluster.Partitions(c.ctx, c.consistency())
	if err != nil {
		return err
	}
	return a.writeView(c, parts, parts.Local)
}

// writeView responds on a route with localView set. If the controller's leader was reached after
// all, the token can be verified, and so it must be.
func (a clusterAPI) writeView(c *call, body any, local *rest.LocalView) error {
	if _, err := consistencyOf(c.r.URL.Query()); err != nil {
		return err
	}
	if c.consistency() == Stale && local == nil {
		if _, err := a.Cluster.Authenticate(c.ctx, c.token); err != nil {
			return err
		}
	}
	return c.write(http.StatusOK, body)
}

// change applies a method of Operator to the path's node and responds with the result.
func change(c *call, do func(context.Context, audit.Act, string) (*rest.Node, error)) error {
	node := c.param("node")
	if c.r.URL.RawPath != "" { // the parameter is still escaped; a name may contain a slash
		if name, err := url.PathUnescape(node); err == nil {
			node = name
		}
	}
	out, err := do(c.ctx, c.session.Act(), node)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, out)
}

func (a clusterAPI) postDrain(c *call) error   { return change(c, a.Cluster.Drain) }
func (a clusterAPI) postUndrain(c *call) error { return change(c, a.Cluster.Undrain) }
func (a clusterAPI) postLeave(c *call) error   { return change(c, a.Cluster.Leave) }

func (a clusterAPI) deleteNode(c *call) error {
	if c.r.URL.Query().Get("force") != "true" {
		return fsm.Errorf(fsm.Invalid, "removing a dead node needs ?force=true; a live one leaves: POST …/leave")
	}
	return change(c, a.Cluster.Remove)
}

func partitionParam(c *call) (fsm.PartitionID, error) {
	id, err := strconv.ParseUint(c.param("partition"), 10, 16)
	if err != nil {
		return 0, fsm.Errorf(fsm.NotFound, "there is no partition %.20q", c.param("partition"))
	}
	return fsm.PartitionID(id), nil
}

func (a clusterAPI) postSplit(c *call) error {
	id, err := partitionParam(c)
	if err != nil {
		return err
	}
	var in rest.NewSplit
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	out, err := a.Cluster.Split(c.ctx, c.session.Act(), id, in.At)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, out)
}

func (a clusterAPI) postTransfer(c *call) error {
	id, err := partitionParam(c)
	if err != nil {
		return err
	}
	var in rest.NewLeader
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	if in.To == "" {
		return fsm.Errorf(fsm.Invalid, "to must name a node")
	}
	out, err := a.Cluster.Transfer(c.ctx, c.session.Act(), id, in.To)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, out)
}

func (a clusterAPI) postRecover(c *call) error {
	var in rest.Recover
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	out, err := a.Cluster.Recover(c.ctx, c.session.Act(), in.Partitions, in.AcceptLoss)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, out)
}

func (a clusterAPI) postConsistencyCheck(c *call) error {
	var in rest.NewConsistencyCheck
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	out, err := a.Cluster.CheckConsistency(c.ctx, in.Partitions)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, out)
}

func (a clusterAPI) postToken(c *call) error {
	var in rest.NewToken
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	ttl, err := checkNewToken(&in)
	if err != nil {
		return err
	}
	t, secret, err := a.Cluster.CreateToken(c.ctx, c.session.Act(), in.Role, in.Hunt, ttl, in.Uses)
	if err != nil {
		return err
	}
	return c.write(http.StatusCreated, rest.TokenCreated{Token: restToken(&t), Secret: secret})
}

func checkNewToken(in *rest.NewToken) (ttl time.Duration, err error) {
	delegated := controller.Delegated(in.Role)
	switch {
	case in.Role != access.RoleAdmin && in.Role != access.RoleOrganizer && in.Role != roleJoin && !delegated:
		return 0, invalid("role", "must be admin, organizer, judge, display or join")
	case in.Hunt == "" && delegated:
		return 0, invalid("hunt", "is required for a "+in.Role)
	case in.Hunt != "" && in.Role != access.RoleOrganizer && !delegated:
		return 0, invalid("hunt", "is for organizers, judges and displays only")
	case in.Hunt != "" && !fsm.ValidID(string(in.Hunt)):
		return 0, invalid("hunt", "must be the id of a hunt")
	case in.Uses != 0 && in.Role != roleJoin:
		return 0, invalid("uses", "is for join tokens only")
	}
	if in.TTL == "" {
		return 0, nil
	}
	ttl, err = time.ParseDuration(in.TTL)
	if err != nil || ttl <= 0 || ttl > maxTTL {
		return 0, invalid("ttl", "must be a duration like 90m or 24h, more than 0 and at most "+maxTTL.String())
	}
	return ttl, nil
}

func restToken(t *controller.Token) rest.Token {
	out := rest.Token{
		ID: t.ID, Role: t.Role, Hunt: t.Hunt, Name: t.Name, Created: t.Created, ExpiresAt: optionalTime(t.Expires),
		FromKey: t.FromKey,
	}
	out.CreatedBy = t.Creator
	if t.Limited {
		uses := t.Uses
		out.UsesLeft = &uses
	}
	return out
}

func (a clusterAPI) getTokens(c *call) error {
	p, err := pageOf(c.r.URL.Query())
	if err != nil {
		return err
	}
	l := listing{route: c.route.Path}
	from, err := l.idPosition(p.token)
	if err != nil {
		return err
	}
	tokens, err := a.Cluster.ListTokens(c.ctx)
	if err != nil {
		return err
	}
	dependents := countDependents(tokens, a.Cluster.Game().Webhooks.CountByCreator())
	tokens = slices.Clone(tokens)
	slices.SortFunc(tokens, func(x, y controller.Token) int { return strings.Compare(x.ID, y.ID) })
	tokens, more := after(tokens, func(t *controller.Token) string { return t.ID }, from, p.size)
	out := rest.Tokens{Tokens: make([]rest.Token, len(tokens))}
	for i := range tokens {
		out.Tokens[i] = restToken(&tokens[i])
		out.Tokens[i].Dependents = dependents[tokens[i].ID]
	}
	if more {
		out.NextPageToken = l.idToken(tokens[len(tokens)-1].ID)
	}
	return c.write(http.StatusOK, out)
}

// countDependents returns the dependents of each token that has any, by its id.
func countDependents(tokens []controller.Token, webhooks map[string]int) map[string]*rest.Dependents {
	counts := map[string]*rest.Dependents{}
	for creator, n := range webhooks {
		counts[creator] = &rest.Dependents{Webhooks: n}
	}
	for _, t := range tokens {
		if counts[t.Creator] == nil {
			counts[t.Creator] = &rest.Dependents{}
		}
		switch t.Role {
		case access.RoleJudge:
			counts[t.Creator].Judges++
		case access.RoleDisplay:
			counts[t.Creator].Displays++
		}
	}
	return counts
}

func (a clusterAPI) deleteToken(c *call) error {
	if err := a.Cluster.RevokeToken(c.ctx, c.session.Act(), c.param("id")); err != nil {
		return err
	}
	c.w.WriteHeader(http.StatusNoContent)
	return nil
}
