//go:build full

package properties

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// simulator is a Node.js process that runs phones. httpapi/web/simulation/main.ts describes its messages.
type simulator struct {
	in  *json.Encoder
	out *json.Decoder
}

const pages = "../../web"

// startSimulator returns the simulator that all tests share. It must be called outside a bubble. Waiting for the
// process does not advance a bubble's time.
func startSimulator(t *testing.T) *simulator {
	if _, err := os.Stat(pages + "/src/offline/generated/engine.wasm"); err != nil {
		t.Skip(`SKIPPED: the player app is not built; run "make web"`)
	}
	s, err := sharedSimulator()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// sharedSimulator starts the Node.js process. That process ends when the test program exits, which closes its input.
var sharedSimulator = sync.OnceValues(func() (*simulator, error) {
	const script = `import('vite').then((v) => v.runnerImport('./simulation/main.ts')).then((r) => r.module.main())`
	cmd := exec.Command("node", "-e", script)
	cmd.Dir = pages
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	return &simulator{json.NewEncoder(in), json.NewDecoder(out)}, cmd.Start()
})

type phoneRequest struct {
	ID                 int
	Phone, Method, URL string
	Headers            map[string]string
	Body               []byte
}

type phoneState struct {
	Busy        bool   // the phone is still running the last command
	Error       string // the error of the last command
	Session     string
	Queued      int
	Resent      int
	AwaitsClue  bool
	Evaluations int
	NextTimer   int64 // in milliseconds
	Outbox      []string
}

// call is a phone's request that the server is working on.
type call struct {
	phoneRequest
	cancel   context.CancelFunc
	response *httptest.ResponseRecorder
	done     chan struct{}
}

// phones are the simulated phones of one world. The keys of the maps are the phones' names.
type phones struct {
	*world
	simulator *simulator
	states    map[string]phoneState
	offline   map[string]bool
	cookies   map[string]string
	calls     []*call
}

// withPhones runs play with a set of phones, which are discarded afterwards.
func (w *world) withPhones(s *simulator, play func(*phones)) {
	p := &phones{world: w, simulator: s, offline: map[string]bool{}, cookies: map[string]string{}}
	defer func() {
		for _, name := range slices.Sorted(maps.Keys(p.states)) {
			w.note("the outbox of %s:\n  %s", name, strings.Join(p.states[name].Outbox, "\n  "))
		}
		for _, c := range p.calls {
			c.cancel()
		}
		synctest.Wait()
	}()
	p.exchange(object{"reset": true})
	play(p)
}

// exchange sends a step, and passes on requests and responses until only long polls are left.
func (p *phones) exchange(step object) {
	for rounds := 0; ; rounds++ {
		if rounds > 1000 {
			p.Fatalf("the phones do not stop sending requests: %+v", p.states)
		}
		responses := p.responses()
		if rounds > 0 && len(responses) == 0 {
			return
		}
		step["now"] = int64(p.now / 1000)
		step["responses"] = responses

		var report struct {
			Requests []phoneRequest
			Canceled []int
			Phones   map[string]phoneState
		}
		if err := p.simulator.in.Encode(step); err != nil {
			p.Fatal(err)
		}
		if err := p.simulator.out.Decode(&report); err != nil {
			p.Fatal(err)
		}

		p.states = report.Phones
		for _, r := range report.Requests {
			p.serve(r)
		}
		for _, c := range p.calls {
			if slices.Contains(report.Canceled, c.ID) {
				c.cancel()
			}
		}
		step = object{}
	}
}

// serve starts a request. Unless the request is a long poll, it is complete when serve returns, so requests have a
// fixed order.
func (p *phones) serve(in phoneRequest) {
	ctx, cancel := context.WithCancel(context.Background())
	r := httptest.NewRequestWithContext(ctx, in.Method, in.URL, bytes.NewReader(in.Body))
	for name, value := range in.Headers {
		r.Header.Set(name, value)
	}
	r.Header.Set("Origin", "http://localhost")
	r.Header.Set("Cookie", p.cookies[in.Phone])

	c := &call{in, cancel, httptest.NewRecorder(), make(chan struct{})}
	p.calls = append(p.calls, c)
	go func() {
		defer close(c.done)
		p.handler.ServeHTTP(c.response, r)
	}()
	if !strings.HasSuffix(r.URL.Path, "/changes") {
		<-c.done
	}
	synctest.Wait()
}

// responses removes the calls that are complete, and returns their responses.
func (p *phones) responses() []object {
	if len(p.calls) > 0 {
		time.Sleep(time.Second) // the server collects changes before it responds to a poll
		synctest.Wait()
	}

	responses := []object{}
	p.calls = slices.DeleteFunc(p.calls, func(c *call) bool {
		select {
		case <-c.done:
		default:
			return false
		}

		c.cancel()
		if cookie, _, set := strings.Cut(c.response.Header().Get("Set-Cookie"), ";"); set {
			p.cookies[c.Phone] = cookie
		}
		headers := object{
			"Content-Type": c.response.Header().Get("Content-Type"),
			"Date":         time.UnixMicro(int64(p.now)).UTC().Format(http.TimeFormat),
		}
		responses = append(responses, object{
			"id": c.ID, "status": c.response.Code, "headers": headers, "body": c.response.Body.Bytes(),
		})
		return true
	})
	return responses
}

// wait lets time pass. A phone's timers fire on the way only if the phone is busy, or has a signal and actions to send.
func (p *phones) wait(until fsm.Time) {
	for p.now < until {
		next := until
		for name, state := range p.states {
			if sending := state.Queued > 0 && !p.offline[name] && !state.AwaitsClue; sending || state.Busy {
				next = min(next, max(fsm.Time(state.NextTimer*1000), p.now+1000))
			}
		}
		p.setTime(next)
		p.exchange(object{})
	}
}

// command has a phone's player do something, and returns the code of the error that the app shows.
func (p *phones) command(phone string, command object) string {
	p.exchange(object{"phone": phone, "command": command})
	for began := p.now; p.states[phone].Busy; {
		if p.now-began > 60_000_000 {
			p.Fatalf("%s does not finish %v", phone, command)
		}
		p.wait(max(fsm.Time(p.states[phone].NextTimer*1000), p.now+1000))
	}

	if strings.HasPrefix(p.states[phone].Error, "unexpected") {
		p.Fatal(p.states[phone].Error)
	}
	return p.states[phone].Error
}

func (p *phones) setSignal(phone string, signal bool) {
	if p.offline[phone] == signal {
		p.note("%s %s has a signal: %v", p.clock(), phone, signal)
		p.offline[phone] = !signal
		p.command(phone, object{"kind": "signal", "signal": signal})
	}
}

func (p *phones) join(phone string, team fsm.TeamID) {
	p.note("%s %s joins %s", p.clock(), phone, team)
	code := read[rest.Team](p.world, teamPath(team)).JoinCode
	if err := p.command(phone, object{"kind": "join", "code": code}); err != "" {
		p.Fatalf("%s cannot join: %s", phone, err)
	}
}

// act makes an action in a phone's app, and returns the code of the error that it shows at once.
func (p *phones) act(phone string, a action) string {
	p.wait(a.at)
	command := object{"kind": a.kind, "clue": a.clue, "hint": a.hint}
	if a.kind == "guess" {
		command["guess"] = a.guess.Guess
	}
	if a.guess.Upload != "" {
		command["file"], command["fileType"] = a.file()
	}

	err := p.command(phone, command)
	p.note("%s %s: %v %s", p.clock(), phone, a, err)
	return err
}

// drain waits until no phone can send anything more.
func (p *phones) drain() {
	for range 60 {
		isSending := func(s phoneState) bool { return s.Queued > 0 && !s.AwaitsClue }
		if !slices.ContainsFunc(slices.Collect(maps.Values(p.states)), isSending) {
			return
		}
		p.wait(p.now + 60_000_000)
	}
	p.Fatalf("the phones have not sent everything after an hour")
}
