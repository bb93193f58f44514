package restore

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/cluster/auth"
	"cairn/cluster/hunt/archive"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/internal/atrest"
	"cairn/cluster/internal/identity"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/replica"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
	"cairn/fsm/feature"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/store"
	"cairn/store/backup"
)

const (
	nickname = "Nickname-of-Ada"
	hour     = fsm.Time(time.Hour / time.Microsecond)
)

var huntH = fsm.HuntRef{ID: "h", Incarnation: 1}

// history is a cluster of one partition. Its hunt h belongs to the owner "o", and has the team "red", with a nickname
// and a photo. Later acts are only recorded, unless a test needs their effect.
type history struct {
	t          *testing.T
	now        fsm.Time
	secrets    identity.AppSecrets
	controller *controller.State
	partition  *partition.Machine
	files      [][]byte
}

func newHistory(t *testing.T) *history {
	h := &history{t: t, now: fsm.TimeOf(time.Now()) - 1000*hour, secrets: identity.NewAppSecrets()}
	cipher := atrest.New(h.secrets.DocumentKey)
	doc, err := compiled.SealDocument(cipher, []byte(`{"id":"h","privacy":{"retain":"24h"},`+
		`"clues":[{"id":"a","answers":["yes"]},{"id":"b","answers":[{"kind":"photo"}]}]}`))
	must(t, err)
	h.files = [][]byte{doc, photo}

	m := controller.New()
	_, err = m.Apply(controller.Encode(&controller.Bootstrap{
		Cluster: "old", Now: h.now, Partitions: 1, Member: table.Member{ID: "n1", Name: "n1", Address: "old:7400"},
		Settings: table.Settings{NodeTimeout: 1, ReassignAfter: 1},
		Tokens:   []catalog.Token{{ID: "admin", Role: "admin", Hash: [32]byte{1}}},
	}))
	must(t, err)
	h.controller = m.State()
	creator := catalog.Token{ID: "creator", Role: "creator", Owner: "o", Name: "O", Hash: [32]byte{2}}
	judge := catalog.Token{ID: "judge", Role: "judge", Hunt: "h", Hash: [32]byte{3}}
	h.commit(&table.MarkBootstrapped{Partitions: []fsm.PartitionID{0}},
		&catalog.CreateToken{Now: h.now, Token: creator, NewOwner: true},
		&catalog.CreateHunt{
			Now: h.now, Hunt: "h", State: "open",
			Hash: sha256.Sum256(doc), File: catalog.FileSize{Stored: uint32(len(doc))},
		},
		&catalog.UpdateOwner{Now: h.now, ID: "o", Quota: catalog.Quota{Webhooks: catalog.On}},
		&catalog.TransferHunt{Hunt: huntH, Owner: "o"},
		&catalog.CreateToken{Now: h.now, Token: judge},
		&catalog.AddWebhook{Webhook: catalog.Webhook{ID: "w", Hunt: 1}},
	)

	entry, _ := h.controller.Hunt("h")
	hunt, err := compiled.Open(cipher, entry, doc)
	must(t, err)
	row, _ := h.controller.Partition(0)
	red := partition.Envelope{Hunt: "h", Incarnation: 1, Team: "red", Key: "k"}
	guess := &game.Submit{Envelope: red, Clue: "a", Answer: "yes", Player: nickname}
	hunt.Matcher.Match(guess)
	guess.Version = entry.Version
	h.partition = partition.New(game.NewHunt)
	h.apply(partition.Init(0, row.Range, row.Epoch),
		partition.InstallHunt("h", 1, entry.Version, fsm.Layout{Small: true}, hunt.Rules),
		game.Encode(&game.CreateTeam{Envelope: red, Name: "Red"}),
		game.Encode(guess),
		partition.AddBlob(huntH, partition.Blob{Hash: sha256.Sum256(photo), Team: "red", Size: int64(len(photo))},
			partition.BlobUsage{Files: 1, Bytes: 1 << 20}),
	)
	return h
}

func (h *history) commit(cmds ...controller.Command) {
	h.t.Helper()
	for _, cmd := range cmds {
		var res controller.Result
		if h.controller, res = controller.Repeat(h.controller, audit.Act{}, cmd); res.Err != nil {
			h.t.Fatalf("%T: %v", cmd, res.Err)
		}
	}
}

func (h *history) apply(cmds ...*partition.Command) {
	h.t.Helper()
	for _, cmd := range cmds {
		must(h.t, apply(h.partition, h.now, cmd))
	}
}

// record adds an act of the form "ACTION|TARGET|DETAIL|INCARNATION" to the audit log, two days after the last.
func (h *history) record(text string) {
	h.now += 48 * hour
	fields := strings.Split(text+"|||", "|")
	act := auth.NewAct(h.now, audit.Actor{Role: "admin"}).Describe(fields[0], fields[1], fields[2])
	if noun, _, _ := strings.Cut(text, "."); !slices.Contains([]string{"token", "owner", "keys"}, noun) {
		act.Hunt = huntH
		_, _ = fmt.Sscan(fields[3], &act.Hunt.Incarnation)
	}
	h.apply(partition.RecordAct(act))
}

// unload moves the hunt to a state file.
func (h *history) unload() {
	file, content := h.partition.StateFile(huntH)
	h.files = append(h.files, content)
	h.apply(partition.Unload(huntH, file, fsm.Never))
}

// backUp returns an archive, and its time.
func (h *history) backUp() ([]byte, fsm.Time) {
	h.now += hour
	var out bytes.Buffer
	w, err := backup.NewWriter(&out, backup.Manifest{
		ID: fmt.Sprint("b", int64(h.now)), Cluster: h.controller.Cluster(), Started: h.now.Std(),
	})
	must(h.t, err)
	add := func(s backup.Section, content []byte) {
		must(h.t, w.Add(s, func(w io.Writer) error { _, err := w.Write(content); return err }))
	}

	add(backup.Section{Kind: backup.Partition, LastSlot: fsm.Slots - 1}, snapshot(h.t, h.partition.Freeze()))
	add(backup.Section{Kind: backup.Controller}, snapshot(h.t, h.controller))
	add(backup.Section{Kind: backup.Secrets}, h.secrets.Backup())
	for _, content := range h.files {
		add(backup.Section{Kind: backup.File, Hash: sha256.Sum256(content), Size: int64(len(content))}, content)
	}
	must(h.t, w.Close())
	return out.Bytes(), h.now
}

// later takes a backup for Target.Later.
func (h *history) later() LaterBackup {
	content, _ := h.backUp()
	open := func(use func(Source) error) error { return use(source(content)) }
	return LaterBackup{Location: "later", Cluster: h.controller.Cluster(), Open: open}
}

// replace continues the history in a cluster that was restored from a backup of a time.
func (h *history) replace(cluster string, from fsm.Time) {
	row, _ := h.controller.Partition(0)
	var err error
	h.controller, err = controller.FromBackup(h.controller, controller.NewCluster{
		Cluster: cluster, Ranges: []fsm.Range{row.Range}, Skip: 100,
		Member: table.Member{ID: "n2", Name: "n2", Address: "new:7400", Level: feature.Latest},
		Origin: table.Origin{Cluster: h.controller.Cluster(), Backup: "b", Started: from, Restored: h.now},
	})
	must(h.t, err)
}

// outcome is a restored data directory.
type outcome struct {
	*Result
	path       string
	controller *controller.State
	partition  *partition.Machine
	secrets    identity.AppSecrets
}

func restoreWith(t *testing.T, content []byte, undoDeletions bool, later ...LaterBackup) (o outcome) {
	t.Helper()
	to := target(filepath.Join(t.TempDir(), "new"))
	to.KeepWebhooks, to.RepeatOnTeams = true, archive.RepeatOnTeams
	to.UndoDeletions = func([]Removal) (bool, error) { return undoDeletions, nil }
	to.Later = func(backup.Manifest) ([]LaterBackup, error) { return later, nil }
	var err error
	o.path = to.Path
	o.Result, err = Restore(t.Context(), source(content), to)
	must(t, err)

	dir, err := store.Open(to.Path, store.Options{Level: uint32(feature.Latest), Existing: true, Segment: 64 << 10})
	must(t, err)
	defer dir.Close()
	id, err := identity.Load(dir)
	must(t, err)
	metadata, m := meta.NewMachine(), replica.NewMachine(partition.Config{Game: game.NewHunt})
	for name, machine := range map[string]raftgroup.Machine{meta.Name: metadata, replica.Name(0): m} {
		snaps, err := dir.Snapshots(name)
		must(t, err)
		_, err = raftgroup.Reapply(raftgroup.Config{Machine: machine, Snapshots: snaps})
		must(t, err)
	}
	o.controller, o.secrets = metadata.State(), id.Keys.Load().Active().Secrets.AppSecrets
	m.View(func(p *partition.Machine) { o.partition = p })
	return o
}

// lacks lists what the restored cluster does not have of a new history.
func (o outcome) lacks(t *testing.T, original identity.AppSecrets) string {
	stored := snapshot(t, o.partition.Freeze())
	must(t, filepath.WalkDir(o.path, func(path string, d fs.DirEntry, err error) error {
		content, _ := os.ReadFile(path) // a directory has none
		stored = append(stored, content...)
		return err
	}))

	h, hasHunt := o.controller.Hunt("h")
	owner, hasOwner := o.controller.Owner("o")
	hasToken := func(id string) bool { _, ok := o.controller.Token(id); return ok }
	hasTeam := slices.ContainsFunc(o.partition.Contents(), func(h partition.HuntContents) bool { return h.Teams > 0 })
	guess := &game.Submit{Clue: "a", Answer: "no"}
	guess.Envelope = partition.Envelope{Hunt: "h", Incarnation: 1, Team: "red", Key: "k2", Generation: 1}
	installed, _ := o.partition.Installed("h")
	guess.Version = installed.Version
	tokenRevoked := fsm.KindOf(apply(o.partition, fsm.TimeOf(time.Now()), game.Encode(guess))) == fsm.Unauthenticated

	var lacking []string
	for name, has := range map[string]bool{
		"nickname": bytes.Contains(stored, []byte(nickname)), "photo": bytes.Contains(stored, photo[:100]),
		"team": hasTeam, "team-token": !hasTeam || !tokenRevoked, "team-key": o.secrets.TeamKey == original.TeamKey,
		"hunt": hasHunt && !h.InTrash(), "ownership": !hasHunt || h.Owner == "o",
		"owner": hasOwner && owner.Suspended == 0, "webhook": len(o.controller.Webhooks()) > 0,
		"admin": hasToken("admin"), "creator": hasToken("creator"), "judge": hasToken("judge"),
	} {
		if !has {
			lacking = append(lacking, name)
		}
	}
	slices.Sort(lacking)
	return strings.Join(lacking, " ")
}

func TestRepeatRemovals(t *testing.T) {
	const wholeHunt = "hunt judge nickname photo team webhook"
	for _, tt := range []struct {
		acts     string // separated by semicolons
		lacks    string
		declined bool // UndoDeletions keeps everything
	}{
		{acts: "hunt.update"},
		{acts: "hunt.erase||nicknames", lacks: "nickname"},
		{acts: "hunt.erase|team/red|photos;hunt.erase|team/red|nicknames", lacks: "nickname photo"},
		{acts: "hunt.erase|team/blue|nicknames"},
		{acts: "hunt.expire||retain 24h", lacks: "nickname photo team-token"},
		{acts: fmt.Sprintf("media.delete|media/%x", sha256.Sum256(photo)), lacks: "photo"},
		{acts: "team.rotate_token|team/red", lacks: "team-token"},
		{acts: "team.replace_join_code|team/red"},
		{acts: "token.revoke|token/admin", lacks: "admin"},
		{acts: "token.revoke|token/judge", lacks: "judge"},
		{acts: "webhook.delete|webhook/w", lacks: "webhook"},
		{acts: "keys.rotate||generation 2, with team tokens;keys.rotate||generation 3", lacks: "team-key"},
		{acts: "keys.rotate||generation 2"},
		{acts: "owner.suspend|owner/o", lacks: "owner"},
		{acts: "owner.suspend|owner/o;owner.resume|owner/o|hunts 3"},
		{acts: "hunt.transfer||other", lacks: "judge ownership webhook"},

		{acts: "team.reset|team/red", lacks: "nickname photo", declined: true},
		{acts: "hunt.reset", lacks: "nickname photo", declined: true},
		{acts: "team.delete|team/red", lacks: "nickname photo team", declined: true},
		{acts: "hunt.trash", lacks: "hunt", declined: true},
		{acts: "hunt.trash;hunt.untrash"},
		{acts: "hunt.delete", lacks: wholeHunt, declined: true},
		{
			acts:  "hunt.delete|||0;owner.delete|owner/o",
			lacks: "creator hunt judge nickname owner photo team webhook", declined: true,
		},

		// restore-hunt continues a hunt, but a new hunt with its id does not.
		{acts: "hunt.trash;hunt.delete;hunt.restore|||2;hunt.erase||nicknames|2", lacks: "nickname"},
		{acts: "hunt.delete;hunt.create|||2;hunt.erase||nicknames|2", lacks: wholeHunt, declined: true},
	} {
		t.Run(tt.acts, func(t *testing.T) {
			t.Parallel()
			h := newHistory(t)
			if tt.lacks != "" { // the commands load it
				h.unload()
			}
			earlier, _ := h.backUp()
			for act := range strings.SplitSeq(tt.acts, ";") {
				h.record(act)
			}
			later := h.later()

			o := restoreWith(t, earlier, false, later)
			if got := o.lacks(t, h.secrets); got != tt.lacks || len(o.Removals.Warnings) > 0 {
				t.Errorf("the cluster lacks %q, want %q: %+v", got, tt.lacks, o.Removals)
			}
			if (tt.lacks != "" && len(o.Removals.Repeated) == 0) || (o.AdminTokens == 0) != (tt.lacks == "admin") {
				t.Errorf("%d admin tokens remain after %+v", o.AdminTokens, o.Removals)
			}

			o = restoreWith(t, earlier, true, later)
			if tt.declined {
				tt.lacks = ""
			}
			if got := o.lacks(t, h.secrets); got != tt.lacks || tt.declined != (len(o.Removals.Declined) > 0) {
				t.Errorf("with UndoDeletions, the cluster lacks %q, want %q: %+v", got, tt.lacks, o.Removals)
			}
		})
	}
}

// A backup from before an upgrade was finalized must not get an event of the new level, but still loses the photo and
// its points.
func TestRepeatWithdrawal(t *testing.T) {
	id := fmt.Sprintf("%x", sha256.Sum256(photo))
	for _, level := range []feature.Level{5, 6} {
		h := newHistory(t)
		installed, _ := h.partition.Installed("h")
		guess := game.Encode(&game.Submit{
			Envelope: partition.Envelope{Hunt: "h", Incarnation: 1, Team: "red", Key: "p", Version: installed.Version},
			Clue:     "b", Media: id, Match: game.Correct,
		})
		guess.Level = level
		h.apply(guess)
		earlier, _ := h.backUp()
		h.record("team.withdraw_photo|team/red|clue b, media " + id)

		o := restoreWith(t, earlier, false, h.later())
		red, err := game.NewReader(o.partition, huntH).GetTeam(view.GetTeam{Team: "red"})
		must(t, err)
		got := o.lacks(t, h.secrets)
		if got != "photo" || red.Solves != 1 || len(o.Removals.Repeated) != 1 {
			t.Errorf("level %d: the cluster lacks %q, and red has %d solves: %+v", level, got, red.Solves, o.Removals)
		}
	}
}

func TestLaterBackups(t *testing.T) {
	const erasure = "hunt.erase||nicknames"
	unreadable := LaterBackup{Location: "newest", Cluster: "old", Open: func(func(Source) error) error {
		return errors.New("damaged")
	}}
	for _, tt := range []struct {
		name, lacks, warning string
		continues            func(h *history, backedUp fsm.Time) []LaterBackup
	}{
		{"an act that the backup has", "", "", func(h *history, _ fsm.Time) []LaterBackup {
			return []LaterBackup{h.later()}
		}},
		{"revocations without a record", "creator team-key", "", func(h *history, _ fsm.Time) []LaterBackup {
			h.commit(&catalog.RevokeToken{ID: "creator"})
			h.secrets.TeamKey[0]++
			return []LaterBackup{h.later()}
		}},
		{"the newest is unreadable", "nickname", "newest: damaged", func(h *history, _ fsm.Time) []LaterBackup {
			h.record(erasure)
			return []LaterBackup{h.later(), unreadable, unreadable}
		}},
		{"forged without the secrets", "", "secrets", func(h *history, _ fsm.Time) []LaterBackup {
			h.record(erasure)
			h.secrets = identity.NewAppSecrets()
			return []LaterBackup{h.later()}
		}},
		{"restored twice since", "judge nickname photo", "", func(h *history, backedUp fsm.Time) []LaterBackup {
			h.record(erasure)
			first := h.later()
			h.replace("second", backedUp)
			h.record("token.revoke|token/judge")
			second := h.later()
			h.replace("third", h.now)
			h.record("hunt.erase||photos")
			return []LaterBackup{first, second, h.later()}
		}},
		{"restored from an earlier backup", "", "another history", func(h *history, backedUp fsm.Time) []LaterBackup {
			h.replace("second", backedUp-1)
			h.record(erasure)
			return []LaterBackup{h.later()}
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			h := newHistory(t)
			h.record("team.delete|team/red") // of an earlier team with that id
			secrets := h.secrets
			earlier, backedUp := h.backUp()

			o := restoreWith(t, earlier, false, tt.continues(h, backedUp)...)
			if got := o.lacks(t, secrets); got != tt.lacks {
				t.Errorf("the cluster lacks %q, want %q: %+v", got, tt.lacks, o.Removals)
			}
			warnings := o.Removals.Warnings
			if len(warnings) != min(len(tt.warning), 1) || !strings.Contains(fmt.Sprint(warnings), tt.warning) {
				t.Errorf("the warnings are %q, want %q", warnings, tt.warning)
			}
		})
	}
}
