//go:build full && linux

package process

import (
	"context"
	"io"
	"math/rand/v2"
	"time"

	"cairn/cluster/delay"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/jepsen"
)

var backupNemeses = []nemesis{{name: "backup", counter: "backups", inject: backUp}}

// backupGrace is how long after its fault the nemesis waits for a first complete backup.
const backupGrace = 10 * time.Second

// backUp takes one backup after another through random nodes, and kills a leader meanwhile. The
// checker "backups" compares them with the history.
func backUp(r *rig, rng *rand.Rand) (string, func(), error) {
	own, through := rand.New(rand.NewPCG(rng.Uint64(), 0)), r.wanted()
	first, completed := context.WithCancel(r.ctx)

	stop := r.during(func(ctx context.Context) {
		for ctx.Err() == nil {
			node := through[own.IntN(len(through))]
			err := jepsen.RecordBackup(r.log, node, func(w io.Writer) error {
				_, err := r.admin(1, node).CreateBackup(ctx, rest.NewBackup{}, w)
				return err
			})
			if err == nil {
				r.count.add("backups", 1)
				completed()
			} else {
				delay.Sleep(ctx, pollEvery)
			}
		}
	})

	delay.Sleep(r.ctx, between(rng, 0, time.Second))
	what, restart, err := kill(oneOf(leading, controlling))(r, rng)
	return "backups, and " + what, func() {
		restart()
		delay.Sleep(first, backupGrace)
		stop()
	}, err
}
