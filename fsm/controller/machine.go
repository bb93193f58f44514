package controller

import (
	"fmt"
	"sync/atomic"

	"cairn/fsm"
)

// Machine applies the controller's log. One goroutine calls Apply; any number may read the
// published States.
type Machine struct{ state atomic.Pointer[State] }

// New returns a machine with an empty state.
func New() *Machine {
	m := &Machine{}
	m.state.Store(&State{nextReplica: 1, nextHunt: 1})
	return m
}

// State returns the most recently published state.
func (m *Machine) State() *State { return m.state.Load() }

// Apply applies one log entry, with one of these outcomes:
//   - The command changes the state: a new State is published and
//     Result.Changed is set.
//   - The command is a no-op: it succeeds and the State is unchanged.
//   - The command violates a rule or limit: Result.Err is set and the State is
//     unchanged (see PutChunk for the one exception).
//   - The entry cannot be decoded, or raises the feature level above
//     FeatureLevel: Apply returns an error, and the replica must stop to avoid
//     diverging.
//
// Before Bootstrap, all other commands return Unavailable. Apply does not retain entry.
func (m *Machine) Apply(entry []byte) (Result, error) {
	if len(entry) > MaxEntry {
		return reject(fsm.TooLarge, "the command is %d bytes; the limit is %d", len(entry), MaxEntry), nil
	}
	c, err := Decode(entry)
	if err != nil {
		return Result{}, err
	}
	t := &tx{State: *m.state.Load()}
	t.version++
	res := t.apply(c)
	if !res.Changed {
		return res, nil
	}
	if invariants {
		if err := t.check(); err != nil {
			panic(fmt.Sprintf("controller: after %T: %v", c, err))
		}
	}
	m.state.Store(&t.State)
	if t.level > FeatureLevel {
		return res, errLevel(t.level)
	}
	return res, nil
}

func errLevel(level uint32) error {
	return fmt.Errorf("the cluster is at feature level %d, but this build supports only %d: upgrade this node",
		level, FeatureLevel)
}

// tx is the State under construction in one Apply: a private shallow copy of the published State.
// Because the two share their contents, methods of tx must replace what they change and never
// write through a slice or pointer. A rejected tx is discarded, which makes every command atomic.
type tx struct{ State }

// applier is a command that changes state with a type of its own, and has its handler next to it.
type applier interface{ apply(*tx) Result }

func (t *tx) apply(c Command) Result {
	if _, first := Unwrap(c).(*Bootstrap); !first && !t.Bootstrapped() {
		return reject(fsm.Unavailable, "the cluster is not bootstrapped yet: retry later")
	}
	switch c := c.(type) {
	case *Bootstrap:
		return t.bootstrap(c)
	case applier:
		return c.apply(t)
	case *AddMember:
		return t.addMember(c, false)
	case *RemoveMember:
		return t.removeMember(c)
	case *RenewMember:
		return t.renewMember(c)
	case *NodeDown:
		return t.setStates(c.Now, c.Nodes, Down)
	case *NodeUp:
		return t.setStates(c.Now, c.Nodes, Alive)
	case *SetAdminState:
		return t.setAdminState(c)
	case *SetTargets:
		return t.setTargets(c.Changes, nil)
	case *ReuseReplicas:
		return t.reuseReplicas(c)
	case *Recover:
		return t.recover(c)
	case *Recreate:
		return t.recreate(c)
	case *MarkRecreated:
		return t.markRecreated(c)
	case *Resume:
		return t.resume(c)
	case *MarkBootstrapped:
		return t.markBootstrapped(c)
	case *PutChunk:
		return t.putChunk(c)
	case *CreateHunt:
		return t.createHunt(c)
	case *PutHunt:
		return t.putHunt(c)
	case *SetHuntState:
		return t.setHuntState(c)
	case *SetFreeze:
		return t.setFreeze(c)
	case *DeleteHunt:
		return t.deleteHunt(c)
	case *ForgetDeleted:
		return t.forgetDeleted(c)
	case *AddNotice:
		return t.addNotice(c)
	case *AddWebhook:
		return t.addWebhook(c)
	case *RemoveWebhook:
		return t.removeWebhook(c)
	case *SetWebhookProgress:
		return t.setWebhookProgress(c)
	case *CreateToken:
		return t.createToken(c)
	case *RevokeToken:
		return t.revokeToken(c)
	case *RegisterSnapshots:
		return t.registerSnapshots(c)
	case *SetFeatureLevel:
		return t.setFeatureLevel(c)
	}
	panic(fmt.Sprintf("controller: no handler for %T", c))
}

// reject returns the result of a command that violates a rule.
func reject(k fsm.Kind, format string, args ...any) Result {
	return Result{Err: fsm.Errorf(k, format, args...)}
}

// rejected returns a result with err, which must not be nil.
func rejected(err *fsm.Error) Result { return Result{Err: err} }

// replica allocates the next replica incarnation.
func (t *tx) replica() uint64 {
	n := t.nextReplica
	t.nextReplica++
	return n
}
