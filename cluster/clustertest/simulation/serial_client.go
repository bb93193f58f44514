package simulation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"time"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/archive"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/media"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// serialClient is the only client of its hunts, and calls the game service of a node directly. It retries each request
// until the result is definite. The order of its requests is therefore known, and a simple model can predict the state
// of its hunts. A failure ends the client's goroutine.
type serialClient struct {
	cluster *Cluster
	rng     *rand.Rand
	retries int
	failed  time.Time         // when the latest attempt without a definite result ended
	sent    []serialRequest   // the requests that had an idempotency key
	checks  map[string]func() // by name, the latest expectation; see expect
}

type (
	sessionCall = func(context.Context, *gameSession) error
	sessionRead = func(context.Context, *gameSession) (any, error)
)

type serialRequest struct {
	what string
	as   access.Request
	call sessionCall
}

func asOrganizer(huntID fsm.HuntID, team fsm.TeamID) access.Request {
	who := &access.Principal{Role: access.RoleOrganizer, Token: "boss"}
	return access.Request{Who: who, Level: permission.Organize, Hunt: huntID, Team: team, Fresh: true}
}

func asAdmin(huntID fsm.HuntID) access.Request {
	who := &access.Principal{Role: access.RoleAdmin}
	return access.Request{Who: who, Level: permission.Admin, Hunt: huntID, Fresh: true}
}

func isKind(err error, kinds ...fsm.Kind) bool {
	return err != nil && slices.Contains(kinds, fsm.KindOf(err))
}

func onlyErr[T any](_ T, err error) error { return err }

func (c *serialClient) fatalf(format string, args ...any) {
	c.cluster.t.Errorf(format, args...)
	runtime.Goexit()
}

// send retries a request on random nodes until its result is definite. Half of the attempts time out early.
func (c *serialClient) send(as access.Request, call sessionCall) (err error) {
	for begin := time.Now(); time.Since(begin) < 10*time.Minute; c.retries++ {
		if c.cluster.t.Failed() {
			runtime.Goexit()
		}

		time.Sleep(Span(c.rng, time.Millisecond, 300*time.Millisecond))
		timeout := []time.Duration{Span(c.rng, time.Millisecond, 100*time.Millisecond), 8 * time.Second}[c.rng.IntN(2)]
		ctx, cancel := context.WithTimeout(c.cluster.t.Context(), timeout)

		end := c.cluster.beginWrite()
		err = c.cluster.Call(ctx, c.rng.IntN(c.cluster.Nodes()), func(ctx context.Context, n *Node) error {
			s, err := n.authorize(ctx, as)
			if err != nil {
				return err
			}
			return call(ctx, s)
		})
		end()
		cancel()

		if !errors.Is(err, context.DeadlineExceeded) &&
			!isKind(err, fsm.Unavailable, fsm.OutcomeUnknown, fsm.Overloaded) {
			break
		}
		c.failed = time.Now()
	}
	return err
}

// awaitAbandoned waits until no fault can still be delaying an attempt that the client has given up. It precedes the
// removal of something that leaves no tombstone. For example, a delayed attempt to add a webhook would add the webhook
// again after its removal.
func (c *serialClient) awaitAbandoned() { time.Sleep(time.Until(c.failed.Add(25 * time.Second))) }

// must sends a request until its result is definite, and requires that the result is a success.
func (c *serialClient) must(what string, as access.Request, call sessionCall) {
	if err := c.send(as, call); err != nil {
		c.fatalf("%s/%s: %s: %v (%v)", as.Hunt, as.Team, what, err, fsm.KindOf(err))
	}
}

// rejected requires that a request fails with an error of the given kind.
func (c *serialClient) rejected(what string, as access.Request, kind fsm.Kind, call sessionCall) {
	if err := c.send(as, call); !isKind(err, kind) {
		c.fatalf("%s/%s: %s: got %v, want %v", as.Hunt, as.Team, what, err, kind)
	}
}

// remove is must for a deletion. After a retry it also accepts NotFound, because an earlier attempt may have succeeded.
func (c *serialClient) remove(what string, as access.Request, call sessionCall) {
	before := c.retries
	if err := c.send(as, call); err != nil && (c.retries == before || !isKind(err, fsm.NotFound)) {
		c.fatalf("%s: remove %s: %v", as.Hunt, what, err)
	}
}

// keyed is must for a request with an idempotency key. It keeps the request, so that resend can repeat it.
func (c *serialClient) keyed(
	what string, as access.Request, call func(ctx context.Context, s *gameSession, key string) error,
) {
	key := fmt.Sprint(what, len(c.sent))
	q := serialRequest{key, as, func(ctx context.Context, s *gameSession) error { return call(ctx, s, key) }}
	c.must(q.what, q.as, q.call)
	c.sent = append(c.sent, q)
}

// resend repeats n earlier requests, which must have no effect even if their team was reset or deleted since.
func (c *serialClient) resend(n int) {
	for range min(len(c.sent), n) {
		q := c.sent[c.rng.IntN(len(c.sent))]
		if err := c.send(q.as, q.call); err != nil && !isKind(err, fsm.Conflict, fsm.NotFound, fsm.Unauthenticated) {
			c.fatalf("%s/%s: repeating %s: %v", q.as.Hunt, q.as.Team, q.what, err)
		}
	}
}

// expect requires that read returns a value that prints like want. checkAgain requires the same after the faults,
// unless a later expectation with the same name has replaced this one. To wait for background work, read returns
// errNotYet.
func (c *serialClient) expect(what string, as access.Request, want any, read sessionRead) {
	name := fmt.Sprintf("%s/%s: %s", as.Hunt, as.Team, what)
	wanted := fmt.Sprintf("%+v", want)
	c.checks[name] = func() {
		var got any
		c.must("read "+what, as, func(ctx context.Context, s *gameSession) (err error) {
			got, err = read(ctx, s)
			return err
		})
		if fmt.Sprintf("%+v", got) != wanted {
			c.fatalf("%s is %+v, want %s", name, got, wanted)
		}
	}
	c.checks[name]()
}

// checkAgain repeats some requests, and then checks all expectations.
func (c *serialClient) checkAgain() {
	c.resend(10)
	for _, name := range slices.Sorted(maps.Keys(c.checks)) {
		c.checks[name]()
	}
}

var errNotYet = fsm.Errorf(fsm.Unavailable, "the background work is not done")

// shuffled calls each step once, in random order, and then after.
func (c *serialClient) shuffled(after func(), steps ...func()) {
	for _, i := range c.rng.Perm(len(steps)) {
		steps[i]()
		c.resend(c.rng.IntN(2))
		after()
	}
}

func (c *serialClient) create(document []byte) {
	c.must("create a hunt", asAdmin(""), func(ctx context.Context, s *gameSession) error {
		_, _, err := s.node.CreateHunt(ctx, document)
		return err
	})
}

// edit is must for a request that changes the document, and can conflict with its own earlier attempt.
func (c *serialClient) edit(huntID fsm.HuntID, call sessionCall) {
	c.must("edit", asAdmin(huntID), func(ctx context.Context, s *gameSession) error {
		err := call(ctx, s)
		if isKind(err, fsm.Conflict, fsm.PreconditionFailed) {
			return fsm.Errorf(fsm.Unavailable, "%v", err)
		}
		return err
	})
}

func (c *serialClient) put(huntID fsm.HuntID, document []byte) {
	c.edit(huntID, func(ctx context.Context, s *gameSession) error {
		s.Confirm()
		return onlyErr(s.game.Hunts.Put(ctx, s.Session, s.Version(), document))
	})
}

// register creates a team, and returns a request with its token.
func (c *serialClient) register(huntID fsm.HuntID, id fsm.TeamID) access.Request {
	var who access.Principal
	c.keyed("register", asOrganizer(huntID, ""), func(ctx context.Context, s *gameSession, key string) error {
		t, err := s.game.Teams.Register(ctx, s.Session, teams.Registration{
			NewTeam: teams.NewTeam{ID: id, Name: string(id)}, Key: key,
		})
		if err == nil && who.Role == "" {
			who = access.Principal{Role: access.RoleTeam, Hunt: s.Ref(), Team: id, Generation: t.Generation}
		}
		return err
	})
	return access.Request{Who: &who, Level: permission.Team, Hunt: huntID, Team: id}
}

func (c *serialClient) guess(as access.Request, g input.Guess) {
	as.Level = permission.Play
	c.keyed("submit", as, func(ctx context.Context, s *gameSession, key string) error {
		return onlyErr(s.game.Play.Submit(ctx, s.Session, key, g))
	})
}

func (c *serialClient) upload(as access.Request, content []byte) (b partition.Blob) {
	c.must("upload", as, func(ctx context.Context, s *gameSession) (err error) {
		b, err = s.game.Media.Upload(ctx, s.Session, media.Upload{
			Team: as.Team, Size: -1, Body: bytes.NewReader(content),
		})
		return err
	})
	return b
}

// judge claims, decides and hides the newest photo of a hunt's inbox. Hiding must not change a score.
func (c *serialClient) judge(huntID fsm.HuntID, d game.Decide) {
	var item string
	c.must("list the inbox", asOrganizer(huntID, ""), func(ctx context.Context, s *gameSession) error {
		items, _, err := s.game.Inbox.List(ctx, s.Session, view.ListInbox{Limit: repairSteps}, Default)
		if len(items) > 0 {
			item = items[len(items)-1].ID()
		}
		return err
	})
	c.claim(huntID, item)
	c.decide(huntID, item, d)
	c.keyed("hide", asOrganizer(huntID, ""), func(ctx context.Context, s *gameSession, key string) error {
		return onlyErr(s.game.Inbox.Hide(ctx, s.Session, key, item, false))
	})
}

func (c *serialClient) claim(huntID fsm.HuntID, item string) {
	c.must("claim", asOrganizer(huntID, ""), func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Inbox.Claim(ctx, s.Session, item, game.Claim{}))
	})
}

func (c *serialClient) decide(huntID fsm.HuntID, item string, d game.Decide) {
	c.keyed("decide", asOrganizer(huntID, ""), func(ctx context.Context, s *gameSession, key string) error {
		return onlyErr(s.game.Inbox.Decide(ctx, s.Session, key, item, d))
	})
}

// copyHunt exports a hunt with its results, and imports it under another id.
func (c *serialClient) copyHunt(from, to fsm.HuntID) archive.Contents {
	var zip bytes.Buffer
	c.must("export", asOrganizer(from, ""), func(ctx context.Context, s *gameSession) error {
		zip.Reset()
		return s.game.Archives.Export(ctx, s.Session, &zip, archive.WithResults)
	})

	var contents archive.Contents
	creator := asOrganizer("", "")
	creator.Level = permission.Create
	c.must("import "+string(to), creator, func(ctx context.Context, s *gameSession) error {
		file, err := s.game.Workers.NewFile(ctx, archive.MaxSize, nil)
		if err != nil {
			return err
		}
		defer file.Close()
		if _, err := file.Write(zip.Bytes()); err != nil {
			return err
		}
		a, err := s.game.Archives.Open(ctx, s.Session, file, archive.Parts{Hunt: true, ID: to, Results: true})
		if err != nil {
			return err
		}
		defer a.Close()
		contents = a.Contents

		if _, err := s.game.Archives.CreateHunt(ctx, s.Session, a); err != nil {
			return err
		}
		return onlyErr(s.game.Archives.ImportResults(ctx, s.Session, a))
	})
	return contents
}
