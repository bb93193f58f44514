package httpapi

import (
	"context"
	"net/url"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/httpapi/rest"
)

var operatorRoutes = []route{
	bind(rest.GetRouting, getRouting),
	bind(rest.ListSnapshots, listSnapshots),
	bind(rest.GetCluster, getCluster),
	bind(rest.GetClusterHistory, getClusterHistory),
	bind(rest.ListNodes, listNodes),
	bind(rest.ListPartitions, listPartitions),
	bind(rest.DrainNode, drainNode),
	bind(rest.UndrainNode, undrainNode),
	bind(rest.DecommissionNode, decommissionNode),
	bind(rest.RemoveNode, removeNode),
	bind(rest.SplitPartition, splitPartition),
	bind(rest.TransferLeadership, transferLeadership),
	bind(rest.RecoverPartitions, recoverPartitions),
	bind(rest.CheckConsistency, checkConsistency),
	bind(rest.FinalizeUpgrade, finalizeUpgrade),
}

// Operator inspects and operates the cluster.
type Operator interface {
	Routing(ctx context.Context) (*rest.Routing, error)
	// Cluster and Partitions need the controller's leader, unless c is Stale: then they fall
	// back to this node's own view, and set Local.
	Cluster(ctx context.Context, c Consistency) (*rest.Cluster, error)
	Partitions(ctx context.Context, c Consistency) (*rest.Partitions, error)
	// History returns this node's copy of the cluster's last minutes. If c is Stale and the controller's leader is
	// out of reach, it sets Local.
	History(ctx context.Context, c Consistency) (*rest.ClusterHistory, error)
	Snapshots(ctx context.Context) (*rest.Snapshots, error)
	// Drain, Undrain, Leave and Remove set the admin state of a node, named by its id, a prefix of
	// its id or its name. They return the node immediately; the change proceeds in the background.
	Drain(ctx context.Context, act audit.Act, node string) (*rest.Node, error)
	Undrain(ctx context.Context, act audit.Act, node string) (*rest.Node, error)
	Leave(ctx context.Context, act audit.Act, node string) (*rest.Node, error)
	Remove(ctx context.Context, act audit.Act, node string) (*rest.Node, error)
	// Transfer transfers a partition's leadership to a voter and waits until it leads.
	Transfer(ctx context.Context, act audit.Act, p fsm.PartitionID, to string) (*rest.Partition, error)
	// Split moves the slots from at upward into a new partition. It is idempotent.
	Split(ctx context.Context, act audit.Act, p fsm.PartitionID, at fsm.Slot) (*rest.Split, error)
	// Recover performs unsafe recovery of the named partitions without a quorum, or of all of
	// them: each continues from a surviving replica, or is recreated empty. Unless accept is set,
	// it only returns the plan.
	Recover(ctx context.Context, act audit.Act, partitions []fsm.PartitionID, accept bool) (*rest.Recoveries, error)
	// FinalizeUpgrade raises the feature level to what all members support.
	FinalizeUpgrade(ctx context.Context, act audit.Act) (*rest.Finalized, error)
	// CheckConsistency compares the replicas of the named partitions, or of all, at one index of each
	// partition's log.
	CheckConsistency(ctx context.Context, partitions []fsm.PartitionID) (*rest.ConsistencyCheck, error)
}

func getRouting(c *call, _, _ rest.None) (*rest.Routing, error) {
	return c.api.operator.Routing(c.Ctx)
}

func listSnapshots(c *call, _, _ rest.None) (*rest.Snapshots, error) {
	return c.api.operator.Snapshots(c.Ctx)
}

func getCluster(c *call, _ rest.Read, _ rest.None) (*rest.Cluster, error) {
	cl, err := c.api.operator.Cluster(c.Ctx, c.consistency)
	if err != nil {
		return nil, err
	}
	return cl, c.verifyForView(cl.Local)
}

func getClusterHistory(c *call, _ rest.Read, _ rest.None) (*rest.ClusterHistory, error) {
	history, err := c.api.operator.History(c.Ctx, c.consistency)
	if err != nil {
		return nil, err
	}
	return history, c.verifyForView(history.Local)
}

func listNodes(c *call, _ rest.Read, _ rest.None) (*rest.Nodes, error) {
	cl, err := c.api.operator.Cluster(c.Ctx, c.consistency)
	if err != nil {
		return nil, err
	}
	return &rest.Nodes{Nodes: cl.Nodes, Local: cl.Local}, c.verifyForView(cl.Local)
}

func listPartitions(c *call, _ rest.Read, _ rest.None) (*rest.Partitions, error) {
	parts, err := c.api.operator.Partitions(c.Ctx, c.consistency)
	if err != nil {
		return nil, err
	}
	return parts, c.verifyForView(parts.Local)
}

// verifyForView must be called for an endpoint with LocalView. With consistency=stale, its token was accepted
// without asking the controller, and may have been revoked. That is good enough for the node's own view during an
// outage. But if the controller's leader has provided the view after all, the token can be verified, and so it must be.
func (c *call) verifyForView(local *rest.LocalView) error {
	if c.consistency != Stale || local != nil {
		return nil
	}
	_, err := c.api.authenticator.Authenticate(c.Ctx, c.token)
	return err
}

// nodeName decodes the path's node. The router leaves it escaped if it contains a slash.
func (c *call) nodeName(node string) string {
	if name, err := url.PathUnescape(node); err == nil && c.R.URL.RawPath != "" {
		return name
	}
	return node
}

func drainNode(c *call, p rest.NodePath, _ rest.None) (*rest.Node, error) {
	return c.api.operator.Drain(c.Ctx, c.session.Act(), c.nodeName(p.Node))
}

func undrainNode(c *call, p rest.NodePath, _ rest.None) (*rest.Node, error) {
	return c.api.operator.Undrain(c.Ctx, c.session.Act(), c.nodeName(p.Node))
}

func decommissionNode(c *call, p rest.NodePath, _ rest.None) (*rest.Node, error) {
	return c.api.operator.Leave(c.Ctx, c.session.Act(), c.nodeName(p.Node))
}

func removeNode(c *call, p rest.RemoveNodeParams, _ rest.None) (*rest.Node, error) {
	if !p.Force {
		return nil, fsm.Errorf(fsm.Invalid, "removing a dead node needs ?force=true; a live one leaves: POST …/leave")
	}
	return c.api.operator.Remove(c.Ctx, c.session.Act(), c.nodeName(p.Node))
}

func splitPartition(c *call, p rest.PartitionPath, in rest.NewSplit) (*rest.Split, error) {
	return c.api.operator.Split(c.Ctx, c.session.Act(), p.Partition, in.At)
}

func transferLeadership(c *call, p rest.PartitionPath, in rest.NewLeader) (*rest.Partition, error) {
	if in.To == "" {
		return nil, fsm.Errorf(fsm.Invalid, "to must name a node")
	}
	return c.api.operator.Transfer(c.Ctx, c.session.Act(), p.Partition, in.To)
}

func recoverPartitions(c *call, _ rest.None, in rest.Recover) (*rest.Recoveries, error) {
	return c.api.operator.Recover(c.Ctx, c.session.Act(), in.Partitions, in.AcceptLoss)
}

func checkConsistency(c *call, _ rest.None, in rest.NewConsistencyCheck) (*rest.ConsistencyCheck, error) {
	return c.api.operator.CheckConsistency(c.Ctx, in.Partitions)
}

func finalizeUpgrade(c *call, _, _ rest.None) (*rest.Finalized, error) {
	return c.api.operator.FinalizeUpgrade(c.Ctx, c.session.Act())
}
