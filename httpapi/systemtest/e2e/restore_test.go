//go:build full

package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"filippo.io/age"

	"cairn/cluster/clustertest"
	"cairn/cluster/delay"
	"cairn/cluster/hunt/hunttest"
	"cairn/cluster/restore"
	"cairn/fsm"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// startRestored restores a backup, starts its node and joins further nodes. args are the arguments of
// "backup restore", and flags are passed to every node.
func startRestored(t *testing.T, nodes int, args []string, flags ...string) *cluster {
	t.Helper()
	dir := t.TempDir()
	r := runCommand(t, nil, append([]string{"backup", "restore", "--data", filepath.Join(dir, "n1")}, args...)...)
	if r.code != 0 {
		t.Fatalf("restore: %+v", r)
	}
	if !strings.Contains(r.stderr, "tokens and team cards that were revoked") {
		t.Errorf("the restore does not warn that revoked credentials work again: %s", r.stderr)
	}
	return launchIn(t, dir, nodes, flags...)
}

// destroy kills all nodes and deletes their data.
func (c *cluster) destroy() {
	c.KillAll()
	for i := range c.Nodes() {
		if err := os.RemoveAll(c.Data(i)); err != nil {
			c.t.Fatal(err)
		}
	}
}

// noError fails the test on an error, and otherwise returns the value.
func noError[V any](v V, err error) func(*testing.T) V {
	return func(t *testing.T) V {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// ageKey returns an identity file and its public key.
func ageKey(t *testing.T) (path, recipient string) {
	key, path := noError(age.GenerateHybridIdentity())(t), filepath.Join(t.TempDir(), "key.txt")
	if err := os.WriteFile(path, []byte(key.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	return path, key.Recipient().String()
}

const liveHunt fsm.HuntID = "live"

var printedCode = regexp.MustCompile(`[0-9A-Z]{5}-[0-9A-Z]{5}`)

// event is a hunt in progress, with the tokens, codes and photos of its teams and staff.
type event struct {
	teams                   []fsm.TeamID
	tokens                  map[fsm.TeamID]string
	admin, organizer, judge string
	joinCode, printedCode   string
	photos                  [][]byte
	ledger                  *ledger
}

func newEvent(c *cluster) *event {
	t, ctx, cl := c.t, c.t.Context(), c.admin()
	e := &event{admin: c.AdminToken(), ledger: newLedger(liveHunt)}
	e.teams, e.tokens = c.open(quiz(liveHunt, 1).with("clues", []map[string]any{
		{"id": "c1", "answers": []string{right}},
		{"id": "station", "answers": []map[string]any{{"kind": "code"}}},
		{"id": "picture", "answers": []map[string]any{{"kind": "photo"}}},
	}), 12)
	e.organizer = noError(client.Call(ctx, cl, rest.CreateToken, nil,
		rest.NewToken{Role: "organizer", Hunt: liveHunt}))(t).Secret
	e.judge = noError(client.Call(ctx, cl, rest.CreateJudge, rest.HuntPath{Hunt: liveHunt},
		rest.NewHuntToken{Name: "Ada"}))(t).Secret
	e.joinCode = noError(client.Call(ctx, cl, rest.GetTeam, rest.TeamParams{Hunt: liveHunt, Team: "t1"}, nil))(
		t,
	).JoinCode
	hunt, err := client.Call(ctx, cl, rest.GetHunt, rest.HuntPath{Hunt: liveHunt}, nil)
	e.printedCode = printedCode.FindString(string(noError(hunt, err)(t).Document))
	noError(client.Call(ctx, cl, rest.SendNotice, rest.HuntPath{Hunt: liveHunt},
		rest.NewNotice{Text: "Lunch"}, client.WithKey("notice")))(t)
	rng := random(t)
	for _, team := range e.teams { // large enough that a backup blocks until its reader continues
		photo := clustertest.Photo(rng, 2000)
		noError(client.Call(ctx, c.any(e.tokens[team]), rest.UploadMedia,
			rest.UploadMediaParams{Hunt: liveHunt},
			io.NewSectionReader(bytes.NewReader(photo), 0, int64(len(photo)))))(t)
		e.photos = append(e.photos, photo)
	}
	return e
}

// play submits wrong answers for every team until the returned function is called.
func (e *event) play(c *cluster, acked *atomic.Int64) (stop func()) {
	ctx, cancel := context.WithCancel(c.t.Context())
	var players sync.WaitGroup
	for _, team := range e.teams {
		players.Go(func() {
			cl := c.any(e.tokens[team])
			for i := 0; delay.Sleep(ctx, pollEvery); i++ {
				key := fmt.Sprint("k", i)
				if e.ledger.submit(c.t.Context(), cl, team, rest.NewSubmission{Clue: "c1", Answer: key}, key) == nil {
					acked.Add(1)
				}
			}
		})
	}
	return func() { cancel(); players.Wait() }
}

// acknowledged returns a ledger of what has been acknowledged so far. Every later submission may or
// may not be in a backup that begins now, and is added by allowLater.
func (b *ledger) acknowledged() *ledger {
	b.mu.Lock()
	defer b.mu.Unlock()
	before := newLedger(b.hunt)
	for team, keys := range b.acked {
		before.acked[team] = maps.Clone(keys)
	}
	return before
}

func (b *ledger) allowLater(final *ledger) {
	b.unknownOutcome = final.unknownOutcome
	for team, keys := range final.acked {
		for key := range keys {
			set(b.unknownOutcome, team, key, rest.NewSubmission{})
		}
	}
}

// check uses each token, code and photo of the event on a restored cluster. The cluster must have the submissions of
// the ledger before.
func (e *event) check(c *cluster, before *ledger) {
	t, ctx, admin := c.t, c.t.Context(), c.any(e.admin)
	for i := range c.Nodes() {
		before.audit(t, c.at(i, e.organizer), rest.Default)
	}
	for i, team := range e.teams {
		cl := c.any(e.tokens[team])
		for key, first := range before.acked[team] {
			again := noError(client.Call(ctx, cl, rest.SubmitGuess, rest.TeamPath{Hunt: liveHunt, Team: team},
				rest.NewSubmission{Clue: "c1", Answer: key}, client.WithKey(key)))(t)
			if !again.Replayed || !sameResult(first, *again) {
				t.Errorf("the retry of %s yields %s", show(first), show(again))
			}
		}
		var photo bytes.Buffer
		err := cl.DownloadMedia(ctx, liveHunt, clustertest.MediaID(e.photos[i]), &photo)
		if err != nil || !bytes.Equal(photo.Bytes(), e.photos[i]) {
			t.Errorf("the photo of %s: %d bytes, %v", team, photo.Len(), err)
		}
	}
	joined := noError(client.Call(ctx, c.any(""), rest.JoinTeam, rest.HuntPath{Hunt: liveHunt},
		rest.Join{Code: e.joinCode}))(t)
	s := noError(client.Call(ctx, c.any(joined.Token), rest.SubmitGuess,
		rest.TeamPath{Hunt: liveHunt, Team: "t1"},
		rest.NewSubmission{Answer: e.printedCode}, client.WithKey("scan")))(t)
	if s.Verdict != "correct" {
		t.Errorf("the printed code yields %s", show(s))
	}
	noError(client.Call(ctx, c.any(e.judge), rest.ListInbox, rest.InboxParams{Hunt: liveHunt}, nil))(t)
	noError(client.Call(ctx, admin, rest.SendNotice, rest.HuntPath{Hunt: liveHunt},
		rest.NewNotice{Text: "Lunch"}, client.WithKey("notice")))(t)
	notices := noError(client.Call(ctx, admin, rest.ListNotices, rest.HuntPath{Hunt: liveHunt}, nil))(t)
	if len(notices.Notices) != 1 {
		t.Errorf("the notices are %s", show(notices))
	}
	if nodes := noError(client.Call(ctx, admin, rest.ListNodes, rest.Read{}, nil))(t); len(nodes.Nodes) != c.Nodes() {
		t.Errorf("the members are %s", show(nodes))
	}
}

// onFirstWrite is a buffer that calls a function before it accepts anything.
type onFirstWrite struct {
	buffer bytes.Buffer
	do     func()
}

func (w *onFirstWrite) Write(p []byte) (int, error) {
	w.do()
	return w.buffer.Write(p)
}

// TestRestoreAfterTotalLoss takes a backup under load while a leader is killed, deletes all data, and
// restores onto one node and onto several.
func TestRestoreAfterTotalLoss(t *testing.T) {
	parallel(t)
	flags := append(local.NoRateLimits(), "--partitions", "4")
	c := start(t, 3, flags...)
	e := newEvent(c)
	var acked atomic.Int64
	stop := e.play(c, &acked)
	defer stop()
	eventually(t, settleWithin, "the teams play", func() error {
		if n := acked.Load(); n < 200 {
			return fmt.Errorf("%d submissions", n)
		}
		return nil
	})

	// The victim leads a partition. If it also takes part in the backup, the next one is used, which
	// must wait for the election.
	key, recipient := ageKey(t)
	victim := c.leader(liveHunt, "t1")
	archive := &onFirstWrite{do: sync.OnceFunc(func() { c.Kill(victim) })}
	var before *ledger
	eventually(t, settleWithin, "a backup", func() error {
		archive.buffer.Reset()
		before = e.ledger.acknowledged()
		_, err := c.admin().CreateBackup(t.Context(), rest.NewBackup{Recipients: []string{recipient}}, archive)
		t.Logf("backup after %d submissions: %v", acked.Load(), err)
		return err
	})
	stop()
	before.allowLater(e.ledger)
	c.destroy()

	path := filepath.Join(t.TempDir(), "backup.age")
	if err := os.WriteFile(path, archive.buffer.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, nodes := range []int{1, form(3, 5)} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			r := startRestored(t, nodes, []string{path, "--identity", key}, flags...)
			if nodes > 1 { // the others must have received everything
				r.Kill(0)
				eventually(t, 2*electWithin, "a read without the first node", func() error {
					_, err := client.Call(t.Context(), r.admin(), rest.GetStats,
						rest.HuntRead{Hunt: liveHunt, Consistency: rest.Strong}, nil)
					return err
				})
				r.restart(0)
				r.settle()
			}
			e.check(r, before)
		})
	}
}

// TestRestoreCommands runs the offline commands on intact and damaged backups.
func TestRestoreCommands(t *testing.T) {
	parallel(t)
	c := start(t, 1, "--partitions", "2")
	c.open(quiz("quiz", 1), 3)
	photo := clustertest.Photo(random(t), 2)
	noError(client.Call(t.Context(), c.admin(), rest.UploadMedia, rest.UploadMediaParams{Hunt: "quiz"},
		io.NewSectionReader(bytes.NewReader(photo), 0, int64(len(photo)))))(t)
	key, recipient := ageKey(t)
	dir, rng := t.TempDir(), random(t)
	path, data := filepath.Join(dir, "backup"), filepath.Join(dir, "data")
	for _, flags := range [][]string{nil, {"--recipient", recipient}} {
		c.mustCLI(append([]string{"backup", "create", path}, flags...)...)
		for _, command := range []string{"inspect", "verify"} {
			var s restore.Summary
			err := json.Unmarshal([]byte(c.mustCLI("backup", command, path, "--identity", key, "-o", "json")), &s)
			want := []restore.Hunt{{ID: "quiz", State: "open", Teams: 3, Events: 3, Files: 1}}
			if err != nil || !slices.Equal(s.Hunts, want) || s.Encrypted != (flags != nil) {
				t.Errorf("%s: %+v, %v", command, s, err)
			}
		}
		intact := noError(os.ReadFile(path))(t)

		// Each damaged backup costs a process. Package restore rejects hundreds in TestDamagedArchivesAreRejected.
		for i := range form(4, 200) {
			damaged, at := slices.Clone(intact), rng.IntN(len(intact))
			damaged[at] ^= 1 << rng.IntN(8)
			if i%2 == 0 {
				damaged = damaged[:at]
			}
			if err := os.WriteFile(path+".damaged", damaged, 0o600); err != nil {
				t.Fatal(err)
			}
			r := c.cli("backup", "restore", path+".damaged", "--identity", key, "--data", data)
			_, err := os.Stat(data)
			if r.code != 1 || !strings.Contains(r.stderr, "corrupt") || !errors.Is(err, fs.ErrNotExist) {
				t.Fatalf("%d of %d bytes, changed at %d: %+v; the directory: %v", len(damaged), len(intact), at, r, err)
			}
		}
	}
	for want, args := range map[string][]string{
		"--identity":   {"verify", path},
		"regular file": {"restore-hunt", "-", "any"},
		"is not empty": {"restore", path, "--identity", key, "--data", c.Data(0)},
	} {
		if r := c.cli(append([]string{"backup"}, args...)...); r.code == 0 || !strings.Contains(r.stderr, want) {
			t.Errorf("%v: %+v", args, r)
		}
	}
}

// TestRestoredWebhooks solves a clue in a rehearsal and then in a real restore. The receiver must get
// only the second.
func TestRestoredWebhooks(t *testing.T) {
	parallel(t)
	flags := []string{"--partitions", "1", "--webhook-allow", "127.0.0.0/8"}
	c, receiver := start(t, 1, flags...), hunttest.StartWebhookReceiver(t)
	c.open(quiz("hooks", 1), 2)
	receiver.Accept(t,
		noError(client.Call(t.Context(), c.admin(), rest.CreateWebhook, rest.HuntPath{Hunt: "hooks"},
			rest.NewWebhook{URL: receiver.URL}, client.WithKey("k")))(t).Secret)
	path := filepath.Join(t.TempDir(), "backup")
	c.mustCLI("backup", "create", path)

	for i, args := range [][]string{{path}, {path, "--keep-webhooks"}} {
		cl := startRestored(t, 1, args, flags...).admin()
		noError(client.Call(t.Context(), cl, rest.SubmitGuess,
			rest.TeamPath{Hunt: "hooks", Team: fsm.TeamID(fmt.Sprint("t", i+1))},
			rest.NewSubmission{Clue: "c1", Answer: right}, client.WithKey("k")))(t)
		if hooks := noError(client.Call(t.Context(), cl, rest.ListWebhooks,
			rest.HuntPath{Hunt: "hooks"}, nil))(t); len(hooks.Webhooks) != i {
			t.Errorf("%v: %s", args, show(hooks))
		}
	}
	if bodies, _ := receiver.Await(t, 1); len(bodies) != 1 || !strings.Contains(bodies[0], `"team":"t2"`) {
		t.Errorf("received %q", bodies)
	}
}
