package upgrade

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/internal/clock"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
	"cairn/fsm/feature"
	"cairn/store"
)

const current, next = feature.Latest, feature.Latest + 1

// rig is a controller whose members announce any level, and the service of its leader.
type rig struct {
	*controller.Machine
	t       *testing.T
	service *Service
	mu      sync.Mutex // serializes Apply

	silent  atomic.Bool // member b does not respond
	stamped atomic.Int32
	skew    atomic.Int64 // of the wall clock
}

func (r *rig) ReadIndex(context.Context) error { return nil }

func (r *rig) Propose(_ context.Context, cmd controller.Command) (controller.Result, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	res, _ := r.Apply(controller.Encode(cmd)) // the level may be beyond this build
	if res.Err != nil {
		r.t.Errorf("%T: %v", cmd, res.Err)
	}
	return res, nil
}

func member(id fsm.NodeID, level feature.Level) table.Member {
	return table.Member{ID: id, Name: string(id), Address: "host:1", Level: level}
}

func (r *rig) announce(id fsm.NodeID, level feature.Level) {
	r.Propose(r.t.Context(), &controller.AddMember{Now: 1, Member: member(id, level), Token: "join"})
}

// lead runs the leader's loop for d, and checks the level afterwards.
func (r *rig) lead(d time.Duration, want feature.Level, when string) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), d)
	defer cancel()
	r.service.Run(ctx)
	if got := r.State().Level(); got != want {
		r.t.Fatalf("%s: the level is %d, want %d", when, got, want)
	}
}

// run tests a cluster at the current level whose only member, a, has been upgraded to the next.
func run(t *testing.T, test func(*rig)) {
	dir, err := store.Open(t.TempDir(), store.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	synctest.Test(t, func(t *testing.T) {
		r := &rig{Machine: controller.New(), t: t}
		r.service = &Service{self: "a", conf: Config{
			Controller: r, Dir: dir, Log: slog.New(slog.DiscardHandler),
			Leads:  func() bool { return true },
			Backup: func(context.Context) (string, error) { return "somewhere", nil },
			Clock:  clock.New(func() time.Time { return time.Now().Add(time.Duration(r.skew.Load())) }, 0),
		}}
		r.service.call = func(_ context.Context, to fsm.NodeID, req levelRequest) error {
			if to == "b" && r.silent.Load() {
				return errors.New("no response")
			}
			if req.Stamp {
				r.stamped.Add(1)
			}
			return nil
		}
		r.Propose(t.Context(), &controller.Bootstrap{
			Cluster: "c", Now: 1, Member: member("a", current), Partitions: 1,
			Settings: table.Settings{NodeTimeout: 1, ReassignAfter: 1},
			Tokens:   []catalog.Token{{ID: "join", Role: "join", Hash: [32]byte{1}}},
		})
		r.announce("a", next)
		test(r)
	})
}

func TestFinalizesAfterADay(t *testing.T) {
	run(t, func(r *rig) {
		r.announce("b", current)
		r.lead(25*time.Hour, current, "with an old member")
		r.announce("b", next)
		r.lead(2*time.Hour, current, "two hours after the upgrade")
		r.announce("b", current)
		r.announce("b", next)
		time.AfterFunc(time.Hour, func() { r.skew.Store(int64(1000 * time.Hour)) })
		r.lead(24*time.Hour-time.Second, current, "within a day of a rollback, with a wrong clock")
		r.lead(5*time.Minute, next, "under the next leader")
	})
}

// TestStoppedMember covers a member that announced the new level, and may have been rolled back since.
func TestStoppedMember(t *testing.T) {
	run(t, func(r *rig) {
		r.announce("b", next)
		r.silent.Store(true)
		_, err := r.service.Finalize(r.t.Context(), r.service.ownAct())
		r.lead(25*time.Hour, current, "with a stopped member")
		if fsm.KindOf(err) != fsm.Conflict || r.stamped.Load() != 0 {
			r.t.Fatalf("stamped %d directories: %v", r.stamped.Load(), err)
		}
		r.Propose(r.t.Context(), &table.RemoveMember{Now: 1, Node: "b"})
		r.lead(2*time.Minute, next, "after its removal")
	})
}

func TestStopsBesideOldPeer(t *testing.T) {
	for name, tt := range map[string]struct {
		recorded feature.Level
		response error
		stops    bool
	}{
		"it runs the old build":        {feature.OldestPeer - 1, fsm.Errorf(fsm.Conflict, "rolled back"), true},
		"it is stopped":                {feature.OldestPeer - 1, fsm.Errorf(fsm.Unavailable, "no response"), false},
		"it has yet to announce":       {feature.OldestPeer - 1, nil, false},
		"it runs the previous release": {feature.OldestPeer, fsm.Errorf(fsm.Conflict, "not to be asked"), false},
	} {
		r := &rig{Machine: controller.New(), t: t}
		r.Propose(t.Context(), &controller.Bootstrap{
			Cluster: "c", Now: 1, Member: member("b", tt.recorded), Partitions: 1,
			Settings: table.Settings{NodeTimeout: 1, ReassignAfter: 1},
		})
		s := &Service{conf: Config{Controller: r}}
		s.call = func(context.Context, fsm.NodeID, levelRequest) error { return tt.response }

		if err := s.CheckPeers(t.Context()); (err != nil) != tt.stops {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestCompletesEarlierAttempt(t *testing.T) {
	run(t, func(r *rig) {
		r.announce("b", next)
		if err := r.service.conf.Dir.RaiseStamp(uint32(next), "v2"); err != nil {
			r.t.Fatal(err)
		}
		r.lead(2*time.Minute, next, "with a stamped directory")
	})
}

func TestSingleNode(t *testing.T) {
	run(t, func(r *rig) { r.lead(5*time.Second, next, "after a backup") })
	run(t, func(r *rig) {
		r.service.conf.Backup = func(context.Context) (string, error) { return "", errors.New("the disk is full") }
		r.lead(time.Hour, current, "without a backup")
	})
}
