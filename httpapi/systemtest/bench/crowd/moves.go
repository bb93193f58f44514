package crowd

import (
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// open sends the first requests of the page, unless it is open already (firstRequests.ts).
func (p *Phone) open(more ...request) error {
	if p.opened {
		return nil
	}
	p.opened = true
	noSession := []int{http.StatusUnauthorized, http.StatusNotFound}
	first := []request{{path: p.whoamiPath(), expected: noSession}, {path: p.huntPath(), expected: noSession}}
	return p.callAll(append(first, more...)...)
}

func (p *Phone) whoamiPath() string { return "/v1/whoami?hunt=" + string(p.team.hunt) }

// findRun returns the request by which the app asks whether the player is after another run of the hunt (runs.tsx).
func (p *Phone) findRun(field, code string) request {
	notACode := []int{http.StatusBadRequest} // the app sends whatever was typed
	return request{path: p.huntPath() + "/runs:find", body: fmt.Sprintf(`{%q:%q}`, field, code), expected: notACode}
}

// lookUp sends a code that was scanned or typed, without signing in (forms.tsx).
func (p *Phone) lookUp(code string) error {
	err := p.callAll(request{path: p.huntPath() + "/join", body: fmt.Sprintf(`{"code":%q,"dry_run":true}`, code)})
	if rejection, ok := errors.AsType[*problem](err); ok && rejection.Status == http.StatusNotFound {
		return errors.Join(err, p.call(p.findRun("join_code", code)))
	}
	return err
}

// Join opens the link of a team's card, and returns once the phone has a socket.
func (p *Phone) Join(code string) error {
	if err := p.open(); err != nil {
		return err
	}
	if err := p.lookUp(code); err != nil {
		return err
	}
	return p.signIn(code)
}

// Register opens the hunt's page, types its registration code, creates a team, and joins it. It may be repeated after
// a wrong code.
func (p *Phone) Register(name, code string) error {
	if err := p.open(p.findRun("station_code", "")); err != nil {
		return err
	}
	if err := p.lookUp(code); err != nil {
		return err
	}

	var created struct {
		Team struct {
			JoinCode string `json:"join_code"`
		} `json:"team"`
		Joined *joined `json:"joined"`
	}
	err := p.callAll(request{
		path:     p.huntPath() + "/teams",
		body:     fmt.Sprintf(`{"name":%q,"registration_code":%q,"check_name":true}`, name, code),
		key:      rand.Text(),
		header:   http.Header{rest.StateHeader: {"true"}, rest.JoinHeader: {"player=" + url.QueryEscape(p.name)}},
		response: &created,
	})
	switch {
	case err != nil:
		return err
	case created.Joined == nil:
		return p.signIn(created.Team.JoinCode)
	}
	return p.enter(created.Joined)
}

// joined has the fields of a rest.Joined that a phone needs.
type joined struct {
	Team struct {
		ID fsm.TeamID `json:"id"`
	} `json:"team"`
	State *changes `json:"state"`
}

// signIn returns once the phone has a socket (game.ts).
func (p *Phone) signIn(code string) error {
	var j joined
	err := p.callAll(request{
		path:     p.huntPath() + "/join",
		body:     fmt.Sprintf(`{"code":%q,"player":%q}`, code, p.name),
		header:   http.Header{rest.StateHeader: {"true"}},
		response: &j,
	})
	if err != nil {
		return err
	}
	return p.enter(&j)
}

// enter takes the state from the response to a join, and returns once the phone has a socket (game.ts, store.ts).
func (p *Phone) enter(j *joined) error {
	if p.team.id == "" { // a phone of NewPhone
		p.team.id = j.Team.ID
	}
	if j.State != nil {
		p.apply(j.State)
	} else if err := p.callAll(request{path: p.whoamiPath()}); err != nil {
		return err
	}

	p.crowd.running.Go(p.follow)
	if !until(p.crowd.ctx, waitLimit, func() bool { return p.liveAt.Load() != nil }) {
		return fmt.Errorf("a phone of team %s got no socket", p.team.id)
	}
	return nil
}

// Verdict has the fields of a rest.Submission that a phone needs.
type Verdict struct {
	Verdict string `json:"verdict"`
	Score   int64  `json:"score"`
}

// Guess submits an answer, and returns its verdict.
func (p *Phone) Guess(clue fsm.ClueID, answer string) (Verdict, error) {
	g := &guess{by: p, clue: clue, answer: answer, due: time.Now()}
	p.crowd.register(g)
	return p.submit(g)
}

// SendPhoto uploads a photo, submits it for a clue, and loads it to show it (outbox.ts).
func (p *Phone) SendPhoto(clue fsm.ClueID, jpeg []byte) (Verdict, error) {
	g := &guess{by: p, clue: clue, due: time.Now()}
	p.crowd.register(g)
	var upload struct {
		ID string `json:"id"`
	}
	query := url.Values{"team": {string(p.team.id)}, "claimed_at": {g.due.UTC().Format(time.RFC3339)}}
	path := p.huntPath() + "/media?" + query.Encode()
	err := p.callAll(request{path: path, body: string(jpeg), contentType: "image/jpeg", response: &upload})
	if err != nil {
		return Verdict{}, err
	}

	g.media = upload.ID
	verdict, err := p.submit(g)
	if err != nil {
		return verdict, err
	}
	return verdict, p.callAll(request{path: p.huntPath() + "/media/" + upload.ID})
}

// submit sends a guess until it has a verdict: on the socket or, without one, in a request (outbox.ts).
func (p *Phone) submit(g *guess) (v Verdict, _ error) {
	p.outbox.Lock()
	defer p.outbox.Unlock()
	key := rand.Text()

	attempts := 0
	err := retry(p.crowd.ctx, func() error {
		p.awaitSocket()
		attempts++
		body := g.body(attempts > 1 || time.Since(g.due) >= waited)
		if s := p.socket.Load(); s != nil {
			return p.count(s.submit(p.crowd.ctx, key, body, &v), "no response")
		}
		return p.call(request{path: p.teamPath() + "/submissions", body: body, key: key, response: &v})
	})
	if err != nil {
		return v, err
	}

	g.judgedAt.Store(new(time.Now()))
	g.phase.record(&g.phase.verdicts, g.due)
	if p.crowd.OnVerdict != nil {
		p.crowd.OnVerdict(time.Since(g.due))
	}
	return v, nil
}

// body returns the guess as a rest.NewSubmission. A guess that was delayed claims the time when it was due.
func (g *guess) body(delayed bool) string {
	fields := fmt.Sprintf(`"answer":%q`, g.answer)
	if g.media != "" {
		fields = fmt.Sprintf(`"media":%q`, g.media)
	}
	if delayed {
		fields += fmt.Sprintf(`,"claimed_at":%q`, g.due.Format(time.RFC3339))
	}
	return fmt.Sprintf(`{"clue":%q,%s,"player":%q}`, g.clue, fields, g.by.name)
}

// TakeHint takes a hint of a clue.
func (p *Phone) TakeHint(clue fsm.ClueID, hint string) error {
	return p.move("hints", fmt.Sprintf(`{"clue":%q,"hint":%q,"player":%q}`, clue, hint, p.name))
}

// Skip gives up a clue.
func (p *Phone) Skip(clue fsm.ClueID) error {
	return p.move("skips", fmt.Sprintf(`{"clue":%q,"player":%q}`, clue, p.name))
}

// move sends a request of the team after the phone's earlier guesses. Only guesses can go on the socket (game.ts).
func (p *Phone) move(route, body string) error {
	p.outbox.Lock()
	defer p.outbox.Unlock()
	return p.callAll(request{path: p.teamPath() + "/" + route, body: body, key: rand.Text()})
}

// ShowLeaderboard watches the leaderboard from now on, and returns at once. It must be called only once.
func (p *Phone) ShowLeaderboard() { p.showLeaderboard(0) }

// showLeaderboard is ShowLeaderboard with a delay before the first read of the graph.
func (p *Phone) showLeaderboard(graphAfter time.Duration) {
	p.watches.Store(true)
	if s := p.socket.Load(); s != nil {
		s.watch(p.crowd.ctx)
	}
	p.crowd.running.Go(func() {
		if delay.Sleep(p.crowd.ctx, graphAfter) {
			p.followGraph()
		}
	})
}

// followGraph reads the leaderboard's graph when the first rows change (standings.ts, query.ts).
func (p *Phone) followGraph() {
	ctx := p.crowd.ctx
	history := request{path: fmt.Sprintf("%s/leaderboard/history?top=%d&view=public", p.huntPath(), historyRows)}
	for announced := false; ; {
		err := p.call(history)
		if !delay.Sleep(ctx, historySpacing) {
			return
		}

		wait := historyInterval
		if err != nil {
			wait = retryAfter(err) + backoff(0)
		} else if announced {
			wait = time.Millisecond // nodes cache for a second, so that read may have missed the change
		}
		select {
		case <-p.topChanged:
			announced = true
		case <-time.After(wait):
			announced = false
		case <-ctx.Done():
			return
		}

		if ended := p.liveUntil.Load(); ended != nil && !delay.Sleep(ctx, time.Until(ended.Add(reconnectTime))) {
			return
		}
	}
}
