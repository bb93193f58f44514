//go:build full

package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"cairn/httpapi/client"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// TestNginx runs the clients through nginx with its defaults, and with compression of JSON.
func TestNginx(t *testing.T) {
	t.Run("defaults", func(t *testing.T) {
		proxy := startNginx(t, nodeWithHunt(t), "gzip on;") // as in Debian's nginx.conf
		checkBatches(t, proxy)
		checkETags(t, proxy)
		checkEvents(t, proxy)
		huge := strings.Replace(twoClues, `"id":"maze"`, `"id":"maze","description":"`+strings.Repeat("x", 2<<20)+`"`, 1)
		resp, _ := send(t, "PUT", proxy+"/v1/hunts/maze", strings.NewReader(huge), "Expect", "100-continue")
		if resp.StatusCode != http.StatusRequestEntityTooLarge {
			t.Errorf("nginx has no body limit, so this test shows less than it should: %s", resp.Status)
		}
	})
	t.Run("compressing", func(t *testing.T) {
		proxy := startNginx(t, nodeWithHunt(t), "gzip on; gzip_types application/json;")
		if resp, _ := send(t, "GET", proxy+"/v1/hunts/maze", nil); !strings.HasPrefix(resp.Header.Get("ETag"), "W/") {
			t.Errorf("nginx did not rewrite the ETag %s", resp.Header.Get("ETag"))
		}
		checkETags(t, proxy)
	})
}

// nginxConfig changes only paths and the process model, so that any user can run it.
const nginxConfig = `daemon off; master_process off; pid nginx.pid; error_log stderr;
events {}
http {
	access_log off;
	client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi;
	uwsgi_temp_path uwsgi; scgi_temp_path scgi;
	%s
	server { listen %s; location / { proxy_pass %s; } }
}`

// startNginx starts nginx in front of a node and returns its address.
func startNginx(t *testing.T, node, settings string) string {
	t.Helper()
	program, err := exec.LookPath("nginx")
	if err != nil {
		program, err = exec.LookPath("/usr/sbin/nginx")
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "\n*** %s: SKIPPED because nginx is not installed. To install it: make deps\n\n",
			t.Name())
		t.Skip("SKIPPED: nginx is not installed")
	}
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr := free.Addr().String()
	free.Close()
	config := written(t, "nginx.conf", fmt.Sprintf(nginxConfig, settings, addr, node))
	var log bytes.Buffer
	cmd := exec.Command(program, "-e", "stderr", "-p", filepath.Dir(config), "-c", config)
	cmd.Stderr = &log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
		if t.Failed() {
			t.Logf("nginx logged:\n%s", &log)
		}
	})
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		conn, err := net.Dial("tcp", addr)
		if err == nil {
			conn.Close()
			return "http://" + addr
		}
		if time.Now().After(deadline) {
			t.Fatalf("nginx does not listen: %v", err)
		}
	}
}

// TestReverseProxy runs the clients through the proxy on which Caddy and Traefik are built, with
// ETags rewritten as compressing proxies do.
func TestReverseProxy(t *testing.T) {
	for name, rewrite := range map[string]func(string) string{
		"weak":   func(tag string) string { return "W/" + strings.TrimPrefix(tag, "W/") },
		"suffix": func(tag string) string { return strings.TrimSuffix(tag, `"`) + `-gzip"` },
	} {
		t.Run(name, func(t *testing.T) {
			node, err := url.Parse(nodeWithHunt(t))
			if err != nil {
				t.Fatal(err)
			}
			transport := &http.Transport{}
			defer transport.CloseIdleConnections()
			p := httputil.NewSingleHostReverseProxy(node)
			p.Transport = transport
			p.ModifyResponse = func(r *http.Response) error {
				if tag := r.Header.Get("ETag"); tag != "" {
					r.Header.Set("ETag", rewrite(tag))
				}
				return nil
			}
			proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				// A MultiReader does not read its source again after EOF. That removes a race inside
				// the proxy, whose last read of a fully forwarded body may follow a fast response.
				r.Body = io.NopCloser(io.MultiReader(r.Body))
				p.ServeHTTP(w, r)
			}))
			defer proxy.Close()
			checkBatches(t, proxy.URL)
			checkETags(t, proxy.URL)
			checkEvents(t, proxy.URL)
		})
	}
}

// checkBatches imports teams and submissions, each more than nginx admits in one request, and
// posts batches as a client does that knows nothing of proxies.
func checkBatches(t *testing.T, proxy string) {
	t.Helper()
	const teams, lines = 1500, 3000
	padding := strings.Repeat("🧭", 190)
	text := "team,name\n"
	for i := range teams {
		text += fmt.Sprintf("t%d,%s\n", i, padding)
	}
	if n := strings.Count(mustRun(t, proxy, "team", "import", "maze", written(t, "t.csv", text)),
		"\tcreated\t"); n != teams {
		t.Errorf("%d of %d teams were created", n, teams)
	}
	submissions := func(prefix string, n int) string {
		var b strings.Builder
		for i := range n { // all teams use the same keys
			fmt.Fprintf(&b, `{"key":"%s%d","team":"t%d","clue":"gate","answer":"%s%d%s"}`+"\n", prefix, i/teams, i%teams, prefix, i, padding)
		}
		return b.String()
	}
	out := mustRun(t, proxy, "replay", "maze", written(t, "s.ndjson", submissions("r", lines)),
		"--give-up", "30s", "-o", "json")
	if !strings.Contains(out, fmt.Sprintf(`"incorrect": %d`, lines)) || !strings.Contains(out, `"resent": 0`) {
		t.Errorf("replay printed %s", out)
	}
	const posted = 1200 // just below 1 MiB
	for _, name := range []string{"sized", "chunked"} {
		body := submissions(name[:1], posted)
		var headers []string
		if name == "sized" {
			headers = []string{"Content-Length", strconv.Itoa(len(body))}
		}
		resp, results := send(t, "POST", proxy+"/v1/hunts/maze/submissions:batch", slowUpload(body), headers...)
		if n := strings.Count(results, `"incorrect"`); n != posted {
			t.Errorf("a %s batch: %s, %d results for %d lines", name, resp.Status, n, posted)
		}
	}
}

// slowUpload yields text in pieces, so that a response which does not wait for its end begins earlier.
func slowUpload(text string) io.Reader {
	r, w := io.Pipe()
	go func() {
		defer w.Close()
		for entry := range slices.Chunk([]byte(text), 16<<10) {
			if _, err := w.Write(entry); err != nil {
				return
			}
			time.Sleep(2 * time.Millisecond)
		}
	}()
	return r
}

// checkETags sends back the ETags that the proxy returned.
func checkETags(t *testing.T, proxy string) {
	t.Helper()
	var tag string
	for _, path := range []string{"/v1/hunts/maze/leaderboard", "/v1/hunts/maze"} {
		resp, _ := send(t, "GET", proxy+path, nil)
		tag = resp.Header.Get("ETag")
		if resp, _ := send(t, "GET", proxy+path, nil, "If-None-Match", tag); resp.StatusCode != http.StatusNotModified {
			t.Errorf("GET %s with If-None-Match %s: %s", path, tag, resp.Status)
		}
	}
	for i, want := range []int{http.StatusOK, http.StatusPreconditionFailed} { // the second time the tag is stale
		doc := strings.Replace(twoClues, "friend", fmt.Sprint("foe", i), 1)
		resp, body := send(t, "PUT", proxy+"/v1/hunts/maze?confirm=true", strings.NewReader(doc), "If-Match", tag)
		if resp.StatusCode != want {
			t.Errorf("PUT with If-Match %s: %s, want %d\n%s", tag, resp.Status, want, body)
		}
	}
	resp, _ := send(t, "GET", proxy+"/v1/hunts/maze", nil)
	unquoted := strings.ReplaceAll(resp.Header.Get("ETag"), `"`, "") // by a shell
	mustRun(t, proxy, "hunt", "update", "-f", written(t, "maze.json", twoClues), "--if-match", unquoted, "--yes")
}

// send makes a request as an admin that accepts gzip. Headers are pairs.
func send(t *testing.T, method, url string, body io.Reader, headers ...string) (*http.Response, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, url, body)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+apitest.Admin)
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	if n, err := strconv.ParseInt(req.Header.Get("Content-Length"), 10, 64); err == nil {
		req.ContentLength = n
	}
	transport := &http.Transport{ExpectContinueTimeout: time.Minute}
	defer transport.CloseIdleConnections()
	resp, err := transport.RoundTrip(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp, string(text)
}

// checkEvents needs each event to pass the proxy while the stream is open and nearly empty.
func checkEvents(t *testing.T, proxy string) {
	t.Helper()
	c, err := client.New([]string{proxy}, "")
	if err != nil {
		t.Fatal(err)
	}
	defer c.HTTP.CloseIdleConnections()
	c.Attempts = 1
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err = c.StreamEvents(ctx, "maze", "", func(e client.ServerEvent) error {
		switch e.Type {
		case rest.EventHunt:
			mustRun(t, proxy, "api", "sendNotice", "-f", "hunt=maze", "-f", "text=Lunch")
		case rest.EventNotice:
			return io.EOF
		}
		return nil
	})
	if !errors.Is(err, io.EOF) {
		t.Errorf("the notice did not arrive: %v", err)
	}
}
