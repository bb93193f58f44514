package simulation

import (
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"cairn/cluster/admin"
	"cairn/cluster/auth"
	"cairn/cluster/clustertest"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/editor"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/notices"
	"cairn/cluster/hunt/teams"
	"cairn/cluster/hunt/webhook"
	"cairn/cluster/internal/transport"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// staff makes the changes of organizers and admins to one hunt, and keeps their model.
type staff struct {
	*serialClient
	as      access.Request
	runs    int
	notices []string
}

func newStaff(c *serialClient, id fsm.HuntID) *staff {
	c.create(fmt.Appendf(nil, `{"id":%q,"clues":[{"id":"a","answers":[{"kind":"photo"}]}]}`, id))
	return &staff{serialClient: c, as: asAdmin(id), runs: 1}
}

// manageAccess issues and revokes credentials.
func manageAccess(c *serialClient) {
	o := newStaff(c, "access")
	c.shuffled(func() {}, o.invite, o.invite, o.signIn, o.signIn, o.subscribe)
}

// manageHunt changes what is not part of a hunt's document.
func manageHunt(c *serialClient) {
	o := newStaff(c, "managed")
	c.shuffled(func() {}, o.runAgain, o.runAgain, o.notify, o.notify, o.addPause, o.changeTeam, o.dropFiles,
		o.deleteHunt, o.checkConsistency)
}

// expectRole checks a token or a session. An empty role means that it must be rejected.
func (o *staff) expectRole(secret, role string) {
	// Without a hunt, the request does not make the node catch up with the controller first.
	o.expect("the role of "+secret, asAdmin(""), role, func(ctx context.Context, s *gameSession) (any, error) {
		who, err := s.node.Auth().Authenticate(ctx, secret)
		switch {
		case isKind(err, fsm.Unauthenticated):
			return "", nil
		case err != nil:
			return nil, err
		}
		return who.Role, nil
	})
}

func (o *staff) invite() {
	var (
		token                     catalog.Token
		invitation, text, session string
	)
	role := []string{auth.RoleJudge, auth.RoleOrganizer}[o.rng.IntN(2)]

	// Only the first browser that accepts the invitation gets the token.
	o.must("invite", o.as, func(ctx context.Context, s *gameSession) (err error) {
		token, invitation, err = s.node.Auth().Invite(ctx, noAct, role, o.as.Hunt, "Ada", 24*time.Hour)
		return err
	})
	o.must("accept", asAdmin(""), func(ctx context.Context, s *gameSession) (err error) {
		_, text, err = s.node.Auth().AcceptInvitation(ctx, invitation, "first", false)
		return err
	})
	o.rejected("accept again", asAdmin(""), fsm.NotFound, func(ctx context.Context, s *gameSession) error {
		_, _, err := s.node.Auth().AcceptInvitation(ctx, invitation, "second", false)
		return err
	})
	o.expectRole(text, role)

	o.must("create a session", o.as, func(ctx context.Context, s *gameSession) (err error) {
		session, err = s.node.Auth().CreateSession(ctx, token.ID, [32]byte{})
		return err
	})
	o.propose(&catalog.RenewSession{ // to yesterday, so that the next use renews it
		Now: fsm.TimeOf(time.Now().Add(-24 * time.Hour)), Token: token.ID, Hash: transport.HashToken(session),
	})
	o.expectRole(session, role)

	// Revoking the token also ends its session.
	o.remove("the token", o.as, func(ctx context.Context, s *gameSession) error {
		err := s.node.Auth().RevokeToken(ctx, noAct, token.ID)
		if isKind(err, fsm.NotFound) { // only a success promises that all nodes have the revocation
			time.Sleep(auth.Lease)
		}
		return err
	})
	o.expectRole(session, "")
	o.expectRole(text, "")
}

func (o *staff) propose(cmd controller.Command) {
	o.must(fmt.Sprintf("%T", cmd), o.as, func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.node.Meta.Propose(ctx, cmd))
	})
}

// signIn opens two sessions of an account, and ends one.
func (o *staff) signIn() {
	in := auth.SignIn{Account: fmt.Sprint("a", o.rng.Uint32()), Name: "Ada", Role: auth.RoleOrganizer}
	var sessions [2]string
	for _, i := range o.rng.Perm(len(sessions)) {
		o.must("sign in", asAdmin(""), func(ctx context.Context, s *gameSession) (err error) {
			sessions[i], _, err = s.node.Auth().SignIn(ctx, in)
			return err
		})
		o.expectRole(sessions[i], in.Role)
	}

	o.must("sign out", asAdmin(""), func(ctx context.Context, s *gameSession) error {
		return s.node.Auth().RevokeSession(ctx, sessions[0])
	})
	o.expectRole(sessions[0], "")
}

// subscribe adds, stops, resumes and removes a webhook. Its hunt has no events, because a delivery would leave the
// simulation.
func (o *staff) subscribe() {
	var w *webhook.Webhook
	o.must("add a webhook", o.as, func(ctx context.Context, s *gameSession) (err error) {
		w, _, err = s.game.Webhooks.Add(ctx, s.Session, "key", webhook.Subscription{URL: "https://example.com/"})
		return err
	})

	w.Delivered = 7
	o.propose(&catalog.SetWebhookProgress{ID: w.ID, Progress: wire.Marshal(w.Progress), Stop: true})
	o.must("wake and resume the webhook", o.as, func(ctx context.Context, s *gameSession) error {
		wake := &catalog.WakeWebhooks{Hunts: []catalog.Wake{{Hunt: s.Ref().Incarnation}}}
		if _, err := s.node.Meta.Propose(ctx, wake); err != nil {
			return err
		}
		return onlyErr(s.game.Webhooks.TakeOver(ctx, s.Session, w.ID))
	})
	deliveries := func(_ context.Context, s *gameSession) (any, error) {
		list, err := s.game.Webhooks.List(s.Session)
		var counts []uint64
		for i := range list {
			counts = append(counts, list[i].Delivered)
		}
		return counts, err
	}
	o.expect("the webhooks", o.as, []uint64{7}, deliveries)

	o.awaitAbandoned()
	o.remove("the webhook", o.as, func(ctx context.Context, s *gameSession) error {
		return s.game.Webhooks.Remove(ctx, s.Session, w.ID)
	})
	o.expect("the webhooks", o.as, []uint64{}, deliveries)
}

func (o *staff) runAgain() {
	o.keyed("run", o.as, func(ctx context.Context, s *gameSession, key string) error {
		return onlyErr(s.game.Archives.CreateRun(ctx, s.Session, editor.NewRun{Key: key}))
	})
	o.runs++
	o.expect("the number of runs", o.as, o.runs, func(_ context.Context, s *gameSession) (any, error) {
		return len(s.node.Meta.State().Runs(o.as.Hunt)), nil
	})
}

func (o *staff) notify() {
	text := fmt.Sprint("Notice ", len(o.notices))
	o.keyed("notify", o.as, func(ctx context.Context, s *gameSession, key string) error {
		_, _, err := s.game.Notices.Send(ctx, s.Session, key, notices.Notice{Text: text})
		return err
	})
	o.notices = append(o.notices, text)
	o.expect("the notices", o.as, o.notices, func(ctx context.Context, s *gameSession) (any, error) {
		list, err := s.game.Notices.List(ctx, s.Session)
		var texts []string
		for _, n := range list {
			texts = append(texts, n.Text)
		}
		return texts, err
	})
}

func (o *staff) addPause() {
	from := time.Now().Add(-Span(o.rng, time.Hour, 2*time.Hour))
	pause := fsm.Pause{From: fsm.TimeOf(from), Until: fsm.TimeOf(from.Add(time.Minute))}
	o.keyed("pause", o.as, func(ctx context.Context, s *gameSession, _ string) error {
		s.Confirm()
		return onlyErr(s.game.Hunts.EditPauses(ctx, s.Session, pause, false))
	})

	later := fsm.Pause{From: fsm.TimeOf(from.Add(2 * time.Minute)), Until: fsm.TimeOf(from.Add(3 * time.Minute))}
	o.keyed("pause and freeze in one entry", o.as, func(ctx context.Context, s *gameSession, _ string) error {
		s.Confirm()
		return onlyErr(s.game.Hunts.Change(ctx, s.Session, &editor.Combined{Freeze: true, Pause: &later}))
	})
	o.expect("the pauses", o.as, fsm.Pauses{pause, later}, func(_ context.Context, s *gameSession) (any, error) {
		return s.Hunt().Pauses, nil
	})
}

// changeTeam renames a team, moves its start and replaces its join code.
func (o *staff) changeTeam() {
	start := time.Now().Add(time.Hour).Truncate(time.Second)
	by := time.Duration(1+o.rng.IntN(60)) * time.Minute
	o.keyed("register", o.as, func(ctx context.Context, s *gameSession, key string) error {
		t := teams.NewTeam{ID: "late", Name: "Late", StartsAt: fsm.TimeOf(start)}
		return onlyErr(s.game.Teams.Register(ctx, s.Session, teams.Registration{NewTeam: t, Key: key}))
	})

	as := asOrganizer(o.as.Hunt, "late")
	o.must("rename", as, func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Teams.Patch(ctx, s.Session, game.PatchTeam{Name: new("Later")}))
	})
	o.keyed("shift", o.as, func(ctx context.Context, s *gameSession, key string) error {
		return onlyErr(s.game.Teams.Shift(ctx, s.Session, key, by))
	})
	var replaced *view.Team
	o.keyed("replace the code", as, func(ctx context.Context, s *gameSession, key string) (err error) {
		replaced, err = s.game.Teams.ReplaceJoinCode(ctx, s.Session, key)
		return err
	})

	code := replaced.JoinCode
	want := []any{"Later", fsm.TimeOf(start.Add(by))}
	o.expect("the team", as, want, func(ctx context.Context, s *gameSession) (any, error) {
		t, err := s.game.Teams.Join(ctx, s.Session, code, "Ann")
		if err != nil {
			return nil, err
		}
		return []any{t.Name, t.StartsAt}, nil
	})
}

// dropFiles uploads three files of a team. It deletes the first file and lets the second expire. The third file is
// part of a guess, so it must remain although its lifetime has ended too.
func (o *staff) dropFiles() {
	as := o.register(o.as.Hunt, "photographers")
	var files [3]partition.Blob
	for i := range files {
		files[i] = o.upload(as, clustertest.Photo(o.rng, 2))
	}
	o.guess(as, input.Guess{Clue: "a", Media: hex.EncodeToString(files[2].Hash[:])})

	o.awaitAbandoned()
	o.remove("a file", o.as, func(ctx context.Context, s *gameSession) error {
		return s.game.Media.Delete(ctx, s.Session, hex.EncodeToString(files[0].Hash[:]))
	})
	for _, b := range files[1:] {
		b.Expires = fsm.TimeOf(time.Now()) // instead of waiting for media.UploadLifetime
		o.must("shorten the lifetime", as, func(ctx context.Context, s *gameSession) error {
			return onlyErr(s.node.engine().Propose(ctx, partition.AddBlob(s.Ref(), b, partition.BlobUsage{
				Files: 3, Bytes: 1 << 20,
			})))
		})
	}

	for i, b := range files {
		o.expect(fmt.Sprint("file ", i), as, i == 2, func(ctx context.Context, s *gameSession) (any, error) {
			found, err := call.ReadBlob(ctx, s.node.engine(), s.Ref(), as.Team, b.Hash)
			if i == 1 && len(found) > 0 {
				return nil, errNotYet
			}
			return len(found) > 0, err
		})
	}
}

func (o *staff) deleteHunt() {
	as := newStaff(o.serialClient, "deleted").as
	o.register(as.Hunt, "red")
	o.trashAndRestore(as)
	o.must("close", as, func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Hunts.SetState(ctx, s.Session, "closed", ""))
	})
	o.awaitAbandoned()
	o.remove("the hunt", as, func(ctx context.Context, s *gameSession) error {
		return s.game.Hunts.Delete(ctx, s.Session)
	})
	o.expect("the deleted hunt", o.as, false, func(_ context.Context, s *gameSession) (any, error) {
		state := s.node.Meta.State()
		if len(state.Deleted()) > 0 {
			return nil, errNotYet
		}
		_, exists := state.Hunt(as.Hunt)
		return exists, nil
	})
}

// trashAndRestore must leave an open hunt open, with one pause, however often its requests are retried.
func (o *staff) trashAndRestore(as access.Request) {
	as.InTrash = true
	o.must("trash", as, func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Hunts.Trash(ctx, s.Session))
	})
	o.must("untrash", as, func(ctx context.Context, s *gameSession) error {
		v, err := s.game.Hunts.Untrash(ctx, s.Session)
		if err == nil && (v.State != "open" || len(v.Pauses) != 1) {
			return fmt.Errorf("the restored hunt is %s, with the pauses %v", v.State, v.Pauses)
		}
		return err
	})
}

func (o *staff) checkConsistency() {
	o.expect("a divergence", o.as, false, func(ctx context.Context, s *gameSession) (any, error) {
		all, err := s.node.Admin().CheckConsistency(ctx, nil)
		if slices.ContainsFunc(all, func(c admin.Comparison) bool { return c.Err != nil }) {
			return nil, errNotYet
		}
		return slices.ContainsFunc(all, func(c admin.Comparison) bool { return len(c.Diverged()) > 0 }), err
	})
}
