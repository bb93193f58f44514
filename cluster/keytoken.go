package cluster

import (
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"cairn/cluster/identity"
	"cairn/fsm"
	"cairn/fsm/wire"
	"cairn/store"
)

// A key token shows that its bearer can read a node's data directory, and with it the cluster's
// key. It speaks for an admin for a moment, so that new tokens can be made when all are lost; who
// has the key could as well make a member. It is keyPrefix and base64url of
//
//	varint   when it expires
//	16 bytes HMAC-SHA-256 of keyPurpose, the cluster's id and all before, with the cluster's key, cut
const (
	keyPrefix  = "cairn_k_"
	keyPurpose = "cairn/key token/1/"
	keyTTL     = 5 * time.Minute
)

func keyMAC(id *identity.Identity, expires []byte) []byte {
	return mac(id.ClusterKey, append([]byte(keyPurpose+id.Cluster), expires...))
}

// KeyToken makes a key token from a data directory, whose node may be running.
func KeyToken(dir string, now time.Time) (string, error) {
	raw, err := store.ReadFile(dir, identity.File)
	if err != nil {
		return "", fmt.Errorf("read the cluster's key: %w", err)
	}
	var id identity.Identity
	if err := json.Unmarshal(raw, &id); err != nil || id.Cluster == "" {
		return "", fmt.Errorf("%s belongs to no cluster yet", dir)
	}
	var w wire.Writer
	w.Varint(int64(fsm.TimeOf(now.Add(keyTTL))))
	return keyPrefix + base64.RawURLEncoding.EncodeToString(append(w.B, keyMAC(&id, w.B)...)), nil
}

func (n *Node) authenticateKey(presented string) (*Principal, error) {
	raw, err := base64.RawURLEncoding.Strict().DecodeString(strings.TrimPrefix(presented, keyPrefix))
	if err != nil || len(raw) < macBytes {
		return nil, errNoKey
	}
	signed, sum := raw[:len(raw)-macBytes], raw[len(raw)-macBytes:]
	if subtle.ConstantTimeCompare(sum, keyMAC(n.id, signed)) != 1 {
		return nil, errNoKey
	}
	r := wire.NewReader(signed)
	expires := fsm.Time(r.Varint())
	if err := r.Done(); err != nil {
		return nil, errNoKey
	}
	if left := expires.Std().Sub(n.clock.Now()); left <= 0 || left > 2*keyTTL {
		return nil, fsm.Errorf(fsm.Unauthenticated, "the token was made at another time by this node's clock: make it on the node's own machine, and use it at once")
	}
	n.log.Warn("somebody who can read a node's data directory acts as an admin")
	return &Principal{Role: "admin", Expires: expires}, nil
}

var errNoKey = fsm.Errorf(fsm.Unauthenticated, "the token is not made with this cluster's key: is the data directory another cluster's?")
