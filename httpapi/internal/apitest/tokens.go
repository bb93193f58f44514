package apitest

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
	"strings"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/auth"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/partition"
	"cairn/httpapi/rest"
)

var errToken = fsm.Errorf(fsm.Unauthenticated, "the token is not valid")

// Authenticate implements httpapi.Authenticator.
func (c *Cluster) Authenticate(ctx context.Context, token string) (*access.Principal, error) {
	if err := c.Begin(ctx, "Authenticate"); err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	session, ok := c.sessions[token]
	if ok {
		token = session.token
	}
	t, ok := c.tokens[token]
	expired := ok && t.Expires != 0 && t.Expires <= c.Now()
	if !ok || expired {
		return nil, errToken
	}
	if stored, exists := c.Metadata().State().Token(t.ID); t.Owner != "" &&
		(!exists || c.Metadata().State().Suspended(stored.Owner)) {
		return nil, errToken
	}
	return &access.Principal{
		Role: t.Role, Hunt: fsm.HuntRef{ID: t.Hunt}, Expires: t.Expires, Token: t.ID, Name: t.Name,
		KeyHash: session.keyHash, Owner: t.Owner, Invited: t.Invited(),
	}, nil
}

// AuthenticateStale implements httpapi.Authenticator.
func (c *Cluster) AuthenticateStale(ctx context.Context, token string) (*access.Principal, error) {
	return c.Authenticate(ctx, token)
}

// CreateToken implements httpapi.Tokens.
func (c *Cluster) CreateToken(ctx context.Context, act audit.Act, in auth.NewToken) (catalog.Token, string, error) {
	if err := c.Begin(ctx, "CreateToken"); err != nil {
		return catalog.Token{}, "", err
	}

	defer admission.Pause(ctx).Resume() // the proposal below must not wait for a turn under the lock
	c.mu.Lock()
	defer c.mu.Unlock()
	n := len(c.tokens)
	t := catalog.Token{
		ID: fmt.Sprintf("tk-%04d", n), Role: in.Role, Name: in.Name, Hunt: in.Hunt, Owner: in.Owner, Created: c.Now(),
		Uses: in.Uses, Limited: in.Uses > 0,
	}
	if in.Role == "join" && in.TTL == 0 {
		in.TTL = 24 * time.Hour
	}
	if in.TTL > 0 {
		t.Expires = c.Now() + fsm.Time(in.TTL.Microseconds())
	}

	secret := fmt.Sprintf("cairn_%c_%04d", in.Role[0], n)
	c.tokens[secret] = t
	c.register(t)
	return t, secret, c.Record(ctx, act, "token.create")
}

// Invite implements httpapi.Tokens. The secret is the id of the token with the prefix cairn_i_.
func (c *Cluster) Invite(
	ctx context.Context, act audit.Act, role string, hunt fsm.HuntID, name string, ttl time.Duration,
) (catalog.Token, string, error) {
	t, secret, err := c.CreateToken(ctx, act, auth.NewToken{Role: role, Hunt: hunt, Name: name})
	if err != nil {
		return t, "", err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	t.AcceptBy = c.Now() + fsm.Time(ttl.Microseconds())
	c.tokens[secret] = t
	return t, "cairn_i_" + t.ID, nil
}

// AcceptInvitation implements httpapi.Tokens, without retries or an audit record.
func (c *Cluster) AcceptInvitation(
	_ context.Context, secret, _ string, dryRun bool,
) (catalog.Token, string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for token, t := range c.tokens {
		if !t.Pending() || secret != "cairn_i_"+t.ID {
			continue
		}
		if dryRun {
			return t, "", nil
		}
		t.Accepted = c.Now()
		c.tokens[token] = t
		return t, token, nil
	}
	return catalog.Token{}, "", fsm.Errorf(fsm.NotFound, "there is no such invitation")
}

// RevokeToken implements httpapi.Tokens.
func (c *Cluster) RevokeToken(ctx context.Context, act audit.Act, id string) error {
	if err := c.Begin(ctx, "RevokeToken"); err != nil {
		return err
	}
	defer admission.Pause(ctx).Resume() // the proposal below must not wait for a turn under the lock
	c.mu.Lock()
	defer c.mu.Unlock()
	for secret, t := range c.tokens {
		if t.ID == id {
			delete(c.tokens, secret)
			return c.Record(ctx, act, "token.revoke")
		}
	}
	return fsm.Errorf(fsm.NotFound, "there is no token %s", id)
}

// ListTokens implements httpapi.Tokens.
func (c *Cluster) ListTokens(ctx context.Context, after string, limit int) ([]catalog.Token, error) {
	if err := c.Begin(ctx, "ListTokens"); err != nil {
		return nil, err
	}
	return c.findTokens(limit, func(t *catalog.Token) bool { return t.ID > after }), nil
}

// HuntTokens implements httpapi.Tokens.
func (c *Cluster) HuntTokens(ctx context.Context, hunt fsm.HuntID) ([]catalog.Token, error) {
	if err := c.Begin(ctx, "ListTokens"); err != nil {
		return nil, err
	}
	return c.findTokens(math.MaxInt, func(t *catalog.Token) bool { return t.Hunt == hunt }), nil
}

// PermanentAdmins implements httpapi.Sessions.
func (c *Cluster) PermanentAdmins(ctx context.Context) ([]catalog.Token, error) {
	if err := c.Begin(ctx, "ListTokens"); err != nil {
		return nil, err
	}
	return c.findTokens(math.MaxInt, (*catalog.Token).PermanentAdmin), nil
}

// TokensCreatedBy implements httpapi.Tokens.
func (c *Cluster) TokensCreatedBy(ids []string) iter.Seq[catalog.Token] {
	createdBy := func(t *catalog.Token) bool { return t.Creator != "" && slices.Contains(ids, t.Creator) }
	return slices.Values(c.findTokens(math.MaxInt, createdBy))
}

// findTokens returns the first tokens that match, in order of id. It copies no others, because TestCosts would
// attribute that to the request.
func (c *Cluster) findTokens(limit int, match func(*catalog.Token) bool) (found []catalog.Token) {
	c.mu.Lock()
	defer c.mu.Unlock()
	type key struct{ id, secret string }
	var keys []key
	t := new(catalog.Token)
	for secret := range c.tokens {
		if *t = c.tokens[secret]; match(t) {
			keys = append(keys, key{t.ID, secret})
		}
	}

	slices.SortFunc(keys, func(x, y key) int { return strings.Compare(x.id, y.id) })
	for _, k := range keys[:min(len(keys), limit)] {
		found = append(found, c.tokens[k.secret])
	}
	return found
}

// CreateCreator implements httpapi.Tokens. The first new owner has the id ow-1, and its token the secret cairn_c_1.
func (c *Cluster) CreateCreator(
	ctx context.Context, act audit.Act, in auth.NewCreator,
) (catalog.Token, string, error) {
	defer admission.Pause(ctx).Resume() // the proposal below must not wait for a turn under the lock
	c.mu.Lock()
	defer c.mu.Unlock()
	c.creators++
	secret := fmt.Sprint("cairn_c_", c.creators)
	t := catalog.Token{
		ID:      fmt.Sprint("tk-c", c.creators),
		Role:    access.RoleCreator,
		Owner:   cmp.Or(in.Owner, fmt.Sprint("ow-", c.creators)),
		Name:    in.Name,
		Hash:    sha256.Sum256([]byte(secret)),
		Created: c.Now(),
	}
	if in.Invite {
		t.AcceptBy = c.Now() + fsm.Time(in.TTL.Microseconds())
	}

	cmd := &controller.Audited{
		Act:     act.Describe("token.create", "", ""),
		Command: &catalog.CreateToken{Now: c.Now(), Token: t, NewOwner: in.Owner == ""},
	}
	if _, err := c.Metadata().Propose(ctx, cmd); err != nil {
		return t, "", err
	}
	c.tokens[secret] = t
	if in.Invite {
		return t, "cairn_i_" + t.ID, nil
	}
	return t, secret, nil
}

// AttachInvitation implements httpapi.Tokens. It spends the invitation, but gives the owner no access.
func (c *Cluster) AttachInvitation(ctx context.Context, _, secret string) (catalog.Token, error) {
	t, _, err := c.AcceptInvitation(ctx, secret, "", false)
	return t, err
}

// AwaitRevocation implements httpapi.Tokens. There is no other node.
func (c *Cluster) AwaitRevocation(context.Context) error { return nil }

// register makes a token's id and expiry known to the controller, which webhooks need of their creator.
func (c *Cluster) register(t catalog.Token) {
	stored := catalog.Token{ID: t.ID, Role: "organizer", Hash: sha256.Sum256([]byte(t.ID)), Expires: t.Expires}
	// Only an injected fault makes this fail.
	_, _ = c.Metadata().Propose(context.Background(), &catalog.CreateToken{Now: Start, Token: stored})
}

type session struct {
	token   string // its secret
	keyHash [32]byte
}

// CreateSession implements httpapi.Sessions.
func (c *Cluster) CreateSession(_ context.Context, id string, keyHash [32]byte) (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for token, t := range c.tokens {
		if t.ID == id {
			secret := "cairn_s_" + rand.Text()
			c.sessions[secret] = session{token, keyHash}
			return secret, nil
		}
	}
	return "", errToken
}

// SignIn implements httpapi.Sessions, without invitations, and with a new token each time.
func (c *Cluster) SignIn(ctx context.Context, in auth.SignIn) (string, []fsm.HuntID, error) {
	t, _, err := c.CreateToken(ctx, audit.Act{},
		auth.NewToken{Role: in.Role, Name: in.Name, TTL: auth.AccountSessionLifetime})
	if err != nil {
		return "", nil, err
	}
	secret, err := c.CreateSession(ctx, t.ID, in.KeyHash)
	return secret, nil, err
}

// DeriveKey implements httpapi.Sessions.
func (c *Cluster) DeriveKey(purpose string) []byte { return []byte(purpose) }

// RevokeSession implements httpapi.Sessions.
func (c *Cluster) RevokeSession(_ context.Context, secret string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.sessions, secret)
	return nil
}

const nodeID = "01J0000000000000000000000A"

// SetHostReplaced implements httpapi.Health.
func (*Cluster) SetHostReplaced(bool) {}

// LocalNode is the name by which SetLeader makes the node itself the leader.
const LocalNode = "local"

// SetLeader sets the name that LeaderName returns for every team. At first it is empty.
func (c *Cluster) SetLeader(name string) { c.leader.Store(name) }

// LeaderName implements httpapi.Leaders.
func (c *Cluster) LeaderName(fsm.HuntRef, fsm.TeamID) (name string, local bool) {
	name, _ = c.leader.Load().(string)
	return name, name == LocalNode
}

// Routing implements httpapi.Operator.
func (c *Cluster) Routing(ctx context.Context) (*rest.Routing, error) {
	return &rest.Routing{Version: 1, SlotFunction: fsm.SlotVersion, Partitions: []rest.RoutePartition{
		{ID: 0, Slots: [2]fsm.Slot{0, fsm.Slots - 1}, Epoch: 1, Leader: "127.0.0.1:8080"},
	}}, c.Begin(ctx, "Routing")
}

// Cluster implements httpapi.Operator.
func (c *Cluster) Cluster(ctx context.Context, _ engine.Consistency) (*rest.Cluster, error) {
	return &rest.Cluster{
		ID: "01J0000000000000000000000C", Version: "test", FeatureLevel: 5, ControllerLeader: nodeID,
		Nodes: []rest.Node{{
			ID: nodeID, Name: "n1", Address: "127.0.0.1:7400", HTTP: "127.0.0.1:8080", State: "alive",
			Controller: "leader", Version: "test", Load: &rest.Load{Replicas: 1, Leading: 1, Rate: 12, CPU: 0.5},
			Disk: &rest.Disk{FreeBytes: 20 << 30, State: "ok"},
		}},
		Partitions: 1, TableVersion: 1, Hunts: c.Metadata().State().HuntCount(), Time: Start, LogTime: new(Start),
	}, c.Begin(ctx, "Cluster")
}

// node returns the only node, as it would be after the named method.
func (c *Cluster) node(ctx context.Context, act audit.Act, action, method, node string) (*rest.Node, error) {
	cl, err := c.Cluster(ctx, engine.Default)
	if err := errors.Join(err, c.Begin(ctx, method)); err != nil {
		return nil, err
	}
	if n := cl.Nodes[0]; node == n.Name || node == string(n.ID) {
		n.AdminState = map[string]string{"Drain": "draining", "Leave": "leaving", "Remove": "leaving"}[method]
		return &n, c.Record(ctx, act, action)
	}
	return nil, fsm.Errorf(fsm.NotFound, "there is no node %q", node)
}

// Drain, Undrain, Leave, Remove and Transfer implement httpapi.Operator: they
// change nothing, but respond as if they had.
func (c *Cluster) Drain(ctx context.Context, act audit.Act, node string) (*rest.Node, error) {
	return c.node(ctx, act, "node.drain", "Drain", node)
}

func (c *Cluster) Undrain(ctx context.Context, act audit.Act, node string) (*rest.Node, error) {
	return c.node(ctx, act, "node.undrain", "Undrain", node)
}

func (c *Cluster) Leave(ctx context.Context, act audit.Act, node string) (*rest.Node, error) {
	return c.node(ctx, act, "node.leave", "Leave", node)
}

func (c *Cluster) Remove(ctx context.Context, act audit.Act, node string) (*rest.Node, error) {
	return c.node(ctx, act, "node.remove", "Remove", node)
}

func (c *Cluster) Transfer(ctx context.Context, act audit.Act, p fsm.PartitionID, to string) (*rest.Partition, error) {
	parts, err := c.Partitions(ctx, engine.Default)
	if err != nil {
		return nil, err
	}
	if int(p) >= len(parts.Partitions) {
		return nil, fsm.Errorf(fsm.NotFound, "there is no partition %d", p)
	}
	if _, err := c.node(ctx, act, "partition.transfer", "Transfer", to); err != nil {
		return nil, err
	}
	return &parts.Partitions[p], nil
}

// Split implements httpapi.Operator: it changes nothing, but responds as if it had.
func (c *Cluster) Split(ctx context.Context, act audit.Act, p fsm.PartitionID, at fsm.Slot) (*rest.Split, error) {
	parts, err := c.Partitions(ctx, engine.Default)
	switch {
	case err != nil:
		return nil, err
	case p != 0:
		return nil, fsm.Errorf(fsm.NotFound, "there is no partition %d", p)
	case at == 0:
		return nil, fsm.Errorf(fsm.Invalid, "slot 0 does not divide partition 0")
	}
	out := &rest.Split{Lower: parts.Partitions[0], Upper: parts.Partitions[0]}
	out.Lower.Slots[1] = at - 1
	out.Upper.Slots[0] = at
	out.Upper.ID = 1
	return out, c.Record(ctx, act, "partition.split")
}

// Recover implements httpapi.Operator: there is nothing to recover.
func (c *Cluster) Recover(
	ctx context.Context, act audit.Act, partitions []fsm.PartitionID, accept bool,
) (*rest.Recoveries, error) {
	if len(partitions) > 0 {
		return nil, fsm.Errorf(fsm.Conflict, "partition %d has a leader; nothing needs to be given up", partitions[0])
	}
	if accept {
		if err := c.Record(ctx, act, "partition.recover"); err != nil {
			return nil, err
		}
	}
	return &rest.Recoveries{Done: accept, Recoveries: []rest.Recovery{}}, c.Begin(ctx, "Recover")
}

// FinalizeUpgrade implements httpapi.Operator. It changes nothing.
func (c *Cluster) FinalizeUpgrade(ctx context.Context, act audit.Act) (*rest.Finalized, error) {
	if err := c.Begin(ctx, "FinalizeUpgrade"); err != nil {
		return nil, err
	}
	return &rest.Finalized{FeatureLevel: 5}, c.Record(ctx, act, "upgrade.finalize")
}

// CheckConsistency implements httpapi.Operator: the only replica agrees with itself.
func (c *Cluster) CheckConsistency(ctx context.Context, partitions []fsm.PartitionID) (*rest.ConsistencyCheck, error) {
	for _, p := range partitions {
		if p != 0 {
			return nil, fsm.Errorf(fsm.NotFound, "there is no partition %d", p)
		}
	}
	var hash [32]byte
	c.Replicas()[0].View(func(m *partition.Machine) { hash = m.Hash() })
	return &rest.ConsistencyCheck{Partitions: []rest.PartitionConsistency{{
		ID: 0, Index: 7, Agree: true, Replicas: []rest.ReplicaHash{{Node: nodeID, Hash: hex.EncodeToString(hash[:])}},
	}}}, c.Begin(ctx, "CheckConsistency")
}

// Partitions implements httpapi.Operator.
func (c *Cluster) Partitions(ctx context.Context, _ engine.Consistency) (*rest.Partitions, error) {
	return &rest.Partitions{Partitions: []rest.Partition{{
		ID: 0, Slots: [2]fsm.Slot{0, fsm.Slots - 1}, Epoch: 1, Leader: nodeID, Preferred: nodeID, State: "ok",
		Teams: 2, Bytes: 900, Rate: 12,
		Replicas: []rest.ReplicaInfo{{Node: nodeID, Role: "voter", Applied: 7, CaughtUp: true}},
		Target:   []fsm.NodeID{nodeID},
	}}}, c.Begin(ctx, "Partitions")
}

// History implements httpapi.Operator.
func (c *Cluster) History(ctx context.Context, _ engine.Consistency) (*rest.ClusterHistory, error) {
	return &rest.ClusterHistory{
		Points: []rest.HistoryPoint{{Time: Start, Guesses: 12, MedianMS: 2.5, P99MS: 9}},
		Events: []rest.ClusterEvent{{Time: Start, Kind: "election", Partition: new(fsm.PartitionID(0)), Node: nodeID}},
	}, c.Begin(ctx, "History")
}

// CountGuess implements httpapi.GuessCounter.
func (*Cluster) CountGuess(time.Duration) {}

// CountFailedGuess implements httpapi.GuessCounter.
func (*Cluster) CountFailedGuess() {}

// Snapshots implements httpapi.Operator.
func (c *Cluster) Snapshots(ctx context.Context) (*rest.Snapshots, error) {
	return &rest.Snapshots{Snapshots: []rest.Snapshot{
		{Partition: 0, Node: nodeID, Index: 7, Term: 1, Size: 100, Taken: Start},
	}}, c.Begin(ctx, "Snapshots")
}

// Live implements httpapi.Health.
func (c *Cluster) Live() []rest.Check { return []rest.Check{{Name: "process", OK: true}} }

// Ready implements httpapi.Health.
func (c *Cluster) Ready() []rest.Check {
	return []rest.Check{
		{Name: "controller", OK: true},
		{Name: "disk", OK: c.Failing == "", Detail: c.Failing},
	}
}
