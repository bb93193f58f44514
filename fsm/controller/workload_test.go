//go:build full

package controller

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
	"cairn/fsm/feature"
)

// TestEveryCommand applies random histories in which each command of the registry must change the state. A
// replica that is often restored from its snapshot must agree, and a retry must have no effect.
func TestEveryCommand(t *testing.T) {
	var effective [len(commandTypes)]int
	for seed := range randomHistories {
		r := &random{now: 1}
		r.src.Seed(seed, 0)
		m := New()
		replica := New()
		for i := range 2_000 {
			c := r.anyCommand(m.State())
			if !r.often(20) {
				c = &Audited{Act: audit.Act{Key: audit.Key{At: r.now, ID: fmt.Sprint(i)}}, Command: c}
			}
			res := applyAndRetry(t, m, c)
			if res.Err == nil && res.Changed {
				effective[numberOf(Unwrap(c))]++
			}
			if other := apply(t, replica, c); describe(other) != describe(res) {
				t.Errorf("the result is %s, but %s after a restore", describe(res), describe(other))
			}
			if i%100 == 99 {
				replica = reopen(t, replica)
				if replica.State().Hash() != m.State().Hash() {
					t.Error("the replicas differ")
				}
			}
			if t.Failed() {
				t.Fatalf("seed %d, command %d: %T %+[3]v", seed, i, Unwrap(c))
			}
		}
	}
	for _, c := range commands {
		if effective[numberOf(c)] == 0 {
			t.Errorf("no %T had an effect; add it to anyCommand", c)
		}
	}
}

func applyAndRetry(t *testing.T, m *Machine, c Command) Result {
	res := apply(t, m, c)
	if res.Err != nil || !res.Changed {
		return res
	}
	if err := m.State().check(); err != nil {
		t.Error(err)
	}
	if !inEffect(m.State(), Unwrap(c)) {
		t.Error("the state does not reflect the command")
	}
	if idempotent(Unwrap(c)) && apply(t, m, c).Changed {
		t.Error("a retry changed the state")
	}
	return res
}

// idempotent is false for the commands that allocate new incarnations or versions each time.
func idempotent(c Command) bool {
	switch c := c.(type) {
	case *table.RenewMember, *table.Resume, *catalog.WakeWebhooks:
		return false
	case *catalog.AdvanceHunt:
		return !c.Suspend
	case *catalog.SetWebhookProgress:
		return len(c.Hunts) == 0 // a hunt that was polled so far is woken at the current version
	}
	return true
}

// inEffect is the postcondition of the commands that the model does not know.
func inEffect(s *State, c Command) bool {
	switch c := c.(type) {
	case *catalog.CreateSession:
		got, _ := s.Session(c.Token, c.Session.Hash)
		return got == c.Session
	case *catalog.RenewSession:
		got, _ := s.Session(c.Token, c.Hash)
		return got.Renewed == c.Now
	case *catalog.RevokeSession:
		_, exists := s.Session(c.Token, c.Hash)
		return !exists
	case *catalog.SignIn:
		k, _ := s.Token(catalog.AccountToken(c.Account))
		return k.Role == c.Role && inEffect(s, &catalog.CreateSession{Token: k.ID, Session: c.Session})
	case *catalog.AcceptInvitation:
		k, _ := s.TokenByHash(c.Hash)
		_, reusable := s.TokenByHash(c.Invitation)
		return k.Accepted == c.Now && c.Now < k.AcceptBy && !reusable
	case *catalog.CreateHunt:
		source, isRun := s.HuntByIncarnation(c.RunOf)
		return !isRun || s.Runs(source.ID)[0].ID == c.Hunt
	case *catalog.RestoreHunt:
		h, _ := s.Hunt(c.Hunt.ID)
		return h.Restoring && h.Hash == c.Hunt.Hash && h.Incarnation > c.Hunt.Incarnation
	case *catalog.TrashHunt:
		h, _ := s.Hunt(c.Hunt.ID)
		return h.InTrash() != c.Undo
	case *catalog.SuspendPeriods:
		h, _ := s.HuntByIncarnation(c.Hunt)
		return h.PeriodsSuspended
	case *catalog.RestartPeriods:
		return !s.HasSuspendedPeriods()
	case *catalog.SetBudget:
		h, _ := s.Hunt(c.Hunt.ID)
		return h.Budget == c.Bytes
	case *catalog.AdvanceHunt:
		h, _ := s.Hunt(c.Hunt.ID)
		return h.Version > c.Past && c.Suspend == (h.Recovered == h.Version)
	case *catalog.SwapDivisionLock:
		h, _ := s.HuntByIncarnation(c.Hunt)
		return h.DivisionLock == c.To
	case *catalog.SpreadHunt:
		return !s.Layout(fsm.HuntRef{Incarnation: c.Hunt}).Small
	case *table.PublishSplit:
		return s.Partitions()[s.PartitionOf(c.At)].Seed == c.Seed && s.PartitionOf(c.At-1) == c.Seed.Parent
	case *table.FinishSplit:
		return !s.Partitions()[c.Partition].Splitting()
	case *table.RestorePartition:
		return s.PartitionOf(c.First) == c.Partition
	case *table.BeginRotation:
		return s.Keys().Rotating() &&
			!slices.ContainsFunc(s.Tokens(), func(k catalog.Token) bool { return k.Role == "join" })
	case *table.SetReplicas:
		return s.Replicas() == c.Replicas
	case *catalog.UpdateOwner:
		return c.Suspended == catalog.Unset || s.Suspended(c.ID) == (c.Suspended == catalog.On)
	case *catalog.DeleteOwner:
		_, exists := s.Owner(c.ID)
		return !exists
	case *catalog.TransferHunt:
		return !slices.ContainsFunc(s.Runs(c.Hunt.ID), func(h catalog.Hunt) bool { return h.Owner != c.Owner })
	case *catalog.RecordStorage:
		h, _ := s.HuntByIncarnation(c.Hunts[0].Hunt)
		return h.Owner == "" || (h.Storage == c.Hunts[0].Storage && h.Budget == s.BudgetFor(&h))
	case *catalog.SetDefaultQuota:
		return c.Quota.Hunts == 0 || s.DefaultQuota().Hunts == c.Quota.Hunts
	case *catalog.SetSite:
		return s.Site() == c.To
	case *table.SetKeys:
		return s.Keys().Compare(c.Keys) == 0
	case *AdmitMember:
		m, _ := s.Member(c.Member.ID)
		return m.Level == c.Member.Level && m.Zone == c.Member.Zone
	case *table.RecordUpgradeWait:
		return s.Upgrade().Waited == c.To
	case *table.RecordBackup:
		return s.Backups().Entries[len(s.Backups().Entries)-1].ID == c.Backup.ID
	case *table.RecordBackupFailure:
		return s.Backups().LastFailure == c.Failure
	}
	return true
}

// anyCommand is command with those that the model does not know.
func (r *random) anyCommand(s *State) Command {
	if !s.Bootstrapped() {
		// The cluster begins one level below this build's, so that there is an upgrade to finalize.
		c := randomBootstrap(r.now)
		c.Member.Level = feature.Latest - 1
		return c
	}
	kinds := []func(*State) Command{
		r.accessCommand, r.huntCommand, r.clusterCommand, r.ownerCommand, r.rare, r.file, r.webhookCommand,
	}
	if n := r.n(2 * len(kinds)); n < len(kinds) {
		return kinds[n](s)
	}
	return r.command(s)
}

// webhookCommand generates the commands of webhooks that the model lacks.
func (r *random) webhookCommand(s *State) Command {
	h, _ := s.Hunt(r.hunt())
	id := fmt.Sprint("w", r.n(3))
	woken := s.Delivery(id, h.Incarnation).Woken
	progress := catalog.HuntProgress{Hunt: h.Incarnation, Woken: woken, Finished: r.often(2)}
	return []Command{
		&catalog.AddWebhook{Webhook: catalog.Webhook{ID: id, Hunt: h.Incarnation, Series: h.Series()}},
		&catalog.TakeOverWebhook{ID: id, Creator: r.token().ID},
		&catalog.WakeWebhooks{Hunts: []catalog.Wake{{Hunt: h.Incarnation, Mark: uint64(r.n(3))}}},
		&catalog.SetWebhookProgress{ID: id, Hunts: []catalog.HuntProgress{progress}, Stop: !r.often(10)},
	}[r.n(4)]
}

// file generates a command that stores a document.
func (r *random) file(s *State) Command {
	doc := r.document()
	size := catalog.FileSize{Stored: uint32(len(doc)), Inflated: uint32(r.n(1000))}
	listing := catalog.Listing{Public: r.often(2), Title: []byte("title"), Starts: r.now}
	if h, exists := s.Hunt(r.hunt()); exists {
		put := &catalog.PutHunt{
			Now: r.now, Hunt: h.ID, Incarnation: h.Incarnation, IfVersion: h.Version,
			Hash: sha256.Sum256(doc), File: size, Listing: listing,
		}
		if r.often(4) {
			return put
		}
		return &catalog.ChangeHunt{Put: put, State: &catalog.SetHuntState{Now: r.now, Hunt: h.ID, State: r.state()}}
	}
	return &catalog.CreateHunt{Now: r.now, Hunt: r.hunt(), State: "open", Hash: sha256.Sum256(doc), File: size}
}

func (r *random) secret() [32]byte { return sha256.Sum256(fmt.Append(nil, r.src.Uint64())) }

func (r *random) accessCommand(s *State) Command {
	k := s.Tokens()[r.n(len(s.Tokens()))]
	session := catalog.Session{Hash: [32]byte{byte(r.n(2))}, Renewed: r.now, Expires: r.now + 50}
	switch r.n(7) {
	case 0:
		return &catalog.CreateSession{Token: k.ID, Session: session}
	case 1:
		return &catalog.RenewSession{Now: r.now, Token: k.ID, Hash: session.Hash}
	case 2:
		return &catalog.RevokeSession{Token: k.ID, Hash: session.Hash}
	case 3:
		role := []string{"admin", "organizer", "judge"}[r.n(3)]
		return &catalog.SignIn{
			Account: fmt.Sprint("a", r.n(2)), Name: "Ada", Role: role, Hash: r.secret(), Session: session,
		}
	case 4:
		return &catalog.CreateToken{Now: r.now, Token: catalog.Token{
			ID: r.token().ID, Role: []string{"organizer", "judge"}[r.n(2)], Hunt: r.hunt(), Name: "Ada",
			Hash: r.secret(), Creator: k.ID, AcceptBy: r.now + fsm.Time(r.n(200)),
		}}
	case 5:
		return &catalog.AcceptInvitation{
			Now: r.now, Invitation: k.Hash, Hash: r.secret(), Account: []string{"", "a0"}[r.n(2)], Name: "Ada",
		}
	default: // a rotation revokes it
		return &catalog.CreateToken{Now: r.now, Token: catalog.Token{ID: "join", Role: "join", Hash: r.secret()}}
	}
}

func (r *random) huntCommand(s *State) Command {
	h, _ := s.Hunt(r.hunt())
	ref := fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation}
	switch r.n(9) {
	case 8:
		lock := catalog.DivisionLock{Holder: uint64(r.n(3))}
		return &catalog.SwapDivisionLock{Hunt: h.Incarnation, From: h.DivisionLock, To: lock}
	case 0:
		return &catalog.SetBudget{Hunt: ref, Bytes: catalog.MinBudget * int64(r.n(4)), AtLeast: r.often(2)}
	case 1:
		return &catalog.AdvanceHunt{
			Hunt: ref, Past: h.Version - uint64(r.n(2)), Suspend: r.often(2), Restored: r.often(2),
		}
	case 2:
		return &catalog.SpreadHunt{Hunt: h.Incarnation, Layout: fsm.Layout{Home: h.Layout.Home + fsm.Slot(r.n(2))}}
	case 3:
		h.ID = r.hunt()
		h.Run = catalog.Run{}
		h.Backup = fmt.Sprint("b", r.n(2))
		return &catalog.RestoreHunt{Hunt: h}
	case 4, 5:
		return &catalog.TrashHunt{Now: r.now, Hunt: ref, IfVersion: h.Version, Undo: r.often(2)}
	case 6:
		if s.HasSuspendedPeriods() {
			return &catalog.RestartPeriods{Now: r.now}
		}
		return &catalog.SuspendPeriods{Hunt: h.Incarnation}
	default:
		return &catalog.CreateHunt{
			Now: r.now, Hunt: r.hunt(), Hash: r.hash(), State: "draft", HasPrizes: r.often(2),
			File:  r.fileSize(),
			RunOf: h.Incarnation, RunKey: fmt.Sprint("k", r.n(3)), Owner: h.Owner,
		}
	}
}

func (r *random) ownerCommand(s *State) Command {
	owner := fmt.Sprint("o", r.n(3))
	h, _ := s.Hunt(r.hunt())
	quota := catalog.Quota{Hunts: r.n(6), Tokens: r.n(6), Webhooks: catalog.Switch(r.n(3))}
	quota.Rate = 100 * quota.Tokens
	switch r.n(8) {
	case 7:
		return &catalog.RecordStorage{
			Hunts: []catalog.HuntStorage{
				{Hunt: h.Incarnation, Storage: catalog.NewStorage(int64(r.n(70))<<20, int64(r.n(3))<<20, 0)},
			},
		}
	case 0:
		k := catalog.Token{ID: r.token().ID, Role: catalog.RoleCreator, Owner: owner, Name: "Ada", Hash: r.secret()}
		k.AcceptBy = (r.now + 200) * fsm.Time(r.n(2))
		return &catalog.CreateToken{Now: r.now, Token: k, NewOwner: r.often(2)}
	case 1:
		session := catalog.Session{Hash: r.secret(), Renewed: r.now, Expires: r.now + 50}
		return &catalog.SignIn{
			Account: fmt.Sprint("a", r.n(2)), Name: "Ada", Role: catalog.RoleCreator, Hash: r.secret(),
			Session: session, NewOwner: owner,
		}
	case 2:
		return &catalog.UpdateOwner{
			Now: r.now, ID: owner, Suspended: catalog.Switch(r.n(3)), Quota: quota, ResetQuota: r.often(2),
		}
	case 3:
		return &catalog.DeleteOwner{ID: owner}
	case 4:
		return &catalog.TransferHunt{
			Hunt: fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation}, Owner: []string{owner, ""}[r.n(2)],
		}
	case 5:
		return &catalog.SetDefaultQuota{Quota: quota, Reset: r.often(2)}
	default:
		return &catalog.CreateHunt{
			Now: r.now, Hunt: r.hunt(), Hash: r.hash(), State: "open", Owner: owner, RequestedID: r.hunt(),
			File: r.fileSize(),
		}
	}
}

func (r *random) backupCommand(s *State) Command {
	const directory = "/backups"
	position := table.BackupPosition{ID: fmt.Sprint("p", r.n(3)), Sequence: uint64(r.n(9))}
	ledger := s.Backups().Ledger
	switch {
	case len(ledger.Mismatches) > 0 && r.often(2):
		return &table.AcceptBackupDestination{}
	case len(ledger.Destinations) > 0 && r.n(8) == 0:
		return &table.ForgetBackupDestinations{URLs: []string{directory}}
	case len(ledger.Destinations) > 0 && r.often(2):
		return &table.ShareBackupDirectory{Path: directory, Node: r.node(), With: ledger.Destinations[0].Nodes[0]}
	}

	mismatch := table.BackupMismatch{Kind: table.DestinationBehind, At: r.now, Node: r.node(), Destination: directory}
	switch r.n(5) {
	case 0:
		return &table.AnnounceBackup{Branch: s.BackupBranch(), Writer: position}
	case 1:
		return &table.RecordBackupMismatch{Mismatch: mismatch, Branch: s.BackupBranch(), Found: position.Sequence}
	case 2:
		mismatch.Kind = table.DestinationForked
		return &table.RecordBackupMismatch{
			Mismatch: mismatch, Branch: s.BackupBranch(), Others: []table.BackupPosition{position},
			Next: table.BackupBranch{ID: fmt.Sprint("t", r.n(9))},
		}
	}
	return &table.RecordBackup{Backup: table.Backup{
		ID: fmt.Sprint("b", r.n(9)), Node: r.node(), Started: r.now, Size: int64(r.n(9)),
		Destination: directory, Branch: s.BackupBranch(), Sequence: position.Sequence,
	}}
}

func (r *random) clusterCommand(s *State) Command {
	node := r.node()
	slot := fsm.Slot(r.n(16) * fsm.Slots / 16)
	switch r.n(11) {
	case 0:
		return &table.PublishSplit{
			Seed: table.Seed{Parent: s.PartitionOf(slot), Split: uint64(r.n(9))}, At: slot,
			Voters: []fsm.NodeID{node, r.node()}, Leader: node,
		}
	case 1:
		return &table.FinishSplit{Partition: s.PartitionOf(slot)}
	case 2:
		voter := fsm.Replica{Node: node, Incarnation: uint64(r.n(40))}
		return &table.RestorePartition{
			Partition: fsm.PartitionID(s.PartitionCount() - r.n(2)), First: slot, Voters: []fsm.Replica{voter},
			Leader: node,
		}
	case 3:
		return r.rotation(s)
	case 4:
		return r.backupCommand(s)
	case 5:
		if r.often(2) {
			return &table.RecordBackupVerification{Verification: table.BackupVerification{Finished: r.now}}
		}
		return &table.RecordBackupFailure{
			Failure: table.BackupFailure{ID: "b", At: r.now, Node: node, Cause: "disk full"},
		}
	case 6:
		return &table.RecordUpgradeWait{From: s.Upgrade().Waited, To: s.Upgrade().Waited + 1}
	case 7:
		return &table.SetReplicas{Replicas: 3 + r.n(3)}
	case 8:
		return &catalog.SetSite{
			From: s.Site(),
			To:   catalog.Site{PublicURL: fmt.Sprintf("https://%d.example", r.n(3)), AddressSearch: r.often(2)},
		}
	default:
		m := r.member()
		m.Level = feature.Latest + 1
		return &AdmitMember{Now: r.now, Member: m, Token: "join", Replaces: "n1"}
	}
}

func (r *random) rotation(s *State) Command {
	keys := s.Keys()
	if keys.Rotating() && r.often(4) {
		return &table.SetKeys{Keys: keys.Advance()}
	}
	next := table.Generation{Number: keys.Latest.Number + 1, Created: r.now, CA: fmt.Append(nil, keys.Latest.Number)}
	for _, m := range s.Members() {
		if m.State != table.Left && r.often(10) {
			next.Envelopes = append(next.Envelopes, table.Envelope{Node: m.ID, Sealed: []byte("key")})
		}
	}
	return &table.BeginRotation{Next: next}
}
