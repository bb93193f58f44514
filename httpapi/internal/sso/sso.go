// Package sso authenticates staff at an OpenID Connect provider, by the authorization code flow
// (OpenID Connect Core 1.0, section 3.1) with PKCE (RFC 7636).
//
// Nothing is stored between [Client.Start] and [Client.Finish], so they may run on different nodes, and
// anonymous clients cannot fill a table. Instead, the state parameter holds an attempt, which is an expiry
// and a random value, and a MAC of it. That MAC, the nonce and the PKCE verifier are all derived from the
// attempt, under a secret that is specific to one browser and known only to nodes. A code and its state are
// therefore useless in another browser, whether they were stolen or planted. The provider redeems a code
// only once.
//
// The provider is contacted only during a sign-in, and its tokens are then discarded.
package sso

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
	"golang.org/x/time/rate"

	"cairn/cluster/admission"
	"cairn/fsm"
)

const (
	// stateLifetime is how long a person may take at the provider.
	stateLifetime = 15 * time.Minute
	// discoveryLifetime is how long the provider's endpoints and keys are cached.
	discoveryLifetime = time.Minute
	// requestTimeout bounds a request to the provider, including its wait for one of maxConnections.
	requestTimeout = 8 * time.Second
	maxConnections = 16
	// maxResponse bounds a response of the provider, in bytes. A longer one fails the sign-in.
	maxResponse = 1 << 20
)

// The errors are fixed texts, because any client can cause them.
var (
	errState = fsm.Errorf(fsm.Unauthenticated, "this sign-in has expired, or began in another browser; start again")

	errRejected = fsm.Errorf(fsm.Unauthenticated,
		"the identity provider did not confirm this sign-in; start again, or see the node's log")
	errUnavailable = fsm.Errorf(fsm.Unavailable,
		"the identity provider is unreachable or misconfigured; sign in with a token, or see the node's log")
)

// Client is a relying party. It is safe for concurrent use.
type Client struct {
	conf     Config
	http     *http.Client
	log      *slog.Logger
	warnings *rate.Limiter
	now      func() time.Time
	cached   atomic.Pointer[provider]

	method atomic.Pointer[authMethod] // nil until an exchange has shown one
}

// New returns the client of a valid Config. It sends no request.
func New(conf Config, log *slog.Logger) *Client {
	return &Client{
		conf:     conf,
		log:      log,
		warnings: rate.NewLimiter(rate.Every(10*time.Second), 10),
		now:      time.Now,
		http: &http.Client{
			Timeout: requestTimeout,
			Transport: transport{&http.Transport{
				Proxy:               http.ProxyFromEnvironment,
				MaxConnsPerHost:     maxConnections,
				DisableKeepAlives:   true,
				TLSHandshakeTimeout: requestTimeout,
			}},
		},
	}
}

// Browser describes the client of a sign-in. It must be the same for Start and Finish.
type Browser struct {
	Key         []byte // derived from a secret of the cluster and a secret of the browser
	RedirectURL string // as registered at the provider
}

// derive returns a secret for one purpose in one attempt to sign in. It has 43 characters, the length that
// RFC 7636 recommends for a verifier.
func (b Browser) derive(purpose, attempt string) string {
	mac := hmac.New(sha256.New, b.Key)
	mac.Write([]byte(purpose + "/" + attempt))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

// Start returns the provider's URL to which the browser must go, and the state with which it will return.
// With prompt, the provider asks for an account even if it has a session. The error is Unavailable.
func (c *Client) Start(ctx context.Context, b Browser, prompt bool) (url, state string, err error) {
	defer admission.Pause(ctx).Resume() // the provider decides how long this takes

	p, err := c.discover(oidc.ClientContext(ctx, c.http))
	if err != nil {
		return "", "", c.fail(errUnavailable, "discovery", err)
	}

	attempt := fmt.Sprintf("%d-%s", c.now().Add(stateLifetime).Unix(), rand.Text())
	state = attempt + "." + b.derive("state", attempt)
	options := []oauth2.AuthCodeOption{
		oidc.Nonce(b.derive("nonce", attempt)),
		oauth2.S256ChallengeOption(b.derive("verifier", attempt)),
	}
	if prompt {
		options = append(options, oauth2.SetAuthURLParam("prompt", c.conf.prompt()))
	}
	return c.oauth(p, b).AuthCodeURL(state, options...), state, nil
}

// Finish redeems the code with which the browser has returned. The error is Unauthenticated or Unavailable.
func (c *Client) Finish(ctx context.Context, b Browser, state, code string) (Person, error) {
	defer admission.Pause(ctx).Resume() // the provider decides how long this takes

	// The state is checked first, so that a forged one causes no request to the provider.
	attempt, mac, _ := strings.Cut(state, ".")
	seconds, _, _ := strings.Cut(attempt, "-")
	expires, err := strconv.ParseInt(seconds, 10, 64)
	if err != nil || !hmac.Equal([]byte(mac), []byte(b.derive("state", attempt))) || c.now().Unix() >= expires {
		return Person{}, errState
	}

	ctx = oidc.ClientContext(ctx, c.http)
	p, err := c.discover(ctx)
	if err != nil {
		return Person{}, c.fail(errUnavailable, "discovery", err)
	}
	token, err := c.exchange(ctx, p, b, code, b.derive("verifier", attempt))
	if err != nil {
		return Person{}, err
	}

	subject, signed, err := c.verify(ctx, p, token, b.derive("nonce", attempt))
	if err != nil {
		return Person{}, c.fail(errRejected, "ID token", err)
	}

	// The ID token alone proves who has signed in, so a failure of UserInfo costs only the claims that it would add.
	// For example, Glewlwyd 2.7 rejects its own tokens there if access-token-duration is left at its default.
	info, err := c.userInfo(ctx, p, token, subject)
	if errors.Is(err, errOtherSubject) {
		return Person{}, c.fail(errUnavailable, "UserInfo", err)
	} else if err != nil {
		c.warn(doubtUserInfo.Detail, "err", fmt.Sprintf("%.300s", err))
	}
	return c.identify(subject, signed, info, err != nil), nil
}

// identify applies the rules to the claims of the ID token and of UserInfo, which it modifies. incomplete means that
// UserInfo has failed.
func (c *Client) identify(subject string, signed, info claims, incomplete bool) Person {
	merge := func() claims {
		all := claims{}
		maps.Copy(all, info)
		for name, value := range signed {
			if value != nil { // these take precedence, but null says nothing
				all[name] = value
			}
		}
		return all
	}
	arrived := merge()

	// The response that is missing might have said that the address is not verified.
	reason := c.conf.dropUnverifiedEmail(c.conf.TrustEmail && !incomplete, signed, info)
	all := merge()

	person := c.conf.person(subject, all)
	missing := undecided(c.conf.rulesAbove(person.Role), all, signed, info)
	person.Incomplete = incomplete || missing != Doubt{}
	if all["email"] == nil && c.conf.hasEmailRule() {
		person.Doubt = reason
	}
	if incomplete && (person.Doubt == Doubt{} || c.conf.TrustEmail) {
		person.Doubt = doubtUserInfo
	}
	if missing.Code == codeOverage {
		person.Doubt = missing
	}
	person.Doubt = cmp.Or(person.Doubt, missing)

	// The person may still get a lower role, and then sees no error. An absent claim is no cause for a warning, because
	// it is normal for a person without groups.
	switch missing.Code {
	case codeOverage:
		c.warn("a sign-in lacks a claim", "account", person.Account, "reason", missing.Detail)
	case codeClaim:
		c.log.Info("a sign-in lacks a claim", "account", person.Account, "reason", person.Doubt.Detail)
	}
	if missed := c.conf.person(subject, arrived).Role; missed != person.Role {
		c.warn("a sign-in did not get the role of its email address",
			"account", person.Account, "role", missed, "reason", cmp.Or(person.Doubt, reason).Detail)
	}
	c.log.Debug("the identity provider confirmed a sign-in",
		"account", person.Account, "role", person.Role, "claims", slices.Sorted(maps.Keys(arrived)))
	return person
}

func (c *Client) oauth(p *provider, b Browser) *oauth2.Config {
	return &oauth2.Config{
		ClientID:     c.conf.ClientID,
		ClientSecret: c.conf.ClientSecret,
		Endpoint:     p.endpoint,
		RedirectURL:  b.RedirectURL,
		Scopes:       append([]string{oidc.ScopeOpenID, "email", "profile"}, c.conf.Scopes...),
	}
}

// verify returns the subject and the claims of a valid ID token. The library checks its signature, issuer,
// audience and expiry.
func (c *Client) verify(ctx context.Context, p *provider, token *oauth2.Token, nonce string) (string, claims, error) {
	raw, _ := token.Extra("id_token").(string)
	id, err := p.Verifier(&oidc.Config{ClientID: c.conf.ClientID, Now: c.now}).Verify(ctx, raw)
	if err != nil {
		return "", nil, err
	}
	var signed claims
	if err := id.Claims(&signed); err != nil {
		return "", nil, err
	}

	// A token for several audiences may have been issued to another client, which could then reuse it here.
	// The claim azp names the client that requested it.
	party, hasParty := signed["azp"]
	switch {
	case id.Nonce != nonce:
		return "", nil, errors.New("the nonce belongs to another sign-in")
	case id.Subject == "":
		return "", nil, errors.New("the subject is missing")
	case (hasParty || len(id.Audience) > 1) && party != c.conf.ClientID:
		return "", nil, errors.New("the authorized party is another client")
	}
	return id.Subject, signed, nil
}

// fail logs the cause of an error, and returns the error.
func (c *Client) fail(public error, step string, cause error) error {
	c.warn("sign-in through the identity provider failed", "step", step, "err", fmt.Sprintf("%.300s", cause))
	return public
}

// warn logs at a limited rate, because any client can cause a warning.
func (c *Client) warn(message string, args ...any) {
	if c.warnings.Allow() {
		c.log.Warn(message, args...)
	}
}
