// Package access decides who may do what. [Authorizer.Authorize] turns a request into a [Session], which
// every operation of the game's services takes and checks. The package also issues teams' tokens, and
// starts and reads the audit records of staff.
package access

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/catalog"
	"cairn/fsm"
)

// Roles of a Principal.
const (
	RoleAdmin     = "admin"
	RoleOrganizer = catalog.RoleOrganizer
	RoleJudge     = "judge"
	RoleDisplay   = "display"
	RoleTeam      = "team"
)

// Principal is the identity that a token authenticates. A nil *Principal is an
// anonymous caller.
type Principal struct {
	Role       string
	Hunt       fsm.HuntRef // zero for an admin, or an organizer of all hunts
	Team       fsm.TeamID
	Generation uint32     // of a team's token
	Player     string     // the name that a team's player joined with, if any
	Expires    fsm.Time   // 0 means never
	Token      string     // id of a stored token
	Name       string     // of a judge, display, invited organizer or account
	Node       fsm.NodeID // of a key token: the node whose data directory it was made from
	KeyHash    [32]byte   // of a browser's session: the SHA-256 of its key, or zero
}

// Can is the table of roles. It is false for an anonymous caller.
func (p *Principal) Can(need permission.Level, hunt fsm.HuntID, team fsm.TeamID) bool {
	if p == nil {
		return false
	}
	if p.Role == RoleAdmin {
		return true
	}
	organizer := p.Role == RoleOrganizer && (p.Hunt.ID == "" || p.Hunt.ID == hunt)
	judge := p.Role == RoleJudge && p.Hunt.ID == hunt
	switch need {
	case permission.Token:
		return true
	case permission.Create:
		return p.Role == RoleOrganizer
	case permission.Organize:
		return organizer
	case permission.Team, permission.Play:
		return organizer || p.Role == RoleTeam && p.Hunt.ID == hunt && p.Team == team
	case permission.Judge:
		return organizer || judge
	case permission.Read:
		return organizer || judge || (p.Role == RoleTeam || p.Role == RoleDisplay) && p.Hunt.ID == hunt
	case permission.Member:
		return organizer || p.Role == RoleTeam && p.Hunt.ID == hunt
	}
	return false
}

// IsDisplay reports whether the caller is a big screen.
func (p *Principal) IsDisplay() bool { return p != nil && p.Role == RoleDisplay }

// IsTeam reports whether the caller is a team of any hunt.
func (p *Principal) IsTeam() bool { return p != nil && p.Role == RoleTeam }
