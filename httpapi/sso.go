package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"cairn/cluster/auth"
	"cairn/fsm"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/internal/sso"
	"cairn/httpapi/rest"
)

var ssoRoutes = []route{
	bind(rest.GetIdentityProvider, getIdentityProvider),
	bind(rest.StartSignIn, startSignIn).after(checkSignIn),
	bind(rest.FinishSignIn, finishSignIn).after(checkSignIn),
}

// signInPath is the console's page to which the provider redirects. A redirect from another site carries
// neither the session key nor the SameSite=Strict cookie, so that page finishes the sign-in with a request.
const signInPath = "/admin/signin"

func getIdentityProvider(c *call, _, _ rest.None) (*rest.IdentityProvider, error) {
	return &rest.IdentityProvider{Issuer: c.api.OIDC.Issuer}, nil
}

func checkSignIn(c *call) error {
	if err := checkOrigin(c); err != nil {
		return err
	}
	if c.api.OIDC.Issuer == "" {
		return fsm.Errorf(fsm.NotFound, "this node has no identity provider; see --oidc-issuer")
	}
	if len(c.R.Header.Get(rest.SessionKeyHeader)) < minSessionKey {
		return errShortSessionKey
	}
	return c.ChargeSignIn(c.Route.ID + "/" + c.Holder.Address) // each may cause requests to the provider
}

type adminPortKey struct{}

// markAdminPort lets signInBrowser recognize the requests of the administration port.
func markAdminPort(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), adminPortKey{}, true)))
	})
}

// signInBrowser binds a sign-in to the request's session key. On the client port, no part of a request
// influences the redirect. The administration port has no configured URL, so it uses its page's origin.
func signInBrowser(c *call) sso.Browser {
	base := c.api.site.BaseURL(c.R)
	if origin := c.R.Header.Get("Origin"); origin != "" && c.R.Context().Value(adminPortKey{}) != nil {
		base = origin + c.api.site.Prefix
	}
	key := c.api.sessions.DeriveKey(fmt.Sprintf("sign-in/%x", c.keyHash()))
	return sso.Browser{Key: key, RedirectURL: base + signInPath}
}

func startSignIn(c *call, _ rest.None, in rest.SignInOptions) (*rest.SignInRedirect, error) {
	url, state, err := c.api.sso.Start(c.Ctx, signInBrowser(c), in.Prompt)
	if err != nil {
		return nil, err
	}
	return &rest.SignInRedirect{URL: url, State: state}, nil
}

func finishSignIn(c *call, _ rest.None, in rest.SignInCode) (*rest.SignedIn, error) {
	person, err := c.api.sso.Finish(c.Ctx, signInBrowser(c), in.State, in.Code)
	if err != nil {
		return nil, err
	}
	if err := c.ChargeSignIn(person.Account); err != nil {
		return nil, err
	}

	secret, hunts, err := c.api.sessions.SignIn(c.Ctx, auth.SignIn{
		Account:    person.Account,
		Name:       person.Name,
		Role:       person.Role,
		Incomplete: person.Incomplete,
		Invitation: in.Invitation,
		Hunt:       in.Hunt,
		KeyHash:    c.keyHash(),
	})
	if err != nil {
		return nil, withDoubt(err, person.Doubt)
	}
	who, err := c.api.authenticator.Authenticate(c.Ctx, secret)
	if err != nil {
		return nil, err
	}

	// The previous session is revoked last, so that a rejected sign-in leaves the browser signed in as it was.
	if err := c.api.sessions.RevokeSession(c.Ctx, c.cookies().get(staffCookie)); err != nil {
		return nil, err
	}
	c.cookies().set(staffCookie, secret)
	return &rest.SignedIn{WhoAmI: *c.whoAmI(who), Hunts: hunts}, nil
}

// withDoubt adds to the rejection of a person why a rule may not have matched. The kind stays that of err.
func withDoubt(err error, doubt sso.Doubt) error {
	if fsm.KindOf(err) != fsm.Forbidden || doubt.Code == "" {
		return err
	}
	return errors.Join(err, problem.Invalid(doubt.Code, "%s", doubt.Detail))
}
