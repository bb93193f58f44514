package simulation

import (
	"context"
	"net"
	"net/http"
	"strings"

	"cairn/fsm"
)

// Call calls a node directly, without HTTP. The error is Unavailable if the node is stopped, and OutcomeUnknown if its
// process ends during the call.
func (c *Cluster) Call(ctx context.Context, i int, call func(context.Context, *Node) error) error {
	p := c.process(i)
	if p == nil {
		return fsm.Errorf(fsm.Unavailable, "the node is not running")
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(p.ctx, cancel)()
	err := call(ctx, p.node)
	if p.ctx.Err() != nil {
		return fsm.Errorf(fsm.OutcomeUnknown, "the process died")
	}
	return err
}

// AdminToken returns the admin token that the bootstrap has created.
func (c *Cluster) AdminToken() string { return c.tokens.AdminToken }

// URLs returns the base URL of each machine for HTTPClient, including the machines that have not run a node yet.
func (c *Cluster) URLs() (urls []string) {
	for _, sn := range c.nodes {
		urls = append(urls, "http://"+sn.name)
	}
	return urls
}

// HTTPClient returns a client that reaches the Config.Handler of each running node, also during network faults. When a
// process ends, its connections are reset, and new connections are refused until the node has started again.
func (c *Cluster) HTTPClient() *http.Client {
	return &http.Client{Transport: writeTracker{c, &http.Transport{
		DialContext:         c.DialHTTP,
		MaxIdleConnsPerHost: 16,
		DisableCompression:  true,
	}}}
}

// DialHTTP opens a connection as HTTPClient does, for clients that have their own transport.
func (c *Cluster) DialHTTP(ctx context.Context, _, address string) (net.Conn, error) {
	return c.clients.dialer("client")(ctx, strings.TrimSuffix(address, ":80"))
}

// writeTracker is an HTTP transport that reports each write to its cluster, so that faults can be aimed at writes.
type writeTracker struct {
	cluster *Cluster
	next    *http.Transport
}

func (t writeTracker) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.Method != http.MethodGet {
		defer t.cluster.beginWrite()()
	}
	return t.next.RoundTrip(req)
}

// CloseIdleConnections lets http.Client.CloseIdleConnections reach the transport.
func (t writeTracker) CloseIdleConnections() { t.next.CloseIdleConnections() }

// beginWrite marks the start of a client's write for awaitWrite, and returns the function that marks its end.
func (c *Cluster) beginWrite() (end func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.writes++
	close(c.writeBegins)
	c.writeBegins = make(chan struct{})

	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.writes--
	}
}

// serveHTTP starts the HTTP server of a process, if the cluster has a Config.Handler.
func (c *Cluster) serveHTTP(name string, p *process) {
	if c.conf.Handler == nil {
		return
	}

	api := c.conf.Handler(p.ctx, p.node, p.node.game())
	p.server = &http.Server{
		BaseContext: func(net.Listener) context.Context { return p.ctx },
		Handler: http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
			// A connection that was dialed at the instant of a crash can still be accepted. A process
			// that is dead must not respond on it.
			if p.ctx.Err() != nil {
				panic(http.ErrAbortHandler)
			}
			api.ServeHTTP(w, req)
		}),
	}
	go p.server.Serve(c.clients.listen(name))
}

func (p *process) stopHTTP() {
	if p.server != nil {
		p.server.Close()
	}
}
