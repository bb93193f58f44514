package pipeline

import (
	"encoding/binary"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/delay"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Limits are the rate limits of one node; other nodes count separately. A request beyond
// its limit fails with RateLimited and has no effect. Zero disables a limit.
type Limits struct {
	// Team is the requests per second for each team, averaged over RateWindow.
	Team int
	// Staff is the same for each organizer or admin token. An owner's tokens also share the owner's Quota.Rate,
	// unless Staff is zero; see ofStaff.
	Staff int
	// Address is the requests per second for each IPv4 address or IPv6 /64, averaged over AddressWindow. It applies to
	// requests without a valid token, and to registrations with a team token. Other requests are not limited
	// by address, because a whole hunt may share one.
	Address int
	// Register is the self-registrations per minute for each address, averaged over
	// RegisterWindow. It is separate because a team occupies memory permanently.
	Register int
	// Join is the failed joins per minute for each address, averaged over RegisterWindow.
	// Correct codes are accepted beyond it; see Call.ChargeJoin.
	Join int
	// Proxies are the peers whose X-Forwarded-For header is trusted.
	Proxies []netip.Prefix
}

const (
	// RateWindow is the averaging period of a rate limit. A full window's requests may
	// arrive at once.
	RateWindow = 5 * time.Second
	// AddressWindow is the averaging period of Limits.Address. A phone sends seven anonymous requests until it has
	// registered and joined, and all phones of a school may do so at the same time.
	AddressWindow = time.Minute
	// RegisterWindow is the averaging period of Limits.Register. It is long because all
	// teams at a venue may register at the same time.
	RegisterWindow = 2 * time.Minute
	// MaxRate is the highest valid limit, in requests per second.
	MaxRate = 1_000_000

	// pageRateFactor is the ratio of the limit for pages and their files to Limits.Address. Hundreds of
	// phones at one address may load the app at once, and a page that fails to load cannot retry.
	pageRateFactor = 10

	// maxForwarded is how many addresses are examined at the end of X-Forwarded-For.
	maxForwarded = 16
)

// rateLimits maps each request to a principal and enforces that principal's limit.
type rateLimits struct {
	// Each of these is nil if it is unlimited.
	team          *ratePolicy
	staff         *ratePolicy
	address       *ratePolicy
	pages         *ratePolicy
	registrations *ratePolicy
	joins         *admission.RateLimiter

	// owners has the *ratePolicy for each staffGroup. Only an admin can add a rate, by setting a quota.
	owners    sync.Map
	ownerRate func(token string) (owner string, rate int) // see Config; may be nil

	conf     Limits
	rejected func(reason string)
}

func newRateLimits(l Limits, rejected func(reason string)) *rateLimits {
	const minutes = int(RegisterWindow / time.Minute)
	perSecond := func(name string, rate int, window time.Duration) *ratePolicy {
		seconds := int(window / time.Second)
		message := fmt.Sprintf(
			"rate limit exceeded: more than %d requests per second over %d seconds; the request was not applied",
			rate, seconds,
		)
		return newRatePolicy(name, rate*seconds, window, message)
	}
	tooManyTeams := fmt.Sprintf(
		"this address registered more than %d teams per minute over %d minutes; retry later, or ask the "+
			"organizers to create the team", l.Register, minutes,
	)

	limits := &rateLimits{
		team:          perSecond("team", l.Team, RateWindow),
		staff:         perSecond("staff", l.Staff, RateWindow),
		address:       perSecond("address", l.Address, AddressWindow),
		pages:         perSecond("pages", l.Address*pageRateFactor, AddressWindow),
		registrations: newRatePolicy("register", l.Register*minutes, RegisterWindow, tooManyTeams),
		conf:          l,
		rejected:      rejected,
	}
	if l.Join > 0 {
		limits.joins = admission.NewRateLimiter(l.Join*minutes, RegisterWindow)
	}
	return limits
}

// Charge charges a request whose authentication ended with authErr. It returns nil or RateLimited.
func (c *Call) Charge(authErr error) error {
	// The token could not be checked, for example without a quorum. It may well be valid, so the request is
	// not charged to its address.
	if authErr != nil && fsm.KindOf(authErr) != fsm.Unauthenticated {
		return nil
	}

	// Each new team would otherwise bring a new quota for registering more teams.
	teamRegisters := c.Principal.IsTeam() && c.limits.address != nil && c.Route.Access == permission.Register
	if authErr != nil || c.Principal == nil || teamRegisters {
		return c.take(c.limits.address, c.Holder.Address)
	}
	return c.take(c.limits.ofToken(c.Principal))
}

// ofToken returns the limit of a token's requests, which may be nil, and the key of its quota.
func (l *rateLimits) ofToken(p *access.Principal) (*ratePolicy, string) {
	switch {
	case p.Role != access.RoleTeam:
		return l.ofStaff(p)
	case l.team == nil:
		return nil, ""
	}

	// The players of a team have different tokens, and share one quota.
	key := make([]byte, 0, 96)
	key = binary.AppendUvarint(key, uint64(p.Hunt.Incarnation))
	key = binary.AppendUvarint(key, uint64(p.Generation))
	return l.team, string(append(key, p.Team...))
}

// staffGroup selects the policy for a token of an owner. Owners with the same rate share a policy, in which each owner
// has its own quota.
type staffGroup struct {
	ownerRate  int
	organizers bool // or else judges and displays
}

// ofStaff is ofToken for a token of the staff. A token's sessions share its quota.
//
// An owner can create tokens, so all of its tokens share one rate. Organizers get half of that rate, and judges and
// displays get the other half: an organizer's script during an event must not stop the judging or the big screen.
func (l *rateLimits) ofStaff(p *access.Principal) (*ratePolicy, string) {
	if l.staff == nil || l.ownerRate == nil {
		return l.staff, p.Token
	}
	owner, rate := l.ownerRate(p.Token)
	if owner == "" {
		return l.staff, p.Token
	}

	group := staffGroup{ownerRate: rate, organizers: p.Role != access.RoleJudge && p.Role != access.RoleDisplay}
	policy, ok := l.owners.Load(group)
	if !ok {
		policy, _ = l.owners.LoadOrStore(group, group.newPolicy(l.conf.Staff))
	}
	return policy.(*ratePolicy), owner + "/" + p.Token
}

// newPolicy returns the policy of the group, in which no token exceeds tokenRate.
func (g staffGroup) newPolicy(tokenRate int) *ratePolicy {
	const seconds = int(RateWindow / time.Second)
	groupQuota := g.ownerRate * seconds / 2

	// Any pupil may copy the link from a big screen. One such token must leave room for the other screens and judges.
	quota := groupQuota
	if !g.organizers {
		quota /= 2
	}
	quota = min(quota, tokenRate*seconds)

	const message = "rate limit exceeded: an organizer shares one limit with its colleagues and screens, " +
		"which an admin can raise; the request was not applied"
	policy := newRatePolicy("staff", quota, RateWindow, message)
	policy.limiter = admission.NewGroupLimiter(quota, groupQuota, RateWindow)
	return policy
}

// ChargeRegistration charges a self-registration. The error is nil or RateLimited. If it is nil and
// no team is created, the caller must call refund.
func (c *Call) ChargeRegistration() (refund func(), err error) {
	if c.limits.registrations == nil {
		return func() {}, nil
	}
	from := c.Holder.Address
	return func() { c.limits.registrations.limiter.Refund(from) }, c.take(c.limits.registrations, from)
}

// ChargePage charges a request for a page or one of its files. It returns nil or RateLimited.
func (c *Call) ChargePage() error {
	return c.take(c.limits.pages, c.Holder.Address)
}

// take charges one request to a principal. p may be nil. It returns nil or RateLimited.
func (c *Call) take(p *ratePolicy, principal string) error {
	if p == nil {
		return nil
	}
	return c.enforce(p, p.limiter.Take(principal))
}

// enforce reports a decision to the client. It returns nil or RateLimited.
func (c *Call) enforce(p *ratePolicy, d admission.Decision) error {
	p.setHeaders(c.W.Header(), d)
	return c.limits.enforce(p, d)
}

// enforce returns RateLimited, and counts that, unless the decision allows the request.
func (l *rateLimits) enforce(p *ratePolicy, d admission.Decision) error {
	if d.Allowed {
		return nil
	}
	l.rejected(admission.ReasonRate)
	return &fsm.Error{Kind: fsm.RateLimited, Msg: p.message, After: d.Reset}
}

// ratePolicy is a rate limiter and its description for clients.
type ratePolicy struct {
	limiter *admission.RateLimiter
	name    string
	header  []string // the value of RateLimit-Policy
	message string   // of a rejection
}

// newRatePolicy returns nil if quota is not positive.
func newRatePolicy(name string, quota int, window time.Duration, message string) *ratePolicy {
	if quota <= 0 {
		return nil
	}
	return &ratePolicy{
		limiter: admission.NewRateLimiter(quota, window), name: name, message: message,
		header: []string{fmt.Sprintf("%q;q=%d;w=%d", name, quota, window/time.Second)},
	}
}

// setHeaders sets the fields of draft-ietf-httpapi-ratelimit-headers-11.
func (p *ratePolicy) setHeaders(h http.Header, d admission.Decision) {
	reset := int((d.Reset + time.Second - 1) / time.Second)
	h["Ratelimit-Policy"] = p.header
	h["Ratelimit"] = []string{`"` + p.name + `";r=` + strconv.Itoa(d.Remaining) + ";t=" + strconv.Itoa(reset)}
}

// ClientAddr returns the address of a request's client: the connection's peer or, if that
// is a trusted proxy, the last address in X-Forwarded-For that is not one.
func ClientAddr(remote string, forwarded []string, proxies []netip.Prefix) netip.Addr {
	peer, err := netip.ParseAddrPort(remote)
	if err != nil {
		return netip.Addr{} // all non-TCP peers share one address
	}

	// Each proxy appends its own peer to the header, and the client can put anything before that. So the header
	// is read from the end, and an entry counts only if a trusted proxy wrote it.
	addr := peer.Addr().Unmap()
	entries := strings.Join(forwarded, ",")
	for range maxForwarded {
		if !Trusted(addr, proxies) || entries == "" {
			break
		}

		comma := strings.LastIndexByte(entries, ',')
		last := strings.TrimSpace(entries[comma+1:])
		entries = entries[:max(comma, 0)]

		next, err := netip.ParseAddr(last)
		if err != nil { // Azure Application Gateway and IIS append a port
			var withPort netip.AddrPort
			withPort, err = netip.ParseAddrPort(last)
			next = withPort.Addr()
		}
		if err != nil {
			break // fall back to the proxy that wrote the malformed entry
		}
		addr = next.Unmap().WithZone("")
	}
	return addr
}

// Trusted reports whether addr is one of the proxies.
func Trusted(addr netip.Addr, proxies []netip.Prefix) bool {
	return slices.ContainsFunc(proxies, func(p netip.Prefix) bool { return p.Contains(addr) })
}

// network returns the key under which an address is rate limited: the IPv4 address, or
// the IPv6 /64, which is the usual allocation to one subscriber.
func network(addr netip.Addr) string {
	if addr.Is6() {
		p, _ := addr.Prefix(64) // cannot fail for an IPv6 address
		addr = p.Addr()
	}
	b, _ := addr.AppendBinary(make([]byte, 0, 16)) // never fails
	return string(b)
}

// wrongJoinDelay delays the response to a wrong code beyond Limits.Join, so that a client that guesses
// in a loop does not use up Limits.Address for the others at its address.
const wrongJoinDelay = time.Second

// ChargeJoin charges the address for a join that failed with err. It returns err, or RateLimited for a
// wrong code beyond Limits.Join.
//
// Every code is checked, because a whole school may share an address, and any rule that skipped the
// check could be turned against a rival. Limits.Address bounds guessing: at its default, an address
// needs 1,400 years on average to find a team's 44 secret bits through one node.
func (c *Call) ChargeJoin(err error) error {
	if c.limits.joins == nil || fsm.KindOf(err) != fsm.NotFound {
		return err
	}
	if c.limits.joins.Take(c.Holder.Address).Allowed {
		return err
	}

	c.limits.rejected(admission.ReasonRate)
	delay.Sleep(c.R.Context(), wrongJoinDelay)
	const msg = "too many wrong join codes came from this address; this one is wrong too; check it"
	return &fsm.Error{Kind: fsm.RateLimited, Msg: msg, After: wrongJoinDelay}
}

// signInsPerMinute limits the sessions that one token creates through one node, because each is a write
// to the controller. More are RateLimited.
const signInsPerMinute = 60

func newSignInPolicy() *ratePolicy {
	return newRatePolicy("sign-in", signInsPerMinute, time.Minute, "this token has signed in too often; retry later")
}

// ChargeSignIn charges a new session of the token with the given id. It returns nil or RateLimited.
func (c *Call) ChargeSignIn(token string) error { return c.take(c.pipeline.signIns, token) }
