//go:build full

package e2e

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// This file has the owners of TestWaitingOwnerStopsNoNeighbor.

const mib, gib = 1 << 20, 1 << 30

// sharedCluster is a cluster whose owners all use one partition, through one node.
type sharedCluster struct {
	*cluster
	node       int // a follower, if there is one
	leaderNode int // of the partition
}

// startForOwners starts nodes that size their turns and pools for two cores and that many bytes of memory.
func startForOwners(t *testing.T, nodes, memory int) *sharedCluster {
	place := local.Place{
		HTTP:    "127.0.0.1:0",
		Cluster: "127.0.0.1:0",
		Env:     []string{"GOMAXPROCS=2", fmt.Sprint("GOMEMLIMIT=", memory)},
	}
	c := launchWith(t, local.Config{
		Binary: binary,
		Dir:    t.TempDir(),
		Nodes:  nodes,
		Flags:  exactly(1),
		Place:  func(int) local.Place { return place },
	})
	leader := c.leader("any", "any")
	return &sharedCluster{cluster: c, node: (leader + 1) % nodes, leaderNode: leader}
}

// owner is a creator with the default quota. Its clients do not retry.
type owner struct {
	c       *sharedCluster
	creator *client.Client
	running sync.WaitGroup // the goroutines of send
}

func (c *sharedCluster) newOwner(name string) *owner {
	t := c.t
	creator := rest.NewToken{Role: "creator", Name: name}
	token := noError(client.Call(t.Context(), c.admin(), rest.CreateToken, nil, creator))(t)
	o := &owner{c: c, creator: c.at(c.node, token.Secret)}
	t.Cleanup(o.running.Wait)
	return o
}

// createHunt creates a hunt with one team, and returns that team and its client.
func (o *owner) createHunt(doc source) (rest.TeamPath, *client.Client) {
	t := o.c.t
	hunt := rest.HuntPath{Hunt: noError(client.Call(t.Context(), o.creator, rest.CreateHunt, nil, doc.json()))(t).ID}
	owls := rest.NewTeam{ID: "owls", Name: "owls"}
	team := noError(client.Call(t.Context(), o.creator, rest.CreateTeam, hunt, owls))(t)
	return rest.TeamPath{Hunt: hunt.Hunt, Team: team.Team.ID}, o.c.at(o.c.node, team.Token)
}

// send calls request n times at once, and does not wait. The context ends with the test.
func (o *owner) send(n int, request func(context.Context)) {
	for range n {
		o.running.Go(func() { request(o.c.t.Context()) })
	}
}

// repeat is send, but repeats each call until the test ends.
func (o *owner) repeat(n int, request func(context.Context)) {
	o.send(n, func(ctx context.Context) {
		for delay.Sleep(ctx, 20*time.Millisecond) {
			request(ctx)
		}
	})
}

// watchGuesses opens an organizer's event stream, which calls shown for each guess until the test ends.
func (o *owner) watchGuesses(hunt fsm.HuntID, shown func()) {
	opened := make(chan error, 2)
	reportOpen := sync.OnceFunc(func() { opened <- nil })

	o.send(1, func(ctx context.Context) {
		opened <- o.creator.StreamEvents(ctx, hunt, "", func(e client.ServerEvent) error {
			reportOpen()
			if e.Type == rest.EventSubmission {
				shown()
			}
			return nil
		})
	})
	failOn(o.c.t, <-opened)
}

// hostileOwner is an owner that delays its own requests with guesses that are slow to match.
type hostileOwner struct {
	*owner
	team      rest.TeamPath  // in a slowQuiz
	colleague *client.Client // an invited organizer of that hunt, with the longest timeout
}

func (c *sharedCluster) newHostileOwner(name string) *hostileOwner {
	t, ctx := c.t, c.t.Context()
	h := &hostileOwner{owner: c.newOwner(name)}
	h.team, _ = h.createHunt(slowQuiz("slow", 1))

	invite := rest.NewInvitation{Name: "colleague", Role: "organizer"}
	hunt := rest.HuntPath{Hunt: h.team.Hunt}
	invitation := noError(client.Call(ctx, h.creator, rest.InviteColleague, hunt, invite))(t)
	accept := rest.Acceptance{Invitation: invitation.Secret, Nonce: rand.Text()}
	token := noError(client.Call(ctx, c.at(c.node, ""), rest.AcceptInvitation, nil, accept))(t)
	h.colleague = c.at(c.node, token.Secret)
	h.colleague.Timeout = time.Minute

	failOn(t, h.guess(ctx)) // a guess that is rejected would delay nothing
	return h
}

// slowQuiz returns a hunt whose clues each have a regular expression near the limit of 5,000 instructions.
func slowQuiz(id fsm.HuntID, n int) source {
	clues := make([]map[string]any, n)
	for i := range clues {
		pattern := fmt.Sprint(`(?:\pL*){1000}(?:\pL*){1000}(?:\pL*){480}`, i)
		clues[i] = map[string]any{
			"id":      fmt.Sprint("c", i+1),
			"answers": []map[string]any{{"kind": "regex", "value": pattern}},
		}
	}
	return quiz(id, 0).with("clues", clues)
}

// slowGuess returns a new wrong guess of 1,000 letters, which a slowQuiz takes about a tenth of a second to match.
func slowGuess() rest.NewSubmission {
	unique := rand.Text()
	return rest.NewSubmission{Clue: "c1", Answer: strings.Repeat("a", 1000-len(unique)) + unique}
}

func (h *hostileOwner) guess(ctx context.Context) error {
	_, err := client.Call(ctx, h.colleague, rest.SubmitGuess, h.team, slowGuess())
	return err
}

// keepTurnBusy keeps eight slow guesses going until the test ends. A request of the colleague then waits for about half
// a second whenever it needs a turn.
func (h *hostileOwner) keepTurnBusy() { h.repeat(8, func(ctx context.Context) { _ = h.guess(ctx) }) }

// stall is 300 slow guesses of a colleague, which lack only their bodies. The node waits 15 s for those.
type stall struct {
	c       *sharedCluster
	guesses []*pendingPost
}

func (h *hostileOwner) prepareStall() stall {
	guesses := make([]*pendingPost, 300)
	for i := range guesses {
		guesses[i] = h.beginPost(h.colleague, rest.SubmitGuess.URL(h.team), slowGuess())
	}
	return stall{h.c, guesses}
}

// catch starts the stall. The requests that send begins or continues get one turn, in which they can acquire something.
// Their next turn, and that of any later request of the colleague, follows the guesses, which take 15 s or more.
func (s stall) catch(send func()) {
	// The first guesses keep the turn busy until the requests are queued. No response shows when that is, because each
	// guess needs another turn after all others. But the nodes' CPU time shows how much has been matched.
	const first, untilQueued, untilMatched = 6, 50 * time.Millisecond, 2 * time.Second
	for _, guess := range s.guesses[:first] {
		guess.sendBody()
	}
	s.c.awaitCPUTime(untilQueued)
	send()
	s.c.awaitCPUTime(untilQueued)

	for _, guess := range s.guesses[first:] {
		guess.sendBody()
	}
	s.c.awaitCPUTime(untilMatched)
}

// awaitCPUTime blocks until the nodes together have computed for that much longer, or for at most a minute.
func (c *sharedCluster) awaitCPUTime(d time.Duration) {
	used := func() (seconds float64) {
		for _, pid := range c.PIDs() {
			seconds += noError(noError(procfs.NewProc(pid))(c.t).Stat())(c.t).CPUTime()
		}
		return seconds
	}
	deadline := time.Now().Add(time.Minute)
	for until := used() + d.Seconds(); used() < until && time.Now().Before(deadline); {
		time.Sleep(5 * time.Millisecond)
	}
}

// rawRequest is a request whose client decides when to send the body, and how much of the response to read.
type rawRequest struct {
	net.Conn
	t *testing.T
}

// begin sends the head of a request. The connection is closed when the test ends.
func (h *hostileOwner) begin(cl *client.Client, method, path string, headers ...string) rawRequest {
	t := h.c.t
	host := strings.TrimPrefix(cl.Addrs[0], "http://")
	conn := noError(new(net.Dialer).DialContext(t.Context(), "tcp", host))(t)
	t.Cleanup(func() { conn.Close() })
	failOn(t, conn.SetDeadline(time.Now().Add(2*time.Minute)))

	headers = append(headers, "Host: "+host, "Authorization: Bearer "+cl.Token)
	noError(fmt.Fprintf(conn, "%s %s HTTP/1.1\r\n%s\r\n\r\n", method, path, strings.Join(headers, "\r\n")))(t)
	return rawRequest{conn, t}
}

// announce begins a POST with a body of size bytes. It returns once the request has been authorized, has had its first
// turn, and waits for the body.
func (h *hostileOwner) announce(cl *client.Client, path string, size int) rawRequest {
	r := h.begin(cl, http.MethodPost, path,
		"Content-Type: application/json",
		fmt.Sprint("Content-Length: ", size),
		"Expect: 100-continue",
		"Cairn-Timeout: 60s",
		"Idempotency-Key: "+rand.Text(),
	)
	r.awaitStatus(http.StatusContinue)
	return r
}

// readStatus returns the status of the next response, and reads at most 4 KiB of it.
func (r rawRequest) readStatus() (int, error) {
	response, err := http.ReadResponse(bufio.NewReader(r), nil) //nolint:bodyclose // closing would read the body
	if err != nil {
		return 0, err
	}
	return response.StatusCode, nil
}

func (r rawRequest) awaitStatus(want int) {
	r.t.Helper()
	if got, err := r.readStatus(); got != want {
		r.t.Fatalf("a request of the hostile owner has the status %d, want %d; error: %v", got, want, err)
	}
}

// pendingPost is a request whose body has been announced, but not sent.
type pendingPost struct {
	rawRequest
	body []byte
}

func (h *hostileOwner) beginPost(cl *client.Client, path string, in any) *pendingPost {
	body := noError(json.Marshal(in))(h.c.t)
	return &pendingPost{h.announce(cl, path, len(body)), body}
}

func (p *pendingPost) sendBody() {
	if _, err := p.Write(p.body); err != nil {
		p.t.Error(err)
	}
}

// neighbor is an honest owner, with a public hunt that has open registration and one team.
type neighbor struct {
	*owner
	document source
	team     rest.TeamPath
	player   *client.Client
	rounds   int
}

// step is one or more requests of a neighbor.
type step func(context.Context) error

// neighborRounds is how often a neighbor sends each of its requests.
const neighborRounds = 10

func (c *sharedCluster) newNeighbor() *neighbor {
	n := &neighbor{owner: c.newOwner("neighbor"), document: quiz("neighbor", 1).with("registration", "open")}
	n.team, n.player = n.createHunt(n.document)
	n.document = n.document.with("id", n.team.Hunt) // it has got a suffix
	return n
}

// mustBeServed plays neighborRounds rounds, or until one fails.
func (n *neighbor) mustBeServed(further ...step) {
	for i := 0; i < neighborRounds && !n.c.t.Failed(); i++ {
		n.playRound(further...)
	}
}

// playRound guesses, sends the further requests, reads and saves. Each request must succeed.
func (n *neighbor) playRound(further ...step) {
	t := n.c.t
	n.rounds++
	requests := slices.Concat([]step{n.guess}, further, []step{n.read, n.save})
	for _, send := range requests {
		if err := send(t.Context()); err != nil {
			t.Errorf("the neighbor's round %d: %v", n.rounds, err)
		}
	}
	delay.Sleep(t.Context(), 200*time.Millisecond)
}

func (n *neighbor) guess(ctx context.Context) error {
	guess := rest.NewSubmission{Clue: "c1", Answer: fmt.Sprint("guess ", n.rounds)}
	_, err := client.Call(ctx, n.player, rest.SubmitGuess, n.team, guess)
	return described("guess", err)
}

func (n *neighbor) read(ctx context.Context) error {
	clues := rest.CluesParams{Hunt: n.team.Hunt, Team: n.team.Team}
	_, cluesErr := client.Call(ctx, n.player, rest.ListClues, clues, nil)
	_, teamsErr := client.Call(ctx, n.creator, rest.ListTeams, rest.TeamsParams{Hunt: n.team.Hunt}, nil)
	return errors.Join(described("read the clues", cluesErr), described("list the teams", teamsErr))
}

func (n *neighbor) save(ctx context.Context) error {
	hunt := rest.HuntPath{Hunt: n.team.Hunt}
	var etag string
	if _, err := client.Call(ctx, n.creator, rest.GetHunt, hunt, nil, client.SaveETag(&etag)); err != nil {
		return described("read the hunt", err)
	}

	edited := n.document.with("title", fmt.Sprint("Version ", n.rounds))
	_, err := client.Call(ctx, n.creator, rest.ReplaceHunt, hunt, edited.json(), client.IfMatch(etag))
	return described("save the hunt", err)
}

// described adds what was attempted to an error, unless that is nil.
func described(what string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", what, err)
}
