package pipeline

import (
	"crypto/tls"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
)

// connect returns both ends of a new connection to l.
func connect(t *testing.T, l net.Listener) (client, server net.Conn) {
	t.Helper()
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	if server, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })
	return client, server
}

func listenOnLoopback(t *testing.T, paced bool) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err == nil && paced {
		l, err = Pace(l)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

// A round releases the oldest and the newest waiters, and later rounds the rest.
func TestPacerServesBothEnds(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	p := listenOnLoopback(t, true).(*pacedListener).pacer
	turns := make([]chan struct{}, 50*readsPerCPU)
	for i := range turns {
		turns[i] = make(chan struct{})
		p.waiters.PushBack(turns[i])
	}
	if !p.releaseRound() {
		t.Fatal("one round released all waiters")
	}
	for i, turn := range turns {
		released := false
		select {
		case <-turn:
			released = true
		default:
		}
		if want := i < readsPerCPU/2 || i >= len(turns)-readsPerCPU/2; released != want {
			t.Errorf("waiter %d of %d: released is %t", i, len(turns), released)
		}
	}
	go p.release()
	for _, turn := range turns {
		<-turn
	}
}

// A peer's message that arrives after the requests of many clients is read before most of them are processed.
func TestPacerLetsPeersOvertake(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("SKIPPED: the order in which sockets are reported is that of Linux")
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	const clients = 400
	l := listenOnLoopback(t, true)
	var processed, overtaken atomic.Int64
	var readers sync.WaitGroup
	var senders []net.Conn
	for range clients {
		client, server := connect(t, l)
		senders = append(senders, client)
		readers.Go(func() {
			_, _ = server.Read(make([]byte, 1))
			processed.Add(1)
		})
	}
	peer, server := connect(t, listenOnLoopback(t, false))
	readers.Go(func() {
		_, _ = server.Read(make([]byte, 1))
		overtaken.Store(clients - processed.Load())
	})
	// Holding the lock keeps the clients from being processed while this goroutine is still sending.
	p := l.(*pacedListener).pacer
	p.mu.Lock()
	for _, conn := range append(senders, peer) {
		if _, err := conn.Write([]byte{0}); err != nil {
			t.Error(err)
		}
	}
	p.mu.Unlock()
	readers.Wait()
	if overtaken.Load() < clients/2 {
		t.Errorf("the peer overtook %d of %d clients", overtaken.Load(), clients)
	}
}

func TestPacedConnBelowTLS(t *testing.T) {
	_, server := connect(t, ListenTLS(listenOnLoopback(t, true), nil, nil))
	if _, encrypted := server.(*tls.Conn); !encrypted || pacedConnOf(server) == nil {
		t.Errorf("no paced connection was found below a %T", server)
	}
}
