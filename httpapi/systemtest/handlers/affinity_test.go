package handlers

import (
	"fmt"
	"slices"
	"testing"
	"time"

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
		s.cluster.SetLeader(tt.leader)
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
	s.cluster.SetLeader("n2")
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

// advice returns the leaders that the phone's messages have named since the last take.
func (f *phone) advice() (leaders []string) {
	for _, m := range f.take() {
		if m.Leader != "" {
			leaders = append(leaders, m.Leader)
		}
	}
	return leaders
}

func TestSocketIsAdvisedOfItsLeader(t *testing.T) {
	const step = 5 * time.Second
	for _, tt := range []struct {
		name    string
		leaders []string // in turn, each for 15 s
		want    string   // the advice within 60 s
	}{
		{name: "another node leads", leaders: []string{"node 2"}, want: "node+2"},
		{name: "this node leads", leaders: []string{apitest.LocalNode}},
		{name: "no node is to be preferred", leaders: []string{""}},
		{name: "the leader flaps", leaders: []string{"node 2", "node 3"}},
		{name: "the leader comes and goes", leaders: []string{"node 2", apitest.LocalNode}},
	} {
		// A busy socket sends no keepalives.
		for _, busy := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, busy=%t", tt.name, busy), func(t *testing.T) {
				withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
					player := s.phone("maze", "red", red).connect()
					staff := s.phone("maze", "red", apitest.Organizer).connect()

					for i := range 12 {
						s.cluster.SetLeader(tt.leaders[i/3%len(tt.leaders)])
						time.Sleep(step)
						if busy {
							s.answer(t, "red", red, "gate", fmt.Sprint("wrong ", i))
						}
					}

					// The advice is repeated, but not with every message.
					got := player.advice()
					var want []string
					if tt.want != "" {
						want = slices.Repeat([]string{tt.want}, min(max(len(got), 2), 4))
					}
					if !slices.Equal(got, want) {
						t.Errorf("the team was advised of %q, want %q", got, want)
					}
					if got := staff.advice(); got != nil {
						t.Errorf("staff were advised of %q", got)
					}

					s.cluster.SetLeader(apitest.LocalNode)
					time.Sleep(time.Minute)
					if got := player.advice(); got != nil {
						t.Errorf("at its leader, the team was advised of %q", got)
					}
					s.requireFresh(player, "after the advice")
				})
			})
		}
	}
}

// A handshake that misses its leader despite the right cookie shows that moving would not help at the moment.
func TestNoAdviceAfterAMisroute(t *testing.T) {
	for cookie, wantPause := range map[string]bool{"node+2": true, "node+3": false} {
		withStreams(t, 1, func(t *testing.T, s *pipeServer, red, blue string) {
			s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, lake)
			s.cluster.SetLeader("node 2")
			player := s.phone("maze", "red", red).connect()
			ofOtherHunt := s.phone("lake", "red", s.team(t, "lake", "red")).connect()

			for range 4 {
				s.do(t, "GET", teamsPath+"/blue/socket", blue, "", "Cookie", "cairn_node="+cookie)
				time.Sleep(50 * time.Second)
			}
			if paused := player.advice() == nil; paused != wantPause || ofOtherHunt.advice() == nil {
				t.Errorf("with the cookie %s, the advice is paused: %t", cookie, paused)
			}

			time.Sleep(30 * time.Second)
			if player.advice() == nil {
				t.Errorf("with the cookie %s, the advice has not resumed", cookie)
			}
		})
	}
}
