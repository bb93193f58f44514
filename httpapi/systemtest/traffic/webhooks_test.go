//go:build full

package traffic

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	standard "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"cairn/cluster"
	"cairn/cluster/condition"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

const city = `{"id": "city", "state": "open", "attempts": {"cooldown": "none"}, "finish_clue": "end", "clues": [
	{"id": "gate", "points": 10, "answers": ["iron", "rust"], "hints": [{"id": "tip", "text": "Fe", "cost": 1}]},
	{"id": "end", "points": 5, "answers": ["iron"]}]}`

const rustIsWrong = `{"clue": "gate", "mark": {"answer": "rust", "right": false}}`

// hookTest is a cluster of three nodes with the hunt city, and a receiver of webhooks.
type hookTest struct {
	*sim
	*hookReceiver
	hook rest.Webhook
	keys int
}

// hookReceiver runs outside the bubble, so a request takes no virtual time. It verifies signatures with the reference
// library of Standard Webhooks.
type hookReceiver struct {
	url string

	mu       sync.Mutex
	verifier *standard.Webhook
	// respond returns the status for an event that was sent at the given second of virtual time. Nil confirms all.
	respond  func(h http.Header, second int64, e rest.WebhookEvent) int
	attempts []int64 // the seconds of all requests
	events   []rest.WebhookEvent
}

func (r *hookReceiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	r.mu.Lock()
	defer r.mu.Unlock()
	w.Header().Set("Connection", "close") // an idle connection would stop the virtual clock
	body, _ := io.ReadAll(req.Body)
	var e rest.WebhookEvent
	if r.verifier.VerifyIgnoringTimestamp(body, req.Header) != nil || json.Unmarshal(body, &e) != nil {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}

	second, _ := strconv.ParseInt(req.Header.Get("Webhook-Timestamp"), 10, 64)
	r.attempts = append(r.attempts, second)
	status := http.StatusOK
	if r.respond != nil {
		status = r.respond(w.Header(), second, e)
	}
	if w.WriteHeader(status); status == http.StatusOK {
		r.events = append(r.events, e)
	}
}

func (r *hookReceiver) setResponse(respond func(http.Header, int64, rest.WebhookEvent) int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.respond = respond
}

func always(status int) func(http.Header, int64, rest.WebhookEvent) int {
	return func(http.Header, int64, rest.WebhookEvent) int { return status }
}

func (r *hookReceiver) received() ([]rest.WebhookEvent, []int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.events), slices.Clone(r.attempts)
}

// withWebhook runs a test with a webhook for all runs of city. events is a JSON list.
func withWebhook(t *testing.T, unloadAfter time.Duration, events string, test func(*testing.T, *hookTest)) {
	receiver := new(hookReceiver)
	server := httptest.NewServer(receiver)
	defer server.Close()
	receiver.url = server.URL

	synctest.Test(t, func(t *testing.T) {
		h := &hookTest{sim: newUnloadingSim(t, 3, unloadAfter), hookReceiver: receiver}
		h.call("POST", "/hunts", city, nil)
		h.addWebhook("city", events)
		time.Sleep(3 * time.Second) // the next maintenance starts the nodes' watch
		test(t, h)
	})
}

func (h *hookTest) addWebhook(hunt, events string) {
	h.call("POST", "/hunts/"+hunt+"/webhooks", `{"url": "`+h.url+`", "all_runs": true, "events": `+events+`}`, &h.hook)
	verifier, err := standard.NewWebhook(h.hook.Secret)
	h.check(err)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.verifier = verifier
}

// call sends a request as the admin, which must succeed, and decodes the response into out unless that is nil.
func (h *hookTest) call(method, path, body string, out any) {
	h.t.Helper()
	req, err := http.NewRequest(method, "http://n00:80/v1"+path, strings.NewReader(body))
	h.check(err)
	h.keys++
	req.Header.Set("Authorization", "Bearer "+h.tokens.AdminToken)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Idempotency-Key", fmt.Sprint("key-", h.keys))
	resp, err := h.http.Do(req)
	h.check(err)
	defer resp.Body.Close()
	response, err := io.ReadAll(resp.Body)
	h.check(err)
	if resp.StatusCode/100 != 2 {
		h.t.Fatalf("%s %s: %d %s", method, path, resp.StatusCode, response)
	}
	if out != nil {
		h.check(json.Unmarshal(response, out))
	}
}

// book creates an open run with the team red, and returns the run's path.
func (h *hookTest) book(id string) string {
	path := "/hunts/" + id
	h.call("POST", "/hunts/city/runs", `{"id": "`+id+`"}`, nil)
	h.call("POST", path+"/state", `{"state": "open"}`, nil)
	h.call("POST", path+"/teams", `{"id": "red", "name": "Red"}`, nil)
	return path
}

func (h *hookTest) solve(hunt, team, clue, answer string) {
	h.call("POST", hunt+"/teams/"+team+"/submissions", `{"clue": "`+clue+`", "answer": "`+answer+`"}`, nil)
}

// await returns the events once there are n, and how long that has taken.
func (h *hookTest) await(n int) ([]rest.WebhookEvent, time.Duration) {
	h.t.Helper()
	for start := time.Now(); ; time.Sleep(10 * time.Millisecond) {
		events, _ := h.received()
		if len(events) == n {
			return events, time.Since(start)
		}
		if len(events) > n || time.Since(start) > 3*time.Minute {
			h.t.Fatalf("received %d events, want %d: %+v", len(events), n, events)
		}
	}
}

// state returns the first webhook of a hunt.
func (h *hookTest) state(hunt string) rest.Webhook {
	var list rest.Webhooks
	h.call("GET", "/hunts/"+hunt+"/webhooks", "", &list)
	return list.Webhooks[0]
}

// warns reports whether the cluster's status has the warning of a failing webhook.
func (h *hookTest) warns() bool {
	var status json.RawMessage
	h.call("GET", "/cluster", "", &status)
	return strings.Contains(string(status), condition.WebhookFailing.Code)
}

func (h *hookTest) changeControllerLeader() {
	old := h.controllerLeader().Meta.Raft()
	for _, n := range h.nodes {
		if next := cluster.InternalsOf(n).Meta.Raft(); next != old {
			h.check(old.TransferTo(next.Replica()))
			break
		}
	}
	time.Sleep(time.Second)
	if old.Leads() {
		h.t.Fatal("the controller has kept its leader")
	}
}

func (h *hookTest) mustUnload() {
	h.t.Helper()
	if !h.awaitUnloaded() {
		h.t.Fatal("a hunt stays in memory")
	}
}

func (h *hookTest) loads() (sum uint64) {
	for _, n := range h.nodes {
		sum += cluster.InternalsOf(n).Replicas.HuntLoads()
	}
	return sum
}

func TestWebhookReportsEveryChange(t *testing.T) {
	withWebhook(t, 0, `["team.changed"]`, func(t *testing.T, h *hookTest) {
		run := h.book("monday")
		red := run + "/teams/red"
		steps := []struct {
			method, path, body string
			score              int64
		}{
			{"POST", red + "/hints", `{"clue": "gate", "hint": "tip"}`, -1},
			{"POST", red + "/submissions", `{"clue": "gate", "answer": "rust"}`, 9},
			{"POST", red + "/adjustments", `{"kind": "points", "value": 3, "reason": "A song"}`, 12},
			{"POST", run + "/rejudge?confirm=true", rustIsWrong, 2},
			{"PATCH", red + "?confirm=true", `{"status": "disqualified"}`, 2},
			{"POST", red + "/reset", ``, 0},
			{"DELETE", red, ``, 0},
		}
		for i, step := range steps {
			time.Sleep(5 * time.Second) // the delivery rests
			h.call(step.method, step.path, step.body, nil)
			events, _ := h.await(i + 1)
			if got := events[i].Data; got.Hunt != "monday" || got.Team != "red" || *got.Score != step.score {
				t.Errorf("step %d: %+v with the score %d, want %d", i, got, *got.Score, step.score)
			}
		}
		time.Sleep(5 * time.Second)
		h.await(len(steps))
	})
}

func TestWebhookWakesForLateChanges(t *testing.T) {
	withWebhook(t, unloadAfter, `["team.changed"]`, func(t *testing.T, h *hookTest) {
		const runs = 12
		for i := range runs {
			run := h.book(fmt.Sprint("run-", i))
			h.solve(run, "red", "gate", "rust")
			h.call("POST", run+"/state?confirm=true", `{"state": "closed"}`, nil)
		}
		h.await(runs)
		h.mustUnload()

		// At rest, neither time nor a new leader reads a run, or writes to the controller.
		version := func() uint64 { return h.controllerLeader().Meta.State().Version() }
		loads, barriers, before := h.loads(), h.barriers(), version()
		time.Sleep(time.Minute)
		if version() != before || h.barriers() != barriers {
			t.Errorf("%d commands and %d reads at rest", version()-before, h.barriers()-barriers)
		}
		h.changeControllerLeader()
		time.Sleep(10 * time.Second)
		if h.loads() != loads {
			t.Errorf("%d hunts were loaded at rest", h.loads()-loads)
		}

		rejudge := func(i int) {
			h.call("POST", fmt.Sprintf("/hunts/run-%d/rejudge?confirm=true", i), rustIsWrong, nil)
		}
		rejudge(0)
		h.await(runs + 1)

		// The other runs change and leave memory while the receiver is down, and then the leader changes.
		h.setResponse(always(http.StatusServiceUnavailable))
		for i := 1; i < runs; i++ {
			rejudge(i)
		}
		time.Sleep(5 * time.Minute)
		h.mustUnload()
		loads = h.loads()
		if time.Sleep(5 * time.Minute); h.loads() != loads {
			t.Errorf("the retries have loaded %d hunts", h.loads()-loads)
		}
		h.changeControllerLeader()
		h.setResponse(nil)

		events, _ := h.await(2 * runs)
		revoked := map[fsm.HuntID]bool{}
		for _, e := range events[runs:] {
			revoked[e.Data.Hunt] = *e.Data.Score == 0
		}
		for i := range runs {
			if !revoked[fsm.HuntID(fmt.Sprint("run-", i))] {
				t.Errorf("run %d has not reported its revocation", i)
			}
		}
		h.mustUnload()
	})
}

func TestWebhookLatency(t *testing.T) {
	withWebhook(t, 0, `["clue.solved"]`, func(t *testing.T, h *hookTest) {
		const runs = 200
		for i := range runs {
			h.book(fmt.Sprint("run-", i))
		}
		time.Sleep(5 * time.Second)

		var waits []time.Duration
		for i := range runs {
			time.Sleep(time.Duration(i*37%100) * time.Millisecond)
			h.solve(fmt.Sprint("/hunts/run-", i), "red", "gate", "iron")
			_, wait := h.await(i + 1)
			waits = append(waits, wait)
		}
		slices.Sort(waits)
		t.Logf("from a solve to its webhook: %v at the median, %v at most", waits[runs/2], waits[runs-1])
		if waits[runs-1] > time.Second {
			t.Errorf("an event took %v of virtual time", waits[runs-1])
		}
	})
}

// The receiver takes five requests in two seconds. Each team's last solve has two events.
func TestWebhookHeedsRetryAfter(t *testing.T) {
	for _, runs := range []int{1, 10} {
		withWebhook(t, 0, `["clue.solved", "team.finished"]`, func(t *testing.T, h *hookTest) {
			var confirmed []int64
			var pausedUntil, pausedAt int64
			h.setResponse(func(header http.Header, second int64, _ rest.WebhookEvent) int {
				if second > pausedAt && second < pausedUntil {
					t.Errorf("a request at %d s, during a pause until %d s", second, pausedUntil)
				}
				if n := len(confirmed); n < 5 || second >= confirmed[n-5]+2 {
					confirmed = append(confirmed, second)
					return http.StatusOK
				}
				pausedAt, pausedUntil = second, second+2
				header.Set("Retry-After", "2")
				return http.StatusTooManyRequests
			})

			for i := range runs {
				h.book(fmt.Sprint("run-", i))
			}
			for i := range 20 {
				run, team := fmt.Sprint("/hunts/run-", i%runs), fmt.Sprint("t", i)
				h.call("POST", run+"/teams", `{"id": "`+team+`", "name": "`+team+`"}`, nil)
				h.solve(run, team, "gate", "iron")
				h.solve(run, team, "end", "iron")
			}

			h.await(40)
			if w := h.state("city"); h.warns() {
				t.Errorf("a receiver that limits the rate causes a warning: %+v", w)
			}
			h.await(60)
			_, attempts := h.received()
			took := attempts[len(attempts)-1] - attempts[0]
			t.Logf("60 events of %d runs took %d s and %d requests", runs, took, len(attempts))
			if took > 25 {
				t.Errorf("60 events took %d s", took)
			}
			time.Sleep(10 * time.Second)
			h.await(60)
		})
	}
}

func TestNextLeaderHeedsRetryAfter(t *testing.T) {
	withWebhook(t, 0, `["clue.solved"]`, func(t *testing.T, h *hookTest) {
		h.setResponse(func(header http.Header, _ int64, _ rest.WebhookEvent) int {
			header.Set("Retry-After", "120")
			return http.StatusServiceUnavailable
		})
		h.solve(h.book("monday"), "red", "gate", "iron")
		time.Sleep(5 * time.Second)
		h.setResponse(nil)
		h.changeControllerLeader()
		if w := h.state("city"); w.RetryAt == nil {
			t.Errorf("the pause is not shown: %+v", w)
		}

		h.await(1)
		if _, attempts := h.received(); len(attempts) != 2 || attempts[1]-attempts[0] != 120 {
			t.Errorf("requests came at %v", attempts)
		}
	})
}

func TestWebhookBackoff(t *testing.T) {
	withWebhook(t, 0, `["clue.solved"]`, func(t *testing.T, h *hookTest) {
		// The first event fails eight times, and the second once.
		requests := 0
		h.setResponse(func(http.Header, int64, rest.WebhookEvent) int {
			if requests++; requests == 9 || requests >= 11 {
				return http.StatusOK
			}
			return http.StatusInternalServerError
		})
		run := h.book("monday")
		h.solve(run, "red", "gate", "iron")
		h.solve(run, "red", "end", "iron")
		if time.Sleep(20 * time.Second); !h.warns() {
			t.Error("a failing receiver causes no warning")
		}

		h.await(2)
		_, attempts := h.received()
		var waits []int64
		for i := range attempts[1:] {
			waits = append(waits, attempts[i+1]-attempts[i])
		}
		nearly := func(got, want int64) bool { return got == want || got == want+1 } // they are whole seconds
		if !slices.EqualFunc(waits, []int64{1, 2, 4, 8, 16, 32, 60, 60, 0, 1}, nearly) {
			t.Errorf("the waits were %v s", waits)
		}
		if time.Sleep(10 * time.Second); h.warns() || h.state("city").Failure != "" {
			t.Errorf("the failure remains: %+v", h.state("city"))
		}

		// An event that is always rejected does not delay another run.
		h.setResponse(func(_ http.Header, _ int64, e rest.WebhookEvent) int {
			return cmp.Or(map[fsm.HuntID]int{"tuesday": http.StatusBadRequest}[e.Data.Hunt], http.StatusOK)
		})
		h.solve(h.book("tuesday"), "red", "gate", "iron")
		time.Sleep(150 * time.Second)
		h.solve(h.book("wednesday"), "red", "gate", "iron")
		if _, wait := h.await(3); wait > time.Second {
			t.Errorf("another run's event has waited for %v", wait)
		}
		if time.Sleep(5 * time.Second); !h.warns() {
			t.Error("the warning has ended although an event is still rejected")
		}
	})
}

func TestWebhookStopsWhenGone(t *testing.T) {
	withWebhook(t, unloadAfter, `["clue.solved"]`, func(t *testing.T, h *hookTest) {
		h.setResponse(always(http.StatusGone))
		h.solve(h.book("monday"), "red", "gate", "iron")
		time.Sleep(5 * time.Second)
		h.changeControllerLeader()
		h.solve(h.book("tuesday"), "red", "gate", "iron")
		time.Sleep(2 * time.Minute)
		h.mustUnload()

		w := h.state("tuesday")
		_, attempts := h.received()
		if len(attempts) != 1 || !w.Stopped || !strings.Contains(w.Failure, "410") || !h.warns() {
			t.Errorf("after %d requests: %+v", len(attempts), w)
		}

		h.setResponse(nil)
		h.call("POST", "/hunts/city/webhooks/"+w.ID+"/takeover", "", nil)
		h.await(2)
		time.Sleep(10 * time.Second)
		if w = h.state("city"); w.Stopped || w.Failure != "" || w.Delivered != 2 || h.warns() {
			t.Errorf("after the takeover: %+v", w)
		}
	})
}

// Only the deletion of a hunt removes events that a webhook has yet to deliver.
func TestWebhookDeliversVoidedEvents(t *testing.T) {
	withWebhook(t, 0, `["clue.solved", "team.changed"]`, func(t *testing.T, h *hookTest) {
		h.setResponse(always(http.StatusServiceUnavailable))
		for _, id := range []string{"reset", "deleted", "gone"} {
			h.solve(h.book(id), "red", "gate", "iron")
		}
		time.Sleep(5 * time.Second)
		h.call("POST", "/hunts/reset/teams/red/reset", "", nil)
		h.call("DELETE", "/hunts/deleted/teams/red", "", nil)
		h.call("DELETE", "/hunts/gone", "", nil)
		time.Sleep(5 * time.Second)

		h.setResponse(nil)
		time.Sleep(2 * time.Minute)
		events, _ := h.await(6)
		var got []string
		for _, e := range events {
			got = append(got, fmt.Sprintf("%s %q %s %s", e.Data.Hunt, e.Data.TeamName, e.Type, e.Data.Change))
		}
		slices.Sort(got)
		want := []string{
			`deleted "" clue.solved `, `deleted "" team.changed deleted`, `deleted "" team.changed submission`,
			`reset "Red" clue.solved `, `reset "Red" team.changed reset`, `reset "Red" team.changed submission`,
		}
		if !slices.Equal(got, want) {
			t.Errorf("received %q", got)
		}
	})
}

func TestWebhookWarningNamesTheSeries(t *testing.T) {
	withWebhook(t, 0, `["clue.solved"]`, func(t *testing.T, h *hookTest) {
		h.setResponse(always(http.StatusGone))
		h.book("monday")
		h.solve(h.book("tuesday"), "red", "gate", "iron")
		h.call("POST", "/hunts/city/state?confirm=true", `{"state": "closed"}`, nil)
		time.Sleep(20 * time.Second)

		var status json.RawMessage
		h.call("GET", "/cluster", "", &status)
		want := "Webhook " + h.hook.ID + " for all runs of series city has been failing"
		if !strings.Contains(string(status), want) || strings.Contains(string(status), `"hunt":"monday"`) {
			t.Errorf("the status is %s", status)
		}
	})
}

func TestFailureOfOwnersWebhookIsNoWarning(t *testing.T) {
	withWebhook(t, 0, `["clue.solved"]`, func(t *testing.T, h *hookTest) {
		var creator rest.TokenCreated
		h.call("POST", "/tokens", `{"role": "creator", "name": "Ada"}`, &creator)
		h.call("PATCH", "/owners/"+creator.Owner, `{"quota": {"webhooks": true}}`, nil)
		h.call("POST", "/hunts/city/transfer", `{"owner": "`+creator.Owner+`"}`, nil)
		admin := h.tokens.AdminToken
		h.tokens.AdminToken = creator.Secret

		h.addWebhook("city", `["clue.solved"]`)
		h.setResponse(always(http.StatusServiceUnavailable))
		h.call("POST", "/hunts/city/teams", `{"id": "red", "name": "Red"}`, nil)
		h.solve("/hunts/city", "red", "gate", "iron")
		time.Sleep(time.Minute)
		if w := h.state("city"); !strings.Contains(w.Failure, "503") {
			t.Errorf("the owner sees %+v", w)
		}
		if h.tokens.AdminToken = admin; h.warns() {
			t.Error("the operator is warned")
		}

		h.setResponse(nil)
		h.await(1)
	})
}
