package transport

import "cairn/fsm"

// EventListener receives a Link's events, for logs, metrics and failure detection. Any function
// may be nil. They are called concurrently and without locks, and must not block, because the
// connection waits for them.
type EventListener struct {
	// DialFailed is called when a connection to node cannot be opened. err wraps the cause, such
	// as syscall.ECONNREFUSED.
	DialFailed func(node fsm.NodeID, err error)
	// Disconnected is called when the connection for calls to node ends: by a reset
	// (syscall.ECONNRESET), the peer's exit or Close (io.ErrUnexpectedEOF), a keepalive timeout,
	// or a local Drop or Close.
	Disconnected func(node fsm.NodeID, err error)
	// Rejected is called when an inbound connection is rejected. Nothing after the handshake was
	// read from it, except for a join request.
	Rejected func(remote string, err error)
	// ForeignCaller is called instead of Rejected if the caller expected a node of another cluster.
	// The cluster's id is well-formed but not authenticated: any host can claim any id.
	ForeignCaller func(remote, cluster string)
	// AcceptFailed is called when the listener fails to accept. Serve retries.
	AcceptFailed func(err error)
}

// withDefaults replaces nil functions with no-ops.
func (e EventListener) withDefaults() EventListener {
	if e.DialFailed == nil {
		e.DialFailed = func(fsm.NodeID, error) {}
	}
	if e.Disconnected == nil {
		e.Disconnected = func(fsm.NodeID, error) {}
	}
	if e.Rejected == nil {
		e.Rejected = func(string, error) {}
	}
	if e.ForeignCaller == nil {
		e.ForeignCaller = func(string, string) {}
	}
	if e.AcceptFailed == nil {
		e.AcceptFailed = func(error) {}
	}
	return e
}
