package game

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"slices"

	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/fsm/game/field"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

func init() {
	registerCommand[WithdrawPhoto](commandKind{
		number: kindWithdrawPhoto, player: true, essential: true, staffDecision: true,
	})
	registerEvent[photoWithdrawn](eventKind{
		number: 111, name: "photo_withdrawn", command: new(WithdrawPhoto), repair: true, inbox: true,
	})
}

const kindWithdrawPhoto partition.Kind = 241

// MaxWithdrawals is the number of withdrawals after which a team can send no further photo. Each withdrawal rewrites a
// journal and frees the photo's quota, so no other limit would end a loop of sending and withdrawing. The limit applies
// to sending, because a team must always be able to withdraw what it has sent.
const MaxWithdrawals = 100

// WithdrawPhoto takes back a photo or video that a team has sent for a clue; its result is a Rewritten. It is accepted
// in every state of the hunt and of the team, and fails with NotFound if the team has no such photo.
//
// The photo is erased from the journal, as by Erase, whether it counts, awaits a judge, was rejected or is late play.
// Its solve and a judge's bonus are revoked, as by a rejection, so the team can send another photo. The file is removed
// unless the team has also sent it for another clue.
//
// On a weak signal, a withdrawal can overtake the photo's submission. From feature level 7 on, it then removes the
// upload, so that the submission is rejected and the photo is never shown.
//
// The rules do not say which hunts allow this. The serving node checks that.
type WithdrawPhoto struct {
	partition.Envelope `cbor:"-"`
	rewriting          `cbor:"-"`
	Clue               fsm.ClueID `cbor:"1,keyasint,omitempty"` // optional for late play, whose entry names no clue
	Media              string     `cbor:"2,keyasint,omitempty"` // the id of the file
}

// FeatureLevel implements feature.Leveled.
func (*WithdrawPhoto) FeatureLevel() feature.Level { return 6 }

func (cmd *WithdrawPhoto) validate() *fsm.Error {
	if cmd.Media == "" {
		return fsm.Errorf(fsm.Invalid, "name the photo")
	}
	return checkLengths(
		textLimit{"clue", string(cmd.Clue), fsm.MaxID},
		textLimit{"media", cmd.Media, rules.MaxMediaID},
	)
}

func (cmd *WithdrawPhoto) decide(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	w, e, err := cmd.erasePhoto(h, t)
	if err != nil {
		return record{}, err
	}

	// As with an erasure, a journal that has no room for these records loses the photo all the same.
	for _, seq := range hiddenByFile(t, cmd.Media) {
		hide := newRecord(now, &photoHidden{item: seq})
		h.completeRecord(t, &hide)
		_ = w.keep(partition.Record{Kind: kindOf((*HidePhoto)(nil)).number, Data: marshal(&hide)})
	}

	// A restore repeats the withdrawal on an earlier backup, which may predate the cluster's upgrade to the feature
	// level of this event. The photo is then rejected instead.
	if h.level() < cmd.FeatureLevel() {
		h.keepRejection(w, t, e.item, now)
		return record{rewrite: w}, nil
	}

	if hiddenFilesOf(t)[cmd.Media] {
		e.hiddenFile = fingerprint(cmd.Media)
	}
	w.unannounced = w.journal.AppendReserved(kindWithdrawPhoto, cmd.Key, marshal(new(h.withdrawal(t, e, now)))) != nil
	return record{rewrite: w}, nil
}

// keepRejection appends to w the decisions that take back the points of t's photo at the journal position seq: the
// reversal of its acceptance, if any, and its rejection. It appends nothing unless the photo counts or awaits a judge.
func (h *hunt) keepRejection(w *rewrite, t *state.Team, seq uint32, now fsm.Time) {
	it := t.Item(seq)
	if it == nil || it.Decisions >= MaxDecisions {
		return
	}
	if p := t.Progress(it.Clue); !p.HasAccepted(seq) && p.Pending != seq {
		return
	}

	decisions := []*decided{{item: seq, outcome: view.ItemRejected}}
	if it.Outcome == view.ItemAccepted {
		decisions = slices.Insert(decisions, 0, reversalOf(t, it))
	}
	for _, e := range decisions {
		e.judge = view.Judge{Name: "Organizer", Organizer: true}
		rec := newRecord(now, append([]event{e}, h.photoEffects(t, t.Item(seq), e.outcome, now)...)...)
		h.completeRecord(t, &rec)

		t = h.teamAfter(t, &rec)
		if t == nil || w.keep(partition.Record{Kind: kindOf((*Decide)(nil)).number, Data: marshal(&rec)}) != nil {
			return // the journal is full
		}
	}
}

// erasePhoto returns a copy of t's journal without the photo and the judges' comments on it, and an event that says
// where in the journal the photo was. The copy also removes the file, unless the team has sent it for another clue. It
// returns NotFound if the journal has no such photo, and the file awaits no submission either.
func (cmd *WithdrawPhoto) erasePhoto(h *hunt, t *state.Team) (*rewrite, *photoWithdrawn, *fsm.Error) {
	w, found := new(rewrite), new(photoWithdrawn)
	fileInUse := false
	isThePhoto := func(media string, sameClue bool) bool {
		fileInUse = fileInUse || (media == cmd.Media && !sameClue)
		return media == cmd.Media && sameClue
	}

	for i := range t.Journal.Len() {
		stored := t.Journal.At(i)
		rec := mustDecode(stored)
		erases := false
		switch e := rec.events[0].(type) {
		case *submitted:
			erases = isThePhoto(e.media, h.ClueID(e.clue) == cmd.Clue)
			if erases && e.needsReview() {
				found.item = uint32(i + 1)
			}
		case *lateRecorded:
			erases = isThePhoto(e.media, e.clue == cmd.Clue || cmd.Clue == "")
			if erases && t.LateDecision(uint32(i+1)) == state.LateUndecided {
				found.late = uint32(i + 1)
			}
		case *decided: // a judge's comment may describe the photo
			erases = e.item == found.item
		}

		if erases {
			rec.events[0].(personalEvent).erase(&Erase{Photos: true}, h, t)
			stored.Data = marshal(rec)
			w.changed++
		}
		if err := w.journal.AppendReserved(stored.Kind, string(stored.Key), stored.Data); err != nil {
			return nil, nil, err
		}
	}

	// Such a withdrawal counts toward MaxWithdrawals too. Beyond that limit, the submission is rejected in any case.
	precedesSubmission := h.scratch.unusedUpload && h.level() >= 7 && checkWithdrawals(t) == nil
	if w.changed == 0 && !precedesSubmission {
		return nil, nil, fsm.Errorf(fsm.NotFound,
			"the team has no such photo for this clue; it may have been taken back already")
	}
	if hash, ok := mediaHash(cmd.Media); ok && !fileInUse {
		w.removeFile = &hash
	}
	return w, found, nil
}

// withdrawsUnusedUpload reports whether cmd is a WithdrawPhoto of a file that its team has uploaded, and that no record
// names yet.
func withdrawsUnusedUpload(tx *partition.Tx, cmd Command) bool {
	withdrawal, ok := cmd.(*WithdrawPhoto)
	if !ok {
		return false
	}
	hash, isFile := mediaHash(withdrawal.Media)
	upload, found := tx.Blob(hash)
	return isFile && found && upload.Expires != 0
}

// mediaHash returns the hash of the file that a media id names. ok is false unless the id is a SHA-256 in hex.
func mediaHash(id string) (hash [sha256.Size]byte, ok bool) {
	if len(id) != hex.EncodedLen(sha256.Size) {
		return hash, false
	}
	_, err := hex.Decode(hash[:], []byte(id))
	return hash, err == nil
}

// hiddenByFile returns the journal positions of t's photos that show the given file, and that are hidden only because
// staff have hidden another item with the same file; see hiddenFiles. Withdrawing that other item erases its file,
// which would show these photos again. The withdrawal therefore hides each of them explicitly.
func hiddenByFile(t *state.Team, media string) (seqs []uint32) {
	if !hiddenFilesOf(t)[media] {
		return nil
	}
	for i := range t.Items {
		it := &t.Items[i]
		if it.Kind == view.KindPhoto && !it.Hidden() && find[*submitted](recordAt(t, it.Seq)).media == media {
			seqs = append(seqs, it.Seq)
		}
	}
	return seqs
}

// withdrawal returns the record of e, with the score and the releases that completeRecord adds, so the caller only has
// to append it. If the photo is an item of the judges' inbox, it sets e to take back a judge's bonus, and adds the
// revocation of the solve that depended on the photo.
func (h *hunt) withdrawal(t *state.Team, e *photoWithdrawn, now fsm.Time) record {
	rec := newRecord(now, e)
	if it := t.Item(e.item); it != nil {
		e.bonus = reversalOf(t, it).bonus
		rec.events = append(rec.events, h.photoEffects(t, it, view.ItemRejected, now)...)
	}

	if h.MayForgetPastScores(t) {
		h.addPastUnlocks(t, &rec, now)
	}
	h.completeRecord(t, &rec)
	return rec
}

// reversalOf returns the event that would take back the bonus and the credit of an item's last decision. If no decision
// is in effect, the event has neither a bonus nor a credit. The credit is the part of the clue's points that the judge
// gave. A photoWithdrawn event has the same effect on the score.
func reversalOf(t *state.Team, it *state.Item) *decided {
	e := &decided{item: it.Seq, outcome: view.ItemOpen}
	if it.Decision != 0 {
		was := find[*decided](recordAt(t, it.Decision))
		e.bonus, e.credit = -was.bonus, was.credit
	}
	return e
}

// matches reports whether cmd is a retry of the withdrawal in rec. The photo has been erased, so it can compare only
// the clue, and only if the photo was an item of the inbox.
func (cmd *WithdrawPhoto) matches(h *hunt, rec *record) bool {
	t, _ := h.Teams.Get(cmd.Team)
	it := t.Item(find[*photoWithdrawn](rec).item)
	return it == nil || h.ClueID(it.Clue) == cmd.Clue
}

// checkWithdrawals returns AttemptsExhausted if t has withdrawn MaxWithdrawals photos, and so may send no further
// photo.
func checkWithdrawals(t *state.Team) *fsm.Error {
	n := 0
	for i := range t.Journal.Len() {
		if t.Journal.At(i).Kind == kindWithdrawPhoto {
			n++
		}
	}
	if n >= MaxWithdrawals {
		return fsm.Errorf(fsm.AttemptsExhausted, "the team has taken back %d photos, and can send no more", n)
	}
	return nil
}

// replacesHiddenPhoto reports whether a new photo of t must start hidden, because t has withdrawn a hidden photo of the
// same clue, or with the same file. Otherwise withdrawing a picture and sending it again would overrule the staff.
func replacesHiddenPhoto(t *state.Team, clue uint32, media string) bool {
	withdrewHidden := false
	for i := range t.Items {
		if it := &t.Items[i]; it.Withdrawn() && it.Hidden() {
			if it.Clue == clue {
				return true
			}
			withdrewHidden = true
		}
	}
	if !withdrewHidden {
		return false
	}

	file := fingerprint(media)
	for i := range t.Journal.Len() {
		stored := t.Journal.At(i)
		if stored.Kind == kindWithdrawPhoto && find[*photoWithdrawn](mustDecode(stored)).hiddenFile == file {
			return true
		}
	}
	return false
}

// fingerprint returns a number, never 0, by which a team's journal recognizes a file whose media id it has erased.
func fingerprint(media string) uint32 {
	sum := sha256.Sum256([]byte(media))
	return max(binary.BigEndian.Uint32(sum[:]), 1)
}

// photoWithdrawn is the event of a WithdrawPhoto. The revocation of the clue's solve follows it.
type photoWithdrawn struct {
	item  uint32 // 0 if the photo was no item, as when it was received after its clue was solved
	late  uint32 // the journal position of the photo as undecided late play, or 0
	bonus int64  // negative if it takes back a judge's bonus

	hiddenFile uint32 // the fingerprint of the file if staff had hidden it, or 0; see replacesHiddenPhoto
}

// FeatureLevel implements feature.Leveled.
func (*photoWithdrawn) FeatureLevel() feature.Level { return 6 }

func (e *photoWithdrawn) code(c *wire.Codec) {
	wire.Unsigned(c, &e.item)
	wire.Unsigned(c, &e.late)
	wire.Signed(c, &e.bonus)
	wire.Added(c, 1, &e.hiddenFile, wire.Unsigned)
}

func (e *photoWithdrawn) fields(f *field.Walker) {
	f.Count("item", &e.item)
	f.Count("late_action", &e.late)
	field.Ranged(f, "bonus", &e.bonus, -rules.MaxPoints, rules.MaxPoints)
	f.Count("hidden_file", &e.hiddenFile)
}

func (e *photoWithdrawn) erase(cmd *Erase, _ *hunt, _ *state.Team) {
	if cmd.Photos {
		e.hiddenFile = 0
	}
}

func (e *photoWithdrawn) points() int64 { return e.bonus }

func (e *photoWithdrawn) fold(h *hunt, t *state.Team, at fsm.Time) error {
	if e.late != 0 { // staff have nothing left to decide
		if !isLateRecord(t, e.late) || t.LateDecision(e.late) != state.LateUndecided {
			return errors.New("the event matches no undecided late action")
		}
		t.SetLateDecision(e.late, state.LateDismissed)
	}

	if e.item == 0 && e.bonus == 0 {
		return nil
	}
	it := t.Item(e.item)
	if it == nil || it.Kind != view.KindPhoto || it.Withdrawn() || e.bonus != reversalOf(t, it).bonus {
		return errors.New("the event matches no photo that can be withdrawn")
	}

	// Unlike a rejection, a withdrawal may concern an old photo while a newer photo awaits a judge.
	before := t.Progress(it.Clue)
	after := progressAfterDecision(t, before, it, view.ItemRejected)
	if before.Pending != it.Seq {
		after.Pending = before.Pending
	}
	h.SetProgress(t, after)

	t.Charges = append(t.Charges, reversalOf(t, it).charges(t)...)
	it.Outcome = view.ItemObsolete
	it.DecidedAt = at
	return t.Advance(at)
}

func (e *photoWithdrawn) rescore(l *scoreLedger, at fsm.Time) {
	if it := l.t.Item(e.item); it != nil {
		reversalOf(&l.t, it).rescore(l, at)
	}
}

func (e *photoWithdrawn) describe(h *hunt, t *state.Team, entry *view.Entry) {
	entry.Type = view.EntryPhotoWithdrawn
	if it := t.Item(e.item); it != nil {
		entry.Item = t.ItemID(it.Seq)
		entry.Clue = h.ClueID(it.Clue)
		entry.Form = find[*submitted](recordAt(t, it.Seq)).form
	}
}

func (e *photoWithdrawn) checkImported(t *state.Team, c consequences) *fsm.Error {
	it := t.Item(e.item)
	if it == nil {
		return c.requireNone()
	}
	return c.require(it.Clue, c.unsolve != nil, false)
}
