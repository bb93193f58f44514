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
		{"--acme-domain 192.0.2.1,2001:db8::1", "10.0.0.1:443", "https://192.0.2.1/\n\n", false},
		{"--acme-domain [2001:DB8:0::443]", "[::]:443", "https://[2001:db8::443]/\nPhones without IPv6", false},
		{"--acme-domain ::ffff:192.0.2.1 --http :8443", "[::]:8443", "https://192.0.2.1:8443/\n", false},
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
			strings.Contains(out.String(), "no location") != tt.warns {
			t.Errorf("with %q at %s:%s", tt.flags, tt.bound, &out)
		}
	}
}

func TestACMEAddresses(t *testing.T) {
	const private, malformed = "is not a public address", "must be a DNS name"
	const staging = " --acme-directory https://acme-staging-v02.api.letsencrypt.org/directory"
	for flags, want := range map[string]string{
		"1.2.3.4,2a00::1,hunt.example":                 "",
		"10.0.0.1 --acme-directory https://ca.example": "",

		"10.0.0.1" + staging:  private,
		"1.2.3.4,192.168.1.2": private,
		"100.64.0.1":          private,
		"127.0.0.1":           private,
		"0.0.0.0":             private,
		"fd00::1":             private,
		"2a00::1%eth0":        malformed,
		"2a00::/64":           malformed,
		"1.2.3.4:443":         malformed,
		"1.2.3":               malformed,
		"ADDRESS":             malformed,
	} {
		var conf ServeConfig
		f := pflag.NewFlagSet("serve", pflag.ContinueOnError)
		tlsFlags(f, &conf)
		if err := f.Parse(strings.Fields("--acme-domain " + flags)); err != nil {
			t.Fatal(err)
		}
		err := conf.TLS.Validate()
		if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, want %q", flags, err, want)
		}
	}
}
