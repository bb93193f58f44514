// Package hunttest provides an in-memory engine for tests of the game service and of the REST API. The engine runs the
// real state machines of the controller and of one partition, and applies each command at once. It has no logs, peers,
// elections or timeouts. A test injects their effects through the fields of Engine. For example, this makes every
// guess time out:
//
//	e.Fault = func(op string) error {
//		if op == "Submit" {
//			return fsm.Errorf(fsm.OutcomeUnknown, "timed out")
//		}
//		return nil
//	}
package hunttest

import (
	"bytes"
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"hash/crc32"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"cairn/cluster/admission"
	_ "cairn/cluster/admission/admissiontest" // checks what work holds
	"cairn/cluster/engine"
	"cairn/cluster/internal/atrest"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
	"cairn/fsm/feature"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// Start is the time at which the default clock starts.
var Start = fsm.TimeOf(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC))

// staleness is the age that every stale read reports, although its result is current.
const staleness = engine.Staleness(120 * time.Millisecond)

// Engine implements engine.Engine. Its exported fields may be set while no
// request is running.
//
// Calls and Fault identify an operation as "Read", "Scatter", "Aggregate" or "ReadIndex", or by
// the type name of a game or controller command, such as "Submit" or "PutHunt".
type Engine struct {
	// Clock timestamps each partition command. The default advances by one
	// millisecond per command, so that tests are deterministic.
	Clock func() fsm.Time
	// Fault runs before each operation. It may block, and its error fails the operation.
	Fault func(op string) error
	// Before is like Fault for submissions, and receives the command.
	Before func(ctx context.Context, cmd *game.Submit) error
	// OnProposeAll observes each call of ProposeAll, and may block.
	OnProposeAll func(cmds []*partition.Command)
	// Intercept sees each command of Propose first. If it returns a result, the command is not applied.
	Intercept func(cmd *partition.Command) *partition.Result
	// OnRead observes each successful Read and may replace its response.
	OnRead func(c engine.Consistency, resp []byte) []byte
	// Secret is the key of the keyring.
	Secret string

	hooks      engine.Hooks
	turns      *admission.Turns
	confirmed  engine.ConfirmedClock
	controller *controller.Machine
	blobs      sync.Map // content by hash
	documents  sync.Map // likewise

	mu        sync.Mutex
	partition *partition.Machine
	now       fsm.Time
	lagging   *controller.State // see Lag
	calls     map[string]int

	subscribers  subscribers
	changedHunts map[fsm.HuntRef]bool // see TakeChanged
	changed      chan struct{}        // see await
}

// NewEngine returns an engine without hunts. It calls attach as a node would.
func NewEngine(attach func(engine.Engine) engine.Hooks) *Engine {
	return NewEngineAt(feature.Latest, attach)
}

// NewEngineAt is NewEngine with a feature level for the controller. The partition is always at the latest level.
func NewEngineAt(level feature.Level, attach func(engine.Engine) engine.Hooks) *Engine {
	e := &Engine{controller: controller.New(), now: Start, calls: map[string]int{}}
	e.changedHunts = map[fsm.HuntRef]bool{}
	e.turns = admission.NewTurns(2, nil)
	e.Clock = func() fsm.Time { return e.now + 1000 }
	_, err := e.applyController(&controller.Bootstrap{
		Cluster:    "test",
		Now:        Start,
		Member:     table.Member{ID: "n1", Name: "n1", Address: "n1:7400", Level: level},
		Partitions: 1,
		Settings:   table.Settings{NodeTimeout: 1, ReassignAfter: 1},
	})
	if err != nil {
		panic(err)
	}

	e.hooks = attach(e)
	e.partition = partition.New(e.hooks.NewHunt)
	e.apply(partition.Init(0, fsm.Range{Last: fsm.Slots - 1}, 1))
	return e
}

// NewBareEngine returns an engine without a game service, for tests of a single service. It applies commands as they
// are, so a test must install a hunt's rules and match guesses itself. It cannot evaluate queries.
func NewBareEngine() *Engine {
	return NewEngine(func(engine.Engine) engine.Hooks { return bareHooks{} })
}

type bareHooks struct{ engine.Hooks }

func (bareHooks) NewHunt(state []byte) (partition.Hunt, error) { return game.NewHunt(state) }

func (bareHooks) Prepare(
	_ context.Context, _ engine.Replica, cmd *partition.Command, _ engine.Preparation,
) (*partition.Command, error) {
	return cmd, nil
}

// Go implements engine.Engine. This engine never stops.
func (e *Engine) Go(ctx context.Context, hunt fsm.HuntID, task func(context.Context)) {
	go engine.RunTask(ctx, e, hunt, task)
}

// Delegate implements engine.Engine. Unlike a node, it waits for the task, so that a test can check its effect at once.
func (e *Engine) Delegate(ctx context.Context, hunt fsm.HuntID, _ any, task func(context.Context)) {
	engine.Completes(slog.Default(), hunt, func() { engine.RunTask(ctx, e, hunt, task) })
}

// Turns implements engine.Engine.
func (e *Engine) Turns() *admission.Turns { return e.turns }

// SetSecret changes Secret while requests may be running.
func (e *Engine) SetSecret(secret string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.Secret = secret
}

// Calls returns how often an operation has been attempted.
func (e *Engine) Calls(op string) int {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.calls[op]
}

// Begin counts an operation for Calls, and returns the error of Fault or of ctx.
func (e *Engine) Begin(ctx context.Context, op string) error {
	defer admission.Pause(ctx).Resume()
	e.mu.Lock()
	e.calls[op]++
	e.mu.Unlock()
	if e.Fault != nil {
		if err := e.Fault(op); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// Tick sets Now to Clock without a command. The time of the partition's last log entry then lies behind Now, as in a
// hunt in which no team has played for a while.
func (e *Engine) Tick() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.now = e.Clock()
}

// SetBack is Tick for a Clock that has moved backward.
func (e *Engine) SetBack() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.now = e.Clock()
}

// Now returns the time of the last partition command or Tick.
func (e *Engine) Now() fsm.Time {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.now
}

// Lag makes Metadata.State return an earlier state, as on a node whose catalog is behind. The engine catches up at the
// next ReadIndex or controller command.
func (e *Engine) Lag(st *controller.State) {
	e.update(func() { e.lagging = st })
}

// SavePartition returns a function that takes the partition back to its present state, as an unsafe recovery from a
// lagging replica would.
func (e *Engine) SavePartition() (revert func()) {
	var snapshot bytes.Buffer
	e.update(func() { _, _ = e.partition.Freeze().WriteTo(&snapshot) }) // Restore fails for an incomplete snapshot

	return func() {
		m, err := partition.Restore(e.hooks.NewHunt, &snapshot)
		if err != nil {
			panic(err)
		}
		e.update(func() { e.partition = m })
		e.Interrupt(nil)
	}
}

// state returns the controller's state as this node sees it; see Lag. The caller holds e.mu.
func (e *Engine) state() *controller.State { return cmp.Or(e.lagging, e.controller.State()) }

func typeName(cmd any) string { return reflect.TypeOf(cmd).Elem().Name() }

// Propose implements engine.Engine.
func (e *Engine) Propose(ctx context.Context, cmd *partition.Command) (partition.Result, error) {
	defer admission.Pause(ctx).Resume()
	if e.Intercept != nil {
		if res := e.Intercept(cmd); res != nil {
			return *res, errorOf(res)
		}
	}

	// These commands belong to the partition, and game.Decode does not know them.
	switch cmd.Kind {
	case partition.KindAddNotice:
		if err := e.Begin(ctx, "AddNotice"); err != nil {
			return partition.Result{}, err
		}
		return e.lead(ctx, cmd)
	case partition.KindRemoveBlob, partition.KindExpireBlobs, partition.KindSettleAct:
		return e.lead(ctx, cmd)
	}

	decoded, err := game.Decode(cmd)
	if err == nil {
		err = e.Begin(ctx, typeName(decoded))
	}
	if err != nil {
		return partition.Result{}, err
	}
	if s, ok := decoded.(*game.Submit); ok && e.Before != nil {
		if err := e.Before(ctx, s); err != nil {
			return partition.Result{}, err
		}
	}
	return e.lead(ctx, cmd)
}

// ProposeAll implements engine.Engine.
func (e *Engine) ProposeAll(ctx context.Context, cmds []*partition.Command) []partition.Result {
	defer admission.Pause(ctx).Resume()
	if e.OnProposeAll != nil {
		e.OnProposeAll(cmds)
	}
	results := make([]partition.Result, len(cmds))
	for i, cmd := range cmds {
		var err error
		if results[i], err = e.Propose(ctx, cmd); err != nil {
			results[i].Err = fsm.AsError(err)
		}
	}
	return results
}

// Broadcast implements engine.Engine.
func (e *Engine) Broadcast(ctx context.Context, cmd *partition.Command) error {
	defer admission.Pause(ctx).Resume()
	_, err := e.lead(ctx, cmd)
	return err
}

// lead does what a partition's leader does with a command: it prepares the command, applies it, and repeats both if
// the preparation was outdated.
func (e *Engine) lead(ctx context.Context, cmd *partition.Command) (partition.Result, error) {
	moved := false
	for {
		ready, err := e.hooks.Prepare(ctx, replica{e}, cmd, engine.Preparation{
			Lookup: ctx, Turn: ctx, Barrier: func() error { return nil },
		})
		if err != nil {
			return partition.Result{}, err
		}

		res := e.apply(ready)
		if res.Err == partition.ErrMoved && !moved { // the hunt has just spread, and a router would retry
			moved = true
			continue
		}
		if res.Err == nil || res.Err.Kind != fsm.Stale {
			return res, errorOf(&res)
		}

		// The command was prepared under an outdated version of the hunt, so it is prepared again.
		if err := e.Metadata().ReadIndex(ctx); err != nil {
			return partition.Result{}, err
		}
	}
}

// errorOf keeps a nil *fsm.Error from becoming a non-nil error.
func errorOf(res *partition.Result) error {
	if res.Err == nil {
		return nil
	}
	return res.Err
}

func (e *Engine) apply(cmd *partition.Command) partition.Result {
	e.mu.Lock()
	defer e.mu.Unlock()

	e.now = max(e.now, e.Clock())
	cmd.Level = feature.Latest
	var b partition.Batch
	if !b.Add(e.now, cmd) {
		return partition.Result{Err: fsm.Errorf(fsm.TooLarge, "the command is too large")}
	}
	e.partition.SetSubscribers(e.subscribers)
	results, err := e.partition.Apply(b.Bytes())
	if err != nil {
		panic(err)
	}

	for _, s := range e.subscribers {
		s.add(e.partition.Changes())
	}
	for _, c := range e.partition.Changes() {
		e.changedHunts[c.Hunt] = true
	}

	// In a cluster, a small hunt that outgrows its home slot is spread in the background. Here it is spread at once.
	for ref, layout := range e.partition.Layouts() {
		if layout = layout.Final(); !layout.Small && e.controller.State().Layout(ref).Small {
			_, _ = e.controller.Apply(controller.Encode(&catalog.SpreadHunt{Hunt: ref.Incarnation, Layout: layout}))
		}
	}
	e.notify()
	return results[0]
}

func (e *Engine) applyController(cmd controller.Command) (controller.Result, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	defer e.notify()
	e.lagging = nil
	res, err := e.controller.Apply(controller.Encode(cmd))
	if err == nil && res.Err != nil {
		err = res.Err
	}
	return res, err
}

// Read implements engine.Engine.
func (e *Engine) Read(
	ctx context.Context, _ engine.Key, c engine.Consistency, query []byte,
) ([]byte, engine.Staleness, error) {
	defer admission.Pause(ctx).Resume()
	if err := e.Begin(ctx, "Read"); err != nil {
		return nil, 0, err
	}
	resp, age, err := e.read(ctx, c, query)
	if err == nil && e.OnRead != nil {
		resp = e.OnRead(c, resp)
	}
	return resp, age, err
}

// Scatter implements engine.Engine. In a cluster, a split makes Scatter call each again for the new ranges, and each
// must then discard what it has collected so far. This engine always behaves as if the partition had split twice, so
// that every test detects a result that is partial or counted twice.
func (e *Engine) Scatter(
	ctx context.Context, _ fsm.HuntRef, c engine.Consistency, each func(fsm.Range, engine.ReadFunc) error,
) error {
	if err := e.Begin(ctx, "Scatter"); err != nil {
		return err
	}

	// The first call of each fails at its first query, the second call at its second query, and the third succeeds.
	for splitAt := 0; ; splitAt++ {
		queries := 0
		read := func(query []byte) ([]byte, engine.Staleness, error) {
			queries++
			if queries > splitAt && splitAt < 2 {
				return nil, 0, fsm.Errorf(fsm.Moved, "the partition has split")
			}
			return e.read(ctx, c, query)
		}
		err := each(fsm.Range{Last: fsm.Slots - 1}, engine.CountSteps(ctx, read))
		if fsm.KindOf(err) != fsm.Moved {
			return err
		}
	}
}

// Aggregate implements engine.Engine.
func (e *Engine) Aggregate(ctx context.Context, _ fsm.HuntRef, request []byte) ([]byte, error) {
	if err := e.Begin(ctx, "Aggregate"); err != nil {
		return nil, err
	}
	return e.hooks.Aggregate(ctx, request)
}

// Relay implements engine.Engine.
func (e *Engine) Relay(ctx context.Context, hunt fsm.HuntRef, request []byte) ([]byte, error) {
	return e.Aggregate(ctx, hunt, request)
}

func (e *Engine) read(
	ctx context.Context, c engine.Consistency, query []byte,
) (resp []byte, age engine.Staleness, err error) {
	if c == engine.Stale {
		age = staleness
	}
	view := func(f func(*partition.Machine) error) (err error) {
		replica{e}.View(func(m *partition.Machine) { err = f(m) })
		return err
	}
	resp, err = e.hooks.Query(ctx, view, query)
	return resp, age, err
}

// Replicas, Metadata and Keyring implement engine.Engine.
func (e *Engine) Replicas() []engine.Replica { return []engine.Replica{replica{e}} }
func (e *Engine) Metadata() engine.Metadata  { return metadata{e} }
func (e *Engine) Keyring() engine.Keyring    { return keyring{e} }

type replica struct{ e *Engine }

func (replica) ID() fsm.PartitionID { return 0 }
func (replica) Leads() bool         { return true }

func (r replica) View(f func(*partition.Machine)) {
	r.e.mu.Lock()
	defer r.e.mu.Unlock()
	f(r.e.partition)
}

func (r replica) TakeChanged() []fsm.HuntRef {
	r.e.mu.Lock()
	defer r.e.mu.Unlock()
	defer clear(r.e.changedHunts)
	return slices.Collect(maps.Keys(r.e.changedHunts))
}

func (r replica) Propose(_ context.Context, cmd *partition.Command) (partition.Result, error) {
	return r.e.apply(cmd), nil
}

type metadata struct{ e *Engine }

func (metadata) AwaitStartup(context.Context) {}
func (metadata) Leads() bool                  { return true }
func (metadata) Version() string              { return "test" }
func (m metadata) Now() fsm.Time              { return m.e.Now() }

func (m metadata) CheckLevel(_ context.Context, v any) error {
	return feature.Check(v, m.State().Level())
}

func (m metadata) State() *controller.State {
	m.e.mu.Lock()
	defer m.e.mu.Unlock()
	return m.e.state()
}

func (m metadata) ReadIndex(ctx context.Context) error {
	err := m.e.Begin(ctx, "ReadIndex")
	if err == nil {
		m.e.Lag(nil)
	}
	return err
}

func (m metadata) Propose(ctx context.Context, cmd controller.Command) (controller.Result, error) {
	if err := m.e.Begin(ctx, typeName(controller.Unwrap(cmd))); err != nil {
		return controller.Result{}, err
	}
	return m.e.applyController(cmd)
}

type keyring struct{ e *Engine }

const macSize = 16

func (k keyring) mac(message []byte) []byte {
	k.e.mu.Lock()
	defer k.e.mu.Unlock()
	h := hmac.New(sha256.New, []byte(k.e.Secret))
	h.Write(message)
	return h.Sum(nil)[:macSize]
}

func (k keyring) Cipher() *atrest.Cipher { return atrest.New(sha256.Sum256([]byte(k.e.Secret))) }

func (k keyring) Revision() uint64 {
	k.e.mu.Lock()
	defer k.e.mu.Unlock()
	return uint64(crc32.ChecksumIEEE([]byte(k.e.Secret))) + 1
}

func (k keyring) KeyedHash(message []byte) []byte {
	return k.mac(message)
}

func (k keyring) Sign(payload []byte) []byte {
	return append(k.mac(payload), payload...)
}

func (k keyring) Verify(_ context.Context, signed []byte) ([]byte, error) {
	k.e.mu.Lock()
	k.e.calls["Verify"]++
	k.e.mu.Unlock()
	if len(signed) < macSize || !hmac.Equal(signed[:macSize], k.mac(signed[macSize:])) {
		return nil, fsm.Errorf(fsm.Unauthenticated, "invalid signature")
	}
	return signed[macSize:], nil
}

func (m metadata) ConfirmedNow(period time.Duration) fsm.Time {
	return m.e.confirmed.Confirm(m.Now(), period)
}
