package backup

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"cairn/store"

	"filippo.io/age"
)

var update = flag.Bool("update", false, "rewrite the golden file")

var (
	manifest  = Manifest{ID: "b1", Cluster: "c1", Version: "v1.2.3", Started: time.Unix(1_700_000_000, 0).UTC()}
	errSource = errors.New("the source failed")
)

type part struct {
	Section
	content   string
	abandoned bool
}

func file(content string) part {
	return part{
		Section: Section{Kind: File, Hash: sha256.Sum256([]byte(content)), Size: int64(len(content))}, content: content,
	}
}

func sample(snapshot string) []part {
	first := Section{Kind: Partition, Partition: 1, LastSlot: 99}
	return []part{
		{first, snapshot, true},
		{first, snapshot, false},
		file("photo"), file(""),
		{Section: Section{Kind: MissingFile, Hash: [32]byte{1}, Size: 7}},
		{Section: Section{Kind: Controller}, content: "controller"},
		{Section: Section{Kind: Secrets}, content: "secrets"},
	}
}

func (p part) write(w io.Writer) error {
	if _, err := io.Copy(w, iotest.HalfReader(strings.NewReader(p.content))); err != nil || !p.abandoned {
		return err
	}
	return errSource
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func encode(t testing.TB, parts []part, recipients ...Recipient) []byte {
	t.Helper()
	var b bytes.Buffer
	w, err := NewWriter(&b, manifest, recipients...)
	must(t, err)
	for _, p := range parts {
		err := w.Add(p.Section, p.write)
		if p.abandoned != (errors.Is(err, ErrAbandoned) && errors.Is(err, errSource)) || (!p.abandoned && err != nil) {
			t.Fatalf("Add(%v) = %v", p.Section, err)
		}
	}
	must(t, w.Close())
	return b.Bytes()
}

// decode returns the complete sections.
func decode(source io.Reader, identities ...Identity) (parts []part, err error) {
	r, err := NewReader(source, 1, identities...)
	for err == nil {
		var p part
		if p.Section, err = r.Next(); err == io.EOF {
			return parts, nil
		} else if content, readErr := io.ReadAll(r); err == nil && readErr == nil {
			p.content = string(content)
			parts = append(parts, p)
		}
	}
	return nil, err
}

// eachMode runs a test without and with encryption.
func eachMode(t *testing.T, test func(t *testing.T, to []Recipient, with []Identity)) {
	key, err := age.GenerateHybridIdentity()
	must(t, err)
	t.Run("plain", func(t *testing.T) { test(t, nil, nil) })
	t.Run("encrypted", func(t *testing.T) { test(t, []Recipient{key.Recipient()}, []Identity{key}) })
}

func TestGolden(t *testing.T) {
	const path = "testdata/archive.hex"
	got := hex.Dump(encode(t, sample("snapshot")))
	if *update {
		must(t, os.WriteFile(path, []byte(got), 0o644))
	}
	want, err := os.ReadFile(path)
	must(t, err)
	if got != string(want) {
		t.Errorf("the format changed, so existing backups may be unreadable:\n%s", got)
	}
}

func TestRoundTrip(t *testing.T) {
	eachMode(t, func(t *testing.T, to []Recipient, with []Identity) {
		for _, size := range []int{0, 1, maxPayload - 1, maxPayload, 2*maxPayload + 1} {
			parts := sample(strings.Repeat("x", size))
			archive := encode(t, parts, to...)
			got, err := decode(bytes.NewReader(archive), with...)
			if err != nil || !reflect.DeepEqual(got, parts[1:]) {
				t.Fatalf("size %d: read %d sections, %v", size, len(got), err)
			}
			r, err := NewReader(bytes.NewReader(archive), 1, with...)
			must(t, err)
			if r.Manifest != manifest || r.Encrypted != (to != nil) ||
				bytes.Contains(archive, []byte("secrets")) == r.Encrypted {
				t.Errorf("manifest %+v, encrypted %v", r.Manifest, r.Encrypted)
			}
			for _, p := range parts { // without reading their content
				if s, err := r.Next(); err != nil || s != p.Section {
					t.Fatalf("Next() = %v, %v, want %v", s, err, p.Section)
				}
			}
		}
	})
}

func TestEveryChangeIsDetected(t *testing.T) {
	eachMode(t, func(t *testing.T, to []Recipient, with []Identity) {
		archive := encode(t, sample("snapshot"), to...)
		rejected := func(what string, at int, b []byte) {
			_, err := decode(bytes.NewReader(b), with...)
			if !errors.Is(err, ErrCorrupt) && !errors.Is(err, ErrEncrypted) {
				t.Fatalf("%s at byte %d: %v", what, at, err)
			}
		}
		for i := range archive {
			flipped := slices.Clone(archive)
			flipped[i] ^= 1 << (i % 8)
			rejected("a flipped bit", i, flipped)
			rejected("truncation", i, archive[:i])
		}
		rejected("a trailing byte", len(archive), append(archive, 0))
	})
}

func TestRemovedSectionIsDetected(t *testing.T) {
	parts := sample("snapshot")
	full, short := encode(t, parts), encode(t, parts[1:])
	start := bytes.Index(full, []byte{frameSection, 0, 0, 0, 7})
	cut := slices.Delete(slices.Clone(full), start, start+len(full)-len(short))
	if _, err := decode(bytes.NewReader(cut)); !errors.Is(err, ErrCorrupt) {
		t.Errorf("got %v", err)
	}
}

func TestWriterRejectsWhatReaderWould(t *testing.T) {
	w, err := NewWriter(io.Discard, manifest)
	must(t, err)
	for _, content := range []string{"phot", "photos", "PHOTO"} {
		if err := w.Add(file("photo").Section, part{content: content}.write); !errors.Is(err, ErrAbandoned) {
			t.Errorf("file with content %q: %v", content, err)
		}
	}
	must(t, w.Add(Section{Kind: Controller}, nil))
	for _, s := range []Section{{Kind: Controller}, {Kind: Partition}, {Kind: File, Size: -1}, {}} {
		if err := w.Add(s, nil); err == nil || errors.Is(err, ErrAbandoned) {
			t.Errorf("Add(%v) = %v", s, err)
		}
	}
	if w.Close() == nil {
		t.Error("closed an archive without secrets")
	}
}

func TestIOErrorsAreReportedAsSuch(t *testing.T) {
	eachMode(t, func(t *testing.T, to []Recipient, with []Identity) {
		archive := encode(t, sample("snapshot"), to...)
		for _, n := range []int{0, 30, len(archive) - 20, len(archive)} {
			_, err := decode(io.MultiReader(bytes.NewReader(archive[:n]), iotest.ErrReader(errSource)), with...)
			if !errors.Is(err, errSource) || errors.Is(err, ErrCorrupt) {
				t.Errorf("read error after %d bytes: %v", n, err)
			}
		}
	})
	r, closed := io.Pipe()
	r.Close()
	w, err := NewWriter(closed, manifest)
	must(t, err)
	if err := w.Add(Section{Kind: Controller},
		part{content: strings.Repeat("x", maxPayload)}.write); err != io.ErrClosedPipe {
		t.Errorf("write error: %v", err)
	}
}

func TestRecipientsMustBeOfOneKind(t *testing.T) {
	classicKey, err := age.GenerateX25519Identity() //nolint:staticcheck // operators still have such keys
	must(t, err)
	hybridKey, err := age.GenerateHybridIdentity()
	must(t, err)
	classic, postQuantum := classicKey.Recipient().String(), hybridKey.Recipient().String()

	for _, keys := range [][]string{nil, {classic, classic}, {postQuantum, postQuantum}} {
		_, err := ParseRecipients(keys)
		must(t, err)
	}
	for _, keys := range [][]string{{classic, postQuantum}, {postQuantum, classic}} {
		if _, err := ParseRecipients(keys); err == nil || !strings.Contains(err.Error(), "only classic keys") {
			t.Errorf("with one key of each kind, the error is %v", err)
		}
	}
}

func TestKeys(t *testing.T) {
	key, err := age.GenerateHybridIdentity()
	must(t, err)
	other, err := age.GenerateHybridIdentity()
	must(t, err)
	if _, err := ParseRecipients([]string{key.String()}); err == nil || strings.Contains(err.Error(), key.String()) {
		t.Errorf("a private key as a recipient: %v", err)
	}
	to, err := ParseRecipients([]string{key.Recipient().String()})
	must(t, err)
	archive := encode(t, sample(""), to...)
	for _, with := range [][]Identity{nil, {other}} {
		if _, err := decode(bytes.NewReader(archive), with...); !errors.Is(err, ErrEncrypted) {
			t.Errorf("with %d wrong identities: %v", len(with), err)
		}
	}
	path := filepath.Join(t.TempDir(), "key.txt")
	must(t, os.WriteFile(path, []byte("# comment\n"+key.String()+"\n"), 0o600))
	with, err := ReadIdentities([]string{path})
	must(t, err)
	_, err = decode(bytes.NewReader(archive), with...)
	must(t, err)
}

// FuzzReader frames its input with valid checksums, so that mutations reach the checks behind them.
func FuzzReader(f *testing.F) {
	f.Add([]byte("M\x02{}S\x07\x01\x00\x01\x00\x00\x00\x09D\x01xA\x00S\x01\x02D\x01cC\x00S\x01\x03C\x00Z\x00"))
	f.Add(encode(f, sample("snapshot")))
	f.Fuzz(func(t *testing.T, data []byte) {
		_, _ = decode(bytes.NewReader(data))
		var b bytes.Buffer
		w := &Writer{out: bufio.NewWriter(&b)}
		w.write([]byte(magic))
		for len(data) >= 2 {
			end := min(len(data), 2+int(data[1]))
			w.frame(data[0], data[2:end])
			data = data[end:]
		}
		must(t, w.out.Flush())
		parts, err := decode(&b)
		if err != nil {
			return
		}
		if again, err := decode(bytes.NewReader(encode(t, parts))); err != nil || !reflect.DeepEqual(again, parts) {
			t.Errorf("the sections changed when written again: %v", err)
		}
	})
}

func TestIncompatible(t *testing.T) {
	for _, tt := range []struct {
		format, level int
		want          string
	}{
		{Format - 1, 0, "too old"},
		{Format + 1, 1, `use the version that wrote it ("v7")`},
		{Format, 2, `level 2, and this build supports level 1; use the version that wrote it ("v7")`},
	} {
		var b bytes.Buffer
		w := &Writer{out: bufio.NewWriter(&b)}
		w.write(fmt.Appendf(nil, "%s%d\n", magicPrefix, tt.format))
		w.frame(frameManifest, fmt.Appendf(nil, `{"version":"v7","feature_level":%d}`, tt.level))
		w.out.Flush()
		_, err := NewReader(&b, 1)
		named := strings.Contains(fmt.Sprint(err), tt.want)
		if !errors.Is(err, store.ErrIncompatible) || errors.Is(err, ErrCorrupt) || !named {
			t.Errorf("%+v: got %v", tt, err)
		}
	}
}
