package hunt

import (
	"context"
	"errors"
	"strings"
	"testing"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/hunttest"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/partition"
)

// loadCounter counts the queries for which a node would load an idle hunt.
type loadCounter struct {
	engine.Hooks
	loads int
}

func (c *loadCounter) Query(ctx context.Context, view engine.ViewFunc, query []byte) ([]byte, error) {
	response, err := c.Hooks.Query(ctx, view, query)
	if errors.Is(err, partition.ErrUnloaded) {
		c.loads++
	}
	return response, err
}

// idleHunt is the hunt "h" with one team. It is unloaded, and its service has never compiled it.
type idleHunt struct {
	*Service
	engine  *hunttest.Engine
	counter *loadCounter
	ref     fsm.HuntRef
}

func newIdleHunt(t *testing.T, settings string) *idleHunt {
	var first *Service
	h := new(idleHunt)
	h.engine = hunttest.NewEngine(func(e engine.Engine) engine.Hooks {
		first = New(e, Config{})
		h.counter = &loadCounter{Hooks: first.Hooks()}
		return h.counter
	})

	ctx := t.Context()
	source := strings.Replace(testHunt, `"public":true`, settings, 1)
	created, _, err := first.Editor.Create(ctx, audit.Act{}, []byte(source))
	if err != nil {
		t.Fatal(err)
	}
	h.ref = created.Ref()
	admin := access.Request{Who: &access.Principal{Role: access.RoleAdmin}, Level: permission.Register, Hunt: "h"}
	session, _ := first.Access.Authorize(ctx, admin)
	if _, err := first.Teams.Register(ctx, session, registration); err != nil {
		t.Fatal(err)
	}

	var file partition.Blob
	replica := h.engine.Replicas()[0]
	replica.View(func(m *partition.Machine) { file, _ = m.StateFile(h.ref) })
	if res, _ := replica.Propose(ctx, partition.Unload(h.ref, file, fsm.Never)); res.Err != nil {
		t.Fatal(res.Err)
	}
	h.Service = New(h.engine, Config{})
	return h
}

var registration = teams.Registration{
	NewTeam:    teams.NewTeam{Name: "Owls"},
	Code:       "wrong",
	Key:        "a key of at least 22 characters",
	Replayable: true,
}

// strangerCalls are the operations that take a hunt's id and a secret instead of a token. Each sends a wrong secret.
var strangerCalls = map[string]func(context.Context, *Service, *access.Session) error{
	"register": func(ctx context.Context, s *Service, session *access.Session) error {
		_, err := s.Teams.Register(ctx, session, registration)
		return err
	},
	"join": func(ctx context.Context, s *Service, session *access.Session) error {
		_, err := s.Teams.Join(ctx, session, 1, "")
		return err
	},
	"look up a code": func(ctx context.Context, s *Service, session *access.Session) error {
		_, err := s.Teams.IsRegistrationCode(ctx, session, "wrong", "")
		return err
	},
	"find a run": func(ctx context.Context, s *Service, session *access.Session) error {
		_, err := s.Teams.FindTeamRun(ctx, session.Ref().ID, "7KQ2-M9XD-40TB")
		return err
	},
	"read a logo": func(ctx context.Context, s *Service, session *access.Session) error {
		_, err := s.Media.FindBrand(ctx, session, strings.Repeat("0", 32))
		return err
	},
}

// outcome is what a stranger can observe of a call: its error, and the round trips that determine its latency.
type outcome struct {
	err                 fsm.Kind
	reads, catalogReads int
}

func (h *idleHunt) callAsStranger(t *testing.T, name string, id fsm.HuntID) outcome {
	session, err := h.Access.Authorize(t.Context(), access.Request{Level: permission.Register, Hunt: id})
	if err != nil {
		t.Fatal(err)
	}
	reads, catalogReads := h.engine.Calls("Read"), h.engine.Calls("ReadIndex")
	err = session.Recheck(t.Context(), strangerCalls[name](t.Context(), h.Service, session))
	return outcome{fsm.KindOf(err), h.engine.Calls("Read") - reads, h.engine.Calls("ReadIndex") - catalogReads}
}

// quarantine fails all reads as another node would, with a copy of the error.
func (h *idleHunt) quarantine() {
	h.engine.Fault = func(op string) error {
		if op == "Read" {
			return new(*partition.ErrQuarantined)
		}
		return nil
	}
}

func TestStrangerLoadsNoPrivateHunt(t *testing.T) {
	for name := range strangerCalls {
		h := newIdleHunt(t, `"public":false`)
		missing := h.callAsStranger(t, name, "missing")

		if idle := h.callAsStranger(t, name, "h"); idle != missing {
			t.Errorf("%s: an idle hunt gives %+v, and a missing hunt %+v", name, idle, missing)
		}
		if compiled := h.Cache.Cached(h.ref) != nil; compiled || h.counter.loads > 0 {
			t.Errorf("%s: the hunt was loaded %d times; compiled: %t", name, h.counter.loads, compiled)
		}

		h.quarantine()
		if stopped := h.callAsStranger(t, name, "h"); stopped != missing {
			t.Errorf("%s: a quarantined hunt gives %+v, and a missing hunt %+v", name, stopped, missing)
		}
	}
}

func TestWrongRegistrationCodeLoadsNoHunt(t *testing.T) {
	h := newIdleHunt(t, `"registration":"open","registration_code":"generate"`)
	if got := h.callAsStranger(t, "register", "h"); got.err != fsm.Forbidden || h.counter.loads > 0 {
		t.Errorf("the registration gives %+v, and has loaded the hunt %d times", got, h.counter.loads)
	}
}

func TestJoinReportsQuarantineOfPublicHunt(t *testing.T) {
	h := newIdleHunt(t, `"public":true`)
	h.quarantine()
	if got := h.callAsStranger(t, "join", "h"); got.err != fsm.Unavailable {
		t.Errorf("joining gives %+v", got)
	}
}
