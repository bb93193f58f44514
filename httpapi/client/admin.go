package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// Admin has the operations that need an admin token: operating the cluster and managing tokens.
type Admin struct{ client *Client }

// Admin returns the client's administrative operations.
func (c *Client) Admin() Admin { return Admin{c} }

// Cluster returns a summary of the cluster's state.
func (a Admin) Cluster(ctx context.Context) (out *rest.Cluster, err error) {
	return out, a.client.get(ctx, path("cluster"), nil, &out)
}

// Nodes lists the members.
func (a Admin) Nodes(ctx context.Context) (out *rest.Nodes, err error) {
	return out, a.client.get(ctx, path("cluster", "nodes"), nil, &out)
}

// Drain transfers all leaderships away from a node and keeps it from leading. Here and below, node
// is an ID, an ID prefix or a name.
func (a Admin) Drain(ctx context.Context, node string) (*rest.Node, error) {
	return a.change(ctx, http.MethodPost, node, "drain", nil)
}

// Undrain cancels a drain or a decommission.
func (a Admin) Undrain(ctx context.Context, node string) (*rest.Node, error) {
	return a.change(ctx, http.MethodPost, node, "undrain", nil)
}

// Leave starts decommissioning a node and returns immediately. The node's state shows the
// progress.
func (a Admin) Leave(ctx context.Context, node string) (*rest.Node, error) {
	return a.change(ctx, http.MethodPost, node, "leave", nil)
}

// Remove starts the forced removal of a dead node.
func (a Admin) Remove(ctx context.Context, node string) (*rest.Node, error) {
	return a.change(ctx, http.MethodDelete, node, "", url.Values{"force": {"true"}})
}

// change sets a node's admin state. It is not retried after an unknown outcome, because a retry
// could overwrite a later change.
func (a Admin) change(ctx context.Context, method, node, what string, query url.Values) (out *rest.Node, err error) {
	p := path("cluster", "nodes", node)
	if what != "" {
		p = path("cluster", "nodes", node, what)
	}
	_, err = a.client.do(ctx, call{method: method, path: p, query: query, out: &out})
	return out, err
}

// Transfer transfers a partition's leadership to a voter and waits until it leads.
func (a Admin) Transfer(ctx context.Context, p fsm.PartitionID, to string) (out *rest.Partition, err error) {
	_, err = a.client.do(ctx, call{
		method: http.MethodPost, path: path("cluster", "partitions", strconv.Itoa(int(p)), "transfer"),
		body: rest.NewLeader{To: to}, out: &out, safe: true,
	})
	return out, err
}

// Split moves the slots from at upward out of a partition, into a new one. It is idempotent.
func (a Admin) Split(ctx context.Context, p fsm.PartitionID, at fsm.Slot) (out *rest.Split, err error) {
	_, err = a.client.do(ctx, call{
		method: http.MethodPost, path: path("cluster", "partitions", strconv.Itoa(int(p)), "split"),
		body: rest.NewSplit{At: at}, out: &out, safe: true,
	})
	return out, err
}

// Recover performs unsafe recovery of the given partitions that lost their quorum, or of all of
// them. Acknowledged writes may be lost. Unless accept is set, it only returns the plan.
func (a Admin) Recover(
	ctx context.Context, partitions []fsm.PartitionID, accept bool,
) (out *rest.Recoveries, err error) {
	_, err = a.client.do(ctx, call{
		method: http.MethodPost, path: path("cluster", "recover"),
		body: rest.Recover{Partitions: partitions, AcceptLoss: accept}, out: &out,
	})
	return out, err
}

// CheckConsistency runs a consistency check across the replicas of the given partitions, or of all; see
// [rest.PartitionConsistency]. It waits for unresponsive replicas up to the client's Timeout.
func (a Admin) CheckConsistency(
	ctx context.Context, partitions []fsm.PartitionID,
) (out *rest.ConsistencyCheck, err error) {
	_, err = a.client.do(ctx, call{
		method: http.MethodPost, path: path("cluster", "consistency-checks"),
		body: rest.NewConsistencyCheck{Partitions: partitions}, out: &out, safe: true,
	})
	return out, err
}

// Partitions lists the partitions.
func (a Admin) Partitions(ctx context.Context) (out *rest.Partitions, err error) {
	return out, a.client.get(ctx, path("cluster", "partitions"), nil, &out)
}

// Snapshots lists the latest snapshot of each partition.
func (a Admin) Snapshots(ctx context.Context) (out *rest.Snapshots, err error) {
	return out, a.client.get(ctx, path("cluster", "snapshots"), nil, &out)
}

// CreateToken creates an admin, organizer or join token. It is not retried after an unknown
// outcome, because that could create a second token.
func (a Admin) CreateToken(ctx context.Context, in rest.NewToken) (out *rest.TokenCreated, err error) {
	_, err = a.client.do(ctx, call{method: http.MethodPost, path: path("tokens"), body: in, out: &out})
	return out, err
}

// Tokens lists the admin, organizer and join tokens.
func (a Admin) Tokens(ctx context.Context, p Page) (out *rest.Tokens, err error) {
	return out, a.client.get(ctx, path("tokens"), p.query(), &out)
}

// RevokeToken removes a token.
func (a Admin) RevokeToken(ctx context.Context, id string) error {
	_, err := a.client.do(ctx, call{method: http.MethodDelete, path: path("tokens", id)})
	return err
}
