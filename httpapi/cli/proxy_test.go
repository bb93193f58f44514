package cli

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"cairn/httpapi"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/internal/apitest"
)

const twoClues = `{"id":"maze","public":true,"clues":[{"id":"gate","points":10,"answers":["friend"]},{"id":"door","points":5,"answers":["open"]}]}`

// runCairn runs a command as an admin, and returns its exit code and output.
func runCairn(t *testing.T, addr string, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, errs bytes.Buffer
	env := map[string]string{"CAIRN_ADDR": addr, "CAIRN_TOKEN": apitest.Admin}
	code = New(Config{
		Stdin: strings.NewReader(""), Stdout: &out, Stderr: &errs, Getenv: func(k string) string { return env[k] },
	}).Run(t.Context(), args)
	return code, out.String(), errs.String()
}

// written creates a file with the given text and returns its path.
func written(t *testing.T, name, text string) string {
	t.Helper()
	f := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(f, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return f
}

// TestRedirect checks that a proxy's 301 redirect, which turns a write into a GET, is not mistaken
// for success.
func TestRedirect(t *testing.T) {
	c := apitest.New()
	node := httptest.NewServer(httpapi.New(httpapi.Config{Cluster: c}))
	defer node.Close()
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, node.URL+r.URL.RequestURI(), http.StatusMovedPermanently)
	}))
	defer proxy.Close()
	doc := written(t, "maze.json", twoClues)
	if code, _, errs := runCairn(t, node.URL, "hunt", "create", "-f", doc); code != 0 {
		t.Fatal(errs)
	}
	if code, _, errs := runCairn(t, node.URL, "team", "add", "maze", "red"); code != 0 {
		t.Fatal(errs)
	}
	changed := written(t, "maze2.json", strings.Replace(twoClues, `"friend"`, `"foe"`, 1))
	for _, try := range []struct{ method, args string }{
		{"Submit", "submit maze gate friend --team red"},
		{"PutHunt", "hunt update -f " + changed},
		{"CreateTeam", "team add maze blue"},
		{"CreateToken", "token create --role organizer"},
		{"DeleteHunt", "hunt delete maze --yes"},
	} {
		before := c.Calls(try.method)
		code, out, errs := runCairn(t, proxy.URL, strings.Fields(try.args)...)
		if did := c.Calls(try.method) > before; !did && code == 0 {
			t.Errorf("cairn %s: exit 0, and nothing was done:\n%s%s", try.args, out, errs)
		}
	}
}

// TestRedirectedStream checks that a redirected import fails promptly and names the new address.
func TestRedirectedStream(t *testing.T) {
	for _, status := range []int{http.StatusMovedPermanently, http.StatusPermanentRedirect} {
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/v1/hunts/maze" {
				w.Header().Set("Content-Type", "application/json")
				w.Write([]byte(`{"id":"maze"}`))
				return
			}
			if r.Method == "GET" {
				w.WriteHeader(http.StatusMethodNotAllowed)
				return
			}
			w.Header().Set("Connection", "close") // else net/http reads the whole body first
			http.Redirect(w, r, "http://"+r.Host+"/there", status)
		}))
		defer proxy.Close()
		for _, args := range []string{
			"team import maze " + written(t, "t.tsv", "team\tname\na\tA\n"),
			"replay maze --give-up 2s " + written(t, "s.ndjson", `{"key":"k","team":"a","clue":"gate","answer":"x"}`),
		} {
			code, out, errs := runCairn(t, proxy.URL, strings.Fields(args)...)
			if code != command.ExitFailed || !strings.Contains(errs, "redirects to "+proxy.URL) {
				t.Errorf("%d, cairn %s: exit %d\n%s%s", status, args, code, out, errs)
			}
		}
	}
}

// TestGateway checks that a submission is retried with its key after a gateway error.
func TestGateway(t *testing.T) {
	h := httpapi.New(httpapi.Config{Cluster: apitest.New()})
	var bad atomic.Int64 // status of the next answer to a POST, once
	balancer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s := bad.Load(); s != 0 && r.Method == "POST" {
			bad.Store(0)
			w.Header().Set("Content-Type", "text/html")
			w.WriteHeader(int(s))
			w.Write([]byte("<html><center><h1>" + http.StatusText(int(s)) + "</h1></center><hr>nginx</html>"))
			return
		}
		h.ServeHTTP(w, r)
	}))
	defer balancer.Close()
	if code, _, errs := runCairn(t, balancer.URL,
		"hunt", "create", "-f", written(t, "maze.json", twoClues)); code != 0 {
		t.Fatal(errs)
	}
	if code, _, errs := runCairn(t, balancer.URL, "team", "add", "maze", "red"); code != 0 {
		t.Fatal(errs)
	}
	for _, status := range []int64{429, 502, 503, 504, 520, 524} {
		runCairn(t, balancer.URL, "hunt", "open", "maze")
		for _, args := range []string{
			"submit maze gate friend --team red", "team import maze " + written(t, "t.tsv", "team\tname\na\tA\n"),
		} {
			bad.Store(status)
			if code, out, errs := runCairn(t, balancer.URL, strings.Fields(args)...); code != 0 {
				t.Errorf("%d once, cairn %s: exit %d\n%s%s", status, args, code, out, errs)
			}
		}
		want := 6
		if status == 429 || status == 503 {
			want = 0 // sent again
		}
		bad.Store(status)
		if code, _, errs := runCairn(t, balancer.URL, "hunt", "pause", "maze"); code != want {
			t.Errorf("%d once, cairn hunt pause: exit %d, want %d\n%s", status, code, want, errs)
		}
	}
}

// TestReadWithoutNode checks that a gateway error on a read is not reported as an unknown outcome.
func TestReadWithoutNode(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusBadGateway)
	}))
	defer proxy.Close()
	if code, _, errs := runCairn(t, proxy.URL, "hunt", "list"); code != command.ExitUnavailable {
		t.Errorf("exit %d, want %d\n%s", code, command.ExitUnavailable, errs)
	}
}

// TestLostThenBroken checks that the outcome stays unknown if a lost response is followed by
// status 500.
func TestLostThenBroken(t *testing.T) {
	h := httpapi.New(httpapi.Config{Cluster: apitest.New()})
	var tries atomic.Int64
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, "/teams") {
			h.ServeHTTP(w, r)
			return
		}
		if tries.Add(1) == 1 {
			h.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		w.WriteHeader(http.StatusInternalServerError)
	}))
	defer node.Close()
	if code, _, errs := runCairn(t, node.URL, "hunt", "create", "-f", written(t, "maze.json", twoClues)); code != 0 {
		t.Fatal(errs)
	}
	code, _, errs := runCairn(t, node.URL, "team", "add", "maze", "red")
	if code != command.ExitUnknown || !strings.Contains(errs, "its key is") {
		t.Errorf("exit %d, want %d\n%s", code, command.ExitUnknown, errs)
	}
}
