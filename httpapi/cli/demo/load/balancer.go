package load

import (
	"bytes"
	"sync"

	"cairn/httpapi/rest"
)

// Balancer lets clients do the work of a load balancer, which would take CPU time from the nodes on a shared machine.
// It keeps the rest.NodeCookie of each team, and names the node that the cookie selects. It is safe for concurrent use.
type Balancer struct {
	URLs map[string]string // the base URLs of the nodes, by name

	cookies sync.Map // a string by teamID
}

// route returns a team's cookie and the base URL that it selects. Either may be empty, and b may be nil.
func (b *Balancer) route(to huntTeam) (cookie, url string) {
	if b == nil {
		return "", ""
	}
	value, _ := b.cookies.Load(teamID{to.hunt, to.team.ID})
	cookie, _ = value.(string)
	return cookie, b.URLs[cookie]
}

// observe stores the cookie of a response to a team, given its header Set-Cookie, which may be empty. b may be nil.
func (b *Balancer) observe(to huntTeam, setCookie []byte) {
	if value, found := bytes.CutPrefix(setCookie, []byte(rest.NodeCookie+"=")); found && b != nil {
		value, _, _ = bytes.Cut(value, []byte(";"))
		b.cookies.Store(teamID{to.hunt, to.team.ID}, string(value))
	}
}
