package e2e

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// smokeBadInput checks that invalid requests get a descriptive problem response and have no
// effect.
func smokeBadInput(t *testing.T, c *cluster) {
	doc := quiz("bad", 3)
	_, tokens := c.open(doc, 2)
	admin := c.AdminToken()
	hunts, teams := "/v1/hunts", "/v1/hunts/bad/teams"
	mine, theirs := teams+"/t1", teams+"/t2"
	for _, r := range []struct {
		name, method, path, token, body string
		status                          int
		code, substring                 string
	}{
		{
			"unknown field of a hunt", "POST", hunts, admin, string(quiz("new", 1).with("colour", "red").json()), 400,
			"invalid", "colour",
		},
		{"unknown field of a team", "POST", teams, admin, `{"id":"new","name":"n","colour":"red"}`, 400, "invalid", "colour"},
		{"unknown field of a submission", "POST", mine + "/submissions", tokens["t1"], `{"clue":"c1","answer":"right","points":1000}`, 400, "invalid", "points"},
		{"unknown field of a token", "POST", "/v1/tokens", admin, `{"role":"admin","rank":"x"}`, 400, "invalid", "rank"},
		{"wrong type in a hunt", "POST", hunts, admin, `{"id":"new","clues":"many"}`, 400, "invalid", "clues"},
		{"wrong type in a team", "POST", teams, admin, `{"id":"new","name":7}`, 400, "invalid", "name"},
		{"wrong type in a submission", "POST", mine + "/submissions", tokens["t1"], `{"clue":["c1"],"answer":"right"}`, 400, "invalid", "clue"},
		{"not JSON", "POST", teams, admin, `name=new`, 400, "invalid", "JSON"},
		{"two objects", "POST", teams, admin, `{"id":"new","name":"n"}{"id":"newer","name":"n"}`, 400, "invalid", "JSON"},
		{"over-long name", "POST", teams, admin, fmt.Sprintf(`{"id":"new","name":%q}`, strings.Repeat("ä", 201)), 400, "invalid", "200"},
		{"control character in a name", "POST", teams, admin, `{"id":"new","name":"a\u0007b"}`, 400, "invalid", "name"},
		{
			"over-long title", "POST", hunts, admin,
			string(quiz("new", 1).with("title", strings.Repeat("x", 201)).json()), 400, "invalid", "title",
		},
		{"over-long answer", "POST", mine + "/submissions", tokens["t1"], fmt.Sprintf(`{"clue":"c1","answer":%q}`, strings.Repeat("x", 1001)), 400, "invalid", "answer"},
		{"2,001 clues", "POST", hunts, admin, string(quiz("new", 2001).json()), 400, "invalid", "2000"},
		{"cycle in unlocks", "POST", hunts, admin, cycle("new"), 400, "invalid", "has a dependency cycle"},
		{
			"cycle in a new version", "PUT", hunts + "/bad", admin, cycle("bad"), 400,
			"invalid", "has a dependency cycle",
		},
		{"token of another team reads", "GET", theirs, tokens["t1"], "", 403, "forbidden", "token"},
		{"token of another team submits", "POST", theirs + "/submissions", tokens["t1"], `{"clue":"c1","answer":"right"}`, 403, "forbidden", "token"},
		{"team's token organizes", "GET", hunts + "/bad/stats", tokens["t1"], "", 403, "forbidden", "token"},
		{"forged token", "GET", mine, forged(tokens["t1"]), "", 401, "unauthenticated", "token"},
		{"no token", "GET", mine, "", "", 401, "unauthenticated", "token"},
		{"body over the limit", "POST", teams, admin, `{"id":"new","name":"` + strings.Repeat("x", 1<<20) + `"}`, 413, "too_large", "16384"},
	} {
		t.Run(strings.ReplaceAll(r.name, " ", "_"), func(t *testing.T) {
			headers := []string{"If-Match", "*", "Idempotency-Key", "bad"}
			status, h, body := c.send(0, r.method, r.path, r.token, strings.NewReader(r.body), headers...)
			wantProblem(t, status, h, body, r.status, r.code, r.substring)
		})
	}
	t.Run("expired_token", func(t *testing.T) { expiredToken(t, c) })
	t.Run("body_cut_off", func(t *testing.T) { bodyCutOff(t, c) })
	checkNoEffect(t, c, doc)
}

// cycle is a hunt whose second and third clue unlock each other.
func cycle(id fsm.HuntID) string {
	doc := quiz(id, 3)
	clues := doc["clues"].([]map[string]any)
	clues[1]["unlock"], clues[2]["unlock"] = "c3", map[string]any{"all": []string{"c1", "c2"}}
	return string(doc.json())
}

// wantProblem checks for a problem+json response whose text contains substring.
func wantProblem(t *testing.T, gotStatus int, h http.Header, body []byte, status int, code, substring string) {
	t.Helper()
	var p rest.Problem
	err := json.Unmarshal(body, &p)
	if err != nil || gotStatus != status || h.Get("Content-Type") != "application/problem+json" || p.Status != status ||
		p.Code != code {
		t.Errorf("%d %s %.1000s (%v), want %d %s", gotStatus, h.Get("Content-Type"), body, err, status, code)
	}
	if !strings.Contains(p.Detail+show(p.Errors), substring) {
		t.Errorf("%.1000s does not contain %q", body, substring)
	}
}

// checkNoEffect checks that the rejected requests changed nothing.
func checkNoEffect(t *testing.T, c *cluster, doc source) {
	t.Helper()
	if _, err := client.Call(t.Context(), c.admin(), rest.GetHunt, rest.HuntPath{Hunt: "new"},
		nil); fsm.KindOf(err) != fsm.NotFound {
		t.Errorf("the rejected hunt: %v", err)
	}
	h, err := client.Call(t.Context(), c.admin(), rest.GetHunt, rest.HuntPath{Hunt: doc.id()}, nil)
	if err != nil || h.Version != 1 {
		t.Errorf("the hunt is %s (%v), want version 1", show(h), err)
	}
	s, err := client.Call(t.Context(), c.admin(), rest.GetStats,
		rest.HuntRead{Hunt: doc.id(), Consistency: rest.Strong}, nil)
	if err != nil || s.Teams != 2 || s.Submissions["correct"]+s.Submissions["incorrect"] != 0 {
		t.Errorf("the hunt has %s (%v), want 2 teams and no submissions", show(s), err)
	}
	tokens, err := client.Call(t.Context(), c.admin(), rest.ListTokens, rest.Page{}, nil)
	if err != nil || len(tokens.Tokens) != 3 { // two from bootstrap, and the expired one
		t.Errorf("the cluster has the tokens %s (%v), want 3", show(tokens), err)
	}
}

// forged changes a character in the middle of a token, where no bit is padding.
func forged(token string) string {
	at, other := len(token)-8, "A"
	if token[at] == 'A' {
		other = "B"
	}
	return token[:at] + other + token[at+1:]
}

// expiredToken creates a short-lived token and uses it until it expires.
func expiredToken(t *testing.T, c *cluster) {
	const ttl = 2 * time.Second
	made, err := client.Call(t.Context(), c.admin(), rest.CreateToken, nil,
		rest.NewToken{Role: "organizer", TTL: ttl.String()})
	if err != nil {
		t.Fatal(err)
	}
	if status, _, body := c.send(0, "GET", "/v1/whoami", made.Secret, nil); status != 200 {
		t.Fatalf("a fresh token: %d %s", status, body)
	}
	eventually(t, 10*ttl, "the token expires", func() error {
		status, h, body := c.send(0, "GET", "/v1/whoami", made.Secret, nil)
		if status == http.StatusOK {
			if time.Now().After(made.ExpiresAt.Std().Add(time.Second)) {
				t.Errorf("the token works after %v", made.ExpiresAt)
			}
			return fmt.Errorf("it works")
		}
		wantProblem(t, status, h, body, 401, "unauthenticated", "expired")
		return nil
	})
}

// bodyCutOff sends a valid body with a Content-Length that is one byte too large.
func bodyCutOff(t *testing.T, c *cluster) {
	whole := map[string]string{
		"/v1/hunts":                          string(quiz("new", 1).json()),
		"/v1/hunts/bad/teams":                `{"id":"new","name":"new"}`,
		"/v1/hunts/bad/teams/t1/submissions": `{"clue":"c1","answer":"right"}`,
	}
	for path, body := range whole {
		resp := sendPart(t, c, path, fmt.Sprintf("Content-Length: %d\r\n\r\n%s", len(body)+1, body))
		answer, err := io.ReadAll(resp.Body)
		if err != nil {
			t.Error(err)
		}
		resp.Body.Close()
		wantProblem(t, resp.StatusCode, resp.Header, answer, 400, "invalid", "truncated")
	}
}

// sendPart sends a truncated request on a new connection and returns the response.
func sendPart(t *testing.T, c *cluster, path, rest string) *http.Response {
	t.Helper()
	host := strings.TrimPrefix(c.URLs()[0], "http://")
	conn, err := net.Dial("tcp", host)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	if err := conn.SetDeadline(time.Now().Add(electWithin)); err != nil {
		t.Fatal(err)
	}
	_, err = fmt.Fprintf(conn, "POST %s HTTP/1.1\r\nHost: %s\r\nAuthorization: Bearer %s\r\n%s",
		path, host, c.AdminToken(), rest)
	if err != nil {
		t.Fatal(err)
	}
	if err := conn.(*net.TCPConn).CloseWrite(); err != nil {
		t.Fatal(err)
	}
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return resp
}
