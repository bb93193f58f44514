package handlers

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cairn/cluster/worker"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

// Addresses of clients, which a trusted proxy reports.
const school, elsewhere = "192.0.2.1", "192.0.2.2"

// unbuffered is more than the sockets of one connection buffer.
var unbuffered = strings.Repeat("x", 16<<20)

// sharedNode serves two hunts on a TCP port: "loud" of the organizer, and "quiet" of the admin.
type sharedNode struct {
	*server
	t     *testing.T
	addr  string
	quiet string // the token of its team red
}

func photoHunt(id string) string {
	return `{"id":"` + id + `","public":true,"registration":"open","clues":[{"id":"a","answers":[{"kind":"photo"}]}]}`
}

func newSharedNode(t *testing.T, connections int, edits ...func(*httpapi.Config)) *sharedNode {
	conns := pipeline.NewConns(prometheus.NewRegistry(), connections)
	s := newServer(t, func(c *httpapi.Config) {
		c.MaxEventStreams = connections * 3 / 4
		c.MaxRequests = connections * 9 / 10
		c.HijackedClosed = conns.Closed
		c.Limits.Proxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}
		c.Pages = fstest.MapFS{"assets/large.js": {Data: []byte(unbuffered)}}
		for _, edit := range edits {
			edit(c)
		}
	})
	ts := httptest.NewUnstartedServer(s)
	conns.Bound(ts.Config)
	ts.Start()
	t.Cleanup(ts.Close)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, photoHunt("loud"))
	s.must(t, nil, "POST", "/v1/hunts", apitest.Admin, photoHunt("quiet"))
	return &sharedNode{s, t, ts.Listener.Addr().String(), s.team(t, "quiet", "red")}
}

// register returns the token of a new self-registered team.
func (s *server) register(t *testing.T, hunt string) string {
	var out rest.TeamCreated
	s.must(t, &out, "POST", "/v1/hunts/"+hunt+"/teams", "", `{"name":"Anyone"}`)
	return out.Token
}

// withheld stands for a body that is announced and never sent. The status is 100 once the node waits for it.
const withheld = "withheld"

// send sends a request on a new connection, which it leaves open.
func (n *sharedNode) send(from, token, request, body string) wire {
	w := dialWire(n.t, n.addr)
	fmt.Fprintf(w, "%s HTTP/1.1\r\nHost: x\r\nX-Forwarded-For: %s\r\nIf-Match: *\r\n", request, from)
	if token != "" {
		fmt.Fprintf(w, "Authorization: Bearer %s\r\n", token)
	}
	if body == withheld {
		fmt.Fprint(w, "Content-Length: 1000\r\nExpect: 100-continue\r\n\r\n")
	} else {
		fmt.Fprintf(w, "Content-Length: %d\r\n\r\n%s", len(body), body)
	}
	w.Flush()
	return w
}

// status reads the header of the next response. It returns 0 if the connection fails.
func (w wire) status() int {
	resp, err := http.ReadResponse(w.Reader, nil)
	if err != nil {
		return 0
	}
	return resp.StatusCode
}

func (n *sharedNode) expect(want int, from, token, request, body string) wire {
	n.t.Helper()
	w := n.send(from, token, request, body)
	if got := w.status(); got != want {
		n.t.Fatalf("%s: status %d, want %d", request, got, want)
	}
	return w
}

func (n *sharedNode) expectEnd(w wire) {
	n.t.Helper()
	if _, err := io.Copy(io.Discard, w); errors.Is(err, os.ErrDeadlineExceeded) {
		n.t.Error("the displaced request's connection is still open")
	}
}

// streams opens event streams, each of a new team, until one is rejected.
func (n *sharedNode) streams(from string, hunts ...string) (open []wire) {
	for {
		hunt := hunts[len(open)%len(hunts)]
		w := n.send(from, n.register(n.t, hunt), "GET /v1/hunts/"+hunt+"/events", "")
		if w.status() != http.StatusOK {
			return open
		}
		open = append(open, w)
	}
}

func TestEventStreamsAreShared(t *testing.T) {
	n := newSharedNode(t, 80)
	first := n.streams(school, "loud")
	otherHunt := n.streams(school, "quiet")
	if len(first) != 60 || len(otherHunt) != 30 {
		t.Fatalf("of 60 streams, one address alone got %d, and then another hunt %d", len(first), len(otherHunt))
	}
	for _, w := range first[:30] {
		n.expectEnd(w)
	}
	if got := len(n.streams(elsewhere, "loud")); got != 15 {
		t.Errorf("another address got %d of its hunt's 30 streams", got)
	}
	n.expect(200, school, apitest.Admin, "GET /v1/hunts/loud/events", "")
	n.expect(200, school, "", "GET /v1/hunts/quiet/events", "")
}

func TestManyHuntsAreOneShare(t *testing.T) {
	n := newSharedNode(t, 80)
	hunts := strings.Fields("a b c d e f g h i")
	for _, id := range hunts {
		n.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, photoHunt(id))
	}
	n.streams(school, "quiet")
	if got := len(n.streams(elsewhere, hunts...)); got != 30 {
		t.Errorf("the nine hunts of one organizer got %d of 60 streams", got)
	}
}

func TestPhotoUploadsAreShared(t *testing.T) {
	n := newSharedNode(t, 2000)
	for range 1024 / 4 {
		token := n.register(t, "loud")
		for range 4 {
			n.expect(100, school, token, "POST /v1/hunts/loud/media", withheld)
		}
	}
	n.expect(201, school, n.quiet, "POST /v1/hunts/quiet/media", photo(1))
}

// TestIdleRequestsAreDisplaced fills each pool with an organizer's requests whose bodies never arrive.
func TestIdleRequestsAreDisplaced(t *testing.T) {
	for _, tt := range []struct {
		idle        string
		size        int
		admin, body string
		want        int
	}{
		{"PUT /v1/hunts/loud", 90, "PUT /v1/hunts/quiet", photoHunt("quiet"), 200},
		{"POST /v1/hunts:try", 90, "PUT /v1/hunts/loud", photoHunt("loud"), 200},
		{"POST /v1/hunts/loud/media", 64, "POST /v1/hunts/quiet/media", "a file", 201},
		{"POST /v1/hunts/loud/teams:batch", 90, "POST /v1/hunts/quiet/teams:batch", `{"name":"T"}`, 200},
		{"POST /v1/hunts/loud/state", 90, "GET /v1/cluster", "", 200},
	} {
		t.Run(tt.idle, func(t *testing.T) {
			n := newSharedNode(t, 100, func(c *httpapi.Config) { c.Memory = 512 << 20 })
			var idle []wire
			for range tt.size {
				idle = append(idle, n.expect(100, school, apitest.Organizer, tt.idle, withheld))
			}
			n.expect(tt.want, school, apitest.Admin, tt.admin, tt.body)
			if got := idle[0].status(); got != 503 && got != 0 { // the error is sent only if that is quick
				t.Errorf("the oldest idle request got status %d", got)
			}
			n.expectEnd(idle[0])
		})
	}
}

func TestUnfinishedDraftsAreDisplaced(t *testing.T) {
	const memory = 24 << 20
	size := int(worker.SizesFor(memory).Buffers)
	n := newSharedNode(t, 100, func(c *httpapi.Config) { c.Memory = memory })

	w := dialWire(t, n.addr)
	fmt.Fprintf(w, "POST /v1/hunts HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nContent-Length: %d\r\n\r\n%s",
		apitest.Organizer, 3*size, unbuffered[:2*size])
	w.Flush()
	for deadline := time.Now().Add(time.Minute); n.Handler.(*httpapi.Handler).Reserved() < 2*size; {
		if time.Now().After(deadline) {
			t.Fatal("the draft's bytes are not reserved")
		}
		time.Sleep(time.Millisecond)
	}

	n.expect(200, school, apitest.Admin, "PUT /v1/hunts/quiet", photoHunt("quiet")+strings.Repeat(" ", size/8))
	if got := w.status(); got != 503 && got != 0 { // the error is sent only if that is quick
		t.Errorf("the unfinished draft got status %d", got)
	}
}

// TestSlowBodiesHoldNoSlots checks that requests whose bodies do not arrive leave room for a request of the same token,
// which could not displace them.
func TestSlowBodiesHoldNoSlots(t *testing.T) {
	for _, tt := range []struct {
		request, body string
		want          int
	}{
		{"POST /v1/hunts/loud/media", "a file", 201},
		{"POST /v1/hunts/loud/teams:batch", `{"name":"T"}`, 200},
		{"POST /v1/hunts/loud/teams", `{"name":"T"}`, 201},
	} {
		t.Run(tt.request, func(t *testing.T) {
			n := newSharedNode(t, 200, func(c *httpapi.Config) { c.Limits.Staff = 500 }) // which has 50 turns
			for range 80 {
				n.expect(100, school, apitest.Organizer, tt.request, withheld)
			}
			n.expect(tt.want, school, apitest.Organizer, tt.request, tt.body)
		})
	}
}

func TestUnreadDownloadsAreDisplaced(t *testing.T) {
	for path, token := range map[string]string{
		"/assets/large.js": "",
		"/v1/hunts/loud/media/" + mediaID(unbuffered): apitest.Organizer,
	} {
		n := newSharedNode(t, 20)
		n.must(t, nil, "POST", "/v1/hunts/loud/media", apitest.Organizer, unbuffered)
		slow := n.expect(100, school, n.quiet, "POST /v1/hunts/quiet/media", withheld)
		oldest := n.expect(200, school, token, "GET "+path, "")
		for range 30 {
			n.send(school, token, "GET "+path, "").status()
		}
		n.expect(200, school, "", "GET /assets/large.js", "")
		n.expect(200, school, "", "GET /readyz", "")
		n.expect(200, school, n.quiet, "GET /v1/hunts/quiet/events", "")
		n.expect(200, school, apitest.Admin, "GET /v1/cluster", "")
		n.expectEnd(oldest)
		slow.WriteString((photo(1) + unbuffered)[:1000])
		slow.Flush()
		if got := slow.status(); got != 201 {
			t.Errorf("an upload that began before the downloads of %s: status %d", path, got)
		}
	}
}

// TestDisplacementOverHTTP2 checks that a displaced request ends, and that its connection remains usable.
func TestDisplacementOverHTTP2(t *testing.T) {
	s := newServer(t, func(c *httpapi.Config) { c.MaxEventStreams = 2 })
	red, blue := s.withMaze(t)
	ts := httptest.NewUnstartedServer(s)
	ts.EnableHTTP2 = true
	ts.StartTLS()
	defer ts.Close()
	var bodies []io.Reader
	for _, token := range []string{red, red, blue} {
		req, _ := http.NewRequest("GET", ts.URL+"/v1/hunts/maze/events", nil)
		req.Header.Set("Authorization", "Bearer "+token)
		resp, err := ts.Client().Do(req)
		if err != nil || resp.StatusCode != http.StatusOK {
			t.Fatal(resp, err)
		}
		defer resp.Body.Close()
		bodies = append(bodies, resp.Body)
	}
	io.Copy(io.Discard, bodies[0])
	s.must(t, nil, "POST", "/v1/hunts/maze/notices", apitest.Organizer, `{"text":"`+unbuffered[:1000]+`"}`)
	if _, err := io.CopyN(io.Discard, bodies[1], 1000); err != nil {
		t.Errorf("the team's other stream: %v", err)
	}
}

func TestAssetLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t, func(c *httpapi.Config) {
			c.Limits.Address = 1 // a burst of 600 for pages
			c.Pages = fstest.MapFS{"assets/a.js": {Data: []byte("script")}}
		})
		for range 300 {
			s.do(t, "GET", "/assets/a.js", "", "", "Range", "bytes=0-1").is(t, 206, "one range")
			s.do(t, "GET", "/assets/a.js", "", "", "Range", "bytes=0-1,3-4").is(t, 200, "two ranges")
		}
		s.do(t, "GET", "/assets/a.js", "", "").is(t, 429, "beyond the limit")
		s.do(t, "GET", "/v1/hunts", "", "").is(t, 200, "the API, which has its own limit")
	})
}

// wire is a client connection that does not reconnect.
type wire struct {
	*bufio.ReadWriter
	io.Closer
}

func dialWire(t *testing.T, addr string) wire {
	t.Helper()
	c, err := net.DialTimeout("tcp", addr, 5*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	c.SetDeadline(time.Now().Add(20 * time.Second))
	t.Cleanup(func() { c.Close() })
	return wire{bufio.NewReadWriter(bufio.NewReader(c), bufio.NewWriter(c)), c}
}
