// Package audit is the replicated log of administrative acts.
//
// An [Act] is part of the command that it describes. The state machine that applies the command adds the act to its own
// [Log] if, and only if, the command changed something. A record is thus atomic with its change, and a retry that has
// no effect adds no record. The controller and every partition have a log each, and a reader combines their pages with
// [Merge].
//
// A reader always asks all logs, so a record need not stay with its team: when a partition is split, either half may
// keep the whole log.
package audit

import (
	"cmp"
	"strings"

	"cairn/fsm"
)

// Roles of actors that hold no staff token. Any other actor has the role of its token.
const (
	// RoleNode is a node that joins, or that acts on a schedule.
	RoleNode = "node"
	// RoleOffline is a command that was run on the data directory of a stopped node.
	RoleOffline = "offline"
	// RoleTeam is a team that takes back its photo. The act's target names the team.
	RoleTeam = "team"
)

// AccountPrefix begins the id of a token whose role comes from an identity provider.
const AccountPrefix = "oidc-"

// Limits in bytes. A Log truncates longer fields, so that no act fails because of its record.
const (
	MaxField  = 100
	MaxDetail = 200
)

// Actor is the origin of an act.
type Actor struct {
	Role  string `cbor:"1,keyasint,omitempty"`
	Token string `cbor:"2,keyasint,omitempty"` // id of a stored token; for a team, see chargedToTeam
	Name  string `cbor:"3,keyasint,omitempty"` // of that token, if it is named
	// Node is set if the actor has no stored token. It is the node that acted, or whose key signed the token.
	Node fsm.NodeID `cbor:"4,keyasint,omitempty"`
}

// Key identifies an act and orders all acts by time.
type Key struct {
	At fsm.Time `cbor:"1,keyasint,omitempty"` // when a node accepted the request
	ID string   `cbor:"2,keyasint,omitempty"` // unique; it also orders the acts that one node accepts at the same time
}

// Compare returns -1 if k is older than o, 0 if they are equal, and +1 if k is newer.
func (k Key) Compare(o Key) int { return cmp.Or(cmp.Compare(k.At, o.At), cmp.Compare(k.ID, o.ID)) }

// Act describes an administrative act. Records outlive their hunts and teams and cannot be
// erased, so an act must hold no secret, answer, position or other text that a user typed.
//
// An act without an ID is not recorded.
type Act struct {
	Key    `cbor:"1,keyasint,omitempty"`
	Actor  Actor       `cbor:"2,keyasint,omitempty"`
	Action string      `cbor:"3,keyasint,omitempty"` // NOUN.VERB, such as hunt.create
	Hunt   fsm.HuntRef `cbor:"4,keyasint,omitempty"` // zero for an act on the cluster
	// Target is KIND/ID, such as team/red; empty if it is the hunt, the cluster or many teams.
	Target string `cbor:"5,keyasint,omitempty"`
	Detail string `cbor:"6,keyasint,omitempty"`
	// Owner names the owner of hunts whose share of a Log the record counts toward, and may be empty; see pool.loser.
	Owner string `cbor:"7,keyasint,omitempty"`
	// Confirmed means that the actor has agreed to whatever the act changes of a hunt's results.
	Confirmed bool `cbor:"8,keyasint,omitempty"`
}

// Describe returns a copy of a with the given action, target and detail.
func (a Act) Describe(action, target, detail string) Act {
	a.Action = action
	a.Target = target
	a.Detail = detail
	return a
}

// FollowUp returns a second act of the same request: a copy of a with another action, and an ID that sorts directly
// after a's. If a has no ID, neither has the copy, so neither act is recorded. A log has one record per ID, so a
// request that does two things, such as a drain and its reversal, needs two IDs.
func (a Act) FollowUp(action string) Act {
	a.Action = action
	if a.ID != "" {
		a.ID += "+"
	}
	return a
}

// chargedToTeam returns a team's act with a token and an owner that make the team pay for its own records. It returns
// any other act as it is.
//
// Strangers can register teams, and a restore brings a photo back if the record of its withdrawal was dropped. Each
// team therefore gets a stream of its own, and a hunt without an owner gets a share of its own. A full pool then drops
// records of the hunt or owner that has the most, from the team that has the most; see pool.loser. The team is stored
// as the token so that ReadLog finds the same streams in the records of every release.
func (a Act) chargedToTeam() Act {
	if a.Actor.Role == RoleTeam {
		a.Actor.Token = a.Target
		a.Owner = cmp.Or(a.Owner, "hunt/"+string(a.Hunt.ID))
	}
	return a
}

// truncated returns a with every field within its limit.
func (a Act) truncated() Act {
	for _, s := range [...]*string{
		&a.ID, &a.Actor.Role, &a.Actor.Token, &a.Actor.Name, (*string)(&a.Actor.Node), &a.Action,
		(*string)(&a.Hunt.ID), &a.Target, &a.Owner,
	} {
		truncate(s, MaxField)
	}
	truncate(&a.Detail, MaxDetail)
	return a
}

func truncate(s *string, limit int) {
	if len(*s) > limit {
		*s = strings.Clone(strings.ToValidUTF8((*s)[:limit], ""))
	}
}

// Record is an act that was applied.
type Record struct {
	Act `cbor:"1,keyasint,omitempty"`
	// Count is the number of commands that carried the act and changed something. It exceeds 1
	// only for bulk work, such as an import.
	Count uint64   `cbor:"2,keyasint,omitempty"`
	Last  fsm.Time `cbor:"3,keyasint,omitempty"` // when the last of them was applied; at least At
}
