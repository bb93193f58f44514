// Package access decides who may do what.
//
// A token authenticates a [Principal], whose method Can is the table of roles. [Authorizer.Authorize] turns a
// request of a principal into a [Session], which every operation of the game's services takes and checks again.
//
// The package also issues teams' tokens. They are signed, so any node verifies them without a read. To revoke them, a
// team's partition counts up a generation, which each token contains. Finally, the package starts and reads the audit
// records of staff, who are all callers with a token other than a team's.
package access

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
)

// Roles of a Principal.
const (
	RoleAdmin     = "admin"
	RoleOrganizer = compiled.RoleOrganizer
	RoleCreator   = catalog.RoleCreator
	RoleReader    = catalog.RoleReader
	RoleJudge     = "judge"
	RoleDisplay   = "display"
	RoleTeam      = "team"
)

// Principal is the identity that a token authenticates. A nil *Principal is an
// anonymous caller.
type Principal struct {
	Role       string
	Hunt       fsm.HuntRef // zero for a token of all hunts; with an Owner, see creator.go
	Owner      string      // of a creator, or of the hunts that a reader reads
	Team       fsm.TeamID
	Generation uint32     // of a team's token
	Player     string     // the name that a team's player joined with, if any
	Expires    fsm.Time   // 0 means never
	Token      string     // id of a stored token
	Name       string     // of a stored token, if it has one
	Invited    bool       // the stored token began as an invitation
	Node       fsm.NodeID // of a key token: the node whose data directory it was made from
	KeyHash    [32]byte   // of a browser's session: the SHA-256 of its key, or zero
}

// Can is the table of roles: it reports whether p has a permission for a hunt and a team. It is false for an
// anonymous caller.
func (p *Principal) Can(need permission.Level, hunt fsm.HuntID, team fsm.TeamID) bool {
	if p == nil {
		return false
	}
	if p.Role == RoleAdmin {
		return true
	}

	ofHunt := p.Hunt.ID == hunt
	allHunts := p.Hunt.ID == ""
	organizesHunt := p.Role == RoleOrganizer && (allHunts || ofHunt)
	ownsHunt := p.Role == RoleCreator && ofHunt && hunt != ""
	organizer := organizesHunt || ownsHunt
	readsAllHunts := allHunts && p.Owner == ""
	reader := p.Role == RoleReader && (readsAllHunts || (ofHunt && hunt != ""))
	judge := p.Role == RoleJudge && ofHunt
	player := p.Role == RoleTeam && ofHunt
	ownTeam := player && p.Team == team
	display := p.Role == RoleDisplay && ofHunt

	switch need {
	case permission.Token:
		return true
	case permission.Create:
		return p.Role == RoleOrganizer || p.Role == RoleCreator
	case permission.Organize:
		return organizer
	case permission.Team, permission.Play:
		return organizer || ownTeam
	case permission.Results:
		return organizer || reader
	case permission.TeamResults:
		return organizer || reader || ownTeam
	case permission.Judge:
		return organizer || judge
	case permission.Read:
		return organizer || reader || judge || player || display
	case permission.Member:
		return organizer || player
	}
	return false
}

// CreatesHunts reports whether the caller may add a hunt, such as a run of one that it organizes.
func (p *Principal) CreatesHunts() bool {
	if p.IsCreator() {
		return true
	}
	return p.Can(permission.Create, "", "") && p.Hunt.ID == ""
}

// IsCreator reports whether the caller acts as an owner.
func (p *Principal) IsCreator() bool { return p != nil && p.Role == RoleCreator }

// IsReader reports whether the caller may only read results.
func (p *Principal) IsReader() bool { return p != nil && p.Role == RoleReader }

// OfOwner reports whether the caller's rights extend to the hunts of one owner.
func (p *Principal) OfOwner() bool { return p.IsCreator() || (p.IsReader() && p.Owner != "") }

// IsDisplay reports whether the caller is a big screen.
func (p *Principal) IsDisplay() bool { return p != nil && p.Role == RoleDisplay }

// IsTeam reports whether the caller is a team of any hunt.
func (p *Principal) IsTeam() bool { return p != nil && p.Role == RoleTeam }
