package simulation

import (
	"bytes"
	"context"

	"cairn/cluster/auth"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
)

// manageOwner takes an owner from its first token to its deletion.
func manageOwner(c *serialClient) {
	o := newStaff(c, "accounts")

	var token catalog.Token
	var secret string
	o.must("generate a token", o.as, func(_ context.Context, s *gameSession) (err error) {
		token, secret, err = s.node.Auth().Generate(auth.RoleCreator, "", 0, 0)
		return err
	})
	token.Name = "Ada"
	token.Owner = token.ID
	o.propose(&catalog.CreateToken{Now: token.Created, Token: token, NewOwner: true})
	o.propose(&catalog.SetDefaultQuota{Quota: catalog.Quota{StateBytes: 8 << 20}})

	// However often its creation is retried, the owner has one hunt.
	who := &access.Principal{Role: access.RoleCreator, Owner: token.Owner, Token: token.ID}
	var hunt fsm.HuntID
	creates := access.Request{Who: who, Level: permission.Create}
	o.must("create a hunt", creates, func(ctx context.Context, s *gameSession) error {
		v, _, err := s.game.Hunts.Create(ctx, s.Session, []byte(`{"id":"owned","clues":[{"id":"a","answers":["a"]}]}`))
		if err == nil {
			hunt = v.ID
		}
		return err
	})
	file := bytes.Repeat([]byte("a file. "), 1<<20/8)
	o.upload(access.Request{Who: who, Level: permission.Organize, Hunt: hunt}, file)
	o.expectOwner(token.Owner, hunt, ownerModel{hunts: 1, fileMiB: 1, budgetMiB: 2})

	o.propose(&catalog.UpdateOwner{
		Now: token.Created, ID: token.Owner, Suspended: catalog.On, Quota: catalog.Quota{StateBytes: 16 << 20},
	})
	o.must("await the suspension", o.as, func(ctx context.Context, s *gameSession) error {
		return s.node.Auth().AwaitRevocation(ctx)
	})
	o.expectRole(secret, "")
	o.expectOwner(token.Owner, hunt, ownerModel{hunts: 1, fileMiB: 1, budgetMiB: 4})

	o.awaitAbandoned()
	o.must("transfer", asAdmin(hunt), func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Hunts.Transfer(ctx, s.Session, ""))
	})
	o.propose(&catalog.DeleteOwner{ID: token.Owner})
	o.expectOwner(token.Owner, hunt, ownerModel{deleted: true, budgetMiB: 4})
}

// ownerModel describes an owner, and the budget of its hunt.
type ownerModel struct {
	deleted            bool
	hunts              int
	fileMiB, budgetMiB int64
}

// expectOwner waits until the partitions' leaders have recorded the storage.
func (o *staff) expectOwner(owner string, hunt fsm.HuntID, want ownerModel) {
	o.expect("the owner", asAdmin(hunt), want, func(ctx context.Context, s *gameSession) (any, error) {
		budget, err := s.game.Hunts.Budget(ctx, s.Session, Default) // this loads the hunt
		if err != nil {
			return nil, err
		}

		st := s.node.Meta.State()
		_, exists := st.Owner(owner)
		use := st.OwnerUse(owner)
		got := ownerModel{!exists, use.Hunts, use.FileBytes >> 20, budget.Bytes >> 20}
		if got.fileMiB < want.fileMiB || got.budgetMiB < want.budgetMiB {
			return nil, errNotYet
		}
		return got, nil
	})
}
