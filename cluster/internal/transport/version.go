package transport

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
)

// The wire version is negotiated by ALPN (RFC 7301), so TLS protects the choice. A client offers "PROTOCOL/VERSION" for
// each version that it speaks, and the server selects the highest version that it speaks too. Every client also offers
// the two names below. If no version is common, the server selects the name that says which side is older, and closes
// the connection.
const (
	serverIsOlder = "cairn-older"
	serverIsNewer = "cairn-newer"
)

// wireVersions are the versions that this build speaks. Messages are tagged, so a new field or method
// needs no new version. A change to the framing or to a compact message does.
var wireVersions = versionRange{oldest: 3, newest: 3}

// ErrWireVersion means that two nodes have no wire version in common. The peer is not authenticated.
var ErrWireVersion = errors.New("no common wire version")

type versionRange struct{ oldest, newest int }

func (r versionRange) String() string {
	if r.oldest == r.newest {
		return fmt.Sprintf("version %d", r.oldest)
	}
	return fmt.Sprintf("versions %d to %d", r.oldest, r.newest)
}

// names returns the ALPN names of a protocol in order of preference.
func (r versionRange) names(proto string) (names []string) {
	for v := r.newest; v >= r.oldest; v-- {
		names = append(names, proto+"/"+strconv.Itoa(v))
	}
	return names
}

// parseOffer returns the protocol and the range of versions in a list of ALPN names. For example, "cairn/4" and
// "cairn/3" yield "cairn" and 3 to 4. Names that are not Cairn's or have no version are ignored. proto is empty unless
// the list has exactly one protocol.
func parseOffer(names []string) (proto string, r versionRange) {
	for _, name := range names {
		prefix, suffix, _ := strings.Cut(name, "/")
		v, err := strconv.Atoi(suffix)
		switch {
		case err != nil || !strings.HasPrefix(prefix, protoNode):
		case proto == "":
			proto = prefix
			r = versionRange{v, v}
		case proto == prefix:
			r = versionRange{min(r.oldest, v), max(r.newest, v)}
		default:
			return "", versionRange{}
		}
	}
	return proto, r
}

// protocolOf returns the protocol of a connection, without its version.
func protocolOf(cs tls.ConnectionState) string {
	proto, _, _ := strings.Cut(cs.NegotiatedProtocol, "/")
	return proto
}

// connectTLS performs the client's side of a TLS handshake. If the server has no wire version in common with this node,
// the error wraps ErrWireVersion and says which side to upgrade.
func connectTLS(raw net.Conn, conf *tls.Config) (*tls.Conn, error) {
	_, own := parseOffer(conf.NextProtos)
	conf = conf.Clone()
	conf.NextProtos = append([]string{serverIsOlder, serverIsNewer}, conf.NextProtos...)
	tc := tls.Client(raw, conf)
	err := tc.Handshake()
	switch tc.ConnectionState().NegotiatedProtocol {
	case serverIsOlder:
		err = fmt.Errorf("%w: this node speaks %v and the peer only older ones; upgrade the peer", ErrWireVersion, own)
	case serverIsNewer:
		err = fmt.Errorf("%w: this node speaks %v and the peer only newer ones; upgrade this node", ErrWireVersion, own)
	}
	return tc, err
}

// acceptTLS performs the server's side of a TLS handshake. configFor returns a new configuration for
// the protocol that the client offers.
func acceptTLS(raw net.Conn, configFor func(proto string) *tls.Config) (*tls.Conn, error) {
	var mismatch error
	choose := func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		proto, peer := parseOffer(hello.SupportedProtos)
		conf := configFor(proto)
		_, own := parseOffer(conf.NextProtos)
		overlap := peer.oldest <= own.newest && own.oldest <= peer.newest
		if proto == "" || overlap {
			return conf, nil
		}

		// A failed handshake would not show the client which side to upgrade, but the selected name does.
		conf.NextProtos = []string{serverIsNewer}
		if own.newest < peer.oldest {
			conf.NextProtos = []string{serverIsOlder}
		}
		mismatch = fmt.Errorf("%w: this node speaks %v and the peer %v; upgrade the older one",
			ErrWireVersion, own, peer)
		return conf, nil
	}

	tc := tls.Server(&strictEOFConn{Conn: raw}, &tls.Config{MinVersion: tls.VersionTLS13, GetConfigForClient: choose})
	err := tc.Handshake()
	if mismatch != nil {
		return tc, mismatch
	}
	return tc, err
}
