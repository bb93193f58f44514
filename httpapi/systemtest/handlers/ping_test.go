package handlers

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"
)

// A proxy may close a socket whose client is silent, however much the server sends.
func TestSocketsArePinged(t *testing.T) {
	const ping, pong = "\x89\x00", "\x8a\x80\x00\x00\x00\x00"
	for _, busy := range []bool{false, true} {
		withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
			near, far := net.Pipe() // each read returns one write
			defer near.Close()
			s.conns <- far
			fmt.Fprint(near, handshake("maze", red))

			b := make([]byte, 64<<10)
			for pings, last := 0, time.Now(); pings < 3; {
				n, err := near.Read(b)
				if err != nil || time.Since(last) > 35*time.Second {
					t.Fatalf("busy %t: no ping after %v: %v", busy, time.Since(last), err)
				}

				if message, pinged := strings.CutSuffix(string(b[:n]), ping); pinged {
					if message == "" {
						t.Error("a ping took a write of its own")
					}
					fmt.Fprint(near, pong)
					pings++
					last = time.Now()
				}
				if busy && strings.Contains(string(b[:n]), `{"state"`) {
					time.Sleep(10 * time.Second) // too short for an empty message
					s.organize("POST", "/notices", `{"text":"Hurry"}`)
				}
			}
		})
	}
}
