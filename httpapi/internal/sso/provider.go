package sso

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

var errInsecure = errors.New("the provider's endpoints must use https")

// provider is the result of discovery.
type provider struct {
	*oidc.Provider
	endpoint oauth2.Endpoint
	expires  time.Time
}

// discover reads the provider's metadata, or returns it from the cache. An error is not cached.
func (c *Client) discover(ctx context.Context) (*provider, error) {
	if p := c.cached.Load(); p != nil && c.now().Before(p.expires) {
		return p, nil
	}

	found, err := oidc.NewProvider(ctx, c.conf.Issuer)
	if err != nil {
		return nil, err
	}
	p := &provider{Provider: found, endpoint: found.Endpoint(), expires: c.now().Add(discoveryLifetime)}

	// The node's own requests are checked by transport. This URL is instead opened by the console.
	if !secureURL(p.endpoint.AuthURL) {
		return nil, errInsecure
	}

	// The client secret can be sent in a header or in the form. Unless the style is set, the library tries
	// both, and so sends each rejected code twice.
	var metadata struct {
		Methods []string `json:"token_endpoint_auth_methods_supported"`
	}
	if err := found.Claims(&metadata); err != nil {
		return nil, err
	}
	p.endpoint.AuthStyle = oauth2.AuthStyleInHeader
	if len(metadata.Methods) > 0 && !slices.Contains(metadata.Methods, "client_secret_basic") {
		p.endpoint.AuthStyle = oauth2.AuthStyleInParams
	}

	c.cached.Store(p)
	return p, nil
}

// userInfo returns the claims of the UserInfo endpoint, if there is one. Many providers omit the email
// address and the groups from the ID token.
func (p *provider) userInfo(ctx context.Context, token *oauth2.Token, subject string) (claims, error) {
	all := claims{}
	if p.UserInfoEndpoint() == "" {
		return all, nil
	}

	info, err := p.UserInfo(ctx, oauth2.StaticTokenSource(token))
	if err != nil {
		// The error is logged, and may quote a response that repeats the token.
		return nil, errors.New(strings.ReplaceAll(err.Error(), token.AccessToken, "[token]"))
	}
	// OpenID Connect Core 1.0, section 5.3.2: otherwise the claims may be those of another user.
	if info.Subject != subject {
		return nil, errors.New("the subject differs from that of the ID token")
	}
	err = info.Claims(&all)
	return all, err
}

// transport requires HTTPS, also after a redirect, and limits the size of responses.
type transport struct{ next http.RoundTripper }

func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	if !secureURL(r.URL.String()) {
		return nil, errInsecure
	}
	resp, err := t.next.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	resp.Body = http.MaxBytesReader(nil, resp.Body, maxResponse)
	return resp, nil
}
