package archive

import (
	"archive/zip"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"math"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/media"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/feature"
	"cairn/fsm/game"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// extract carries one hunt from a backup to a cluster, so that neither the backup's encryption keys nor its other
// hunts leave the operator's machine. It is the first entry of a zip file. The others are the hunt's files, named by
// their hashes; if a name is repeated, the last one counts. It is never stored, so the format may change with any
// release.
type extract struct {
	Level    feature.Level    `cbor:"1,keyasint,omitempty"`
	Entry    catalog.Hunt     `cbor:"2,keyasint,omitzero"`
	Document []byte           `cbor:"3,keyasint,omitempty"`
	Notices  []fsm.Notice     `cbor:"4,keyasint,omitempty"`
	Game     game.Backup      `cbor:"5,keyasint,omitempty"` // its join codes are not encrypted
	Blobs    []partition.Blob `cbor:"6,keyasint,omitempty"`

	// These identify the backup's place in the audit log; see laterActs.
	Cluster  string         `cbor:"7,keyasint,omitempty"`
	Began    fsm.Time       `cbor:"8,keyasint,omitempty"`
	Removals []audit.Record `cbor:"9,keyasint,omitempty"`

	// UndoDeletions declines the repetition of the later resets and deletions of teams.
	UndoDeletions bool `cbor:"10,keyasint,omitempty"`

	files map[string]*zip.File `cbor:"-"`
}

const (
	extractName = "hunt.cbor"
	maxExtract  = 1 << 30 // bytes of that entry
)

// WriteExtract writes the input of Restore. With undoDeletions, the restore does not repeat the resets and the
// deletions of teams that have followed the backup.
func WriteExtract(out io.Writer, b *engine.HuntBackup, undoDeletions bool) error {
	// The receiving cluster may have other encryption keys, so the document and the join codes are decrypted here.
	doc, err := compiled.OpenDocument(b.Cipher, b.Document)
	if err != nil {
		return err
	}
	state, err := game.NewBackup(b.States)
	if err != nil {
		return err
	}
	if err := state.Transfer(0, func(code joincode.Sealed) joincode.Sealed {
		plain, _ := b.Cipher.Open(teams.JoinCodePurpose, []byte(code)) // an unreadable code admitted no player
		return joincode.Sealed(plain)
	}); err != nil {
		return err
	}

	z := zip.NewWriter(out)
	w, err := z.Create(extractName)
	if err != nil {
		return err
	}
	encoded := wire.Marshal(extract{
		Level:    b.Controller.Level(),
		Entry:    b.Entry,
		Document: doc,
		Notices:  b.Notices,
		Game:     *state,
		Blobs:    b.Blobs,
		Cluster:  b.Controller.Cluster(),
		Began:    b.Began,
		Removals: backedUpActs(b),

		UndoDeletions: undoDeletions,
	})
	if _, err := w.Write(encoded); err != nil {
		return err
	}

	if err := b.ReadFiles(func(hash [sha256.Size]byte, content io.Reader) error {
		w, err := z.CreateHeader(&zip.FileHeader{Name: hex.EncodeToString(hash[:])})
		if err == nil {
			_, err = io.Copy(w, content)
		}
		return err
	}); err != nil {
		return err
	}
	return z.Close()
}

// readExtract decodes the output of WriteExtract, and encrypts its join codes for this cluster.
func (s *Service) readExtract(in *io.SectionReader) (*extract, error) {
	z, err := zip.NewReader(in, in.Size())
	if err != nil {
		return nil, err
	}
	x := &extract{files: map[string]*zip.File{}}
	for _, f := range z.File {
		x.files[f.Name] = f
	}

	if f := x.files[extractName]; f == nil || f.UncompressedSize64 > maxExtract {
		return nil, errors.New("the hunt's state is missing or exceeds 1 GiB")
	}
	raw, err := fs.ReadFile(z, extractName)
	if err != nil {
		return nil, err
	}
	if err := wire.UnmarshalStrict(raw, x); err != nil {
		return nil, err
	}

	return x, x.Game.Transfer(0, func(plain joincode.Sealed) joincode.Sealed {
		if plain == "" {
			return ""
		}
		return joincode.Sealed(s.engine.Keyring().Cipher().Seal(teams.JoinCodePurpose, []byte(plain)))
	})
}

// RestoredHunt is the result of Restore.
type RestoredHunt struct {
	Hunt         fsm.HuntID
	Backup       string
	Restored     bool // false if an earlier call has finished the restore
	State        string
	Teams, Files int
	HasPrizes    bool
	SharesCodes  bool // with another run
	Expires      bool // it has a retention period
	KeptPeriods  bool // of retention
	Overdue      int  // see view.Expiries
	Removals     Removals
}

// Restore creates the hunt of a result of WriteExtract, without what the cluster knows to have been erased, deleted or
// revoked since. The hunt cannot be used until it is complete, and repeating the call completes it. It is a Conflict if
// another hunt has the id, or if the hunt uses a feature above the cluster's level. It needs permission.Admin.
func (s *Service) Restore(ctx context.Context, session *access.Session, in *io.SectionReader) (*RestoredHunt, error) {
	if err := session.Require(permission.Admin); err != nil {
		return nil, err
	}

	// The hunt can get a new version during an attempt, as when an earlier call that has timed out finishes late.
	for attempt := 1; ; attempt++ {
		restored, err := s.tryRestore(ctx, session, in)
		if !errors.Is(err, game.ErrRestoreInterrupted) || attempt == maxRestoreAttempts {
			return restored, err
		}
	}
}

const maxRestoreAttempts = 3

func (s *Service) tryRestore(
	ctx context.Context, session *access.Session, in *io.SectionReader,
) (*RestoredHunt, error) {
	x, err := s.readExtract(in)
	if err != nil {
		return nil, fsm.Errorf(fsm.Invalid,
			`the body must come from "cairn backup restore-hunt" of the cluster's version: %v`, err)
	}
	if x.Level > s.meta.State().Level() {
		if err := s.checkLevel(ctx, x); err != nil {
			return nil, err
		}
	}

	var h *compiled.Hunt
	if err := retry(ctx, func(ctx context.Context) (err error) {
		h, err = s.editor.BeginRestore(ctx, session.Act(), x.Entry, x.Document)
		return err
	}); err != nil {
		return nil, err
	}

	// The deleted hunt's records are final only now that no hunt with its id can be used.
	backedUpTeams := x.Game.Teams
	removals, err := s.repeatRemovals(ctx, h, x)
	if err != nil {
		return nil, err
	}

	sharesCodes, err := s.editor.SharesCodes(ctx, h.Document)
	if err != nil {
		return nil, err
	}

	if h.Restoring {
		if h.Returned == 0 { // see editor.Editor.KeepsPeriods
			sameCode := func(code joincode.Sealed) joincode.Sealed { return code }
			if err := x.Game.Transfer(s.meta.Now(), sameCode); err != nil {
				return nil, err
			}
		}
		session.SetHunt(h)
		if err := s.completeRestore(ctx, session, x); err != nil {
			return nil, err
		}
	}

	expiries, err := s.readExpiries(ctx, h)
	if err != nil {
		return nil, err
	}
	return &RestoredHunt{
		Hunt:        h.ID,
		Backup:      h.Backup,
		Restored:    h.Restoring,
		State:       h.State,
		Teams:       backedUpTeams,
		Files:       len(x.files) - 1, // without extractName
		HasPrizes:   h.HasPrizes,
		SharesCodes: sharesCodes,
		Expires:     h.Document.Privacy.Retain.Period > 0,
		KeptPeriods: h.Returned != 0,
		Overdue:     expiries.Overdue,
		Removals:    removals,
	}, nil
}

// checkLevel is for the extract of a finalized cluster, in a cluster that can still be rolled back. It returns Conflict
// if the hunt uses a feature of the higher level.
//
// Journals are stored as bytes, which the check of each proposal does not decode. They are therefore checked here,
// before any part of the hunt is stored.
func (s *Service) checkLevel(ctx context.Context, x *extract) error {
	doc, err := document.ParseStored(x.Document)
	if err != nil {
		return fsm.Errorf(fsm.Invalid, "this node cannot read the hunt's document: %v", err)
	}
	if err := s.meta.CheckLevel(ctx, []any{doc, doc.Compile(rules.Open), x.Notices}); err != nil {
		return err
	}
	return x.Game.CheckContents(func(v any) error { return s.meta.CheckLevel(ctx, v) })
}

// completeRestore stores the journals, visits, files and notices of a hunt, and then makes it usable. Each step is
// idempotent.
func (s *Service) completeRestore(ctx context.Context, session *access.Session, x *extract) error {
	h := session.Hunt()
	if err := forEach(ctx, teamWorkers, x.Game.Journals, func(ctx context.Context, j game.BackupJournal) error {
		return s.restoreJournal(ctx, h, j, x.Game.History)
	}); err != nil {
		return err
	}

	if x.Game.PastVisits.Visitors > 0 {
		if err := s.importVisits(ctx, session, &x.Game.PastVisits); err != nil {
			return err
		}
	}

	if err := forEach(ctx, media.MaxTeamUploads, x.Blobs, func(ctx context.Context, b partition.Blob) error {
		return retry(ctx, func(ctx context.Context) error { return s.restoreFile(ctx, h.Ref(), x, b) })
	}); err != nil {
		return err
	}

	for _, n := range x.Notices {
		if err := retry(ctx, func(ctx context.Context) error {
			_, _, err := s.notices.Add(ctx, h.Ref(), n, nil)
			return err
		}); err != nil {
			return err
		}
	}

	// AdvanceHunt has no effect if the hunt got another version in the meantime, and the hunt is then still marked
	// as being restored.
	return retry(ctx, func(ctx context.Context) error {
		finish := &catalog.AdvanceHunt{Hunt: h.Ref(), Past: h.Version, Restored: true}
		after, err := s.editor.Change(ctx, session.Act(), h.ID, finish)
		if err == nil && after.Restoring {
			return game.ErrRestoreInterrupted
		}
		return err
	})
}

func (s *Service) restoreJournal(ctx context.Context, h *compiled.Hunt, j game.BackupJournal, history []byte) error {
	envelope := partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: j.Team}
	for _, part := range j.Parts {
		cmd := &game.RestoreTeam{Envelope: envelope, Part: part, IfVersion: h.Version}
		send := func(ctx context.Context) error {
			_, err := s.engine.Propose(ctx, call.Encode(admission.Bulk, cmd))
			return err
		}

		// History is large, and only a partition without teams needs it. It is sent once a partition asks for it.
		err := retry(ctx, send)
		if fsm.KindOf(err) == fsm.PreconditionFailed {
			cmd.History = history
			err = retry(ctx, send)
		}
		if fsm.KindOf(err) == fsm.Conflict { // the command has no other, and another node sends only a copy
			return game.ErrRestoreInterrupted
		} else if err != nil {
			return err
		}
	}
	return nil
}

// restoreFile skips a file that the backup lacks. It applies no quota, because the file was within one.
func (s *Service) restoreFile(ctx context.Context, hunt fsm.HuntRef, x *extract, b partition.Blob) error {
	f := x.files[hex.EncodeToString(b.Hash[:])]
	if found, err := call.ReadBlob(ctx, s.engine, hunt, b.Team, b.Hash); err != nil || len(found) > 0 || f == nil {
		return err
	}

	content, err := f.Open()
	if err != nil {
		return err
	}
	defer content.Close()

	_, err = s.engine.Blobs().Put(ctx, engine.Upload{
		Hunt:  hunt,
		Team:  b.Team,
		Type:  b.Type,
		Quota: partition.BlobUsage{Files: math.MaxInt64, Bytes: math.MaxInt64},
		Write: func(w io.Writer) error {
			_, err := io.Copy(w, content)
			return err
		},
	})
	return err
}
