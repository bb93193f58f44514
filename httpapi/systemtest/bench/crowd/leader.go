package crowd

import (
	"context"
	"math/rand/v2"
	"sync"

	"cairn/cluster/delay"
	"cairn/httpapi/rest"
)

// mover is what a phone has done about the advice that another node leads its team (move.ts).
type mover struct {
	mu              sync.Mutex
	leader          string
	attempts, moves int
	pending         bool
}

// reset is called when a socket was lost.
func (m *mover) reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.leader = ""
}

// begin reports whether the advice deserves an attempt, after which end must be called.
func (m *mover) begin(leader string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if leader != m.leader {
		m.leader, m.attempts, m.moves = leader, 0, 0
	}
	if m.pending || m.moves >= maxMoves || m.attempts >= maxMoveAttempts {
		return false
	}
	m.pending = true
	return true
}

func (m *mover) end(moved bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.pending = false
	m.attempts++
	if moved {
		m.moves++
	}
}

// followLeader acts on the advice that a socket has received. The context ends with that socket.
func (p *Phone) followLeader(ctx context.Context, old *socket, leader string) {
	p.jar.Lock()
	p.cookies[rest.NodeCookie] = leader
	p.jar.Unlock()

	if p.mover.begin(leader) {
		p.crowd.running.Go(func() {
			p.mover.end(delay.Sleep(ctx, rand.N(p.crowd.moveSpread)) && p.replace(ctx, old))
		})
	}
}

// replace opens a second socket, and reports whether that has taken the place of the first (sync.ts). Like the app, it
// does not treat a failure as an error.
func (p *Phone) replace(ctx context.Context, old *socket) bool {
	version := p.version()
	next, err := p.dial(version, connectTimeout)
	if err != nil {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	first, err := next.read(ctx)
	next.unread = &first
	if err != nil || first.State == nil || !p.handOver(old, next, version) {
		next.close()
		return false
	}
	old.close()
	return true
}

// handOver makes next the phone's socket, unless a guess is in flight or the copy no longer has the given version.
func (p *Phone) handOver(old, next *socket, version string) bool {
	if !p.outbox.TryLock() {
		return false
	}
	defer p.outbox.Unlock()
	old.handling.Lock()
	defer old.handling.Unlock()

	p.mu.Lock()
	unchanged := p.state.complete && p.state.version == version
	p.mu.Unlock()
	if old.ended || !unchanged {
		return false
	}

	old.next = next
	p.socket.Store(next)
	return true
}
