package httpapi

import (
	"maps"
	"net/http"
	"net/url"
	"sync"
	"time"

	"cairn/fsm"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

// Any node serves any request, but the leader of a team's partition serves it without forwarding. A browser cannot
// choose a node, whereas a load balancer can route by a cookie. Responses to a team therefore name its leader in
// rest.NodeCookie; see "Straight to the leader" in docs/deploy/README.md.
//
// The cookie is only advice. No node reads it to route a request, so a wrong value costs one hop. A frozen node cannot
// withdraw its advice, so the pages delete the cookie after a timeout, and it is not HttpOnly.
//
// When a leader moves, the response to the next request corrects the cookie. But a phone with a socket need not make a
// request for hours, and a handshake is routed by the cookie that it has already. A socket therefore gets the same
// advice as a message. The node never closes a socket for this, because only the client knows whether it can open a
// better one; see httpapi/web/src/data/move.ts.

// nodeCookieAge is the cookie's Max-Age, in seconds. It outlasts the day of an event.
const nodeCookieAge = "86400"

const (
	// leaderCheckInterval is the least time between two looks at the leader of a socket's team. It is shorter than
	// keepAliveInterval, so that every keepalive makes one.
	leaderCheckInterval = 10 * time.Second
	// leaderSettleTime is how long a socket's checks must have found the same leader before it gets advice. Sockets
	// then do not follow a leader that flaps, or one that stands in for a node during a quick restart.
	leaderSettleTime = 20 * time.Second
	// misroutePause is how long a hunt's sockets get no advice after a misroute; see misroutes.
	misroutePause = time.Minute
)

// Leaders finds the node that serves a team best.
type Leaders interface {
	// LeaderName returns the name of the node that presumably leads a team, or "" if no node is to be preferred, and
	// whether that is this node. It does not block.
	LeaderName(hunt fsm.HuntRef, team fsm.TeamID) (name string, local bool)
}

// misroutes records the hunts for which a handshake has reached this node although its cookie named the right leader.
// Either the load balancer ignores the cookie, or it has yet to notice that the leader is back from a restart. In both
// cases, a page that moved would only pay for another handshake. The record is kept for each hunt, because a team can
// forge its cookie. The zero value is ready.
type misroutes struct {
	mu     sync.Mutex
	last   map[fsm.Incarnation]time.Time
	pruned time.Time
}

func (m *misroutes) add(hunt fsm.Incarnation) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now()
	if m.last == nil {
		m.last = map[fsm.Incarnation]time.Time{}
	}
	if now.Sub(m.pruned) >= misroutePause {
		m.pruned = now
		maps.DeleteFunc(m.last, func(_ fsm.Incarnation, at time.Time) bool { return now.Sub(at) >= misroutePause })
	}
	m.last[hunt] = now
}

func (m *misroutes) isRecent(hunt fsm.Incarnation) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return time.Since(m.last[hunt]) < misroutePause
}

// checkRoute records a misroute if the call is one. It is for the handshake of a socket.
func (c *call) checkRoute() {
	cookie, err := c.R.Cookie(rest.NodeCookie)
	if err != nil || !c.Principal.IsTeam() {
		return
	}
	name, local := c.api.leaders.LeaderName(c.Principal.Hunt, c.Principal.Team)
	if !local && cookie.Value == url.QueryEscape(name) {
		c.api.misroutes.add(c.Principal.Hunt.Incarnation)
	}
}

// leaderWatch is what a socket has seen of its team's leader. It has no timer, because most sockets are idle: it is
// consulted when the socket sends a message anyway, which is at least once in keepAliveInterval.
type leaderWatch struct {
	mu      sync.Mutex
	checked time.Time // of the last check
	name    string    // the leader at that check; empty if that was this node, or none
	since   time.Time // of the first check in a row that found name
}

// leaderAdvice returns the value of rest.ServerMessage.Leader, or "" if no advice is due.
func (s *socket) leaderAdvice() string {
	who := s.request.Who
	if !who.IsTeam() { // as with the cookie
		return ""
	}

	w := &s.leader
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	if now.Sub(w.checked) < leaderCheckInterval {
		return ""
	}
	w.checked = now

	name, local := s.api.leaders.LeaderName(who.Hunt, who.Team)
	if local {
		name = ""
	}
	if name != w.name {
		w.name = name
		w.since = now
	}
	if name == "" || now.Sub(w.since) < leaderSettleTime || s.api.misroutes.isRecent(who.Hunt.Incarnation) {
		return ""
	}
	return url.QueryEscape(name)
}

// adviseNode sets the node cookie in the response to a team, unless the request has the right value already.
func (c *call) adviseNode(hunt fsm.HuntRef, team fsm.TeamID) {
	name, _ := c.api.leaders.LeaderName(hunt, team)
	c.setNodeCookie(hunt.ID, url.QueryEscape(name))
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
