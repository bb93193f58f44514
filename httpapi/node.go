package httpapi

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"cairn/cluster"
	clusteradmin "cairn/cluster/admin"
	"cairn/cluster/auth"
	"cairn/cluster/condition"
	"cairn/cluster/hunt"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
	"cairn/httpapi/rest"
)

// Node adapts a cluster.Node and its game service to Cluster.
type Node struct {
	*cluster.Node
	*auth.Service // that of Node.Auth; it implements Sessions and Tokens
	Hunts         *hunt.Service
}

var _ Cluster = Node{}

// Game implements Cluster.
func (n Node) Game() *hunt.Service { return n.Hunts }

// Authenticate implements Authenticator.
func (n Node) Authenticate(ctx context.Context, token string) (*access.Principal, error) {
	return gamePrincipal(n.Auth().Authenticate(ctx, token))
}

// AuthenticateStale implements Authenticator.
func (n Node) AuthenticateStale(ctx context.Context, token string) (*access.Principal, error) {
	return gamePrincipal(n.Auth().AuthenticateStale(ctx, token))
}

func gamePrincipal(p *auth.Principal, err error) (*access.Principal, error) {
	if err != nil {
		return nil, err
	}
	return &access.Principal{
		Role:    p.Role,
		Hunt:    p.Hunt,
		Expires: p.Expires,
		Token:   p.Token,
		Name:    p.Name,
		Invited: p.Invited,
		Owner:   p.Owner,
		Node:    p.Node,
		KeyHash: p.KeyHash,
	}, nil
}

// Routing implements Operator.
func (n Node) Routing(context.Context) (*rest.Routing, error) {
	version, routes := n.Admin().Routes()
	out := &rest.Routing{Version: version, SlotFunction: fsm.SlotVersion, Partitions: []rest.RoutePartition{}}
	for _, r := range routes {
		out.Partitions = append(out.Partitions, rest.RoutePartition{
			ID: r.ID, Slots: [2]fsm.Slot{r.Range.First, r.Range.Last}, Epoch: r.Epoch, Leader: r.HTTP,
		})
	}
	slices.SortFunc(out.Partitions, func(a, b rest.RoutePartition) int { return cmp.Compare(a.Slots[0], b.Slots[0]) })
	return out, nil
}

// LeaderName implements Leaders.
func (n Node) LeaderName(hunt fsm.HuntRef, team fsm.TeamID) (name string, local bool) {
	return n.Admin().LeaderName(hunt, team)
}

func (n Node) view(ctx context.Context, c Consistency) (*clusteradmin.View, error) {
	if c == Stale {
		return n.Admin().StaleView(ctx)
	}
	return n.Admin().View(ctx)
}

func restLocal(l *clusteradmin.LocalView) *rest.LocalView {
	if l == nil {
		return nil
	}
	return &rest.LocalView{
		Node:       l.Node,
		QuorumLost: l.QuorumLost(),
		Voters:     l.Voters,
		Reachable:  l.Reachable,
		SilenceMS:  l.Silence.Milliseconds(),
	}
}

// Cluster implements Operator.
func (n Node) Cluster(ctx context.Context, c Consistency) (*rest.Cluster, error) {
	v, err := n.view(ctx, c)
	if err != nil {
		return nil, err
	}

	out := &rest.Cluster{
		ID:                v.State.Cluster(),
		FeatureLevel:      uint32(v.State.Level()),
		ControllerLeader:  v.Leader,
		Nodes:             []rest.Node{},
		Partitions:        len(v.Partitions),
		TableVersion:      v.State.TableVersion(),
		Hunts:             v.State.HuntCount(),
		Replicas:          v.State.Replicas(),
		FailureTolerance:  v.FailureTolerance(),
		Local:             restLocal(v.Local),
		LastBackup:        lastBackup(v.State),
		BackupsVerifiedAt: verifiedAt(v.State.Backups()),
		Time:              v.Now,
		LogTime:           show.Time(v.LogTime),
		BusiestHunts:      n.restBusiest(v.Busiest.Hunts),
		BusiestOwners:     n.restBusiest(v.Busiest.Owners),
	}
	for i := range out.BusiestOwners {
		nameOwner(v.State, &out.BusiestOwners[i])
	}

	for _, s := range v.Stores {
		out.Stores = append(out.Stores, restStore(s))
	}
	for _, w := range v.Warnings {
		c := condition.Lookup(w.Code, w.Severity)
		out.Warnings = append(out.Warnings, rest.ClusterWarning{
			Code: w.Code, Message: w.Message, Hunt: w.Hunt, Severity: string(c.Severity), Runbook: c.Runbook(),
		})
	}
	for _, m := range v.Nodes {
		if m.ID == n.ID() {
			out.Version = m.Version
		}
		out.Nodes = append(out.Nodes, restNode(m))
	}
	return out, nil
}

func (n Node) restBusiest(list []clusteradmin.Usage) (out []rest.BusyEntry) {
	for _, u := range list {
		out = append(out, rest.BusyEntry{
			ID: u.ID, Rate: int(math.Round(u.Rate)), Nodes: u.Nodes, MetricLabel: n.MetricLabel(u.ID),
		})
	}
	return out
}

// nameOwner completes an entry whose ID is a catalog.Hunt.Tenant. An owner gets the id that its endpoints take.
func nameOwner(st *controller.State, e *rest.BusyEntry) {
	if id, ok := strings.CutPrefix(e.ID, catalog.OwnerTenant("")); ok {
		owner, _ := st.Owner(id)
		e.ID = id
		e.Name = owner.Name
	} else if id, ok := strings.CutPrefix(e.ID, compiled.OrganizerTenant("")); ok {
		token, _ := st.Token(id)
		e.Name = token.Name
	}
}

func restStore(s clusteradmin.StoreView) rest.ExternalStore {
	out := rest.ExternalStore{Use: s.Use, URL: s.URL, State: "ok"}
	if len(s.Failing) > 0 {
		out.State = "failing"
	} else if !s.Checked {
		out.State = "unknown"
	}
	return out
}

func restNode(m clusteradmin.NodeView) rest.Node {
	out := rest.Node{
		ID:         m.ID,
		Name:       m.Name,
		Address:    m.Address,
		HTTP:       m.HTTP,
		Zone:       m.Zone,
		State:      m.Status,
		Slow:       m.Slow,
		Controller: m.Controller,
		Version:    m.Version,
	}
	if m.AdminState != table.Serving {
		out.AdminState = m.AdminState.String()
	}

	if m.HasHeartbeat {
		out.Disk = &rest.Disk{FreeBytes: m.Free, State: m.Space.String()}
		out.Load = &rest.Load{
			Replicas:   m.Replicas,
			Leading:    m.Leading,
			Rate:       int(math.Round(m.Rate)),
			CPU:        m.CPU,
			QueueDepth: m.Queue,
			QueueWait:  milliseconds(m.Wait),
			AgeMS:      m.Age.Milliseconds(),
		}
	}
	return out
}

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1e3 }

// History implements Operator.
func (n Node) History(ctx context.Context, c Consistency) (*rest.ClusterHistory, error) {
	out := &rest.ClusterHistory{Points: []rest.HistoryPoint{}, Events: []rest.ClusterEvent{}}
	if c == Stale {
		outage, err := n.Admin().Outage(ctx)
		if err != nil {
			return nil, err
		}
		out.Local = restLocal(outage)
	}

	for _, p := range n.Admin().History() {
		out.Points = append(out.Points, rest.HistoryPoint{
			Time:       fsm.TimeOf(p.Second.Start()),
			Guesses:    int(p.Guesses),
			Failed:     int(p.Failed),
			MedianMS:   milliseconds(p.Median),
			P99MS:      milliseconds(p.P99),
			Unreported: p.Unreported,
		})
		for _, e := range p.Events {
			out.Events = append(out.Events, restEvent(e))
		}
	}
	return out, nil
}

func restEvent(e clusteradmin.Event) rest.ClusterEvent {
	out := rest.ClusterEvent{Time: e.Time, Kind: e.Kind, Node: e.Node, From: e.From, Index: e.Index}
	if e.HasPartition() {
		out.Partition = &e.Partition
	}
	if e.HasParent() {
		out.Parent = &e.Parent
	}
	return out
}

// Drain, Undrain, Leave and Remove implement Operator.
func (n Node) Drain(ctx context.Context, act audit.Act, node string) (*rest.Node, error) {
	return n.change(ctx, node, func(id fsm.NodeID) error { return n.Admin().Drain(ctx, act, id, true) })
}

func (n Node) Undrain(ctx context.Context, act audit.Act, node string) (*rest.Node, error) {
	return n.change(ctx, node, func(id fsm.NodeID) error { return n.Admin().Drain(ctx, act, id, false) })
}

func (n Node) Leave(ctx context.Context, act audit.Act, node string) (*rest.Node, error) {
	return n.change(ctx, node, func(id fsm.NodeID) error { return n.Admin().Leave(ctx, act, id) })
}

func (n Node) Remove(ctx context.Context, act audit.Act, node string) (*rest.Node, error) {
	return n.change(ctx, node, func(id fsm.NodeID) error { return n.Admin().Remove(ctx, act, id) })
}

// change applies do to the member that node names, and returns the member's new state.
func (n Node) change(ctx context.Context, node string, do func(fsm.NodeID) error) (*rest.Node, error) {
	m, err := n.Admin().Find(ctx, node)
	if err != nil {
		return nil, err
	}
	if err := do(m.ID); err != nil {
		return nil, err
	}

	v, err := n.Admin().View(ctx)
	if err != nil {
		return nil, appliedButUnread(err)
	}
	for _, changed := range v.Nodes {
		if changed.ID == m.ID {
			return new(restNode(changed)), nil
		}
	}
	return nil, fsm.Errorf(fsm.NotFound, "node %s is no longer a member", m.Name)
}

// appliedButUnread is the error for a change that was applied, but whose result cannot be read. An
// error that implied otherwise would cause a retry.
func appliedButUnread(err error) error {
	return fsm.Errorf(fsm.OutcomeUnknown,
		"the change was applied, but the cluster's new state could not be read (%v)", err)
}

// Transfer implements Operator.
func (n Node) Transfer(ctx context.Context, act audit.Act, p fsm.PartitionID, to string) (*rest.Partition, error) {
	m, err := n.Admin().Find(ctx, to)
	if err != nil {
		return nil, err
	}
	if err := n.Admin().Transfer(ctx, act, p, m.ID); err != nil {
		return nil, err
	}

	v, err := n.Admin().View(ctx)
	if err != nil {
		return nil, appliedButUnread(err)
	}
	return new(restPartition(v.Partitions[p])), nil
}

// Split implements Operator.
func (n Node) Split(ctx context.Context, act audit.Act, p fsm.PartitionID, at fsm.Slot) (*rest.Split, error) {
	lower, upper, err := n.Admin().Split(ctx, act, p, at)
	if err != nil {
		return nil, err
	}
	return &rest.Split{Lower: restPartition(lower), Upper: restPartition(upper)}, nil
}

// Recover implements Operator.
func (n Node) Recover(
	ctx context.Context, act audit.Act, partitions []fsm.PartitionID, accept bool,
) (*rest.Recoveries, error) {
	plan, err := n.Admin().PlanRecovery(ctx, partitions)
	if err == nil && accept && len(partitions) == 0 {
		plan, err = withoutRecreated(plan)
	}
	if err != nil {
		return nil, err
	}

	out := &rest.Recoveries{Done: accept, Recoveries: []rest.Recovery{}}
	out.Hunts, out.MoreHunts = n.Admin().HuntsAtRisk(plan)
	for _, r := range plan {
		rec := rest.Recovery{
			Partition:  r.Partition,
			Survivor:   r.Survivor.Node,
			RecreateOn: r.RecreateOn,
			Last:       r.Last,
			Damaged:    r.Damaged,
			Fenced:     []fsm.NodeID{},
		}
		for _, g := range r.Fenced {
			rec.Fenced = append(rec.Fenced, g.Node)
		}
		slices.Sort(rec.Fenced)
		out.Recoveries = append(out.Recoveries, rec)
	}

	if !accept {
		return out, nil
	}
	return out, n.Admin().Recover(ctx, act, plan)
}

// withoutRecreated removes the partitions that would be recreated empty. Their nodes may still return,
// so they are recovered only when named explicitly. It returns Conflict if no other partition
// remains.
func withoutRecreated(plan []clusteradmin.Recovery) ([]clusteradmin.Recovery, error) {
	var surviving []clusteradmin.Recovery
	var empty []string
	for _, r := range plan {
		if r.RecreateOn == "" {
			surviving = append(surviving, r)
		} else {
			empty = append(empty, strconv.Itoa(int(r.Partition)))
		}
	}

	if len(surviving) == 0 && len(empty) > 0 {
		return nil, fsm.Errorf(fsm.Conflict,
			"no replica of partition %s survives: a partition is recreated empty only if it is named explicitly",
			strings.Join(empty, ", "))
	}
	return surviving, nil
}

// FinalizeUpgrade implements Operator.
func (n Node) FinalizeUpgrade(ctx context.Context, act audit.Act) (*rest.Finalized, error) {
	level, err := n.Upgrades().Finalize(ctx, act)
	return &rest.Finalized{FeatureLevel: uint32(level)}, err
}

// CheckConsistency implements Operator.
func (n Node) CheckConsistency(ctx context.Context, partitions []fsm.PartitionID) (*rest.ConsistencyCheck, error) {
	all, err := n.Admin().CheckConsistency(ctx, partitions)
	if err != nil {
		return nil, err
	}
	return &rest.ConsistencyCheck{Partitions: show.List(all, restPartitionConsistency)}, nil
}

func restPartitionConsistency(c *clusteradmin.Comparison) rest.PartitionConsistency {
	out := rest.PartitionConsistency{ID: c.Partition, Index: c.Index, Agree: c.Agree(), Replicas: []rest.ReplicaHash{}}
	if c.Err != nil {
		out.Detail = c.Err.Error()
	}
	for _, r := range c.Replicas {
		out.Replicas = append(out.Replicas, rest.ReplicaHash(r))
	}
	return out
}

// Partitions implements Operator.
func (n Node) Partitions(ctx context.Context, c Consistency) (*rest.Partitions, error) {
	v, err := n.view(ctx, c)
	if err != nil {
		return nil, err
	}
	out := &rest.Partitions{Partitions: []rest.Partition{}, Local: restLocal(v.Local)}
	for _, p := range v.Partitions {
		out.Partitions = append(out.Partitions, restPartition(p))
	}
	slices.SortFunc(out.Partitions, func(a, b rest.Partition) int { return cmp.Compare(a.Slots[0], b.Slots[0]) })
	return out, nil
}

func restPartition(p clusteradmin.PartitionView) rest.Partition {
	row := rest.Partition{
		ID:        p.ID,
		Slots:     [2]fsm.Slot{p.Range.First, p.Range.Last},
		Epoch:     p.Epoch,
		Leader:    p.Leader,
		Preferred: p.Preferred,
		State:     p.State,
		Replicas:  []rest.ReplicaInfo{},
		Target:    []fsm.NodeID{},
		Teams:     p.Teams,
		Bytes:     p.Bytes,
		Rate:      int(math.Round(p.Rate)),
	}

	for _, m := range p.Members {
		role := "non_voter"
		if m.Voter {
			role = "voter"
		}
		row.Replicas = append(row.Replicas, rest.ReplicaInfo{
			Node: m.Node, Role: role, Applied: m.Applied, CaughtUp: m.CaughtUp,
		})
	}
	for _, t := range p.Target {
		row.Target = append(row.Target, t.Replica.Node)
	}
	return row
}

// Snapshots implements Operator.
func (n Node) Snapshots(ctx context.Context) (*rest.Snapshots, error) {
	list, err := n.Admin().Snapshots(ctx)
	if err != nil {
		return nil, err
	}
	return &rest.Snapshots{Snapshots: show.List(list, restSnapshot)}, nil
}

func restSnapshot(s *table.Snapshot) rest.Snapshot {
	return rest.Snapshot{
		Partition: s.Partition, Node: s.Replica.Node, Index: s.Index, Term: s.Term, Size: s.Size, Taken: s.Taken,
	}
}

// Live and Ready implement Health.
func (n Node) Live() []rest.Check  { return restChecks(n.Node.Live()) }
func (n Node) Ready() []rest.Check { return restChecks(n.Node.Ready()) }

func restChecks(list []cluster.Check) []rest.Check {
	return show.List(list, func(c *cluster.Check) rest.Check { return rest.Check(*c) })
}
