package offline_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/hunttest"
	"cairn/cluster/hunt/media"
	"cairn/cluster/hunt/offline"
	"cairn/cluster/hunt/offline/seal"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
)

// derivationTime is the virtual duration of a key derivation.
const derivationTime = 40 * time.Millisecond

// cluster is several nodes of two CPUs, which share one engine.
type cluster struct {
	*hunttest.Engine
	t           *testing.T
	nodes       []*hunt.Service
	aggregator  int
	derivations atomic.Int64
}

// withCluster runs a test in virtual time.
func withCluster(t *testing.T, nodes int, test func(*testing.T, *cluster)) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t}
		c.Engine = hunttest.NewEngine(func(e engine.Engine) engine.Hooks { return hunt.New(e, hunt.Config{}).Hooks() })
		for range nodes {
			node := hunt.New(c, hunt.Config{})
			node.Offline.SetDerive(c.derive)
			c.nodes = append(c.nodes, node)
		}
		test(t, c)
	})
}

func (c *cluster) derive(code string, salt []byte) seal.Key {
	c.derivations.Add(1)
	time.Sleep(derivationTime)
	return sha256.Sum256(append([]byte(code), salt...))
}

func (c *cluster) Aggregate(ctx context.Context, _ fsm.HuntRef, request []byte) ([]byte, error) {
	return c.nodes[c.aggregator].Hooks().Aggregate(ctx, request)
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// session returns a session of the hunt's organizer.
func (c *cluster) session(node int, id fsm.HuntID) *access.Session {
	who := &access.Principal{Role: access.RoleOrganizer, Token: "token", Hunt: fsm.HuntRef{ID: id}}
	request := access.Request{Who: who, Level: permission.Team, Hunt: id, Team: "red"}
	return must(c.nodes[node].Access.Authorize(c.t.Context(), request))
}

// cover is the media id of the picture in a trail's description.
var cover = strings.Repeat("c", 64)

// trail returns a hunt with a riddle, and clues that have ten codes each.
func trail(id fsm.HuntID, prompt string, codes int) []byte {
	clues := fmt.Appendf(nil, `{"id": "riddle", "prompt": %q, "answers": ["oak"]}`, prompt)
	for i := range codes / 10 {
		clues = fmt.Appendf(clues, `, {"id": "c%d", "answers": [%s]}`, i, strings.Repeat(`,{"kind": "code"}`, 10)[1:])
	}
	return fmt.Appendf(nil, `{"id": %q, "offline": "sealed", "description": "![](media:%s)", "clues": [%s]}`,
		id, cover, clues)
}

func (c *cluster) create(id fsm.HuntID, prompt string, codes int) {
	if _, _, err := c.nodes[0].Editor.Create(c.t.Context(), audit.Act{}, trail(id, prompt, codes)); err != nil {
		c.t.Fatal(err)
	}
	red := teams.Registration{NewTeam: teams.NewTeam{ID: "red", Name: "Red"}, Key: "key"}
	must(c.nodes[0].Teams.Register(c.t.Context(), c.session(0, id), red))
}

func (c *cluster) edit(id fsm.HuntID, prompt string, codes int) {
	session := c.session(0, id)
	must(c.nodes[0].Hunts.Put(c.t.Context(), session, session.Version(), trail(id, prompt, codes)))
}

func (c *cluster) tryPack(node int, id fsm.HuntID) (*offline.Pack, error) {
	return c.nodes[node].Offline.Pack(c.t.Context(), c.session(node, id), func(string) bool { return false })
}

// pack retries as a phone does.
func (c *cluster) pack(node int, id fsm.HuntID) *offline.Pack {
	for attempt := 0; ; attempt++ {
		p, err := c.tryPack(node, id)
		if fsm.KindOf(err) != fsm.Overloaded || attempt == 1000 {
			return must(p, err)
		}
		time.Sleep(time.Second)
	}
}

func TestEachCodeIsDerivedOnce(t *testing.T) {
	withCluster(t, 50, func(t *testing.T, c *cluster) {
		fetch := func(when string, nodes int, want int64) {
			packs := make([]*offline.Pack, 2*nodes)
			var phones sync.WaitGroup
			for i := range packs {
				phones.Go(func() { packs[i] = c.pack(i%nodes, "trail") })
			}
			phones.Wait()
			for _, p := range packs {
				if p.ID != packs[0].ID || !bytes.Equal(p.Data, packs[0].Data) {
					t.Fatalf("%s: the nodes return different packs", when)
				}
			}
			if got := c.derivations.Swap(0); got != want {
				t.Errorf("%s: %d derivations, want %d", when, got, want)
			}
		}
		c.create("trail", "Which tree?", 20)
		fetch("at first", 25, 20)
		c.aggregator = 7
		fetch("on more nodes, with another aggregator", 50, 0)
		c.edit("trail", "Which old tree?", 20)
		fetch("after an edit", 50, 0)
		c.edit("trail", "Which old tree?", 30)
		fetch("with more codes", 50, 10)
	})
}

func TestManyCodesDoNotDelayOtherHunts(t *testing.T) {
	withCluster(t, 1, func(t *testing.T, c *cluster) {
		c.create("large", "", 2000)
		c.create("small", "", 10)
		began := time.Now()
		var phones sync.WaitGroup
		for range 5 {
			phones.Go(func() { c.pack(0, "large") })
		}
		time.Sleep(1000 * derivationTime)
		before := c.derivations.Load()
		c.pack(0, "small")
		if n := c.derivations.Load() - before; n > 25 {
			t.Errorf("a hunt with 10 codes waited for %d derivations", n)
		}
		phones.Wait()
		if n := c.derivations.Load(); n != 2010 {
			t.Errorf("%d derivations; retries should continue the work", n)
		}
		if cpus := float64(2010*derivationTime) / float64(time.Since(began)); cpus < 0.8 || cpus > 1.05 {
			t.Errorf("derivations took %.2f of 2 CPUs, want one", cpus)
		}
	})
}

func TestKeysAreDerivedBeforeAPhoneAsks(t *testing.T) {
	withCluster(t, 1, func(t *testing.T, c *cluster) {
		wantDerivations := func(when string, want int64) {
			if got := c.derivations.Swap(0); got != want {
				t.Errorf("%s: %d derivations, want %d", when, got, want)
			}
		}
		for _, step := range []struct {
			change func(fsm.HuntID, string, int)
			codes  int
			want   int64
		}{{c.create, 500, 500}, {c.edit, 510, 10}} {
			step.change("trail", "", step.codes)
			c.nodes[0].Offline.Maintain(t.Context())
			wantDerivations("in the background", step.want)

			must(c.tryPack(0, "trail"))
			c.nodes[0].Offline.Maintain(t.Context())
			wantDerivations("for the pack, and in the next round", 0)
		}
	})
}

func TestClosedHuntIsNotPrepared(t *testing.T) {
	withCluster(t, 1, func(t *testing.T, c *cluster) {
		c.create("trail", "", 10)
		must(c.Metadata().Propose(t.Context(), &catalog.SetHuntState{Now: c.Now(), Hunt: "trail", State: "closed"}))
		c.nodes[0].Offline.Maintain(t.Context())
		if n := c.derivations.Load(); n != 0 {
			t.Errorf("%d derivations", n)
		}
	})
}

func TestPhoneWithItsPackNeedsNoKeysAfterARestart(t *testing.T) {
	withCluster(t, 2, func(t *testing.T, c *cluster) {
		c.create("trail", "", 20)
		stored := c.pack(0, "trail")
		c.derivations.Store(0)

		const restarted = 1
		c.aggregator = restarted
		has := func(id string) bool { return id == stored.ID }
		pack := must(c.nodes[restarted].Offline.Pack(t.Context(), c.session(restarted, "trail"), has))
		checkpoint := must(c.nodes[restarted].Offline.Checkpoint(t.Context(), c.session(restarted, "trail")))
		if n := c.derivations.Load(); n != 0 || pack.ID != stored.ID || checkpoint.Pack != stored.ID {
			t.Errorf("after %d derivations the ids are %s and %s, want %s", n, pack.ID, checkpoint.Pack, stored.ID)
		}
	})
}

func TestTooManyCodes(t *testing.T) {
	withCluster(t, 1, func(t *testing.T, c *cluster) {
		c.create("huge", "", offline.MaxCodes+10)
		if _, err := c.tryPack(0, "huge"); fsm.KindOf(err) != fsm.TooLarge || c.derivations.Load() != 0 {
			t.Errorf("%v after %d derivations", err, c.derivations.Load())
		}
	})
}

func (c *cluster) upload(id fsm.HuntID, file []byte) {
	upload := media.Upload{Size: int64(len(file)), Body: bytes.NewReader(file)}
	must(c.nodes[0].Media.Upload(c.t.Context(), c.session(0, id), upload))
}

func link(file []byte) string { return fmt.Sprintf("[file](media:%x)", sha256.Sum256(file)) }

func TestLateUploadReplacesThePack(t *testing.T) {
	withCluster(t, 1, func(t *testing.T, c *cluster) {
		file := []byte("a song")
		c.create("trail", link(file), 0)
		before := c.pack(0, "trail")
		c.upload("trail", file)
		time.Sleep(time.Second)
		after := c.pack(0, "trail")
		if len(before.Files) != 0 || len(after.Files) != 1 || before.ID == after.ID {
			t.Errorf("pack %s has %d files, and %s has %d", before.ID, len(before.Files), after.ID, len(after.Files))
		}
	})
}
