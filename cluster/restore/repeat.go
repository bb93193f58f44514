package restore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"cairn/cluster/auth"
	"cairn/cluster/engine"
	"cairn/cluster/internal/atrest"
	"cairn/cluster/internal/identity"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/partition"
	"cairn/store/blob"
)

// repeater applies later removals to the states of a backup, with the commands that a cluster would use. It runs before
// the states are written, so no node ever has what was removed, and the restored audit log has the acts.
type repeater struct {
	*contents
	target Target
	files  *blob.Store
	now    fsm.Time
	report *Removals

	teamKey [32]byte           // of the backup
	applied map[audit.Key]bool // the acts that have had an effect
}

// repeatRemovals changes c as its cluster was changed after the backup. files has the backup's files.
func (c *contents) repeatRemovals(ctx context.Context, t Target, files *blob.Store) (*Removals, error) {
	report := &Removals{Until: c.manifest.Started, Repeated: []Removal{}, Declined: []Removal{}, Warnings: []string{}}
	later, err := c.readLater(ctx, t, report)
	if err != nil || len(later) == 0 {
		return report, err
	}
	p := &repeater{c, t, files, fsm.TimeOf(t.Now), report, c.secrets.TeamKey, map[audit.Key]bool{}}

	removals := c.removalsAmong(c.laterActs(later, report))
	undo, err := t.undoes(removals)
	if err != nil {
		return nil, err
	}

	var acts []audit.Record
	byHunt := map[fsm.HuntID][]audit.Record{}
	for _, r := range removals {
		if undo && r.Removal() == audit.Deletion {
			report.Declined = append(report.Declined, removalOf(r.Act))
			continue
		}
		acts = append(acts, r)
		if p.commandFor(r) == nil {
			byHunt[r.Hunt.ID] = append(byHunt[r.Hunt.ID], r)
		}
	}

	// The teams come first, also those of a hunt that is then deleted: restore-hunt will need their records.
	for h := range c.controller.HuntsAfter("") {
		if err := p.repeatOnTeams(h, byHunt[h.ID]); err != nil {
			report.warn("cannot repeat all erasures, revocations and deletions in hunt %s: %v", h.ID, err)
		}
	}
	for _, r := range acts {
		p.repeatInController(r)
	}
	acts = append(acts, p.revokeMissing(later)...)

	for _, r := range acts {
		if p.applied[r.Key] {
			report.Repeated = append(report.Repeated, removalOf(r.Act))
		}
	}

	// The erased photos, and the files of deleted hunts, are no longer needed.
	for i := range c.partitions {
		c.partitions[i].hunts = c.partitions[i].machine.Contents()
	}
	clear(c.needed)
	clear(c.documents)
	return report, c.check()
}

// errUndecided wraps an error of Target.UndoDeletions.
var errUndecided = errors.New("nothing was restored")

// undoes reports whether the deletions among some removals are to be undone.
func (t Target) undoes(removals []audit.Record) (bool, error) {
	var deletions []Removal
	for _, r := range removals {
		if r.Removal() == audit.Deletion {
			deletions = append(deletions, removalOf(r.Act))
		}
	}
	if len(deletions) == 0 || t.UndoDeletions == nil {
		return false, nil
	}

	undo, err := t.UndoDeletions(deletions)
	if err != nil {
		return false, fmt.Errorf("%w: %w", errUndecided, err)
	}
	return undo, nil
}

// commandFor returns the controller's command for a removal, or nil if the controller has no part in it.
func (p *repeater) commandFor(r audit.Record) controller.Command {
	_, id, _ := strings.Cut(r.Target, "/")
	h, _ := p.controller.Hunt(r.Hunt.ID)
	at := min(r.At, p.now)

	switch r.Action {
	case "token.revoke":
		return &catalog.RevokeToken{ID: id}
	case "webhook.delete":
		return &catalog.RemoveWebhook{ID: id}
	case "owner.suspend":
		return &catalog.UpdateOwner{Now: at, ID: id, Suspended: catalog.On}
	case "owner.delete":
		return &catalog.DeleteOwner{ID: id}
	case "hunt.trash":
		return &catalog.TrashHunt{Now: at, Hunt: r.Hunt, IfVersion: h.Version}
	case "hunt.delete":
		return &catalog.DeleteHunt{Now: at, Hunt: h.ID, Incarnation: h.Incarnation}
	case "hunt.transfer":
		// Only the old owner's loss is repeated, so the admin gets the hunt, unless it has come back to that owner.
		if r.Detail == h.Owner {
			return &catalog.TransferHunt{Hunt: r.Hunt, Owner: h.Owner}
		}
		return &catalog.TransferHunt{Hunt: r.Hunt}
	}
	return nil
}

func (p *repeater) repeatInController(r audit.Record) {
	cmd := p.commandFor(r)
	if r.Action == "keys.rotate" && strings.HasSuffix(r.Detail, "with team tokens") { // the other keys are new anyway
		p.secrets.TeamKey = identity.NewAppSecrets().TeamKey
	} else if cmd == nil {
		return
	}

	// Version 2.0 has described a revocation without the fingerprint that the node needs; see auth.WasRevoked.
	if token, exists := p.controller.Token(strings.TrimPrefix(r.Target, "token/")); exists {
		r.Act = auth.RevocationAct(r.Act, token)
	}

	var res controller.Result
	p.controller, res = controller.Repeat(p.controller, r.Act, cmd)
	p.applied[r.Key] = res.Changed
	if res.Err != nil && res.Err.Kind != fsm.NotFound {
		p.report.warn("cannot repeat %s of %s%s: %v", r.Action, r.Hunt.ID, r.Target, res.Err)
	}
}

// revokeMissing revokes the tokens that a later backup lacks, and the team tokens if it has another key for them. That
// covers the revocations without a record of their own, such as when an owner's successor accepts an invitation, and
// those whose records were dropped.
func (p *repeater) revokeMissing(later []*contents) (acts []audit.Record) {
	revoke := func(action, target, detail string) {
		act := auth.NewAct(p.now, audit.Actor{Role: audit.RoleOffline}).Describe(action, target, detail)
		acts = append(acts, audit.Record{Act: act})
		p.repeatInController(acts[len(acts)-1])
	}

	for _, b := range later {
		for _, token := range p.controller.Tokens() {
			// The tokens of a deleted hunt share its fate, and the others here do not work after any restore.
			h, _ := p.controller.Hunt(token.Hunt)
			huntDeleted := token.Hunt != "" && !b.current(fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation})
			useless := token.Role == auth.RoleJoin || token.Pending() || token.Expired(p.now)

			_, kept := b.controller.Token(token.ID)
			if !kept && !huntDeleted && !useless && token.Created < fsm.TimeOf(b.manifest.Started) {
				revoke("token.revoke", "token/"+token.ID, token.Role)
			}
		}
	}

	// A backup from the middle of a rotation has its record, but still the old key.
	if slices.ContainsFunc(later, func(b *contents) bool { return b.secrets.TeamKey != p.teamKey }) &&
		p.secrets.TeamKey == p.teamKey {
		revoke("keys.rotate", "", "with team tokens")
	}
	return acts
}

// repeatOnTeams applies the application's commands for some acts to the partitions that have a hunt.
func (p *repeater) repeatOnTeams(entry catalog.Hunt, acts []audit.Record) (err error) {
	if len(acts) == 0 {
		return nil
	}
	b := &engine.HuntBackup{Entry: entry, Cipher: atrest.New(p.secrets.DocumentKey)}
	if b.Document, err = p.content(entry.Hash); err != nil {
		return err
	}

	ref := fsm.HuntRef{ID: entry.ID, Incarnation: entry.Incarnation}
	var machines []*partition.Machine
	for _, part := range p.partitions {
		if i := slices.IndexFunc(part.hunts, func(h partition.HuntContents) bool { return h.Hunt == ref }); i >= 0 {
			state, err := p.load(part.machine, ref)
			if err != nil {
				return err
			}
			machines = append(machines, part.machine)
			b.States = append(b.States, state)
			b.Blobs = append(b.Blobs, part.hunts[i].Blobs...)
		}
	}

	cmds, err := p.target.RepeatOnTeams(b, acts, p.now)
	for _, cmd := range cmds {
		for _, m := range machines {
			// Only one partition has the command's team.
			switch rejected := apply(m, cmd.Now, &cmd.Command); {
			case rejected == nil:
				p.applied[cmd.Command.Act.Key] = true
			case err == nil && fsm.KindOf(rejected) != fsm.Moved && fsm.KindOf(rejected) != fsm.NotFound:
				err = rejected
			}
		}
	}
	return err
}

// load returns a hunt's state in a partition, after loading it if it is idle.
func (p *repeater) load(m *partition.Machine, ref fsm.HuntRef) (partition.Hunt, error) {
	if stub := m.Stub(ref); stub != nil {
		content, err := p.content(stub.File.Hash)
		for _, cmd := range stub.Load(content) {
			err = errors.Join(err, apply(m, p.now, cmd))
		}
		if err != nil {
			return nil, err
		}
	}
	if state := m.Hunt(ref.ID, ref.Incarnation); state != nil {
		return state, nil
	}
	return nil, errQuarantined
}

func (p *repeater) content(hash blob.Hash) ([]byte, error) {
	r, err := p.files.Open(hash, p.present[hash])
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(io.NewSectionReader(r, 0, p.present[hash]))
}

// apply returns a command's rejection as an error.
func apply(m *partition.Machine, at fsm.Time, cmd *partition.Command) error {
	var entry partition.Batch
	entry.Add(at, cmd)
	results, err := m.Apply(entry.Bytes())
	if err == nil && results[0].Err != nil {
		return results[0].Err
	}
	return err
}
