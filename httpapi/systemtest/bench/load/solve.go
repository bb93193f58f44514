package load

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/delay"
)

// solveBackoff is the least delay before a solve is retried.
const solveBackoff = 50 * time.Millisecond

// Solve is the outcome of one team's solve.
type Solve struct {
	Response    []byte // a rest.Submission in JSON
	Sent, Acked time.Time
	Retries     int
}

// SolveAll has every team solve FirstClue with a request of its own, in a closed loop of the given number of
// clients over plain HTTP. A request that fails is retried with its key until ctx ends.
// SolveAll calls before with the index of each team, concurrently, and returns the solves in the order of the teams.
func SolveAll(ctx context.Context, addrs []string, hunt Hunt, clients int, before func(team int)) ([]Solve, error) {
	solvers := make([]solver, clients)
	for i := range solvers {
		s := &solvers[i]
		s.addrs = addrs
		s.body = fmt.Appendf(nil, `{"clue":%q,"answer":%q}`, FirstClue, FirstAnswer)
		s.use(i)
		if err := s.connect(); err != nil {
			return nil, err
		}
		defer s.close()
	}
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	solves := make([]Solve, len(hunt.Teams))
	var taken atomic.Int64
	var all sync.WaitGroup
	for i := range solvers {
		all.Go(func() {
			for ctx.Err() == nil {
				team := int(taken.Add(1)) - 1
				if team >= len(solves) {
					return
				}
				before(team)
				if err := solvers[i].solve(ctx, hunt, team, &solves[team]); err != nil {
					fail(err)
				}
			}
		})
	}
	all.Wait()
	return solves, context.Cause(ctx)
}

// solver is a client of SolveAll.
type solver struct {
	conn
	addrs []string
	node  int
}

func (s *solver) use(node int) {
	s.close()
	s.node = node % len(s.addrs)
	s.addr = strings.TrimPrefix(s.addrs[s.node], "http://")
}

func (s *solver) solve(ctx context.Context, hunt Hunt, team int, out *Solve) error {
	for out.Sent = time.Now(); ctx.Err() == nil; out.Retries++ {
		s.post(hunt.ID, &hunt.Teams[team], key{run: "solve"})
		status, response, err := s.do(s.req)
		switch {
		case err != nil:
			s.use(s.node + 1)
		case status == http.StatusOK:
			out.Acked = time.Now()
			out.Response = bytes.Clone(response)
			return nil
		case status < http.StatusTooManyRequests:
			return fmt.Errorf("status %d: %s", status, response)
		}
		after, _ := asRejection(parseRejection(response))
		delay.Sleep(ctx, max(after, solveBackoff))
	}
	return ctx.Err()
}
