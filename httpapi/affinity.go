package httpapi

import (
	"net/http"
	"net/url"

	"cairn/fsm"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

// Any node serves any request, but the leader of a team's partition serves it without forwarding. A browser cannot
// choose a node, whereas a load balancer can route by a cookie. Responses to a team therefore name its leader in
// rest.NodeCookie; see "Straight to the leader" in docs/deploy/README.md.
//
// The cookie is only advice. No node reads it to decide anything, so a wrong value costs one hop. When a leader moves,
// open sockets stay where they are, and each phone follows with its next request. A frozen node cannot withdraw its
// advice, so the pages delete the cookie after a timeout, and it is not HttpOnly.

// nodeCookieAge is the cookie's Max-Age, in seconds. It outlasts the day of an event.
const nodeCookieAge = "86400"

// adviseNode sets the node cookie in the response to a team, unless the request has the right value already.
func (c *call) adviseNode(hunt fsm.HuntRef, team fsm.TeamID) {
	c.setNodeCookie(hunt.ID, url.QueryEscape(c.cluster.LeaderName(hunt, team)))
}

// withdrawAdvice deletes the node cookie after an error that another node might not have, so that the load balancer
// does not send each retry here. This node may be draining, cut off from its peers, or out of room for requests.
//
// A guess that its partition has shed keeps the cookie. Through another node it would meet the same queue.
func (c *call) withdrawAdvice(err error) {
	shed := c.counted && fsm.KindOf(err) == fsm.Overloaded
	hunt := c.Param("hunt")
	if shed || problem.Of(err).Status < http.StatusInternalServerError || !fsm.ValidID(hunt) {
		return
	}

	c.W.Header().Del("Set-Cookie") // a request that fails signs nobody in, so this is only the advice
	c.setNodeCookie(fsm.HuntID(hunt), "")
}

// setNodeCookie makes the client's cookie for a hunt have a value, or deletes it if the value is empty. The path limits
// the cookie to that hunt, because a browser can play in several.
func (c *call) setNodeCookie(hunt fsm.HuntID, value string) {
	sent := ""
	if cookie, err := c.R.Cookie(rest.NodeCookie); err == nil {
		sent = cookie.Value
	}
	if sent == value {
		return
	}

	age, secure := nodeCookieAge, ""
	if value == "" {
		age = "0"
	}
	if c.api.site.Secure(c.R) && !plainLoopback(c.R) {
		secure = "; Secure"
	}

	// A client without cookies gets this header with every guess, and http.Cookie would validate its parts each time.
	h := c.W.Header()
	h["Set-Cookie"] = append(h["Set-Cookie"], rest.NodeCookie+"="+value+
		"; Path="+c.api.site.Prefix+"/v1/hunts/"+string(hunt)+"; Max-Age="+age+"; SameSite=Lax"+secure)
}
