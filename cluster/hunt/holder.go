package hunt

import (
	"cairn/cluster/admission"
	"cairn/fsm"
)

// adminTenant is the tenant of all admins' requests. No hunt's id contains a slash.
const adminTenant = "role/admin"

// organizerTenant returns the tenant of an organizer's token, and of the hunts that it creates.
func organizerTenant(token string) string { return "token/" + token }

// huntHolder returns the holder of work that all of a hunt's clients share.
func (c *Catalog) huntHolder(id fsm.HuntID) admission.Holder {
	return admission.Holder{Tenant: c.meta.State().Tenant(id), Hunt: id}
}

// creator returns the controller.Hunt.Creator of the hunt that c creates.
func (c *Catalog) creator() string {
	if c.act.Actor.Role != RoleOrganizer {
		return ""
	}
	return organizerTenant(c.act.Actor.Token)
}

// Holder returns the share of the node's pools that the caller uses, without its address.
//
// The tenant follows from the token and never from the request, so a caller can neither spend
// another hunt's share nor gain one by naming other hunts. All anonymous callers are one tenant,
// which is divided by address first. It includes the teams of deleted hunts.
func (s *Session) Holder() admission.Holder {
	who := s.req.Who
	switch {
	case who == nil && s.hunt == nil:
		return admission.Holder{}
	case who == nil:
		return admission.Holder{Owner: string(s.hunt.ID)}
	case who.Role == RoleAdmin:
		return admission.Holder{Tenant: adminTenant, Hunt: s.ref.ID, Owner: who.Token}
	}
	h, exists := s.service.meta.State().Hunt(who.Hunt.ID)
	switch {
	case who.isTeam() && h.Incarnation != who.Hunt.Incarnation:
		return admission.Holder{}
	case who.isTeam():
		return admission.Holder{Tenant: h.Tenant(), Hunt: h.ID, Owner: string(who.Team)}
	case exists:
		return admission.Holder{Tenant: h.Tenant(), Hunt: h.ID, Owner: who.Token}
	}
	return admission.Holder{Tenant: organizerTenant(who.Token), Hunt: s.ref.ID, Owner: who.Token}
}
