package pipeline

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admission"
	"cairn/httpapi/rest"
)

// endlessConn fills every read.
type endlessConn struct{ net.Conn }

func (endlessConn) Read(p []byte) (int, error) { return len(p), nil }

// TestFramesAreCharged in package costs covers pongs for which there was no ping.
func TestExpectedPongsAreFree(t *testing.T) {
	m := &frameMeter{Conn: endlessConn{}}
	pong := make([]byte, pongSize)
	for range rest.MaxMessage {
		m.expectPong()
		if _, err := m.Read(pong); err != nil || m.unpaid.Load() != 0 {
			t.Fatalf("%d bytes are unpaid: %v", m.unpaid.Load(), err)
		}
	}
}

var redTeam = admission.Party{Holder: admission.Holder{Tenant: "owner", Principal: "red"}, Kind: admission.Team}

// hasFreeTurn reports whether redTeam could begin more work. On two cores, a team has one turn.
func hasFreeTurn(turns *admission.Turns) bool {
	ctx, cancel := context.WithTimeout(context.Background(), time.Millisecond)
	defer cancel()
	return turns.Do(ctx, redTeam, nil, func(context.Context) error { return nil }) == nil
}

// probe is a message that is called when it is encoded, and then fails.
type probe func()

func (p probe) MarshalJSON() ([]byte, error) {
	p()
	return nil, errors.New("the probe has no content")
}

func TestSocketEncodesInItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		turns := admission.NewTurns(2, nil)
		conn, _ := net.Pipe()
		defer conn.Close()
		s := &Socket{conn: conn, out: newCoalescer(conn), sending: make(chan struct{}, 1)}

		inTurn := false
		_ = turns.Do(t.Context(), redTeam, nil, func(ctx context.Context) error {
			return s.Queue(ctx, probe(func() { inTurn = !hasFreeTurn(turns) }))
		})
		if !inTurn {
			t.Error("a message was not encoded in its sender's turn")
		}
	})
}

func TestClientThatDoesNotReadHoldsNoTurn(t *testing.T) {
	large := make([]byte, maxCoalesced+1)
	stalledControlFrame := func(c *coalescer) {
		go c.Write(large)
		synctest.Wait()
	}
	nothing := func(*coalescer) {}

	for name, tc := range map[string]struct{ beforeBegin, afterBegin func(*coalescer) }{
		"a small message":          {nothing, func(c *coalescer) { _, _ = c.Write(large[:1]) }},
		"a large message":          {nothing, func(c *coalescer) { _, _ = c.Write(large) }},
		"a pong before a message":  {stalledControlFrame, nothing},
		"a pong amid its messages": {nothing, stalledControlFrame},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				turns := admission.NewTurns(2, nil)
				client, conn := io.Pipe()
				c := newCoalescer(conn)
				sent := make(chan struct{})
				go func() {
					defer close(sent)
					_ = turns.Do(t.Context(), redTeam, nil, func(ctx context.Context) error {
						tc.beforeBegin(c)
						c.begin(admission.WorkOf(ctx))
						tc.afterBegin(c)
						c.end()
						return nil
					})
					_ = c.flush()
				}()

				time.Sleep(time.Second)
				if !hasFreeTurn(turns) {
					t.Error("the sender keeps its turn while it waits for the client")
				}

				client.Close()
				<-sent
				if !hasFreeTurn(turns) {
					t.Error("a turn is left after the send")
				}
			})
		})
	}
}
