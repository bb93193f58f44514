//go:build full

package properties

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/hunt/hunttest/randomhunt"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

// TestCopies plays random hunts, with edits and repairs, while phones of team red keep copies of its state. After each
// step, every copy must equal fresh reads in its phone's language, and a phone whose token was replaced must have
// learned nothing since.
//
// Most of the team's play reaches its phones as deltas, whose patches they share. So the phones differ in all that
// sharing could get wrong: one is slow, one comes and goes, one polls, one reads German, and one belongs to a rival.
func TestCopies(t *testing.T) {
	required := []string{
		"a new clue arrives without a read", "a round advances without a read", "a hint arrives without a read",
		"a skip arrives without a read", "a guess in a dynamic hunt arrives without a read",
		"a clue's notice arrives without a read", "teammates see different texts", "a slow phone falls behind",
		"a phone loses its token", "an edit is applied",
	}

	eachSeed(t, 8, required, func(tr *trial) {
		hunt := tr.Hunt(object{"clues": tr.playableClues()})
		w := tr.newWorld("followed", hunt)
		w.register(w.drawTeams(2))
		for _, c := range w.document.Clues {
			w.organize("POST", "/notices", object{"text": "About " + c.ID, "clue": c.ID})
		}

		f := w.follow()
		defer f.close()
		for range 40 {
			w.setTime(w.now + pick[fsm.Time](tr, 1_013_000, 1_013_000, 7_013_000, 41_017_000))
			f.requireFresh()

			switch n := tr.Rand.IntN(20); {
			case n < 13:
				f.playOnce()
			case n < 15:
				f.playWhileStalled()
			case n == 15:
				f.replaceToken()
			case n == 16:
				f.changeAsStaff()
			case n == 17:
				w.cluster.Interrupt(nil) // as a change of the leader does
				w.act(w.drawAction("red"))
			default:
				hunt = f.edit(hunt)
			}
			f.requireFresh()
		}
	})
}

// playableClues returns clues with a hint and a skip, each of which may be unlocked by a clue before or after it. Teams
// would soon be stuck in a hunt that is all chance.
func (tr *trial) playableClues() (clues []object) {
	order := tr.Rand.Perm(8)
	for _, n := range order {
		clue := object{
			"id":      fmt.Sprint("step-", n),
			"answers": []object{{"value": fmt.Sprint("answer ", n)}},
			"hints":   []object{{"id": "first", "text": object{"en": "Look up.", "de": "Schau hoch."}, "cost": 1}},
			"skip":    object{"cost": 2},
		}
		if n > 1 {
			clue["unlock"] = pick[any](tr, fmt.Sprint("step-", tr.Rand.IntN(n)), object{"at_least": n / 2})
		}
		clues = append(clues, clue)
	}
	return clues
}

// followers are the phones of a world.
type followers struct {
	*world
	server *http.Server
	conns  chan net.Conn

	steady  []*follower // of team red, on sockets; the last reads German
	slow    *follower
	roaming *follower
	polling *follower
	rival   *follower
}

func (f *followers) Accept() (net.Conn, error) {
	if conn, open := <-f.conns; open {
		return conn, nil
	}
	return nil, net.ErrClosed
}
func (f *followers) Close() error   { close(f.conns); return nil }
func (f *followers) Addr() net.Addr { return &net.TCPAddr{} }

// follow serves the world on connections in memory, and connects the phones.
func (w *world) follow() *followers {
	w.runsTimers = true
	f := &followers{world: w, server: pipeline.Server("", w.handler), conns: make(chan net.Conn)}
	go f.server.Serve(f)

	f.steady = []*follower{f.phone("red", "en"), f.phone("red", "en"), f.phone("red", "de")}
	f.slow, f.roaming, f.polling = f.phone("red", "en"), f.phone("red", "de"), f.phone("red", "en")
	f.rival = f.phone("blue", "en")
	f.polling.polls = true
	return f
}

func (f *followers) ofRed() []*follower {
	return append(slices.Clone(f.steady), f.slow, f.roaming, f.polling)
}

func (f *followers) close() {
	for _, p := range append(f.ofRed(), f.rival) {
		p.disconnect()
	}
	f.server.Close()
}

// follower is a phone that keeps a copy of its team's state.
type follower struct {
	team      fsm.TeamID
	language  string
	polls     bool // instead of opening a socket
	transport *http.Transport

	socket *client.Socket
	stop   context.CancelFunc

	mu      sync.Mutex
	state   client.State
	running bool            // it is connected, as far as it knows
	stalled context.Context // unless it is nil, the phone reads nothing until it ends
}

func (f *followers) phone(team fsm.TeamID, language string) *follower {
	dial := func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		f.conns <- far
		return near, nil
	}
	return &follower{team: team, language: language, transport: &http.Transport{DialContext: dial}, stop: func() {}}
}

func (p *follower) RoundTrip(r *http.Request) (*http.Response, error) {
	r.Header.Set("Accept-Language", p.language)
	return p.transport.RoundTrip(r)
}

func (p *follower) copy() (state client.State, running bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state, p.running
}

// connect resumes from the phone's copy with the team's current token, unless the phone is connected.
func (f *followers) connect(p *follower) {
	state, running := p.copy()
	if running {
		return
	}
	p.disconnect()

	c := &client.Client{
		Addrs: []string{"http://node"}, Token: f.teams[p.team].Token, HTTP: &http.Client{Transport: p},
		Timeout: 30 * time.Second,
	}
	params := rest.StateParams{Hunt: "walk", Team: p.team, Version: state.Version}
	ctx, stop := context.WithCancel(f.Context())
	next := func() (*rest.Changes, error) {
		params.Version = state.Version
		return client.Call(ctx, c, rest.AwaitChanges, params, nil)
	}
	if !p.polls {
		socket, err := c.OpenSocket(ctx, params)
		if err != nil {
			f.Fatal(err)
		}
		p.socket = socket
		next = func() (*rest.Changes, error) {
			m, err := socket.Receive(ctx)
			if err != nil {
				return nil, err
			}
			return m.State, nil
		}
	}

	p.stop, p.running = stop, true
	go func() {
		for {
			changes, err := next()
			p.mu.Lock()
			p.running = err == nil
			if err == nil && changes != nil {
				if state = state.Apply(changes); !changes.More {
					p.state = state
				}
			}
			stalled := p.stalled
			p.mu.Unlock()

			if err != nil {
				return
			} else if stalled != nil {
				<-stalled.Done()
			}
		}
	}()
}

func (p *follower) disconnect() {
	p.stop()
	if p.socket != nil {
		p.socket.Close()
	}
	synctest.Wait()
	p.transport.CloseIdleConnections()
}

// settle lets the streams send what is due, while the cluster's time stands still.
func settle(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// playOnce lets team red act, on a socket if it can, and counts what has reached its phones without a read.
func (f *followers) playOnce() {
	a := f.drawAction("red")
	before, _ := f.steady[0].copy()
	reads := f.cluster.Calls("Read")

	if a.kind == "guess" && a.guess.Upload == "" && !f.oneIn(4) {
		_, guess := a.request()
		submit := &rest.Submit{Key: fmt.Sprint("at-", a.at), Guess: json.RawMessage(randomhunt.Encode(guess))}
		f.note("%s %v, on a socket", f.clock(), a)
		if err := pick(f.trial, f.steady...).socket.Send(f.Context(), rest.ClientMessage{Submit: submit}); err != nil {
			f.Fatal(err)
		}
	} else {
		f.act(a)
	}
	settle(100 * time.Millisecond)

	// The long poll that follows each change reads the team once, and any request but a guess checks its token.
	reads++
	if a.kind != "guess" {
		reads++
	}
	after, _ := f.steady[0].copy()
	if _, known := f.outcomes[a.at]; !known && len(after.Timeline) > len(before.Timeline) {
		f.outcomes[a.at] = outcome{} // the guess on the socket has left a record
	}
	if len(after.Timeline) == len(before.Timeline) || f.cluster.Calls("Read") > reads {
		return
	}
	f.count("a "+a.kind+" arrives without a read", true)
	f.count("a guess in a dynamic hunt arrives without a read", after.Hunt.Dynamic)
	f.count("a new clue arrives without a read", len(after.Clues) > len(before.Clues))
	f.count("a clue's notice arrives without a read", len(after.Notices) > len(before.Notices))
	f.count("a round advances without a read", randomhunt.Encode(after.Rounds) != randomhunt.Encode(before.Rounds))
}

// playWhileStalled lets both teams act several times, while one phone does not read.
func (f *followers) playWhileStalled() {
	stalled, resume := context.WithCancel(f.Context())
	defer resume()
	f.slow.mu.Lock()
	f.slow.stalled = stalled
	f.slow.mu.Unlock()

	for range 3 + f.Rand.IntN(8) {
		f.setTime(f.now + fsm.Time(pick(f.trial, 0, 0, 1013, 9_000_017)))
		f.act(f.drawAction(pick[fsm.TeamID](f.trial, "red", "red", "red", "blue")))
	}
	f.requireFresh(f.steady...)
	behind, _ := f.slow.copy()
	ahead, _ := f.steady[0].copy()
	f.count("a slow phone falls behind", len(behind.Timeline)+1 < len(ahead.Timeline))

	resume()
	settle(time.Second)
}

// replaceToken gives team red a new token, with which another phone plays on at once.
func (f *followers) replaceToken() {
	// Streams pause briefly after a change. They thus find the revocation and the next delta together.
	f.organize("POST", "/teams/red/adjustments", object{"kind": "points", "value": 1, "reason": "a bonus"})
	synctest.Wait()
	before, _ := f.steady[0].copy()
	f.teams["red"] = decode[rest.TeamCreated](f.world, f.organize("POST", "/teams/red/token", nil))
	f.act(f.drawAction("red"))
	settle(time.Second)

	for _, p := range append(slices.Clone(f.steady), f.slow, f.polling) {
		if state, running := p.copy(); running || len(state.Timeline) > len(before.Timeline) {
			f.Fatalf("a phone with the old token has %d entries of %d, and is connected: %t",
				len(state.Timeline), len(before.Timeline), running)
		}
	}
	f.count("a phone loses its token", true)
}

// changeAsStaff makes a change that has no delta, and may reach into the team's past.
func (f *followers) changeAsStaff() {
	switch clues := read[rest.Clues](f.world, "/teams/red/clues").Clues; {
	case f.oneIn(3):
		f.judge(byClue)
	case f.oneIn(4):
		f.sendChange(change{method: "POST", path: pick(f.trial, "/freeze", "/reveal"), body: object{}})
	case f.oneIn(6):
		f.sendChange(change{method: "POST", path: "/teams/red/reset"})
	case len(clues) > 0:
		f.repair(pick(f.trial, clues...).ID, new([]rest.Adjustment))
	}
}

// edit makes a random change of an organizer, and returns the hunt afterwards.
func (f *followers) edit(hunt object) object {
	c := f.drawChange(hunt)
	if strings.Contains(c.path, "?") {
		c.path += "&confirm=true"
	} else {
		c.path += "?confirm=true"
	}
	if f.sendChange(c).Code >= http.StatusMultipleChoices || c.method != "PUT" {
		return hunt
	}

	f.count("an edit is applied", true)
	f.readDocument()
	return c.body
}

// requireFresh compares the copies of some phones, or else of all, with fresh reads.
func (f *followers) requireFresh(phones ...*follower) {
	if phones == nil {
		phones = append(slices.Clone(f.steady), f.slow, f.polling, f.rival)
		if f.oneIn(4) {
			phones = append(phones, f.roaming)
		} else if f.oneIn(2) {
			f.roaming.disconnect()
		}
	}
	for _, p := range phones {
		f.connect(p)
	}
	settle(3 * time.Second)
	if read[rest.Hunt](f.world, "").Dynamic { // the solves of other teams may take 11 s
		settle(10 * time.Second)
	}

	fresh := map[string]client.State{}
	for i, p := range phones {
		key := string(p.team) + p.language
		if _, known := fresh[key]; !known {
			fresh[key] = f.readState(p)
		}
		got, _ := p.copy()
		f.requireSameState(fmt.Sprintf("phone %d of %d", i+1, len(phones)), got, fresh[key])
	}

	english, german := randomhunt.Encode(fresh["reden"].Clues), randomhunt.Encode(fresh["redde"].Clues)
	f.count("teammates see different texts", english != german)
}

// readState returns what a phone's copy must equal. The content comes from reads that use no stream. The version is
// that of a new stream, which proves that a patch leaves the same digests as showing all clues does.
func (f *followers) readState(p *follower) (want client.State) {
	get := func(path string, into any) {
		response := f.send("GET", huntPath+path, f.teams[p.team].Token, nil, "Accept-Language", p.language)
		if err := json.Unmarshal(response.Body.Bytes(), into); err != nil || response.Code != http.StatusOK {
			f.Fatalf("GET %s: %d %s", path, response.Code, response.Body)
		}
	}
	var (
		clues    rest.Clues
		notices  rest.Notices
		timeline rest.Timeline
		first    rest.Changes
	)
	get("", &want.Hunt)
	get(teamPath(p.team), &want.Team)
	get(teamPath(p.team)+"/clues", &clues)
	get(teamPath(p.team)+"/timeline?page_size=1000", &timeline)
	get("/notices", &notices)
	get(teamPath(p.team)+"/changes", &first)

	want.Version = first.Version
	want.Team.Clues = nil
	for i := range want.Team.Prizes { // getTeam has only the hunt's first language
		want.Team.Prizes[i].Title = first.Team.Prizes[i].Title
	}
	want.Clues, want.Rounds, want.Offers = clues.Clues, slices.Concat(clues.Rounds), clues.Offers
	want.Intro, want.Ending = clues.Intro, clues.Ending
	want.Notices, want.Timeline = notices.Notices, timeline.Events
	for i := range want.Clues {
		if !want.Hunt.Dynamic {
			want.Clues[i].Solved = 0
		}
	}
	return want
}

// requireSameState shows only the first difference, because a state is long.
func (f *followers) requireSameState(phone string, got, want client.State) {
	gotVersion, wantVersion := got.Version, want.Version
	got.Version, want.Version = "", ""
	if a, b := randomhunt.Encode(got), randomhunt.Encode(want); a != b {
		at := 0
		for at < min(len(a), len(b)) && a[at] == b[at] {
			at++
		}
		at = max(0, at-200)
		f.Fatalf("at %v, %s has\n%.400s\nand fresh reads have\n%.400s", f.clock(), phone, a[at:], b[at:])
	}
	f.requireEqual(fmt.Sprintf("at %v, the version of %s", f.clock(), phone), gotVersion, wantVersion)
}
