package handlers

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/go-chi/chi/v5"

	"cairn/httpapi"
	"cairn/httpapi/rest"
)

// row is a line of the matrix.
type row struct {
	method, path string
	want         map[string]string // by column
}

func (r row) String() string { return r.method + " " + r.path }
func (r row) reads() bool    { return r.method == "GET" || r.method == "HEAD" }

// open reports whether the row's route is served without the usual check of a token.
func (r row) open() bool {
	return !strings.HasPrefix(r.path, "/v1/") || strings.HasPrefix(r.path, "/v1/session") ||
		r.path == "/v1/invitations:accept" || strings.HasSuffix(r.path, "/join") ||
		strings.HasSuffix(r.path, ":find")
}

func parseMatrix(t testing.TB) (columns []string, rows []row) {
	lines := strings.Split(strings.TrimSpace(matrix), "\n")
	columns = strings.Fields(lines[0])
	for _, line := range lines[1:] {
		f := strings.Fields(line)
		if len(f) != 2+len(columns) {
			t.Fatalf("this row does not have %d columns: %s", len(columns), line)
		}
		r := row{f[0], f[1], map[string]string{}}
		for i, column := range columns {
			r.want[column] = f[2+i]
		}
		switch {
		case r.open():
			r.want["display"] = r.want["none"]
		case slices.Contains(displayRows, r.String()):
			r.want["display"] = r.want["admin"]
		default:
			r.want["display"] = "f"
		}

		for column, reads := range map[string]bool{"reader": true, "ownerreader": true, "otherreader": false} {
			r.want[column] = r.wantForReader(reads)
		}

		r.want["owner"] = r.want["org"]
		r.want["otherowner"] = r.want["otherorg"]
		if strings.Contains(r.path, "/lake") { // otherorg organizes it
			r.want["otherowner"] = r.want["org"]
		}
		maps.Copy(r.want, creatorRows[r.String()])
		rows = append(rows, r)
	}
	return append(columns, "display", "owner", "otherowner", "reader", "ownerreader", "otherreader"), rows
}

// wantForReader returns the letter for a reader of the maze, or for one that reads no hunt of the world.
func (r row) wantForReader(readsMaze bool) string {
	switch {
	case r.open():
		return r.want["none"]
	case !slices.Contains(readerRows, r.String()):
		return "f"
	case readsMaze:
		return r.want["org"]
	}
	return r.want["other"]
}

// TestEveryRouteHasARow compares the matrix with the router.
func TestEveryRouteHasARow(t *testing.T) {
	router := chi.NewRouter()
	for _, op := range newServer(t).Handler.(*httpapi.Handler).Operations() {
		router.Method(op.Method, op.Path, http.NotFoundHandler())
	}

	_, rows := parseMatrix(t)
	covered := map[string]bool{}
	for _, r := range rows {
		method := strings.Replace(r.method, "HEAD", "GET", 1) // a GET of a stream would not return
		path, _, _ := strings.Cut(r.path, "?")
		pattern := router.Find(chi.NewRouteContext(), method, path)
		covered[method+" "+pattern] = true
		if pattern == "" {
			t.Errorf("%s matches no route", r)
		}
	}
	for _, op := range rest.Operations() {
		if op.Move { // all moves have the same access, which TestMovesNeedTheirTeam checks for each
			covered[op.Method+" "+op.Path] = true
		}
	}
	_ = chi.Walk(router, func(method, pattern string, _ http.Handler, _ ...func(http.Handler) http.Handler) error {
		if !covered[method+" "+pattern] {
			t.Errorf("the matrix in roles_test.go has no row for %s %s", method, pattern)
		}
		return nil
	})
}
