package cli

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestPlayerNotice(t *testing.T) {
	for _, tt := range []struct {
		flags, bound, want string
		warns              bool
	}{
		{"", "192.0.2.1:8080", "http://192.0.2.1:8080/", true},
		{"", "127.0.0.1:8080", "http://127.0.0.1:8080/\nOnly this machine", false},
		{"--public-url http://school.example/hunt/", "127.0.0.1:8080", "http://school.example/hunt/\n", true},
		{"--public-url https://school.example/hunt", "192.0.2.1:8080", "https://school.example/hunt/\n", false},
		{"--tls-cert c --tls-key k", "192.0.2.1:8080", "https://192.0.2.1:8080/", false},
		{"--acme-domain hunt.example,www.hunt.example", "[::]:443", "https://hunt.example/\n", false},
		{"--acme-domain hunt.example --http :8443", "[::]:8443", "https://hunt.example:8443/\n", false},
	} {
		var cfg ServeConfig
		var out strings.Builder
		f := pflag.NewFlagSet("serve", pflag.ContinueOnError)
		nodeFlags(f, &cfg)
		if err := f.Parse(strings.Fields(tt.flags)); err != nil {
			t.Fatal(err)
		}
		cfg.applyACMEDefaults(f)
		cfg.Stderr = &out
		if err := cfg.Ready(tt.bound, "", ""); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(out.String(), "Players open "+tt.want) ||
			strings.Contains(out.String(), "no camera") != tt.warns {
			t.Errorf("with %q at %s:%s", tt.flags, tt.bound, &out)
		}
	}
}
