package httpapi

import (
	"context"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/game"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/httpapi/rest"
)

// Cluster is the node that the handlers serve. Every method honors its context's
// deadline, and every error is an *fsm.Error or wraps one.
type Cluster interface {
	// Game returns the game service. It is called once.
	Game() *game.Service
	Tokens
	Operator
}

// Consistency is the guarantee that a read asks for.
type Consistency = engine.Consistency

// The values of Consistency.
const (
	Default = engine.Default
	Strong  = engine.Strong
	Stale   = engine.Stale
)

// Tokens verifies and manages admin, organizer and join tokens. Team tokens belong
// to the game service.
type Tokens interface {
	// Authenticate resolves a bearer token. It returns Unauthenticated if the token is
	// unknown or has expired.
	Authenticate(ctx context.Context, token string) (*game.Principal, error)
	// AuthenticateStale is Authenticate, but may accept an admin token whose revocation this
	// node has missed. Its result authorizes local views of the cluster and nothing else.
	AuthenticateStale(ctx context.Context, token string) (*game.Principal, error)
	CreateToken(ctx context.Context, role string, hunt fsm.HuntID, ttl time.Duration, uses uint32) (controller.Token, string, error)
	RevokeToken(ctx context.Context, id string) error
	ListTokens(ctx context.Context) ([]controller.Token, error)
}

// Operator is the view of the cluster.
type Operator interface {
	Routing(ctx context.Context) (*rest.Routing, error)
	// Cluster and Partitions need the controller's leader, unless c is Stale: then they fall
	// back to this node's own view, and set Local.
	Cluster(ctx context.Context, c Consistency) (*rest.Cluster, error)
	Partitions(ctx context.Context, c Consistency) (*rest.Partitions, error)
	Snapshots(ctx context.Context) (*rest.Snapshots, error)
	// Drain, Undrain, Leave and Remove change what is wanted of a node, named by
	// its id, its name or the beginning of its id, and return it as it is then.
	// What they begin goes on by itself.
	Drain(ctx context.Context, node string) (*rest.Node, error)
	Undrain(ctx context.Context, node string) (*rest.Node, error)
	Leave(ctx context.Context, node string) (*rest.Node, error)
	Remove(ctx context.Context, node string) (*rest.Node, error)
	// Transfer hands a partition to a voter and returns it once that one leads.
	Transfer(ctx context.Context, p fsm.PartitionID, to string) (*rest.Partition, error)
	// Recover has partitions without a majority, those named or all, go on from
	// what a survivor has, or with nothing where none is left; unless accept is set
	// it only says what that means.
	Recover(ctx context.Context, partitions []fsm.PartitionID, accept bool) (*rest.Recoveries, error)
	// Checkpoint compares the states of the replicas of partitions, those named or
	// all, at one entry of each partition's log. Conflict: a node is of a release
	// that cannot.
	Checkpoint(ctx context.Context, partitions []fsm.PartitionID) (*rest.Checkpoints, error)
	// Live and Ready return all checks.
	Live() []rest.Check
	Ready() []rest.Check
}
