//go:build full

package simulation

import (
	"bytes"
	"compress/flate"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/teams"
	"cairn/cluster/hunt/webhook"
	"cairn/cluster/internal/replica"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game/view"
	"cairn/store"
)

const confidentialHunt = `{"id":"h","title":"Title-Quokka","registration":"open","registration_code":"code-narwhal","clues":[
 {"id":"a","prompt":"Prompt-Axolotl","answers":["answer-pangolin"],"solution":"Solution-Okapi",
  "hints":[{"id":"h","text":"Hint-Tapir"}],"nudges":[{"value":"nudge-ibex","reply":"Reply-Dugong"}]},
 {"id":"b","answers":[{"kind":"code"}]}]}`

// needles are byte strings to search for, by name. One name may have several encodings.
type needles map[string][][]byte

// addKey adds a key in binary, in base64, and as the JSON of an array.
func (n needles) addKey(name string, key []byte) {
	numbers, _ := json.Marshal([32]byte(key))
	n[name] = [][]byte{key, base64.StdEncoding.AppendEncode(nil, key), numbers}
}

func (n needles) addText(texts ...string) {
	for _, text := range texts {
		n[text] = [][]byte{[]byte(text)}
	}
}

// in returns the names that occur in a directory's files, or in a DEFLATE stream at any offset of one.
func (n needles) in(t *testing.T, dir string) []string {
	found := map[string]bool{}
	search := func(data []byte) {
		for name, forms := range n {
			if slices.ContainsFunc(forms, func(form []byte) bool { return bytes.Contains(data, form) }) {
				found[name] = true
			}
		}
	}
	source, inflater, inflated := bytes.NewReader(nil), flate.NewReader(nil), make([]byte, 4096)
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		search(data)
		for i := range len(data) - 8 {
			if binary.BigEndian.Uint64(data[i:]) == 0 { // preallocated space
				continue
			}
			source.Reset(data[i:])
			_ = inflater.(flate.Resetter).Reset(source, nil)
			if size, _ := io.ReadFull(inflater, inflated); size > 0 {
				search(inflated[:size])
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return slices.Sorted(maps.Keys(found))
}

func deflated(data []byte) []byte {
	var out bytes.Buffer
	w, _ := flate.NewWriter(&out, flate.BestSpeed)
	w.Write(data)
	w.Close()
	return out.Bytes()
}

// storeSecrets creates a hunt, a webhook and a team, and returns what they must not leave on a disk.
func (s *sim) storeSecrets() needles {
	secrets := needles{}
	secrets.addText("Title-Quokka", "code-narwhal", "Prompt-Axolotl", "answer-pangolin", "Solution-Okapi",
		"Hint-Tapir", "nudge-ibex",
		"Reply-Dugong", "path-manatee", s.tokens.AdminToken, s.tokens.JoinToken)
	s.do("store secrets", func(ctx context.Context) error {
		h, _, err := s.live(0).CreateHunt(ctx, []byte(confidentialHunt))
		if err != nil {
			return err
		}
		secrets.addText(h.Document.Clue("b").Answers[0].Value)
		plain, compressed := sha256.Sum256(h.JSON), sha256.Sum256(deflated(h.JSON))
		secrets["hash of the document"] = [][]byte{plain[:], compressed[:]}
		session, err := s.live(0).authorize(ctx, access.Request{
			Who: &access.Principal{Role: access.RoleAdmin}, Level: permission.Organize, Hunt: "h",
		})
		if err != nil {
			return err
		}
		sub := webhook.Subscription{URL: "https://example.org/path-manatee"}
		hook, _, err := session.game.Webhooks.Add(ctx, session.Session, "k", sub)
		if err != nil {
			return err
		}
		secrets.addKey("webhook key", hook.Key)
		red, err := session.game.Teams.Register(ctx, session.Session, teams.Registration{
			NewTeam: teams.NewTeam{ID: "red", Name: "Name-Wombat"}, Key: "k",
		})
		if err != nil {
			return err
		}
		secrets.addText(red.Token)
		secrets["join code"] = [][]byte{
			binary.BigEndian.AppendUint64(nil, uint64(red.JoinCode)), []byte(red.JoinCode.String()),
		}
		secrets["stored join code"] = [][]byte{[]byte(red.SealedCode)}
		_, err = s.submit(0, h.Ref(), "red", "a", "guess-capybara", "guess")
		return err
	})
	id := s.live(0).Identity
	keys := id.Keys.Load().Latest
	for name, key := range map[string][]byte{
		"cluster key": keys.ClusterKey[:], "CA key": keys.Secrets.CAKey,
		"team key": keys.Secrets.TeamKey[:], "hash key": keys.Secrets.HashKey[:],
		"document key": keys.Secrets.DocumentKey[:],
	} {
		secrets.addKey(name, key)
	}
	for _, sn := range s.nodes {
		secrets.addKey("key of "+sn.name, sn.node.Identity.Key)
	}
	return secrets
}

// TestStolenDisk searches the logs, snapshots and small files of nodes with and without a key file.
func TestStolenDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &sim{t: t, partitions: 1, net: newMemNet()}
		defer s.close()
		keyFiles := map[string]string{"n0": "a", "n1": "b"} // a letter for each line
		s.stored = func(sn *simNode) store.Options {
			o := store.Options{NoSync: true, Segment: 1 << 20, SnapshotsOf: replica.SnapshotsOf}
			for _, letter := range keyFiles[sn.name] {
				key, _ := store.ParseKeys([]byte(strings.Repeat(string(letter), 32)))
				o.Keys = append(o.Keys, key...)
			}
			return o
		}
		for i, name := range []string{"n0", "n1", "n2"} {
			s.nodes = append(s.nodes, &simNode{name: name, data: filepath.Join(scratch(t), "data")})
			s.start(i)
		}
		s.settle()
		secrets := s.storeSecrets()

		// The controls show that the search finds what is not encrypted, even if it is deflated.
		control := deflated([]byte(strings.Repeat("control-", 50) + "control-lemur"))
		if bytes.Contains(control, []byte("control-lemur")) {
			t.Fatal("the control is not compressed")
		}
		hash, size := stage(t, s.live(0), control)
		s.do("store a document in the clear", func(ctx context.Context) error {
			_, err := s.live(0).Meta.Propose(ctx, &catalog.CreateHunt{
				Now: s.live(0).Clock.Time(), Hunt: "control", State: "draft", Hash: hash, File: size,
			})
			return err
		})
		secrets.addText("control-lemur", "guess-capybara", "Name-Wombat")
		uncovered := []string{"Name-Wombat", "control-lemur", "guess-capybara", "stored join code"}
		s.settle()
		s.snapshotAll()
		steal := func(i int, want ...string) {
			t.Helper()
			s.until("the controller has a snapshot", func() bool {
				return s.nodes[i].node.Meta.Raft().Snapshot() == nil
			})
			s.crash(i)
			want = slices.Sorted(slices.Values(append(want, uncovered...)))
			if got := secrets.in(t, s.nodes[i].data); !slices.Equal(got, want) {
				t.Errorf("the disk of n%d reveals %q, want %q", i, got, want)
			}
		}
		for i := range 2 {
			steal(i)
			name := s.nodes[i].name
			right := keyFiles[name]
			for _, keyFiles[name] = range []string{"", "z"} {
				if err := s.tryStart(i); !errors.Is(err, store.ErrKey) {
					t.Fatalf("%s with the key file %q: %v", name, keyFiles[name], err)
				}
			}
			keyFiles[name] = "c" + right
			s.start(i)
		}
		steal(2, "cluster key", "key of n2")
		keyFiles["n2"] = "d"
		s.start(2)
		s.settle()
		steal(2)
		s.start(2)
		sub, err := s.submit(2, HuntRef{ID: "h", Incarnation: 1}, "red", "a", "answer-pangolin", "solve")
		if err != nil || sub.Verdict != view.VerdictCorrect {
			t.Errorf("after the restarts: %+v, %v", sub, err)
		}
	})
}

// TestStolenBackup checks that an unencrypted backup holds the application's keys, and no key or
// token that gives access as an admin or a node.
func TestStolenBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 1, 1)
		defer s.close()
		secrets, dir := s.storeSecrets(), t.TempDir()
		var archive interruptedBuffer
		s.backUp(0, &archive)
		if err := os.WriteFile(filepath.Join(dir, "backup"), archive.content, 0o600); err != nil {
			t.Fatal(err)
		}
		secrets["sealed keys"] = [][]byte{s.live(0).Identity.Keys.Load().Public.Latest.Secrets}
		want := []string{"document key", "hash key", "stored join code", "team key"}
		if got := secrets.in(t, dir); !slices.Equal(got, want) {
			t.Errorf("the backup reveals %q, want %q", got, want)
		}
	})
}
