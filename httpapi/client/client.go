// Package client is the Go client of Cairn's REST API.
//
// A Client has the addresses of several nodes and fails over between them; any node can serve any
// request. Package rest declares each endpoint with its types, and [Call] sends a request to one:
//
//	c, err := client.New([]string{"https://hunt.example.org"}, token)
//	...
//	red := rest.TeamPath{Hunt: "old-town", Team: "red"}
//	result, err := client.Call(ctx, c, rest.SubmitGuess, red, rest.NewSubmission{Clue: "gate", Answer: "lion"})
//
// A wrong guess is a result with its verdict, and not an error.
//
// # Lists, files and streams
//
// [Pages] iterates over a list. To upload a file, pass an *io.SectionReader to Call. [Download] saves a
// generated file, and [Client.DownloadMedia] and [Client.CreateBackup] also verify theirs.
// [Client.StreamEvents] follows a hunt across failures of nodes, and [Client.OpenSocket] a team's [State].
// [Client.SubmitBatch] and [Client.CreateTeams] import any number of lines, each exactly once.
// [Client.Send] calls an operation that is chosen at run time, without its Go types.
//
// # Errors
//
// A rejection by the cluster is returned as an *fsm.Error with its Kind and suggested retry delay.
// A request that reached no node wraps ErrUnreachable and was not applied. A write whose
// connection broke after it may have been sent wraps ErrLost, and its outcome is unknown.
// fsm.KindOf classifies all of these: ErrUnreachable is Unavailable and ErrLost is OutcomeUnknown.
//
// # Retries
//
// A request that was not applied is retried on the next node. A request with an unknown outcome is
// retried only if it is idempotent, such as a read or a write with an idempotency key. Retries use
// exponential backoff with jitter, and honor Retry-After and the context. Call generates the key; see
// [WithKey].
//
// # Stability
//
// This package and package rest are the only ones that are meant for other programs. The Go packages
// section of fsm/feature/DESIGN.md says what stays compatible, and docs/develop/api.md
// how to import them.
package client

import (
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"cairn/httpapi/rest"
)

// Limits of a client.
const (
	// DefaultAttempts is the default maximum number of attempts per request.
	DefaultAttempts = 6
	// DefaultTimeout is the cluster's default request timeout.
	DefaultTimeout = 10 * time.Second
	// grace is how long after the cluster's deadline the client considers the connection dead.
	grace = 5 * time.Second
	// maxBody limits a response body in bytes. The largest is a hunt document.
	maxBody = 32 << 20
	// minBackoff and maxBackoff bound the delay between attempts.
	minBackoff = 50 * time.Millisecond
	maxBackoff = 2 * time.Second
	// idlePerNode is the maximum number of idle connections per node.
	idlePerNode = 1024
	dialTimeout = 3 * time.Second
	// minUploadRate, in bytes per second, extends the timeout of a large request, up to the
	// cluster's limit of maxTimeout.
	minUploadRate = 64 << 10
	maxTimeout    = time.Minute
	// maxRedirects limits the redirects per request.
	maxRedirects = 5
)

// Client is safe for concurrent use. Set the fields before the first call.
type Client struct {
	// Addrs are the base URLs of nodes, at least one, in order of preference.
	Addrs []string
	// Token is sent as a bearer token; empty for public routes.
	Token string
	// HTTP sends the requests; nil means http.DefaultClient. It must not set a Timeout if
	// SubmitBatch or CreateTeams is used.
	HTTP *http.Client
	// Timeout is sent with each request as Cairn-Timeout and can be at most 60 s. Zero means the
	// cluster's default of 10 s, extended for large bodies. It applies to each step of a Stepwise operation.
	Timeout time.Duration
	// Attempts is the maximum number of attempts per request; 0 means DefaultAttempts. An
	// unreachable node does not count while others remain untried.
	Attempts int
	// GiveUp, if set, replaces the limit of Attempts for calls and batches: they end with ErrStalled at
	// the first failure after this long without a result.
	GiveUp time.Duration
	// Retrying, if set, is called with the error before each retry.
	Retrying func(error)
	// Confirming, if set, is called when a request is rejected because it would change recorded results, which
	// rejection.Results describes. If it returns nil, the request is repeated with [Confirm], and if it returns
	// [ErrKeyWasWrong], also with [Revoke]. Otherwise the call fails with the returned error.
	Confirming func(rejection *rest.Problem) error

	preferred atomic.Uint32 // index into Addrs of the node to try first
}

// New returns a client for the nodes at addrs, which are base URLs, or HOST:PORT for plain HTTP.
// It keeps enough idle connections for many concurrent calls; release them with
// c.HTTP.CloseIdleConnections.
func New(addrs []string, token string) (*Client, error) {
	if len(addrs) == 0 {
		return nil, fmt.Errorf("client: no node address given")
	}

	base := make([]string, len(addrs))
	for i, a := range addrs {
		a = strings.TrimSpace(a)
		if !strings.Contains(a, "://") {
			a = "http://" + a
		}
		u, err := url.Parse(a)
		if err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https") || u.RawQuery != "" {
			return nil, fmt.Errorf("client: invalid node address %q; use http://HOST:PORT", addrs[i])
		}
		base[i] = strings.TrimRight(a, "/")
	}

	tlsConf := &tls.Config{}
	return &Client{
		Addrs: base,
		Token: token,
		HTTP: &http.Client{CheckRedirect: checkRedirect, Transport: &http.Transport{
			ExpectContinueTimeout: 5 * time.Second,
			Proxy:                 http.ProxyFromEnvironment,
			DialContext:           (&net.Dialer{Timeout: dialTimeout}).DialContext,
			DialTLSContext:        dialTLS(tlsConf, base),
			TLSClientConfig:       tlsConf,
			MaxIdleConnsPerHost:   idlePerNode,
			IdleConnTimeout:       50 * time.Second, // shorter than the server's, so that the client closes first
			TLSHandshakeTimeout:   dialTimeout,
			DisableCompression:    true,
		}},
	}, nil
}

// checkRedirect allows a few redirects, but none from HTTPS to HTTP, which would expose the token.
func checkRedirect(req *http.Request, via []*http.Request) error {
	downgrades := via[0].URL.Scheme == "https" && req.URL.Scheme != "https"
	if len(via) >= maxRedirects || downgrades {
		return http.ErrUseLastResponse
	}
	return nil
}

func (c *Client) http() *http.Client {
	if c.HTTP == nil {
		return http.DefaultClient
	}
	return c.HTTP
}

func (c *Client) timeout() time.Duration {
	if c.Timeout > 0 {
		return c.Timeout
	}
	return DefaultTimeout
}

// timeoutOf returns the timeout of a request, including its upload time.
func (c *Client) timeoutOf(k *call) time.Duration {
	if c.Timeout > 0 {
		return c.Timeout
	}
	return min(DefaultTimeout+time.Duration(len(k.raw)/minUploadRate)*time.Second, maxTimeout)
}

// Base returns the base URL for a node's advertised HTTP address, with the scheme of Addrs[0]. It
// returns "" for an empty address.
func (c *Client) Base(address string) string {
	if address == "" {
		return ""
	}
	scheme, _, _ := strings.Cut(c.Addrs[0], "://")
	return scheme + "://" + address
}
