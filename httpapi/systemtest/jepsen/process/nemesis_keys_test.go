//go:build full && linux

package process

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"cairn/cluster/delay"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

var keyNemeses = []nemesis{{name: "rotate-keys", counter: "rotations", inject: rotateKeys}}

const (
	// maxRotations limits the rotations of one fault, so that a stopped node does not miss more rotations than it
	// can catch up with.
	maxRotations = 4
	// keysWithin is how long a healed cluster may take to complete a rotation.
	keysWithin = time.Minute
)

// rotateKeys starts one rotation after another. Meanwhile it kills the controller's leader or another node, which
// therefore misses the remaining rotations.
func rotateKeys(r *rig, rng *rand.Rand) (string, func(), error) {
	own, through := rand.New(rand.NewPCG(rng.Uint64(), 0)), r.wanted()
	stop := r.during(func(ctx context.Context) {
		for n := 0; n < maxRotations && delay.Sleep(ctx, between(own, 0, 500*time.Millisecond)); {
			_, err := client.Call(ctx, r.admin(1, through[own.IntN(len(through))]), rest.RotateKeys, nil,
				rest.NewRotation{})
			if err == nil {
				r.count.add("rotations", 1)
				n++
			}
		}
	})

	delay.Sleep(r.ctx, between(rng, 0, time.Second))
	what, restart, err := kill(oneOf(anyNode, controlling))(r, rng)
	return "key rotations, and " + what, func() { restart(); stop() }, err
}

// renewJoinToken replaces the join token, which a rotation may have revoked. If that fails, so does the next join.
func (r *rig) renewJoinToken() {
	if token, err := client.Call(r.ctx, r.admin(10, r.wanted()...), rest.CreateToken, nil,
		rest.NewToken{Role: "join"}); err == nil {
		r.SetJoinToken(token.Secret)
	}
}

// awaitKeys returns an error unless the last rotation completes on all running nodes.
func (r *rig) awaitKeys() error {
	c := r.admin(1, r.wanted()...)
	c.Timeout = 5 * time.Second // a member that does not respond delays the status
	return r.poll(keysWithin, func() error {
		keys, err := client.Call(r.ctx, c, rest.GetKeys, nil, nil)
		if err != nil {
			return err
		}
		for _, i := range r.wanted() {
			current := func(n rest.NodeKeys) bool { return n.Name == r.Name(i) && n.Current }
			if keys.Phase != rest.PhaseComplete || !slices.ContainsFunc(keys.Nodes, current) {
				return fmt.Errorf("%s has not completed the last rotation: %+v", r.Name(i), keys)
			}
		}
		return nil
	})
}
