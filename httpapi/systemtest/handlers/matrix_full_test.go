//go:build full

package handlers

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"
	"time"

	"cairn/fsm/partition"
	"cairn/httpapi/internal/apitest"
)

func letter(status int) string {
	switch {
	case status < 300:
		return "y"
	case status == 401:
		return "a"
	case status == 403:
		return "f"
	case status == 404:
		return "n"
	}
	return fmt.Sprint(status)
}

// A carrier returns the headers that present a token.
type carrier func(token string) []string

func bearer(token string) []string {
	if token == "" {
		return nil
	}
	return []string{"Authorization", "Bearer " + token}
}

// cookies signs in with the token, and puts the session into every cookie, as a client that is not a
// browser can. A token that cannot sign in is put there itself.
func (t *trial) cookies(token string) []string {
	if token == "" {
		return nil
	}
	if t.sessions[token] == "" {
		t.sessions[token] = token
		a := t.do(unchecked{t.T}, "POST", "/v1/session", "", `{"token":"`+token+`"}`, keyHeader, sessionKey)
		if a.status == http.StatusOK {
			t.sessions[token] = a.setCookie(t.T).Value
		}
	}
	const all = "cairn_staff=T; cairn_team_maze=T; cairn_team_lake=T; cairn_team_secret=T; cairn_team_nowhere=T"
	return []string{"Cookie", strings.ReplaceAll(all, "T", t.sessions[token]), keyHeader, sessionKey}
}

func (t *trial) crossSite(token string) []string {
	return append(t.cookies(token), "Sec-Fetch-Site", "cross-site", "Origin", "https://evil.example")
}

// trial sends the rows to one world, public or private, and records the results.
type trial struct {
	*testing.T
	*world
	public bool
	bodies map[string]string
	seen   *sync.Map // the letter of each cell
}

type cell struct {
	row, column string
	public      bool
}

func (t *trial) send(r row, headers []string) response {
	var tb testing.TB = t.T
	if !t.public || (len(headers) > 0 && headers[0] != "Authorization") {
		tb = unchecked{tb}
	}
	a := t.do(tb, r.method, withFileIDs(r.path), "", t.bodies[r.String()], append(headers, "If-Match", "*")...)
	if a.status == http.StatusUnauthorized && a.header.Get("WWW-Authenticate") == "" {
		t.Errorf("%s: a 401 without WWW-Authenticate", r)
	}
	if a.header.Get("Access-Control-Allow-Origin") != "" {
		t.Errorf("%s: another site may read the response", r)
	}
	return a
}

// state summarizes all replicated state.
func (t *trial) state() (s string) {
	t.cluster.Replicas()[0].View(func(m *partition.Machine) { s = fmt.Sprint(m.Hash()) })
	return fmt.Sprint(s, t.cluster.Metadata().State().Version())
}

// try sends a row as a column's caller. It checks that the response has no secret of others, and
// that a read or a rejected write changes nothing.
func (t *trial) try(r row, column string, via carrier) response {
	before := t.state()
	a := t.send(r, via(t.tokens[column]))
	if r.path == "/v1/session" { // it may have revoked the session
		clear(t.sessions)
	}
	t.checkSecrets(r, column, a)
	// Only these reads add an audit record.
	audited := auditedPath.MatchString(r.path)
	if t.state() != before {
		if (r.reads() && !audited) || a.status >= 300 {
			t.Errorf("%s as %s: %d, and the state changed", r, column, a.status)
		}
		t.world = newMatrixWorld(t.T, t.public)
	}
	return a
}

// auditedPath matches the downloads of players' data.
var auditedPath = regexp.MustCompile(
	`/(export\?results=true|photos\.zip|album\.zip|results(\?format=\w+)?|ctftime|sheets/cards)$`,
)

// The columns that organize the maze, and those that belong to it.
var (
	organizers = []string{"org", "orgall", "admin", "owner"}
	insiders   = append([]string{"own", "peer", "judge", "display", "reader", "ownerreader"}, organizers...)
)

func (t *trial) checkSecrets(r row, column string, a response) {
	var secrets []string
	if !slices.Contains(organizers, column) {
		secrets = append(secrets, `"heart"`, "minotaur", mediaID("locked"), mediaID("solution"), `"The secret"`)
	}
	if !slices.Contains(insiders, column) || column == "display" || strings.HasSuffix(column, "reader") {
		secrets = append(secrets, mediaID("prompt"), "Which way?")
	}
	if !slices.Contains(insiders, column) && !t.public {
		secrets = append(secrets, "Outer ring", "Team red", mediaID("cover"))
	}
	for _, s := range secrets {
		if strings.Contains(a.body, s) && !strings.Contains(t.bodies[r.String()]+withFileIDs(r.path), s) {
			t.Errorf("%s as %s reveals %s", r, column, s)
		}
	}
}

// checkRole checks a cell of the matrix with a bearer token and with cookies.
func (t *trial) checkRole(r row, column string) {
	// Open registration invites anyone who has the hunt's id, and shows its title.
	invited := r.String() == "POST /v1/hunts/maze/teams" || r.String() == "GET /v1/hunts/maze" ||
		strings.HasPrefix(r.path, "/h/") || strings.HasPrefix(r.path, "/admin/")
	hidden := !t.public && !slices.Contains(insiders, column) && strings.Contains(r.path, "/maze") && !invited
	for name, via := range map[string]carrier{"bearer token": bearer, "cookie": t.cookies} {
		if name == "cookie" && r.path == "/metrics" { // it takes only bearer tokens
			continue
		}
		if name == "cookie" && strings.HasSuffix(column, "reader") { // it cannot sign in
			continue
		}
		a := t.try(r, column, via)
		t.seen.Store(cell{r.String(), column, t.public}, letter(a.status))
		if hidden {
			t.checkLooksMissing(r, column, via, a)
		} else if letter(a.status) != r.want[column] {
			t.Errorf("%s as %s by %s: %d, want %s: %.300s", r, column, name, a.status, r.want[column], a.body)
		}
	}
}

// checkLooksMissing compares a response with the one for a hunt that does not exist.
func (t *trial) checkLooksMissing(r row, column string, via carrier, a response) {
	missing := strings.Replace(r.path, "/maze", "/nowhere", 1)
	b := t.do(unchecked{t.T}, r.method, withFileIDs(missing), "", t.bodies[r.String()],
		append(via(t.tokens[column]), "If-Match", "*")...)
	if a.status != b.status || a.body != strings.ReplaceAll(b.body, "nowhere", "maze") {
		t.Errorf("%s as %s: %d %.300s\nbut for a missing hunt: %d %.300s",
			r, column, a.status, a.body, b.status, b.body)
	}
}

// checkCrossSite checks that another site's page cannot write with a visitor's cookies, nor start a
// read with a staff session, other than of a file.
func (t *trial) checkCrossSite(r row) {
	for _, column := range []string{"own", "judge", "admin"} {
		want := "f"
		file := (strings.Contains(r.path, "/media/") && !strings.HasSuffix(r.path, "/page")) ||
			strings.Contains(r.path, "/photos/")
		switch cookieOnly := r.path == "/v1/whoami" || file; {
		case strings.Contains(r.path, "/brand/"): // it needs no token
			want = r.want["none"]
		case strings.HasSuffix(r.path, "/socket"): // the browser would let the other site read it
		case r.reads() && r.open():
			want = r.want["none"]
		case r.reads() && (column == "own" || cookieOnly): // the browser withholds the response
			want = r.want[column]
		}
		a := t.try(r, column, t.crossSite)
		t.seen.Store(cell{r.String(), "xsite", t.public}, letter(a.status))
		if letter(a.status) != want || a.header.Get("Set-Cookie") != "" {
			t.Errorf("%s as %s from another site: %d, want %s and no cookie: %.300s", r, column, a.status, want, a.body)
		}
	}
}

// invalidColumns are tokens that must grant nothing: an invented one, a team's with a modified
// signature, an admin's that was revoked or has expired, a join token, and a team's replaced one.
var invalidColumns = []string{"invalid", "forged", "revoked", "expired", "join", "replaced"}

func (t *trial) issueInvalidTokens() {
	create := func(body string) (out struct{ ID, Token string }) {
		t.must(t.T, &out, "POST", "/v1/tokens", apitest.Admin, body)
		t.cookies(out.Token) // while it is valid
		return out
	}
	revoked, expired, red := create(`{"role":"admin"}`), create(`{"role":"admin","ttl":"1s"}`), t.tokens["own"]
	forged := []byte(t.tokens["peer"])
	if i := len(forged) - 5; forged[i] == 'A' {
		forged[i] = 'B'
	} else {
		forged[i] = 'A'
	}
	t.tokens = map[string]string{
		"invalid": "cairn_a_" + strings.Repeat("A", 43), "forged": string(forged), "revoked": revoked.Token,
		"expired": expired.Token, "join": create(`{"role":"join"}`).Token, "replaced": red,
	}
	t.must(t.T, nil, "DELETE", "/v1/tokens/"+revoked.ID, apitest.Admin, "")
	t.must(t.T, nil, "POST", "/v1/hunts/maze/teams/red/token", apitest.Admin, "")
	for deadline := time.Now().Add(time.Minute); t.do(t.T, "GET", "/v1/whoami", expired.Token,
		"").status == http.StatusOK; time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the token does not expire")
		}
	}
}

// checkInvalid checks that an invalid bearer token is rejected, and that an invalid cookie counts
// as none. A team's replaced token still has a valid signature, and its generation is checked only
// where it would matter, so it may get another error or what an anonymous caller gets.
func (t *trial) checkInvalid(r row) {
	anonymous := letter(t.send(r, nil).status)
	want := "a"
	if r.open() {
		want = anonymous // the header is not read
	}
	for _, column := range invalidColumns {
		a, b := t.send(r, bearer(t.tokens[column])), t.send(r, t.cookies(t.tokens[column]))
		t.checkSecrets(r, column, a)
		t.checkSecrets(r, column, b)
		t.seen.Store(cell{r.String(), column, t.public}, letter(a.status))
		harmless := func(a response) bool {
			return column == "replaced" && slices.Contains([]string{anonymous, "a", "f", "n"}, letter(a.status))
		}
		if letter(a.status) != want && !harmless(a) {
			t.Errorf("%s with the %s bearer token: %d, want %s: %.300s", r, column, a.status, want, a.body)
		}
		if letter(b.status) != anonymous && !harmless(b) {
			t.Errorf("%s with the %s cookie: %d, want %s: %.300s", r, column, b.status, anonymous, b.body)
		}
	}
}

// TestRoles sends every row as every kind of caller, by bearer token and by cookie, to a public and
// a private hunt. With -v it prints the results.
func TestRoles(t *testing.T) {
	columns, rows := parseMatrix(t)
	seen := new(sync.Map)
	if testing.Verbose() {
		t.Cleanup(func() { printMatrix(t, slices.Concat(columns, []string{"xsite"}, invalidColumns), rows, seen) })
	}
	for name, public := range map[string]bool{"public": true, "private": false} {
		bodies := bodiesOf(t, public)
		t.Run(name+"/valid tokens", func(t *testing.T) {
			t.Parallel()
			tr := &trial{t, newMatrixWorld(t, public), public, bodies, seen}
			for _, r := range rows {
				for _, column := range columns {
					tr.checkRole(r, column)
				}
				tr.checkCrossSite(r)
			}
		})
		t.Run(name+"/invalid tokens", func(t *testing.T) {
			t.Parallel()
			tr := &trial{t, populate(t, newRealServer(t), public), public, bodies, seen}
			tr.issueInvalidTokens()
			for _, r := range rows {
				tr.checkInvalid(r)
			}
		})
	}
}

const matrixLegend = `
y allowed, a 401, f 403, n 404; y/n is y if the hunt "maze" is public and n if it is private.
Teams: other (of another hunt), own (red), peer (blue). Organizers: otherorg (of another hunt), org, orgall.
Creators: owner (of the maze), otherowner.
xsite is an admin's cookie sent by another site, which cannot read the response.
The last six are tokens that are not valid; replaced is red's former token.`

func printMatrix(t *testing.T, columns []string, rows []row, seen *sync.Map) {
	w := tabwriter.NewWriter(t.Output(), 0, 0, 1, ' ', 0)
	for i, r := range rows {
		if i%30 == 0 {
			fmt.Fprintln(w, "\t\t"+strings.Join(columns, "\t"))
		}
		fmt.Fprint(w, r.method, "\t", r.path)
		for _, column := range columns {
			public, _ := seen.Load(cell{r.String(), column, true})
			private, _ := seen.Load(cell{r.String(), column, false})
			fmt.Fprint(w, "\t", public)
			if private != public {
				fmt.Fprint(w, "/", private)
			}
		}
		fmt.Fprintln(w)
	}
	fmt.Fprintln(w, matrixLegend)
	w.Flush()
}
