package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"cairn/cluster/auth"
	"cairn/cluster/hunt/access"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

var ownerRoutes = []route{
	bind(rest.ListOwners, listOwners),
	bind(rest.GetOwner, getOwner),
	bind(rest.UpdateOwner, updateOwner),
	bind(rest.DeleteOwner, deleteOwner),
	bind(rest.InviteOwner, inviteOwner),
	bind(rest.AttachInvitation, attachInvitation),
	bind(rest.TransferHunt, transferHunt),
	bind(rest.GetDefaultQuota, getDefaultQuota),
	bind(rest.UpdateDefaultQuota, updateDefaultQuota),
}

// currentState returns a state of the controller that has every acknowledged change.
func (c *call) currentState() (*controller.State, error) {
	if err := c.game.Metadata().ReadIndex(c.Ctx); err != nil {
		return nil, err
	}
	return c.game.Metadata().State(), nil
}

// findOwner returns an owner and the current state that has it, or NotFound.
func (c *call) findOwner(id string) (*controller.State, *catalog.Owner, error) {
	st, err := c.currentState()
	if err != nil {
		return nil, nil, err
	}
	o, exists := st.Owner(id)
	if !exists {
		return nil, nil, fsm.Errorf(fsm.NotFound, "there is no owner %.80q", id)
	}
	return st, &o, nil
}

// maxSearchedOwners bounds the owners that one page of a search visits.
const maxSearchedOwners = 5000

func listOwners(c *call, p rest.OwnerSearch, _ rest.None) (*rest.Owners, error) {
	l := listing{route: c.Route.Path, filter: p.Search}
	last, err := l.idPosition(p.PageToken)
	if err != nil {
		return nil, err
	}
	st, err := c.currentState()
	if err != nil {
		return nil, err
	}

	out := &rest.Owners{Owners: []rest.Owner{}}
	search := strings.ToLower(strings.TrimSpace(p.Search))
	visited := 0
	for o := range st.OwnersAfter(last) {
		matches := o.ID == search || strings.Contains(strings.ToLower(o.Name), search)
		if visited == maxSearchedOwners || (matches && len(out.Owners) == p.PageSize) {
			out.NextPageToken = l.idToken(last)
			break
		}
		if matches {
			out.Owners = append(out.Owners, restOwner(st, &o))
		}
		last = o.ID
		visited++
	}
	return out, nil
}

func getOwner(c *call, p rest.OwnerPath, _ rest.None) (*rest.OwnerDetails, error) {
	st, o, err := c.findOwner(p.Owner)
	if err != nil {
		return nil, err
	}

	out := &rest.OwnerDetails{
		Owner:  restOwner(st, o),
		Hunts:  []fsm.HuntID{},
		Trash:  []fsm.HuntID{},
		Tokens: []rest.Token{},
	}
	for h := range st.HuntsOwnedBy(o.ID, "") {
		out.Hunts = append(out.Hunts, h.ID)
		if h.InTrash() {
			out.Trash = append(out.Trash, h.ID)
		}
	}
	for t := range st.TokensOwnedBy(o.ID) {
		if t.Role == access.RoleCreator {
			out.Tokens = append(out.Tokens, restToken(&t))
		}
	}
	return out, nil
}

func updateOwner(c *call, p rest.OwnerPath, in rest.OwnerPatch) (_ *rest.Owner, err error) {
	cmd := &catalog.UpdateOwner{ID: p.Owner, Suspended: switchOf(in.Suspended), ResetQuota: in.Quota.Reset}
	if cmd.Quota, err = storedQuota(in.Quota); err != nil {
		return nil, err
	}
	if in.Name != nil {
		if cmd.Name, err = cleanTokenName(*in.Name); err != nil {
			return nil, err
		}
	}

	// The controller would reject an unknown owner too, but every node would store that entry.
	if _, _, err := c.findOwner(p.Owner); err != nil {
		return nil, err
	}
	if err := c.changeOwner(c.Ctx, cmd); err != nil {
		return nil, err
	}

	st, o, err := c.findOwner(p.Owner)
	if err != nil {
		return nil, appliedButUnread(err)
	}
	return new(restOwner(st, o)), nil
}

// changeOwner commits a change of an owner. A suspension, or its end, holds on every node when it returns.
func (c *call) changeOwner(ctx context.Context, cmd *catalog.UpdateOwner) error {
	cmd.Now = c.game.Metadata().Now()
	action := "owner.update"
	switch cmd.Suspended {
	case catalog.On:
		action = "owner.suspend"
	case catalog.Off:
		action = "owner.resume"
	case catalog.Unset:
	}

	_, err := c.session.Commit(ctx, action, "owner/"+cmd.ID, describeQuota(cmd.Quota, cmd.ResetQuota), cmd)
	if err != nil || cmd.Suspended == catalog.Unset {
		return err
	}
	return c.api.tokens.AwaitRevocation(ctx)
}

// deleteOwnerTimeout bounds the deletion of all hunts of an owner.
const deleteOwnerTimeout = 30 * time.Minute

func deleteOwner(c *call, p rest.OwnerPath, _ rest.None) (*rest.None, error) {
	if _, _, err := c.findOwner(p.Owner); err != nil {
		return nil, err
	}
	c.Extend(deleteOwnerTimeout + pipeline.TransferIdle)
	ctx, cancel := context.WithTimeout(c.R.Context(), deleteOwnerTimeout)
	defer cancel()
	step := func(do func(context.Context) error) error {
		ctx, cancel := context.WithTimeout(ctx, pipeline.DefaultTimeout)
		defer cancel()
		return do(ctx)
	}

	// The owner is suspended first, so that it creates no hunt while the others are deleted.
	suspend := &catalog.UpdateOwner{ID: p.Owner, Suspended: catalog.On}
	if err := step(func(ctx context.Context) error { return c.changeOwner(ctx, suspend) }); err != nil {
		return nil, err
	}
	for h := range c.game.Metadata().State().HuntsOwnedBy(p.Owner, "") {
		err := step(func(ctx context.Context) error { return c.game.Hunts.DeleteOwned(ctx, c.session, h.ID, p.Owner) })
		if err != nil {
			return nil, fmt.Errorf("delete hunt %s: %w", h.ID, err)
		}
	}

	return nil, step(func(ctx context.Context) error {
		_, err := c.session.Commit(ctx, "owner.delete", "owner/"+p.Owner, "", &catalog.DeleteOwner{ID: p.Owner})
		return err
	})
}

// createCreator validates the name, and stores a creator's token or invitation.
func (c *call) createCreator(in auth.NewCreator) (t catalog.Token, secret string, err error) {
	if in.Name == "" && in.Owner == "" {
		return t, "", problem.Invalid("name", "is required for a new owner; for an existing one, pass its id as owner")
	}
	if in.Name != "" {
		if in.Name, err = cleanTokenName(in.Name); err != nil {
			return t, "", err
		}
	}
	return c.api.tokens.CreateCreator(c.Ctx, c.session.Act(), in)
}

func inviteOwner(c *call, _ rest.None, in rest.NewOwnerInvitation) (*rest.Invitation, error) {
	ttl, err := parseTTL(in.TTL, maxInvitationTTL)
	if err != nil {
		return nil, err
	}
	t, secret, err := c.createCreator(auth.NewCreator{
		Owner:  in.Owner,
		Name:   in.Name,
		Invite: true,
		TTL:    cmp.Or(ttl, defaultInvitationTTL),
	})
	if err != nil {
		return nil, err
	}
	link := c.api.site.BaseURL(c.R) + "/admin#invitation=" + secret
	return &rest.Invitation{Token: restToken(&t), Secret: secret, URL: link}, nil
}

func attachInvitation(c *call, _ rest.None, in rest.Attachment) (*rest.Token, error) {
	if !c.Principal.IsCreator() {
		return nil, fsm.Errorf(fsm.Forbidden, "only a creator can attach an invitation; accept it for a token instead")
	}
	t, err := c.api.tokens.AttachInvitation(c.Ctx, c.Principal.Owner, in.Invitation)
	if err != nil {
		return nil, err
	}
	return new(restToken(&t)), nil
}

func transferHunt(c *call, _ rest.HuntPath, in rest.NewOwner) (*rest.Hunt, error) {
	if in.Owner == nil {
		return nil, problem.Invalid("owner", `is required; "" stands for the admin`)
	}
	v, err := c.game.Hunts.Transfer(c.Ctx, c.session, *in.Owner)
	if err == nil {
		err = c.api.tokens.AwaitRevocation(c.Ctx)
	}
	return c.changedHunt(v, err)
}

func getDefaultQuota(c *call, _, _ rest.None) (*rest.Quota, error) {
	st, err := c.currentState()
	if err != nil {
		return nil, err
	}
	return new(restQuota(st.DefaultQuota())), nil
}

func updateDefaultQuota(c *call, _ rest.None, in rest.QuotaPatch) (*rest.Quota, error) {
	q, err := storedQuota(in)
	if err != nil {
		return nil, err
	}
	cmd := &catalog.SetDefaultQuota{Quota: q, Reset: in.Reset}
	if _, err := c.session.Commit(c.Ctx, "quota.update", "", describeQuota(q, in.Reset), cmd); err != nil {
		return nil, err
	}
	return new(restQuota(c.game.Metadata().State().DefaultQuota())), nil
}

func restOwner(st *controller.State, o *catalog.Owner) rest.Owner {
	return rest.Owner{
		ID:          o.ID,
		Name:        o.Name,
		Account:     o.Account,
		Created:     o.Created,
		SuspendedAt: o.Suspended,
		Quota:       restQuota(st.Quota(o.ID)),
		Overrides: rest.QuotaPatch{
			Hunts:       nonZero(o.Quota.Hunts),
			Tokens:      nonZero(o.Quota.Tokens),
			StateBytes:  nonZero(o.Quota.StateBytes),
			FileBytes:   nonZero(o.Quota.FileBytes),
			Listed:      restSwitch(o.Quota.Listed),
			Interactive: restSwitch(o.Quota.Interactive),
			Webhooks:    restSwitch(o.Quota.Webhooks),

			Rate:          nonZero(o.Quota.Rate),
			DocumentBytes: nonZero(o.Quota.DocumentBytes),
		},
		Use:          restUse(st.OwnerUse(o.ID)),
		LastActiveAt: nonZero(st.LastActive(o.ID)),
	}
}

func restUse(u catalog.OwnerUse) rest.OwnerUse {
	return rest.OwnerUse{
		Hunts:         u.Hunts,
		Tokens:        u.Tokens,
		DocumentBytes: u.InflatedBytes,
		StateBytes:    u.StateBytes,
		FileBytes:     u.FileBytes,
	}
}

func restQuota(q catalog.Quota) rest.Quota {
	return rest.Quota{
		Hunts:       q.Hunts,
		Tokens:      q.Tokens,
		StateBytes:  q.StateBytes,
		FileBytes:   q.FileBytes,
		Listed:      q.Listed == catalog.On,
		Interactive: q.Interactive == catalog.On,
		Webhooks:    q.Webhooks == catalog.On,

		Rate:          q.Rate,
		DocumentBytes: q.DocumentBytes,
	}
}

// storedQuota converts a patch. The controller checks the ranges, but would take a limit of 0 for an absent one.
func storedQuota(in rest.QuotaPatch) (q catalog.Quota, _ error) {
	q.Listed = switchOf(in.Listed)
	q.Interactive = switchOf(in.Interactive)
	q.Webhooks = switchOf(in.Webhooks)

	valid := setLimit(&q.Hunts, in.Hunts) && setLimit(&q.Tokens, in.Tokens) &&
		setLimit(&q.StateBytes, in.StateBytes) && setLimit(&q.FileBytes, in.FileBytes) &&
		setLimit(&q.Rate, in.Rate) && setLimit(&q.DocumentBytes, in.DocumentBytes)
	if !valid {
		return q, catalog.ErrQuota
	}
	return q, nil
}

// setLimit copies a limit that is present, and reports whether it is absent or positive.
func setLimit[N int | int64](to, from *N) bool {
	if from != nil {
		*to = *from
	}
	return from == nil || *from > 0
}

func nonZero[N int | ~int64](n N) *N {
	if n == 0 {
		return nil
	}
	return &n
}

func switchOf(on *bool) catalog.Switch {
	switch {
	case on == nil:
		return catalog.Unset
	case *on:
		return catalog.On
	}
	return catalog.Off
}

func restSwitch(s catalog.Switch) *bool {
	if s == catalog.Unset {
		return nil
	}
	return new(s == catalog.On)
}

// describeQuota returns the detail of an audit record: the fields of a quota that a change sets.
func describeQuota(q catalog.Quota, reset bool) string {
	var parts []string
	add := func(present bool, name string, value any) {
		if present {
			parts = append(parts, fmt.Sprintf("%s %v", name, value))
		}
	}
	add(reset, "reset", true)
	add(q.Hunts != 0, "hunts", q.Hunts)
	add(q.Tokens != 0, "tokens", q.Tokens)
	add(q.StateBytes != 0, "state_bytes", q.StateBytes)
	add(q.FileBytes != 0, "file_bytes", q.FileBytes)
	add(q.DocumentBytes != 0, "document_bytes", q.DocumentBytes)
	add(q.Rate != 0, "rate", q.Rate)
	add(q.Listed != catalog.Unset, "listed", q.Listed == catalog.On)
	add(q.Interactive != catalog.Unset, "interactive", q.Interactive == catalog.On)
	add(q.Webhooks != catalog.Unset, "webhooks", q.Webhooks == catalog.On)
	return strings.Join(parts, ", ")
}
