package membership

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/identity"
	"cairn/cluster/internal/transport"
	"cairn/store"
)

func openDir(t *testing.T) *store.Dir {
	dir, err := store.Open(t.TempDir()+"/data", store.Options{OnFatal: func(err error) { t.Error(err) }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { dir.Close() })
	return dir
}

// TestUpdateName checks that a node started without a name or a zone keeps the previous ones.
func TestUpdateName(t *testing.T) {
	dir := openDir(t)
	for _, tt := range []struct{ stored, configured, want [2]string }{
		{[2]string{"n2", "x"}, [2]string{"", ""}, [2]string{"n2", "x"}},
		{[2]string{"n2", "x"}, [2]string{"n3", ""}, [2]string{"n3", "x"}},
		{[2]string{"n2", "x"}, [2]string{"", "y"}, [2]string{"n2", "y"}},
	} {
		id, err := identity.NewCluster(dir, identity.NewAppSecrets())
		if err != nil {
			t.Fatal(err)
		}
		id.Name, id.Zone = tt.stored[0], tt.stored[1]
		if err := id.Save(dir); err != nil {
			t.Fatal(err)
		}
		c := Config{Dir: dir, Name: tt.configured[0], Zone: tt.configured[1]}
		if err := c.updateName(id); err != nil {
			t.Fatal(err)
		}
		saved, err := identity.Load(dir)
		if err != nil {
			t.Fatal(err)
		}
		if [2]string{id.Name, id.Zone} != tt.want || [2]string{saved.Name, saved.Zone} != tt.want {
			t.Errorf("%+v: got %q, %q and saved %q, %q", tt, id.Name, id.Zone, saved.Name, saved.Zone)
		}
	}
}

// TestJoinLogRate checks that a node with a wrong join address does not log every attempt.
func TestJoinLogRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ca, err := transport.NewAuthority("c")
		if err != nil {
			t.Fatal(err)
		}
		token, err := transport.NewJoinToken("t", ca.Fingerprint())
		if err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		attempts := 0
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err = Establish(ctx, Config{
			Name: "n", Dir: openDir(t), JoinToken: token, Join: []string{"a:1", "b:1"},
			Clock: clock.New(time.Now, 0), Log: slog.New(slog.NewTextHandler(&out, nil)),
			Resolve: func(_ context.Context, addr string) ([]string, error) { return []string{addr}, nil },
			Waiting: func(string) {},
			Dial: func(context.Context, string) (net.Conn, error) {
				attempts++
				return nil, errors.New("connection refused")
			},
		})
		if err == nil {
			t.Error("the join succeeded")
		}
		if lines := bytes.Count(out.Bytes(), []byte("\n")); lines < 2 || lines > 12 || attempts < 100 {
			t.Errorf("logged %d lines for %d attempts in a minute", lines, attempts)
		}
	})
}
