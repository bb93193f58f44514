package httpapi

import (
	"context"
	"iter"
	"time"

	"cairn/cluster/auth"
	"cairn/cluster/engine"
	"cairn/cluster/hunt"
	"cairn/cluster/hunt/access"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
	"cairn/httpapi/rest"
)

// Cluster is the node that the handlers serve. Every method honors its context's
// deadline, and every error is an *fsm.Error or wraps one. A method that takes an
// act describes it, and records it in the audit log together with its change.
type Cluster interface {
	// Game returns the game service.
	Game() *hunt.Service
	Tokens
	KeyRotator
	Operator
	Backups
	LostFiles
}

// Consistency is the guarantee that a read asks for.
type Consistency = engine.Consistency

// The values of Consistency.
const (
	Default = engine.Default
	Strong  = engine.Strong
	Stale   = engine.Stale
)

// Tokens verifies and manages the tokens of staff and of joining nodes, and their sessions.
// Team tokens belong to the game service.
type Tokens interface {
	// Authenticate resolves a token or session. It returns Unauthenticated if that is
	// unknown or has expired.
	Authenticate(ctx context.Context, token string) (*access.Principal, error)
	// AuthenticateStale is Authenticate, but may accept an admin token whose revocation this
	// node has missed. Its result authorizes local views of the cluster and nothing else.
	AuthenticateStale(ctx context.Context, token string) (*access.Principal, error)
	CreateToken(ctx context.Context, act audit.Act, in auth.NewToken) (catalog.Token, string, error)
	// Invite returns the secret of an invitation, which AcceptInvitation exchanges for that of a token.
	Invite(
		ctx context.Context, act audit.Act, role string, hunt fsm.HuntID, name string, ttl time.Duration,
	) (catalog.Token, string, error)
	AcceptInvitation(ctx context.Context, secret, nonce string, dryRun bool) (catalog.Token, string, error)
	RevokeToken(ctx context.Context, act audit.Act, id string) error
	// CreateCreator returns the secret of a creator's token or invitation.
	CreateCreator(ctx context.Context, act audit.Act, in auth.NewCreator) (catalog.Token, string, error)
	// AttachInvitation accepts the invitation to a hunt for an owner.
	AttachInvitation(ctx context.Context, owner, secret string) (catalog.Token, error)
	// AwaitRevocation returns once no node authenticates by a state that is older than this node's.
	AwaitRevocation(ctx context.Context) error
	// HuntTokens returns the tokens whose scope is one hunt.
	HuntTokens(ctx context.Context, hunt fsm.HuntID) ([]catalog.Token, error)
	// ListTokens returns up to limit tokens with ids greater than after, in order.
	ListTokens(ctx context.Context, after string, limit int) ([]catalog.Token, error)
	// TokensCreatedBy yields the tokens that end with one of the given ones.
	TokensCreatedBy(ids []string) iter.Seq[catalog.Token]
	// PermanentAdmins returns the admin tokens that never expire.
	PermanentAdmins(ctx context.Context) ([]catalog.Token, error)
	// CreateSession returns the secret of a new session of the token with the given id.
	CreateSession(ctx context.Context, token string, keyHash [32]byte) (string, error)
	// SignIn returns the secret of a new session of an account, and the hunts that it was invited to.
	SignIn(ctx context.Context, in auth.SignIn) (string, []fsm.HuntID, error)
	// DeriveKey returns a secret for a purpose, which is the same on all nodes.
	DeriveKey(purpose string) []byte
	// RevokeSession ends a session on all nodes. It ignores any other secret.
	RevokeSession(ctx context.Context, secret string) error
}

// Operator inspects and operates the cluster.
type Operator interface {
	Routing(ctx context.Context) (*rest.Routing, error)
	// LeaderName returns the name of the node that presumably leads a team, or "" if no node is to be preferred, and
	// whether that is this node. It does not block.
	LeaderName(hunt fsm.HuntRef, team fsm.TeamID) (name string, local bool)
	// Cluster and Partitions need the controller's leader, unless c is Stale: then they fall
	// back to this node's own view, and set Local.
	Cluster(ctx context.Context, c Consistency) (*rest.Cluster, error)
	Partitions(ctx context.Context, c Consistency) (*rest.Partitions, error)
	// History returns this node's copy of the cluster's last minutes. If c is Stale and the controller's leader is
	// out of reach, it sets Local.
	History(ctx context.Context, c Consistency) (*rest.ClusterHistory, error)
	// CountGuess and CountFailedGuess add a guess that this node has served to the history. They do not block.
	CountGuess(took time.Duration)
	CountFailedGuess()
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
	// Serving returns an error if clients should move their event streams to another node.
	Serving() error
	// SetHostReplaced sets or clears this node's warning that a proxy replaces the Host header. It does not block.
	SetHostReplaced(replaced bool)
	// Live and Ready return all checks.
	Live() []rest.Check
	Ready() []rest.Check
}
