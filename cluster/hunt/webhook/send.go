package webhook

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"cairn/fsm/message"
)

const (
	sendTimeout = 15 * time.Second
	maxResponse = 64 << 10 // bytes that are read, so that the connection can be reused
	// maxRetryAfter is the longest pause. A receiver that asks for more gets its next request after this time.
	maxRetryAfter = 24 * time.Hour
)

// Sender posts events to receivers. It is safe for concurrent use.
type Sender struct {
	allowed []netip.Prefix
	client  *http.Client
}

// NewSender returns a sender that connects only to public addresses and to those in allowed.
func NewSender(allowed []netip.Prefix) *Sender {
	s := &Sender{allowed: allowed}

	// An organizer chooses the URL, and must not reach the cluster's private network with it. The address is checked
	// as it is dialed, because a name may resolve differently each time. A proxy would resolve the name itself, so
	// the client uses none.
	dialer := &net.Dialer{Control: func(_, address string, _ syscall.RawConn) error {
		to, err := netip.ParseAddrPort(address)
		if err != nil {
			return err
		}
		return s.checkAddress(to.Addr())
	}}

	s.client = &http.Client{
		Timeout: sendTimeout,
		Transport: &http.Transport{
			DialContext:            dialer.DialContext,
			MaxIdleConnsPerHost:    maxParallel,
			IdleConnTimeout:        time.Minute,
			MaxResponseHeaderBytes: maxResponse,
			DisableCompression:     true,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return s
}

var (
	globalIPv6 = netip.MustParsePrefix("2000::/3")
	// special lists the ranges of IANA's special-purpose registries (RFC 6890) that are not
	// globally reachable or that embed another address, unless IsPublic covers them otherwise.
	special = parsePrefixes("0.0.0.0/8 100.64.0.0/10 192.0.0.0/24 192.0.2.0/24 192.88.99.0/24 198.18.0.0/15 " +
		"198.51.100.0/24 203.0.113.0/24 240.0.0.0/4 2001::/23 2001:db8::/32 2002::/16 3fff::/20")

	errPrivate = errors.New("the address is not public; an operator can allow it with --webhook-allow")
)

func parsePrefixes(list string) (prefixes []netip.Prefix) {
	for p := range strings.FieldsSeq(list) {
		prefixes = append(prefixes, netip.MustParsePrefix(p))
	}
	return prefixes
}

// IsPublic reports whether an address can be reached from the internet.
func IsPublic(a netip.Addr) bool {
	return a.IsGlobalUnicast() && !a.IsPrivate() && (a.Is4() || globalIPv6.Contains(a)) && !within(special, a)
}

func within(networks []netip.Prefix, a netip.Addr) bool {
	return slices.ContainsFunc(networks, func(p netip.Prefix) bool { return p.Contains(a) })
}

func (s *Sender) checkAddress(a netip.Addr) error {
	a = a.Unmap().WithZone("")
	if IsPublic(a) || within(s.allowed, a) {
		return nil
	}
	return errPrivate
}

// CheckURL returns why events could never be sent to a URL, as far as that is known without
// resolving its host.
func (s *Sender) CheckURL(raw string) error {
	u, err := url.Parse(raw)
	switch {
	case len(raw) > MaxURL:
		return message.Errorf("has %d bytes; at most %d are allowed", len(raw), MaxURL)
	case err != nil || (u.Scheme != "https" && u.Scheme != "http") || u.Hostname() == "":
		return errors.New("must begin with https:// or http:// and a host")
	}

	host := u.Hostname()
	if strings.EqualFold(host, "localhost") {
		host = "127.0.0.1"
	}
	if a, err := netip.ParseAddr(host); err == nil {
		return s.checkAddress(a)
	}
	return nil
}

// send makes one attempt. Its error holds neither the URL nor any part of the response but its status.
func (s *Sender) send(ctx context.Context, w *Webhook, e event, now time.Time) error {
	body := e.body
	timestamp := strconv.FormatInt(now.Unix(), 10)
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, w.URL, bytes.NewReader(body))
	if err != nil {
		return errors.New("the URL is not valid")
	}

	mac := hmac.New(sha256.New, w.Key)
	fmt.Fprintf(mac, "%s.%s.%s", e.id, timestamp, body)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", "Cairn")
	req.Header.Set("Webhook-Id", e.id)
	req.Header.Set("Webhook-Timestamp", timestamp)
	req.Header.Set("Webhook-Signature", "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)))

	resp, err := s.client.Do(req)
	if err != nil {
		return describeFailure(err)
	}
	defer resp.Body.Close()
	_, _ = io.CopyN(io.Discard, resp.Body, maxResponse)
	if resp.StatusCode/100 != 2 {
		return &statusError{status: resp.StatusCode, retryAfter: retryAfter(resp.Header, time.Now())}
	}
	return nil
}

// statusError is a response that does not confirm its event.
type statusError struct {
	status     int
	retryAfter time.Duration // 0 unless the receiver has asked for a pause
}

func (e *statusError) Error() string { return errStatus(e.status).Error() }

// retryAfter returns the pause that a response asks for (RFC 9110, section 10.2.3), or 0.
func retryAfter(h http.Header, now time.Time) time.Duration {
	var pause time.Duration
	value := h.Get("Retry-After")
	if seconds, err := strconv.ParseUint(value, 10, 32); err == nil || errors.Is(err, strconv.ErrRange) {
		pause = time.Duration(seconds) * time.Second
	} else if at, err := http.ParseTime(value); err == nil {
		if sent, err := http.ParseTime(h.Get("Date")); err == nil { // the receiver's clock may differ from this node's
			now = sent
		}
		pause = at.Sub(now)
	}
	return min(max(pause, 0), maxRetryAfter)
}

func errStatus(status int) error {
	return message.Errorf("the receiver responded with status %d", status)
}

var errTimeout = message.Errorf("the receiver did not respond within %v", sendTimeout)

// FailureMessage returns the message for Progress.Failure. Only its English text is stored, so the failures that have
// an argument are looked up in a list of all of them. Any other text is its own key.
func FailureMessage(stored string) message.Message {
	return message.Message{Text: stored, Spans: failureSpans()[stored]}
}

var failureSpans = sync.OnceValue(func() map[string]message.Spans {
	failures := []error{errTimeout, errGone}
	for status := 100; status <= 999; status++ { // net/http accepts any three digits
		failures = append(failures, errStatus(status))
	}

	spans := map[string]message.Spans{}
	for _, err := range failures {
		m := message.Of(err)
		spans[m.Text] = m.Spans
	}
	return spans
})

// describeFailure returns a fixed text for the cause of a failed request. Organizers see it, and
// the original error may quote the receiver's response, its certificate, or internal addresses.
func describeFailure(err error) error {
	if errors.Is(err, errPrivate) {
		return errPrivate
	}
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return errors.New("the host name could not be resolved")
	}
	if e, ok := errors.AsType[net.Error](err); ok && e.Timeout() {
		return errTimeout
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return errors.New("the receiver's certificate is expired, untrusted or for another host")
	}
	return errors.New("the receiver sent no valid HTTP response; check the URL's scheme and port")
}
