package httpapi

import (
	"context"
	"time"

	"cairn/cluster"
	"cairn/cluster/engine"
	"cairn/cluster/game"
	"cairn/fsm"
	"cairn/fsm/controller"
	fsmgame "cairn/fsm/game"
	"cairn/httpapi/rest"
)

// Cluster is what the handlers need of the node they run in. Every method
// honors ctx's deadline, and every error is an *fsm.Error or wraps one: what
// has no definite answer by the deadline is OutcomeUnknown if something was
// sent, Unavailable if nothing was.
type Cluster interface {
	Play
	Catalog
	Tokens
	Operator
}

// The types that pass between the handlers and the node are the node's.
type (
	Consistency = engine.Consistency
	Staleness   = engine.Staleness
	HuntRef     = fsm.HuntRef
	Submission  = game.Submission
	BoardQuery  = game.BoardQuery
	BoardPage   = game.BoardPage
	HuntInfo    = game.HuntInfo
	Documents   = game.Documents
	Principal   = cluster.Principal
)

const (
	Default = engine.Default
	Strong  = engine.Strong
	Stale   = engine.Stale
)

// Play is the game: operations on one team go to the team's partition, those
// on a hunt to all partitions. hunt is the id and incarnation that the caller
// was authorized for.
type Play interface {
	// Now is the time that the cluster's leaders go by, whatever this machine's clock says.
	Now() fsm.Time
	// Submit judges and records one answer. The key makes it exactly-once.
	Submit(ctx context.Context, in Submission) (*fsmgame.Submission, error)
	CreateTeam(ctx context.Context, cmd *fsmgame.CreateTeam) (team *fsmgame.Team, created bool, err error)
	PatchTeam(ctx context.Context, cmd *fsmgame.PatchTeam) (*fsmgame.Team, error)
	RotateToken(ctx context.Context, cmd *fsmgame.RotateToken) (*fsmgame.Team, error)

	Team(ctx context.Context, h HuntRef, team fsm.TeamID, c Consistency) (*fsmgame.Team, Staleness, error)
	// Rank is the team's rank on its hunt's board given its place; 1 is best.
	Rank(ctx context.Context, h HuntRef, place fsmgame.Place, c Consistency) (int, Staleness, error)
	// Teams lists after a team id, in order of id, over all partitions; limit is
	// at most MaxPage+1, where the last row only tells that there are more.
	Teams(ctx context.Context, h HuntRef, after fsm.TeamID, limit int, c Consistency) ([]fsmgame.Team, Staleness, error)
	// Submissions lists a team's history below a submission number (0: from the newest).
	Submissions(ctx context.Context, h HuntRef, team fsm.TeamID, below uint32, limit int, c Consistency) ([]fsmgame.Submission, Staleness, error)
	Board(ctx context.Context, h HuntRef, q BoardQuery) (*BoardPage, Staleness, error)
	Stats(ctx context.Context, h HuntRef, c Consistency) (*fsmgame.Stats, Staleness, error)
}

// Catalog is the controller's catalog of hunts. A hunt that the local copy
// lacks is asked of the controller before NotFound is answered. Put, SetState
// and Delete return when every partition has applied the change; if one cannot
// confirm in time, OutcomeUnknown, and the change completes by itself.
type Catalog interface {
	CreateHunt(ctx context.Context, document []byte) (info *HuntInfo, created bool, err error)
	Hunt(ctx context.Context, id fsm.HuntID) (*HuntInfo, error)
	// FreshHunt is Hunt with every change that was acknowledged before the call.
	FreshHunt(ctx context.Context, id fsm.HuntID) (*HuntInfo, error)
	// Hunts lists all, with what reads their documents.
	Hunts(ctx context.Context, c Consistency) ([]controller.Hunt, Documents, error)
	PutHunt(ctx context.Context, id fsm.HuntID, ifVersion uint64, document []byte) (*HuntInfo, error)
	SetHuntState(ctx context.Context, id fsm.HuntID, state, reason string) (*HuntInfo, error)
	DeleteHunt(ctx context.Context, id fsm.HuntID) error
}

// Tokens verifies and manages tokens.
type Tokens interface {
	// Authenticate resolves a bearer token: Unauthenticated if it is unknown,
	// expired or forged. A team token's signature and incarnation are checked
	// here; its generation by the partition, in Submit, or by CheckTeam.
	Authenticate(ctx context.Context, token string) (*Principal, error)
	// AuthenticateStale is Authenticate, but may accept an admin token whose revocation this
	// node has missed. Its result authorizes local views of the cluster and nothing else.
	AuthenticateStale(ctx context.Context, token string) (*Principal, error)
	// CheckTeam asks the partition whether a team principal's generation holds, for
	// a stale read as of a few seconds ago.
	CheckTeam(ctx context.Context, p *Principal, c Consistency) error
	// TeamToken makes the token of a team's generation.
	TeamToken(h HuntRef, team fsm.TeamID, generation uint32) (string, error)
	// KeyedHash returns 16 bytes of a hash that all nodes agree on and that clients cannot compute.
	KeyedHash(ctx context.Context, message []byte) ([]byte, error)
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
