package bootstrap

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"testing"
)

func TestExpand(t *testing.T) {
	for ips, want := range map[string]string{
		"10.0.0.1":      "peers:7400",
		"::1 127.0.0.1": "peers:7400",
		"10.0.0.1 ::ffff:10.0.0.2 fd00::1 fd00::2": "10.0.0.1:7400 10.0.0.2:7400",
		"10.0.0.1 fd00::1 fd00::2":                 "[fd00::1]:7400 [fd00::2]:7400",
	} {
		var list []netip.Addr
		for ip := range strings.FieldsSeq(ips) {
			list = append(list, netip.MustParseAddr(ip))
		}
		if got := strings.Join(expand("peers:7400", list), " "); got != want {
			t.Errorf("%s: got %s, want %s", ips, got, want)
		}
	}
}

// TestPollerRemembers gives one address per DNS response, and then none.
func TestPollerRemembers(t *testing.T) {
	var response, down string
	p := Poller{
		Addrs: []string{"peers"},
		Resolve: func(context.Context, string) ([]string, error) {
			if response == "" {
				return nil, errors.New("no such host")
			}
			return []string{response}, nil
		},
		Call: func(_ context.Context, addr string) (Status, error) {
			if addr == down {
				return Status{}, errors.New("refused")
			}
			return Status{}, nil
		},
	}
	for _, tt := range []struct {
		response, down string
		want           []string
		silent         int
	}{
		{"a", "", []string{"a"}, 0},
		{"b", "", []string{"a", "b"}, 0},
		{"c", "c", []string{"a", "b"}, 1},
		{"b", "a", []string{"b"}, 0},
		{"", "", []string{"b"}, 1},
	} {
		response, down = tt.response, tt.down
		v := p.Poll(t.Context())
		if !slices.EqualFunc(v.Peers, tt.want, func(p Peer, addr string) bool { return p.At == addr }) ||
			len(v.Silent) != tt.silent {
			t.Errorf("%+v: got %+v", tt, v)
		}
	}
}
