// Package permission lists the permissions that an operation of the API can need. Package access decides who
// has them.
//
// The list is a package of its own so that the API's declarations, and with them its clients, can name a
// permission without importing the services.
package permission

// Level is the permission that an operation needs. An admin has all of them. The zero value is the most
// restrictive, so an operation whose declaration omits it is not open by accident.
type Level uint8

const (
	// Admin admits admins only.
	Admin Level = iota
	// Open needs no token, and does not read one.
	Open
	// Token needs a valid token of any role.
	Token
	// List admits everyone; the result is filtered by caller.
	List
	// Read admits everyone to a public hunt, and its teams and staff to a private one.
	Read
	// Preview is Read, but also admits everyone to a private hunt with open registration.
	// Those callers see only what a registration form needs.
	Preview
	// Register admits everyone; registration then applies the hunt's settings.
	Register
	// Team admits the team itself and the hunt's organizers.
	Team
	// Play is Team for an operation that checks by itself whether the team's token has been revoked. The
	// partition does so when it applies a guess, which saves a read.
	Play
	// Member admits the hunt's teams and organizers.
	Member
	// Judge admits the hunt's judges and organizers.
	Judge
	// Organize admits the hunt's organizers.
	Organize
	// Create admits any organizer or creator; creating a hunt also checks the hunt's id.
	Create
	// Results admits the hunt's organizers and readers.
	Results
	// TeamResults is Results, but also admits the team itself.
	TeamResults
)
