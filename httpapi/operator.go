package httpapi

import (
	"net/url"

	"cairn/fsm"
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

func getRouting(c *call, _, _ rest.None) (*rest.Routing, error) {
	return c.cluster.Routing(c.Ctx)
}

func listSnapshots(c *call, _, _ rest.None) (*rest.Snapshots, error) {
	return c.cluster.Snapshots(c.Ctx)
}

func getCluster(c *call, _ rest.Read, _ rest.None) (*rest.Cluster, error) {
	cl, err := c.cluster.Cluster(c.Ctx, c.consistency)
	if err != nil {
		return nil, err
	}
	return cl, c.verifyForView(cl.Local)
}

func getClusterHistory(c *call, _ rest.Read, _ rest.None) (*rest.ClusterHistory, error) {
	history, err := c.cluster.History(c.Ctx, c.consistency)
	if err != nil {
		return nil, err
	}
	return history, c.verifyForView(history.Local)
}

func listNodes(c *call, _ rest.Read, _ rest.None) (*rest.Nodes, error) {
	cl, err := c.cluster.Cluster(c.Ctx, c.consistency)
	if err != nil {
		return nil, err
	}
	return &rest.Nodes{Nodes: cl.Nodes, Local: cl.Local}, c.verifyForView(cl.Local)
}

func listPartitions(c *call, _ rest.Read, _ rest.None) (*rest.Partitions, error) {
	parts, err := c.cluster.Partitions(c.Ctx, c.consistency)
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
	_, err := c.cluster.Authenticate(c.Ctx, c.token)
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
	return c.cluster.Drain(c.Ctx, c.session.Act(), c.nodeName(p.Node))
}

func undrainNode(c *call, p rest.NodePath, _ rest.None) (*rest.Node, error) {
	return c.cluster.Undrain(c.Ctx, c.session.Act(), c.nodeName(p.Node))
}

func decommissionNode(c *call, p rest.NodePath, _ rest.None) (*rest.Node, error) {
	return c.cluster.Leave(c.Ctx, c.session.Act(), c.nodeName(p.Node))
}

func removeNode(c *call, p rest.RemoveNodeParams, _ rest.None) (*rest.Node, error) {
	if !p.Force {
		return nil, fsm.Errorf(fsm.Invalid, "removing a dead node needs ?force=true; a live one leaves: POST …/leave")
	}
	return c.cluster.Remove(c.Ctx, c.session.Act(), c.nodeName(p.Node))
}

func splitPartition(c *call, p rest.PartitionPath, in rest.NewSplit) (*rest.Split, error) {
	return c.cluster.Split(c.Ctx, c.session.Act(), p.Partition, in.At)
}

func transferLeadership(c *call, p rest.PartitionPath, in rest.NewLeader) (*rest.Partition, error) {
	if in.To == "" {
		return nil, fsm.Errorf(fsm.Invalid, "to must name a node")
	}
	return c.cluster.Transfer(c.Ctx, c.session.Act(), p.Partition, in.To)
}

func recoverPartitions(c *call, _ rest.None, in rest.Recover) (*rest.Recoveries, error) {
	return c.cluster.Recover(c.Ctx, c.session.Act(), in.Partitions, in.AcceptLoss)
}

func checkConsistency(c *call, _ rest.None, in rest.NewConsistencyCheck) (*rest.ConsistencyCheck, error) {
	return c.cluster.CheckConsistency(c.Ctx, in.Partitions)
}

func finalizeUpgrade(c *call, _, _ rest.None) (*rest.Finalized, error) {
	return c.cluster.FinalizeUpgrade(c.Ctx, c.session.Act())
}
