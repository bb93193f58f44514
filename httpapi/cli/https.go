package cli

import (
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"strings"

	"github.com/spf13/pflag"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/server"
)

// tlsFlags declares the flags of HTTPS on the client port.
func tlsFlags(f *pflag.FlagSet, cfg *ServeConfig) {
	t := &cfg.TLS
	f.StringVar(&t.CertFile,
		"tls-cert", "", "serve HTTPS with the certificate chain in this PEM `FILE`; reloaded when it changes")
	f.StringVar(&t.KeyFile, "tls-key", "", "PEM `FILE` with the private key of --tls-cert")
	f.StringSliceVar(&t.ACME.Domains, "acme-domain", nil,
		"serve HTTPS on port 443 with an automatic certificate for the DNS names or public IP addresses "+
			"`HOST[,HOST...]`, accepting the authority's terms")
	f.StringVar(&t.ACME.Email, "acme-email", "", "contact `ADDRESS` for the certificate authority")
	f.StringVar(&t.ACME.Directory, "acme-directory", server.DefaultACMEDirectory,
		"directory `URL` of the certificate authority")
	f.StringVar(&t.ACME.CACert, "acme-ca-cert", "", "verify --acme-directory with the roots in this PEM `FILE`")
	f.StringVar(&t.Redirect, "redirect-http", "",
		"listen `HOST:PORT` for ACME challenges and redirects to HTTPS (default :80 with --acme-domain)")
}

// applyACMEDefaults normalizes the addresses of --acme-domain, and sets the ports and the public URL that it implies.
func (c *ServeConfig) applyACMEDefaults(f *pflag.FlagSet) {
	if len(c.TLS.ACME.Domains) == 0 {
		return
	}
	for i, name := range c.TLS.ACME.Domains {
		if ip, err := netip.ParseAddr(strings.Trim(name, "[]")); err == nil {
			c.TLS.ACME.Domains[i] = ip.Unmap().String()
		}
	}

	if !f.Changed("http") {
		c.HTTP = ":443"
	}
	if !f.Changed("redirect-http") {
		c.TLS.Redirect = ":80"
	}
	if _, port, err := net.SplitHostPort(c.HTTP); c.Site.PublicURL == "" && err == nil && port != "0" {
		c.Site.PublicURL = "https://" + strings.TrimSuffix(net.JoinHostPort(c.TLS.ACME.Domains[0], port), ":443")
	}
}

const plainHTTPNotice = `This is plain HTTP: phones will have no location or offline mode, and join codes
travel unencrypted. For HTTPS, restart with one of these:

  --acme-domain ADDRESS           a free certificate for a public IP address or DNS name; needs ports 80 and 443
  --tls-cert FILE --tls-key FILE  a certificate that you already have
  --public-url https://NAME       a proxy or tunnel that serves HTTPS in front of this node
`

// playerNotice says where organizers and players find the node, and what is missing for phones.
func playerNotice(address string) string {
	notice := fmt.Sprintf("\nOrganizers open %s%s\nPlayers open %[1]s/\n", address, command.ConsolePath)
	u, err := url.Parse(address)
	if err != nil {
		return notice
	}
	ip, _ := netip.ParseAddr(u.Hostname())
	switch {
	case ip.IsLoopback() || u.Hostname() == "localhost":
		notice += "Only this machine can reach that address; see --http and --public-url.\n"
	case u.Scheme == "http":
		notice += plainHTTPNotice
	case ip.Is6():
		notice += "Phones without IPv6 cannot reach that address, and interactive clues do not load at it.\n"
	}
	return notice + "\n"
}
