package handlers

import (
	"testing"

	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/httpapi/internal/apitest"
)

func TestNodeCookie(t *testing.T) {
	const (
		guesses   = "/v1/hunts/maze/teams/red/submissions"
		advice    = "cairn_node=node+2; Path=/v1/hunts/maze; Max-Age=86400; SameSite=Lax"
		withdrawn = "cairn_node=; Path=/v1/hunts/maze; Max-Age=0; SameSite=Lax"
	)
	broken, busy := fsm.Errorf(fsm.Internal, "injected"), fsm.Errorf(fsm.Overloaded, "injected")
	for _, tt := range []struct {
		name, leader, sent string
		failure            *fsm.Error
		want               string
	}{
		{name: "the first request", leader: "node 2", want: advice},
		{name: "the right cookie", leader: "node 2", sent: "node+2"},
		{name: "the leader has moved", leader: "node 2", sent: "node+1", want: advice},
		{name: "no node is better than another", sent: "node+1", want: withdrawn},
		{name: "a single node"},
		{name: "this node fails", leader: "node 2", sent: "node+2", failure: broken, want: withdrawn},
		{name: "this node fails without a cookie", leader: "node 2", failure: broken},
		{name: "the leader sheds load", leader: "node 2", sent: "node+2", failure: busy},
	} {
		s := newServer(t)
		red, _ := s.withMaze(t)
		s.cluster.Leader = tt.leader
		if tt.failure != nil {
			s.cluster.Intercept = func(*partition.Command) *partition.Result {
				return &partition.Result{Err: tt.failure}
			}
		}
		var headers []string
		if tt.sent != "" {
			headers = []string{"Cookie", "cairn_node=" + tt.sent}
		}

		if got := s.do(t, "POST", guesses, red, guess, headers...).header.Get("Set-Cookie"); got != tt.want {
			t.Errorf("%s: Set-Cookie is %q, want %q", tt.name, got, tt.want)
		}
	}
}

// The names of nodes are not for strangers, and a response that many teams share must not carry one team's advice.
func TestNodeCookieIsOnlyForTheTeam(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	s.cluster.Leader = "n2"
	for _, r := range []struct{ path, token string }{
		{"/v1/hunts/maze/leaderboard", red},
		{"/v1/hunts/maze/teams/blue", red},
		{"/v1/hunts/maze/teams/red", ""},
		{"/v1/hunts/maze/teams/red", apitest.OfMaze},
	} {
		if got := s.do(t, "GET", r.path, r.token, "").header.Get("Set-Cookie"); got != "" {
			t.Errorf("%+v: Set-Cookie is %q", r, got)
		}
	}

	if cookies := s.join(t, "maze", s.joinCode(t, "maze", "red")).header.Values("Set-Cookie"); len(cookies) != 2 {
		t.Errorf("joining sets %q, want the session and the node", cookies)
	}
}
