package transport

import (
	"context"
	"net"
	"testing"
	"time"
)

// TestDialWithoutDNS checks the fallback to the last known address when DNS does not respond.
func TestDialWithoutDNS(t *testing.T) {
	was := net.DefaultResolver
	defer func() { net.DefaultResolver = was }()
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	}}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	const name = "cairn-1.example:7400"
	lastResolved.Store(name, l.Addr().String())
	defer lastResolved.Delete(name)
	conn, err := DialTCP(ctx, name)
	if err != nil {
		t.Fatal(err)
	}
	conn.Close()
}
