package editor

import (
	"crypto/rand"
	"crypto/sha256"
	"strconv"
	"strings"

	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// ErrNoPages rejects an interactive clue of an owner who may have none.
var ErrNoPages = fsm.Errorf(fsm.Forbidden, "interactive pages are turned off for this hunt; an admin can allow them")

// origin says whose a new hunt is, and whether it is a run. See catalog.CreateHunt.
type origin struct {
	owner  string         // empty for the admin
	source *compiled.Hunt // the run that a new run continues, or nil
	runKey string

	provenance provenance
}

// ownerOf returns the owner of the hunts that an actor creates from a document.
func (e *Editor) ownerOf(actor audit.Actor) (string, error) {
	if actor.Role != catalog.RoleCreator {
		return "", nil
	}
	token, _ := e.meta.State().Token(actor.Token)
	if token.Owner == "" {
		return "", fsm.Errorf(fsm.Unauthenticated, "the token has been revoked")
	}
	return token.Owner, nil
}

// All hunts share one space of ids, which are printed in links. If owners chose their ids, a conflict would reveal
// another owner's hunt. An owner could also take the id of a deleted hunt, and receive the scans of that hunt's sheets.
// The id of an owner's hunt therefore ends in a hyphen and a random suffix of almost 40 bits, as in city-7k2m9x4q.
const (
	suffixLength = 8
	// suffixAlphabet is Crockford's base 32 in lower case, which omits the letters that are mistaken for digits.
	suffixAlphabet = "0123456789abcdefghjkmnpqrstvwxyz"
	maxStem        = fsm.MaxID - suffixLength - 1
)

// chooseID returns the id of a new hunt whose document declares an id, and its catalog.Hunt.RequestedID.
func (e *Editor) chooseID(declared fsm.HuntID, from origin) (id, requested fsm.HuntID) {
	if from.owner == "" {
		return declared, ""
	}

	// A retry must name the hunt of the first attempt. The retry of a run finds the hunt by its key instead.
	if from.source == nil {
		requested = declared
		if h, exists := e.meta.State().RequestedHunt(from.owner, requested); exists {
			return h.ID, requested
		}
	}
	return withSuffix(declared, rand.Text()), requested
}

// withSuffix returns the stem of an id with a suffix that follows from a seed.
func withSuffix(id fsm.HuntID, seed string) fsm.HuntID {
	suffix := make([]byte, suffixLength)
	for sum := sha256.Sum256([]byte(seed)); !looksRandom(string(suffix)); sum = sha256.Sum256(sum[:]) {
		for i := range suffix {
			suffix[i] = suffixAlphabet[int(sum[i])%len(suffixAlphabet)]
		}
	}
	return stem(id) + "-" + fsm.HuntID(suffix)
}

// stem returns the part of an id that stays when it gets a suffix. An earlier suffix does not, because ids would
// otherwise grow with every copy, run and import.
func stem(id fsm.HuntID) fsm.HuntID {
	if HasRandomSuffix(id) {
		id = id[:len(id)-suffixLength-1]
	}
	return id[:min(len(id), maxStem)]
}

// HasRandomSuffix reports whether an id ends like the id of an owner's hunt.
func HasRandomSuffix(id fsm.HuntID) bool {
	name, suffix, _ := strings.CutLast(string(id), "-")
	return name != "" && looksRandom(suffix)
}

// looksRandom reports whether a part of an id has the form of a suffix. That changes at least twice between letters
// and digits, unlike what people choose: mathgame, 20270501 or 5thgrade.
func looksRandom(part string) bool {
	if len(part) != suffixLength || strings.Trim(part, suffixAlphabet) != "" {
		return false
	}
	changes := 0
	for i := 1; i < len(part); i++ {
		if (part[i] <= '9') != (part[i-1] <= '9') {
			changes++
		}
	}
	return changes >= 2
}

// isSuffixed reports whether chooseID may have made id from requested.
func isSuffixed(id, requested fsm.HuntID) bool {
	return len(id) > suffixLength && id[:len(id)-suffixLength] == stem(requested)+"-"
}

// ownedRunID returns the id of the next run of an owner's series before its suffix, such as city-2. Unlike nextRunID,
// it does not depend on the ids of other owners' hunts.
func ownedRunID(st *controller.State, series fsm.HuntID) fsm.HuntID {
	newest, _ := st.NewestRun(series)
	name := stem(series)
	ending := fsm.HuntID("-" + strconv.Itoa(newest.RunNumber()+1))
	return name[:min(len(name), maxStem-len(ending))] + ending
}
