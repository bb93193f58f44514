package httpapi

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"time"

	"cairn/cluster/door"
	"cairn/fsm"
)

// asideFor is how much longer than refusalTakes a refusal may wait that was foreseen at the door.
// To refuse costs a good part of what a submission does, and where thousands ask in one
// moment, refusing them in that moment would leave little for the others.
const asideFor = 750 * time.Millisecond

// Expecting is who knows whether there is room for a request of a team; see cluster.Node.
type Expecting interface {
	Expect(hunt fsm.HuntID, team fsm.TeamID) (seen func(), room, small bool)
}

// Glance has the door lay requests aside that will be refused for want of room, and let those of a
// hunt that asks for little pass the crowd. The routes tell which those can be: what is refused early.
func Glance(c Expecting) door.Glance {
	var shapes []shape
	for _, rt := range routes(Config{}) {
		if rt.early {
			shapes = append(shapes, shapeOf(&rt))
		}
	}
	return func(first []byte) door.Sight {
		hunt, team, ok := teamAsked(shapes, first)
		if !ok {
			return door.Sight{}
		}
		seen, room, small := c.Expect(hunt, team)
		switch {
		case room:
			return door.Sight{Apart: small, Seen: seen}
		case hurried(first):
			return door.Sight{}
		}
		return door.Sight{Aside: refusalTakes + rand.N(asideFor)}
	}
}

// shape is what stands in a request's first line before its hunt, between that and its team, and behind.
type shape struct{ before, between, behind []byte }

func shapeOf(rt *route) shape {
	before, rest, _ := strings.Cut(rt.method+" "+rt.path+" ", "{hunt}")
	between, behind, _ := strings.Cut(rest, "{team}")
	return shape{[]byte(before), []byte(between), []byte(behind)}
}

// teamAsked returns whose request it is that begins so, if it has one of the shapes. One with
// parameters has none: it may be a stale read, for which there are other places. Nor has one
// whose header is not whole: it counts as coming again with each part, though nothing may come.
func teamAsked(shapes []shape, first []byte) (hunt fsm.HuntID, team fsm.TeamID, ok bool) {
	if !bytes.Contains(first, []byte("\r\n\r\n")) {
		return "", "", false
	}
	for _, s := range shapes {
		rest, is := bytes.CutPrefix(first, s.before)
		if !is {
			continue
		}
		h, rest, _ := bytes.Cut(rest, s.between)
		t, _, is := bytes.Cut(rest, s.behind)
		if is && fsm.ValidID(string(h)) && fsm.ValidID(string(t)) { // else they are parts of something longer
			return fsm.HuntID(h), fsm.TeamID(t), true
		}
	}
	return "", "", false
}

// hurried reports whether a request says how much time it has: that may be less than it would be laid
// aside for.
func hurried(first []byte) bool {
	return bytes.Contains(bytes.ToLower(first), []byte("\r\ncairn-timeout:"))
}
