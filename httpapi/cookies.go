package httpapi

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"net/http"
	"strings"
	"time"

	"cairn/cluster/auth"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/httpapi/internal/site"
	"cairn/httpapi/rest"
)

// A browser has one cookie for the console, and in each hunt one for its team and one for the big
// screen. A team's cookie holds the team's token; the others hold sessions.
const (
	staffCookie         = rest.StaffCookie
	teamCookiePrefix    = "cairn_team_"    // followed by the hunt's id
	displayCookiePrefix = "cairn_display_" // likewise

	// cookieAge is the most that browsers allow. The controller decides when a session expires.
	cookieAge = 400 * 24 * time.Hour

	// maxSessionCookies bounds the cookies that one request can have verified.
	maxSessionCookies = 16
)

// cookieOf returns the name of the cookie that signs a principal in.
func cookieOf(who *access.Principal) string {
	switch who.Role {
	case access.RoleTeam:
		return teamCookiePrefix + string(who.Hunt.ID)
	case access.RoleDisplay:
		return displayCookiePrefix + string(who.Hunt.ID)
	}
	return staffCookie
}

// cookieJar reads and writes the cookies of one request. Its methods take names without securePrefix.
type cookieJar struct {
	site *site.Site
	call *call
}

func (c *call) cookies() cookieJar { return cookieJar{c.api.site, c} }

// securePrefix begins the name of a cookie under HTTPS (RFC 6265bis, section 4.1.3). __Host- requires
// the path /, so with a path prefix it would send the cookie to the host's other applications.
func (j cookieJar) securePrefix() string {
	if j.site.Prefix != "" {
		return "__Secure-"
	}
	return "__Host-"
}

// get returns the value of a cookie, or "". Under HTTPS it ignores one without securePrefix, which a
// sibling domain or a plain HTTP response could have set.
func (j cookieJar) get(name string) string {
	r := j.call.R
	cookie, err := r.Cookie(j.securePrefix() + name)
	if err != nil && (!j.site.Secure(r) || plainLoopback(r)) {
		cookie, err = r.Cookie(name)
	}
	if err != nil {
		return ""
	}
	return cookie.Value
}

// plainLoopback reports whether a request may be for http://localhost, as on the administration port
// of a cluster whose public URL has HTTPS.
func plainLoopback(r *http.Request) bool {
	return r.TLS == nil && site.LoopbackHost(r) && r.Header.Get("X-Forwarded-Proto") != "https"
}

// set stores a cookie in the browser, or deletes it if value is empty.
func (j cookieJar) set(name, value string) {
	cookie := &http.Cookie{
		Name:     name,
		Value:    value,
		Path:     j.site.Prefix + "/",
		MaxAge:   int(cookieAge / time.Second),
		HttpOnly: true,
		SameSite: http.SameSiteLaxMode,
	}
	if value == "" {
		cookie.MaxAge = -1
	}
	if name == staffCookie {
		cookie.SameSite = http.SameSiteStrictMode
	}

	// The page's origin also reveals HTTPS behind a proxy that is not configured.
	r := j.call.R
	scheme, _, _ := strings.Cut(r.Header.Get("Origin"), ":")
	localPage := scheme == "http" && plainLoopback(r)
	secureSite := j.site.Secure(r) && !localPage
	if scheme == "https" || secureSite {
		cookie.Name = j.securePrefix() + name
		cookie.Secure = true
	}

	http.SetCookie(j.call.W, cookie)
}

// selected returns the names of the cookies that a request about the session itself refers to, such as a sign-out.
// With a hunt, that is the cookie of its team. Otherwise it is the staff cookie. If the browser has none, and the
// request does not ask for it, it is those of all teams and displays.
func (j cookieJar) selected(hunt string) (names []string) {
	if hunt != "" {
		return []string{teamCookiePrefix + hunt}
	}

	if j.get(staffCookie) == "" && j.call.R.URL.Query().Get(rest.SessionParam) != "staff" {
		for _, cookie := range j.call.R.Cookies() {
			name := strings.TrimPrefix(cookie.Name, j.securePrefix())
			ours := strings.HasPrefix(name, teamCookiePrefix) || strings.HasPrefix(name, displayCookiePrefix)
			if ours && len(names) < maxSessionCookies {
				names = append(names, name)
			}
		}
	}
	if names == nil {
		return []string{staffCookie}
	}
	return names
}

// secrets returns the team tokens and sessions that apply to the request, in order of preference.
func (j cookieJar) secrets() (secrets []string) {
	c := j.call
	if c.R.Header.Get("Cookie") == "" {
		return nil
	}

	q := c.R.URL.Query()
	var names []string
	switch hunt := c.Param("hunt"); {
	case q.Get(rest.SessionParam) == "staff" || c.Route.Access == permission.Register:
		names = []string{staffCookie}
	case c.Route.Access == permission.Token:
		names = j.selected(q.Get("hunt"))
	case hunt == "":
		names = []string{teamCookiePrefix + q.Get("hunt"), staffCookie}
	case c.Route.BigScreen && q.Get(rest.SessionParam) == "screen":
		// An organizer who has tried the hunt is also a team of it, and a team gets no slideshow.
		names = []string{displayCookiePrefix + hunt, staffCookie, teamCookiePrefix + hunt}
	case c.Route.BigScreen:
		names = []string{teamCookiePrefix + hunt, displayCookiePrefix + hunt, staffCookie}
	default:
		names = []string{teamCookiePrefix + hunt, staffCookie}
	}

	for _, name := range names {
		if secret := j.get(name); access.IsTeamToken(secret) || auth.IsSession(secret) {
			secrets = append(secrets, secret)
		}
	}
	return secrets
}

// A browser sends a cookie to every port of its host, and with every link that its user opens. A page
// therefore binds its session to a random key in its storage, which no other origin can read, and sends
// the key in a header. Its download links, which cannot have a header, carry a digest of the key.
const minSessionKey = 22 // characters, enough for 128 bits

var errNoSessionKey = fsm.Errorf(fsm.Forbidden,
	"a cookie alone cannot create credentials; send a bearer token, or sign in with a "+rest.SessionKeyHeader)

// errWrongSessionKey has a reason, so that the console can explain it. Safari deletes what scripts have stored after 7
// or 30 days of use without a visit to the site, but keeps a server's cookies.
var errWrongSessionKey = &fsm.Error{
	Kind:   fsm.Unauthenticated,
	Reason: fsm.ReasonSessionKey,
	Msg:    "this browser does not have the key of its session; sign in again, or ask for a new invitation",
}

// keyHash returns the SHA-256 of the request's session key, or zero if it has none.
func (c *call) keyHash() [32]byte {
	key := c.R.Header.Get(rest.SessionKeyHeader)
	if key == "" {
		return [32]byte{}
	}
	return sha256.Sum256([]byte(key))
}

// linkProof returns the value of rest.ProofParam for the request's session key, or "" if it has none.
func (c *call) linkProof() string {
	if c.keyHash() == [32]byte{} {
		return ""
	}
	return proofOf(c.keyHash())
}

func proofOf(keyHash [32]byte) string { return hex.EncodeToString(keyHash[:16]) }

// checkSessionKey returns an error unless the request proves as much of its session's key as its route needs.
func (c *call) checkSessionKey() error {
	// The session was created without a key.
	if c.Principal.KeyHash == [32]byte{} {
		if c.Route.GrantsAccess {
			return errNoSessionKey
		}
		return nil
	}

	proof := c.linkProof()
	if proof == "" && c.Route.CookieOnly {
		return nil
	}
	if proof == "" && c.IsRead() {
		proof = c.R.URL.Query().Get(rest.ProofParam)
	}
	if subtle.ConstantTimeCompare([]byte(proof), []byte(proofOf(c.Principal.KeyHash))) != 1 {
		return errWrongSessionKey
	}
	return nil
}
