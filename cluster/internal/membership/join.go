package membership

import (
	"context"
	"crypto/ecdsa"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"cairn/cluster/delay"
	"cairn/cluster/internal/identity"
	"cairn/cluster/internal/transport"
	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/fsm/wire"
)

// JoinRequest is sent by a joining node. Its public key is not part of it: that comes from the
// TLS handshake, which proves possession of the private key.
type JoinRequest struct {
	Token  string       `cbor:"1,keyasint,omitempty"`
	Member table.Member `cbor:"2,keyasint,omitzero"`
	Clock  fsm.Time     `cbor:"3,keyasint,omitempty"` // the sender's wall clock
}

type joinResponse struct {
	Cluster     string              `cbor:"1,keyasint,omitempty"`
	Incarnation uint64              `cbor:"2,keyasint,omitempty"`
	Keys        identity.KeyBundle  `cbor:"3,keyasint,omitzero"`
	Members     identity.MemberList `cbor:"4,keyasint,omitempty"`
}

// join joins a cluster with the join token, and returns the node's identity. It tries the join addresses in turn until
// a member admits this node, a rejection is final, or ctx ends. pending is the identity with which an earlier start
// tried to join, or nil.
func (c *Config) join(ctx context.Context, pending *identity.Identity) (*identity.Identity, error) {
	if c.JoinToken == "" {
		return nil, fsm.Errorf(fsm.Unauthenticated, "joining a cluster requires a join token or the shared secret")
	}
	_, fingerprint, err := transport.ParseJoinToken(c.JoinToken)
	if err != nil {
		return nil, err
	}
	id, err := c.savePending(pending)
	if err != nil {
		return nil, err
	}

	stop := c.listen(id, func(context.Context, string, *ecdsa.PublicKey, []byte) ([]byte, error) {
		return nil, errStarting
	})
	defer stop()

	foreign := map[string]error{} // addresses of other clusters
	progress := progress{conf: c}
	for attempt := 0; ; attempt++ {
		addr := c.Join[attempt%len(c.Join)]
		if foreign[addr] != nil {
			continue
		}

		hosts, _ := c.resolve(ctx, addr)
		raw, err := c.requestJoin(ctx, id, hosts[rand.N(len(hosts))], fingerprint)
		if err == nil {
			return id, c.completeJoin(id, raw)
		}

		err = fmt.Errorf("join at %s: %w", addr, err)
		switch kind := fsm.KindOf(err); {
		case kind == fsm.Forbidden:
			// If the request was sent, a member has rejected it. Otherwise this node has rejected the server, because
			// it belongs to another cluster, and the remaining addresses may still be right.
			if !errors.Is(err, transport.ErrUnsent) {
				return nil, err
			}
			foreign[addr] = err
		case kind == fsm.Conflict:
			// The pending id may have been admitted and then removed without ever running. It cannot be used again, so
			// start over with a new id.
			if pending != nil {
				return c.join(ctx, nil)
			}
			return nil, err
		case kind == fsm.Unauthenticated, kind == fsm.Invalid: // every member would return the same
			return nil, err
		}
		if !slices.ContainsFunc(c.Join, func(addr string) bool { return foreign[addr] == nil }) {
			return nil, errors.Join(slices.Collect(maps.Values(foreign))...)
		}

		progress.report("waiting to " + err.Error())
		if !delay.Backoff(ctx, 4+attempt) {
			return nil, errors.Join(append(slices.Collect(maps.Values(foreign)), err)...)
		}
	}
}

// savePending persists and returns the identity with which this node will join: id, or a new id and key if id is nil.
// That happens before the first request, so that a retry after a lost response is for the same member.
func (c *Config) savePending(id *identity.Identity) (*identity.Identity, error) {
	if id == nil {
		node, key, _, err := identity.NewNodeKey()
		if err != nil {
			return nil, err
		}
		id = &identity.Identity{Node: node, Key: key}
	}
	id.Name = c.Name
	id.Zone = c.Zone
	return id, id.Save(c.Dir)
}

func (c *Config) joinRequest(id *identity.Identity, token string) *JoinRequest {
	return &JoinRequest{Token: token, Member: c.member(id), Clock: fsm.TimeOf(c.Clock.Wall())}
}

func (c *Config) requestJoin(ctx context.Context, id *identity.Identity, addr, fingerprint string) ([]byte, error) {
	req := wire.Marshal(c.joinRequest(id, c.JoinToken))
	return transport.Join(ctx, c.Dial, addr, fingerprint, id.Key, req)
}

func decodeJoinResponse(raw []byte) (resp joinResponse, err error) {
	if err = wire.Unmarshal(raw, &resp); err != nil {
		err = fmt.Errorf("malformed join response: %w", err)
	}
	return resp, err
}

// completeJoin persists a join response. The identity is written last, because it marks the join as
// complete: after a crash before that, the node joins again.
func (c *Config) completeJoin(id *identity.Identity, raw []byte) error {
	resp, err := decodeJoinResponse(raw)
	if err != nil {
		return err
	}

	id.Cluster = resp.Cluster
	id.Incarnation = resp.Incarnation
	if err := id.SetKeys(c.Dir, resp.Keys); err != nil {
		return err
	}
	if _, err := c.Book.Update(resp.Members, true); err != nil {
		return err
	}
	return id.Save(c.Dir)
}
