package cluster

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/transport"
	"cairn/store"
)

// TestJoinInVain: a node that was given a wrong address, and that nobody looks after, does
// not fill its disk with a line for each of its tries.
func TestJoinInVain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ca, err := transport.NewAuthority("c")
		if err != nil {
			t.Fatal(err)
		}
		token, err := transport.NewJoinToken("t", ca.Fingerprint())
		if err != nil {
			t.Fatal(err)
		}
		dir, err := store.Open(t.TempDir()+"/data", store.Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer dir.Close()
		var out bytes.Buffer
		tries := 0
		n := &Node{log: slog.New(slog.NewTextHandler(&out, nil)), conf: Config{
			Name: "n", Dir: dir, JoinToken: token, Join: []string{"a:1", "b:1"}, Now: time.Now,
			Dial: func(context.Context, string) (net.Conn, error) {
				tries++
				return nil, errors.New("nobody there")
			},
		}}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if _, err := n.join(ctx, nil); err == nil {
			t.Error("it has joined")
		}
		if lines := bytes.Count(out.Bytes(), []byte("\n")); lines < 2 || lines > 12 || tries < 100 {
			t.Errorf("%d lines of %d tries in a minute", lines, tries)
		}
	})
}
