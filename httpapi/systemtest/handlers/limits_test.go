package handlers

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/pipeline"
)

// TestRateLimits checks that each token has its own quota, that requests without a valid token
// share their address's quota, and that a retry after Retry-After succeeds.
func TestRateLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var refused atomic.Int64
		s := newServer(t, func(c *httpapi.Config) {
			c.Limits = pipeline.Limits{Team: 2, Address: 1}
			c.Rejected = func(reason string) {
				if reason != "rate" {
					t.Errorf("refused for %q", reason)
				}
				refused.Add(1)
			}
		})
		red, blue := s.withMaze(t)
		clues := func(token, team string) response {
			return s.do(t, "GET", "/v1/hunts/maze/teams/"+team+"/clues", token, "")
		}
		for i := range 10 {
			a := clues(red, "red")
			if a.status != 200 {
				t.Fatalf("request %d: %d %s", i, a.status, a.body)
			}
			if i == 3 && (a.header.Get("RateLimit-Policy") != `"team";q=10;w=5` || a.header.Get("RateLimit") != `"team";r=6;t=2`) {
				t.Errorf("headers: %v", a.header)
			}
		}
		a := clues(red, "red")
		if a.status != 429 || a.code(t) != "rate_limited" || a.header.Get("Retry-After") != "1" || a.header.Get("RateLimit") != `"team";r=0;t=1` {
			t.Errorf("beyond the quota: %d %v %s", a.status, a.header, a.body)
		}
		if a := s.do(t, "GET", "/v1/hunts/maze/teams/red/clues", "", "", "Authorization",
			"bearer   "+red+" "); a.status != 429 {
			t.Errorf("the same token, written in another way: %d", a.status)
		}
		if a := clues(blue, "blue"); a.status != 200 {
			t.Errorf("another team: %d", a.status)
		}
		if a := s.do(t, "GET", "/v1/hunts/maze/stats", apitest.Organizer, ""); a.status != 200 ||
			a.header.Get("RateLimit") != "" {
			t.Errorf("an organizer, who has no limit: %d %v", a.status, a.header)
		}
		for range pipeline.AddressWindow / time.Second {
			if a := clues("cairn_t_guess", "red"); a.status != 401 {
				t.Fatalf("a wrong token: %d", a.status)
			}
		}
		for _, r := range []struct{ path, token string }{
			{"/v1/hunts/maze/teams/red/clues", "cairn_t_guess"},
			{"/v1/hunts/maze/leaderboard", ""},
			{"/openapi.json", ""},
			{"/nothing", ""},
		} {
			if a := s.do(t, "GET", r.path, r.token, ""); a.status != 429 || !strings.HasPrefix(a.header.Get("RateLimit"), `"address";r=0`) {
				t.Errorf("%s with %q from a spent address: %d %v", r.path, r.token, a.status, a.header)
			}
		}
		if a := s.do(t, "GET", "/livez", "", ""); a.status != 200 {
			t.Errorf("/livez from a spent address: %d", a.status)
		}
		if a := clues(blue, "blue"); a.status != 200 {
			t.Errorf("a team at a spent address: %d", a.status)
		}
		if n := refused.Load(); n != 6 {
			t.Errorf("%d were counted as refused, want 6", n)
		}
		time.Sleep(time.Second)
		if a := clues(red, "red"); a.status != 200 {
			t.Errorf("after Retry-After: %d", a.status)
		}
	})
}

// TestLinesAreNotCounted checks that the rate limit admits a batch as a whole. Later requests pay for its lines.
func TestLinesAreNotCounted(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	s.Handler.(*httpapi.Handler).SetLimits(pipeline.Limits{Staff: 1})
	var lines strings.Builder
	for i := range 50 {
		lines.WriteString(batchLine("k"+string(rune('a'+i%26))+string(rune('a'+i/26)), "red", "gate", "y"))
	}
	for _, r := range results(t, listen(t, s), strings.NewReader(lines.String())) {
		if r.Error != nil {
			t.Fatalf("a line: %+v", r.Error)
		}
	}
}

// A team in a draft sees no clues. A charge for showing them would use up its quota, and reveal their number.
func TestHiddenCluesAreNotCharged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t, func(c *httpapi.Config) { c.Limits = pipeline.Limits{Team: 2} })
		var clues []string
		for i := range 500 {
			clues = append(clues, fmt.Sprintf(`{"id":"c%d","answers":["x"]}`, i))
		}
		s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer,
			`{"id":"later","state":"draft","clues":[`+strings.Join(clues, ",")+`]}`)

		quotaAfter := func(team, path string) (header string) {
			token := s.team(t, "later", team)
			for range 3 {
				header = s.must(t, nil, "GET", "/v1/hunts/later/teams/"+team+path, token, "").header.Get("RateLimit")
			}
			return header
		}
		if list, team := quotaAfter("red", "/clues"), quotaAfter("blue", ""); list != team {
			t.Errorf("after reading its empty list of clues, a team has %s; after reading itself, %s", list, team)
		}
	})
}
