// Package reach tells from a URL where phones can use it, and for how long. The console and the printed sheets base
// their advice on it.
package reach

import (
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// The results of Of, as the API names them.
const (
	Computer  = "computer"  // only the server itself
	Network   = "network"   // plain HTTP on a local network, where a router may assign another address any day
	Insecure  = "insecure"  // any other plain HTTP
	Temporary = "temporary" // a tunnel that gets another name when it restarts
	Internet  = "internet"  // HTTPS, with no sign of those limits
)

// temporaryDomains are those under which tunnel services assign random names. Domains that also have reserved names,
// such as ngrok's, are not listed.
var temporaryDomains = []string{".trycloudflare.com", ".lhr.life", ".free.pinggy.link", ".loca.lt", ".tunnelmole.net"}

// Of classifies an absolute URL. One that cannot be parsed gives no reason for a warning, so it is Internet.
func Of(link string) string {
	u, err := url.Parse(link)
	if err != nil {
		return Internet
	}

	host := strings.ToLower(u.Hostname())
	ip, _ := netip.ParseAddr(host)
	switch {
	case host == "localhost" || ip.IsLoopback() || ip.IsUnspecified():
		return Computer
	case slices.ContainsFunc(temporaryDomains, func(domain string) bool { return strings.HasSuffix(host, domain) }):
		return Temporary
	case u.Scheme == "http" && (ip.IsPrivate() || ip.IsLinkLocalUnicast()):
		return Network
	case u.Scheme == "http":
		return Insecure
	}
	return Internet
}

// localDomains are resolved only within a network (RFC 6761, RFC 6762, RFC 8375, and the habits of routers).
var localDomains = []string{".localhost", ".local", ".home.arpa", ".internal", ".lan"}

// IsLocal reports whether the host of an absolute URL is certainly out of reach of a phone on a mobile network.
func IsLocal(link string) bool {
	u, err := url.Parse(link)
	if err != nil {
		return false
	}

	host := strings.ToLower(u.Hostname())
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.IsPrivate() || !ip.IsGlobalUnicast()
	}
	return !strings.Contains(host, ".") ||
		slices.ContainsFunc(localDomains, func(domain string) bool { return strings.HasSuffix(host, domain) })
}
