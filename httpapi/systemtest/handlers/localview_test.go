package handlers

import (
	"context"
	"net/http"
	"testing"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/fsm"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// missedRevocation is a node whose stale copy accepts a token that the controller has revoked.
type missedRevocation struct {
	inner
	local *rest.LocalView
}

func (m *missedRevocation) Authenticate(context.Context, string) (*access.Principal, error) {
	return nil, fsm.Errorf(fsm.Unauthenticated, "revoked")
}

func (m *missedRevocation) Cluster(context.Context, engine.Consistency) (*rest.Cluster, error) {
	return &rest.Cluster{Nodes: []rest.Node{}, Local: m.local}, nil
}

func (m *missedRevocation) Partitions(context.Context, engine.Consistency) (*rest.Partitions, error) {
	return &rest.Partitions{Partitions: []rest.Partition{}, Local: m.local}, nil
}

func (m *missedRevocation) History(context.Context, engine.Consistency) (*rest.ClusterHistory, error) {
	return &rest.ClusterHistory{Points: []rest.HistoryPoint{}, Events: []rest.ClusterEvent{}, Local: m.local}, nil
}

// TestUnconfirmedToken checks that a token that only a stale copy accepts reads local views and nothing else.
func TestUnconfirmedToken(t *testing.T) {
	for _, local := range []*rest.LocalView{nil, {QuorumLost: true}} {
		s := newServer(t, func(c *httpapi.Config) { c.Cluster = &missedRevocation{c.Cluster, local} })
		for path, view := range map[string]bool{
			"/v1/cluster?consistency=stale":            true,
			"/v1/cluster/history?consistency=stale":    true,
			"/v1/cluster/nodes?consistency=stale":      true,
			"/v1/cluster/partitions?consistency=stale": true,
			"/v1/cluster":                             false,
			"/v1/cluster?consistency=strong":          false,
			"/v1/cluster/snapshots?consistency=stale": false,
			"/v1/tokens?consistency=stale":            false,
			"/v1/hunts?consistency=stale":             false,
		} {
			want := http.StatusUnauthorized
			if view && local != nil {
				want = http.StatusOK
			}
			if got := s.do(t, "GET", path, apitest.Admin, "").status; got != want {
				t.Errorf("%s with local view %v: status %d, want %d", path, local, got, want)
			}
			if got := s.do(t, "GET", path, "", "").status; view && got != http.StatusUnauthorized {
				t.Errorf("%s without a token: status %d", path, got)
			}
		}
	}
}

// TestSessionWithoutQuorum checks that a session, like its token, then reads local views and nothing else.
func TestSessionWithoutQuorum(t *testing.T) {
	before := newServer(t)
	cookie := before.signIn(t, apitest.Admin)
	s := newServer(t, func(c *httpapi.Config) {
		c.Cluster = &missedRevocation{before.cluster, &rest.LocalView{QuorumLost: true}}
	})
	s.do(t, "POST", "/v1/session", "", `{"token": "`+apitest.Admin+`"}`).is(t, 401, "a sign-in")
	s.must(t, nil, "GET", "/v1/cluster?consistency=stale", "", "", "Cookie", cookie)
	s.do(t, "GET", "/v1/tokens", "", "", "Cookie", cookie).is(t, 401, "the list of tokens")
}
