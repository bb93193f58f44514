//go:build full

package e2e

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"image"
	"image/png"
	"io"
	"io/fs"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/coder/websocket"

	"cairn/httpapi/client"
)

// nginxMain is a main configuration that keeps all files in the prefix directory.
const nginxMain = `daemon off; master_process off; pid nginx.pid; error_log stderr;
events {}
http {
	access_log off;
	client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi;
	uwsgi_temp_path uwsgi; scgi_temp_path scgi;
	%s
}`

// proxyDirective matches the line that names the upstream in the configuration of nginx, Caddy, Apache, HAProxy,
// lighttpd or Traefik.
var proxyDirective = regexp.MustCompile(
	`(?m)^\s*(proxy_pass|reverse_proxy|ProxyPass|default_backend|proxy\.server|loadBalancer)\b`,
)

// documentedLocation returns the configuration in docs/deploy/README.md, which like nginx by default replaces the
// Host header. It fails if a Markdown file has any other, because no test would run that.
func documentedLocation(t *testing.T) string {
	t.Helper()
	var found []string
	err := filepath.WalkDir("../../../docs", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".md" {
			return err
		}
		text, err := os.ReadFile(path)
		for block := range strings.SplitSeq(string(text), "```") {
			if proxyDirective.MatchString(block) {
				found = append(found, block)
			}
		}
		return err
	})
	if err != nil || len(found) != 1 {
		t.Fatalf("the documents must have one configuration of a proxy, and have %q: %v", found, err)
	}
	return strings.TrimPrefix(found[0], "nginx")
}

// startNginx runs the documented configuration, and waits until it reaches the node.
func startNginx(t *testing.T, addr, upstream string) {
	t.Helper()
	program := needProgram(t, "nginx")
	location := substitute(t, documentedLocation(t), "http://127.0.0.1:8080", upstream)
	config := writeTo(t, filepath.Join(t.TempDir(), "nginx.conf"),
		fmt.Appendf(nil, nginxMain, "server { listen "+addr+";"+location+"}"))
	runUntilEnd(t, exec.Command(program, "-e", "stderr", "-p", filepath.Dir(config), "-c", config))
	eventually(t, startWithin, "nginx serves", func() error {
		return getOK(http.DefaultClient, "http://"+addr+"/cairn/livez")
	})
}

// visitor sends requests with cookies and an Origin header, as a page does.
type visitor struct {
	t      *testing.T
	http   *http.Client
	origin string
}

func (v *visitor) open(method, path, body string, status int) io.Reader {
	v.t.Helper()
	ctx, cancel := context.WithTimeout(v.t.Context(), settleWithin)
	v.t.Cleanup(cancel)
	req, err := http.NewRequestWithContext(ctx, method, v.origin+path, strings.NewReader(body))
	if err != nil {
		v.t.Fatal(err)
	}
	req.Header.Set("Origin", v.origin)
	resp, err := v.http.Do(req)
	if err != nil {
		v.t.Fatal(err)
	}
	v.t.Cleanup(func() { resp.Body.Close() })
	if resp.StatusCode != status {
		text, _ := io.ReadAll(resp.Body)
		v.t.Fatalf("%s %s: %s, want %d: %s", method, path, resp.Status, status, text)
	}
	return resp.Body
}

func (v *visitor) read(method, path, body string, status int) string {
	v.t.Helper()
	text, err := io.ReadAll(v.open(method, path, body, status))
	if err != nil {
		v.t.Fatal(err)
	}
	return string(text)
}

// checkSocket opens a WebSocket, and exchanges a message in each direction.
func (v *visitor) checkSocket(path string) {
	v.t.Helper()
	ctx, cancel := context.WithTimeout(v.t.Context(), settleWithin)
	defer cancel()
	options := &websocket.DialOptions{HTTPClient: v.http, HTTPHeader: http.Header{"Origin": {v.origin}}}
	conn, _, err := websocket.Dial(ctx, v.origin+path, options)
	failOn(v.t, err)
	defer conn.CloseNow()

	err = conn.Write(ctx, websocket.MessageText, []byte(`{"watch":{"size":1}}`))
	for message := []byte(nil); err == nil && !bytes.HasPrefix(message, []byte(`{"leaderboard"`)); {
		_, message, err = conn.Read(ctx)
	}
	failOn(v.t, err)
}

// TestNginxWithPathPrefix plays through nginx at /cairn, which it passes on or strips.
func TestNginxWithPathPrefix(t *testing.T) {
	for name, suffix := range map[string]string{"kept": "", "stripped": "/"} {
		t.Run(name, func(t *testing.T) {
			parallel(t)
			addr := unusedAddr(t)
			public := "http://" + addr + "/cairn"
			c := start(t, 1, "--partitions", "2", "--public-url", public, "--proxy", "127.0.0.1")
			startNginx(t, addr, c.URLs()[0]+suffix)
			c.mustCLI("hunt", "create", "--addr", public,
				"-f", writeTo(t, filepath.Join(t.TempDir(), "hunt.json"), []byte(smallHunt)))
			added := c.mustCLI("team", "add", "park", "red", "--addr", public)
			_, code, found := strings.Cut(strings.TrimSpace(added), public+"/h/park/join#")
			if !found {
				t.Fatalf("no join link:\n%s", added)
			}
			checkLongPoll(t, &client.Client{Addrs: []string{public}, Token: c.AdminToken()})
			jar, _ := cookiejar.New(nil)
			playThroughProxy(t, &visitor{
				t, &http.Client{Transport: c.http.Transport, Jar: jar}, "http://" + addr,
			}, code)
		})
	}
}

func playThroughProxy(t *testing.T, v *visitor, code string) {
	const hunt, team = "/cairn/v1/hunts/park", "/cairn/v1/hunts/park/teams/red"
	v.read("GET", hunt, "", 404)
	v.read("POST", hunt+"/join", `{"code":"`+code+`"}`, 200)
	t.Run("pages", func(t *testing.T) { loadPages(&visitor{t, v.http, v.origin}) })

	events := bufio.NewScanner(v.open("GET", hunt+"/events", "", 200))
	await := func(text string) {
		for events.Scan() {
			if strings.Contains(events.Text(), text) {
				return
			}
		}
		t.Fatalf("the event stream ended without %s: %v", text, events.Err())
	}
	await("event: hunt")
	v.read("POST", team+"/submissions", `{"clue":"gate","answer":"iron"}`, 200)
	await(`"verdict":"correct"`)
	v.checkSocket(team + "/socket")

	var photo bytes.Buffer // larger than nginx's default limit of 1 MiB
	err := (&png.Encoder{CompressionLevel: png.NoCompression}).Encode(&photo,
		image.NewGray(image.Rect(0, 0, 1200, 1200)))
	if err != nil {
		t.Fatal(err)
	}
	id := regexp.MustCompile(`[0-9a-f]{64}`).FindString(v.read("POST", hunt+"/media", photo.String(), 201))
	if got := v.read("GET", hunt+"/media/"+id, "", 200); got != photo.String() {
		t.Errorf("the photo has %d bytes instead of %d", len(got), photo.Len())
	}

	v.read("DELETE", "/cairn/v1/session?hunt=park", "", 204)
	v.read("GET", team, "", 401)
}

// loadPages loads pages and everything that they link to. nginx serves nothing outside the prefix.
func loadPages(v *visitor) {
	resp, err := v.http.Head(v.origin + "/cairn/")
	if err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusNotImplemented {
		fmt.Fprintf(os.Stderr, "\n*** %s: SKIPPED because the pages are not built. To build them: make build\n\n",
			v.t.Name())
		v.t.Skip("SKIPPED: the pages are not built")
	}
	for _, path := range []string{"/cairn", "/cairn/h/park/join"} {
		links := regexp.MustCompile(`(?:src|href)="(/[^"]*)"`).FindAllStringSubmatch(v.read("GET", path, "", 200), -1)
		if len(links) == 0 {
			v.t.Errorf("%s links to nothing", path)
		}
		for _, link := range links {
			v.read("GET", link[1], "", 200)
		}
	}
}
