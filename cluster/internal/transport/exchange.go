package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"cairn/fsm"
)

// Exchanger repairs the credentials of two members that reject each other's certificates, because a member has missed a
// rotation of the CA or has a wrong clock. After a handshake that failed for such a reason, the Link exchanges one
// message in each direction with the peer, and dials again.
//
// In the exchange a peer proves only that it owns its id (see Config.OwnsID). Both sides require the peer to pass
// Config.Member, except that the dialing side of CallAt does not.
type Exchanger interface {
	// Offer returns the message for a node, of at most MaxJoinResponse bytes.
	Offer(to fsm.NodeID) []byte
	// Accept handles a node's message, and may call SetCredentials.
	Accept(from fsm.NodeID, offer []byte)
}

// errUntrusted marks the rejection of a certificate that an Exchanger may resolve.
var errUntrusted = errors.New("the certificate is not trusted")

// isUntrusted reports whether either side of a handshake rejected the other's certificate.
// crypto/tls reports the peer's alert as a net.OpError.
func isUntrusted(err error) bool {
	alert, ok := errors.AsType[*net.OpError](err)
	return (ok && alert.Op == "remote error") || errors.Is(err, errUntrusted)
}

// repairCredentials is called when a connection to the node at addr has failed with cause. If a certificate was
// rejected and the Link has an Exchanger, it runs an exchange with the node. It returns nil if the exchange succeeded,
// so that the caller should dial again, and otherwise the error to report.
func (l *Link) repairCredentials(ctx context.Context, node fsm.NodeID, addr string, cause error) error {
	if l.conf.Exchanger == nil || !isUntrusted(cause) {
		return cause
	}
	err := l.exchange(ctx, node, addr)
	if err == nil || errors.Is(err, ErrNotMember) || errors.Is(err, ErrUnlisted) {
		return err
	}
	return fmt.Errorf("%w (the exchange of keys failed: %v)", cause, err)
}

func (l *Link) exchange(ctx context.Context, node fsm.NodeID, addr string) error {
	tc, err := l.dialReady(ctx, addr, l.id.Load().clientTLS(protoKeys, node))
	if err != nil {
		return err
	}
	offer, err := roundTrip(ctx, tc, header{typ: typeRequest}, l.conf.Exchanger.Offer(node))
	if err == nil {
		l.conf.Exchanger.Accept(node, offer)
	}
	return err
}

// serveExchange is the accepting side of an exchange: it passes the peer's message to the Exchanger and responds with
// this node's. It rejects a peer that is not a Member. The connection continues to count as unauthenticated, because
// any host can create an id that it owns.
func (l *Link) serveExchange(tc *tls.Conn, from fsm.NodeID) error {
	defer tc.Close()
	tc.SetDeadline(time.Now().Add(handshakeTimeout))

	var rejection error
	if !l.conf.Member(from) {
		rejection = l.handlers.Load().Reject(from)
	}
	if err := sendReady(tc, rejection); err != nil {
		return err
	}

	h, err := readHeader(tc, MaxJoinResponse)
	if err != nil {
		return err
	}
	if h.typ != typeRequest {
		return fmt.Errorf("%w: expected an offer of keys, got type %d", errFrame, h.typ)
	}
	offer, err := readBody(tc, h)
	if err != nil {
		return err
	}

	l.conf.Exchanger.Accept(from, offer)
	_, err = tc.Write(appendFrame(nil, header{typ: typeResponse}, l.conf.Exchanger.Offer(from)))
	return err
}
