package store

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var keyA, keyB = strings.Repeat("a", minKey), strings.Repeat("b", minKey)

func keysOf(t *testing.T, lines ...string) Keys {
	t.Helper()
	keys, err := ParseKeys([]byte(strings.Join(lines, "\n")))
	must(t, err)
	return keys
}

// contents returns the modification time and content of every file below dir.
func contents(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	must(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		info, err := e.Info()
		must(t, err)
		data, err := os.ReadFile(path)
		files[path] = fmt.Sprint(info.ModTime(), string(data))
		return err
	}))
	return files
}

func wantFile(t *testing.T, path string, keys Keys, name, want string) {
	t.Helper()
	d, err := Open(path, Options{Keys: keys})
	must(t, err)
	defer d.Close()
	got, err := d.ReadFile(name)
	unlocked, err2 := ReadFile(path, keys, name)
	if string(got) != want || string(unlocked) != want {
		t.Fatalf("%s: %q and %q, want %q: %v, %v", name, got, unlocked, want, err, err2)
	}
}

func TestKeyIsTurnedOnAndChanged(t *testing.T) {
	path := ramDir(t)
	readable := func() bool { return strings.Contains(fmt.Sprint(contents(t, path)), "private key") }
	d, err := Open(path, Options{})
	must(t, err)
	must(t, errors.Join(d.WriteFile("identity", []byte("private key")), d.Close()))
	must(t, os.WriteFile(filepath.Join(path, filesDir, "identity"+tempSuffix), []byte("private key"), 0o600))

	d, err = Open(path, Options{Keys: keysOf(t, keyA), Existing: true})
	must(t, err)
	must(t, d.Close())
	if !readable() {
		t.Fatal("an offline command encrypted the directory")
	}
	for _, lines := range [][]string{{keyA}, {keyB, keyA}, {keyB}} {
		wantFile(t, path, keysOf(t, lines...), "identity", "private key")
		if readable() {
			t.Fatalf("with the keys %q, the file is in the clear", lines)
		}
	}
	if _, err := Open(path, Options{Keys: keysOf(t, keyA)}); !errors.Is(err, ErrKey) {
		t.Fatalf("the former key: %v, want ErrKey", err)
	}
}

// TestInterruptedChangeOfKey opens a directory whose files are in each of the possible states.
func TestInterruptedChangeOfKey(t *testing.T) {
	path := ramDir(t)
	d, err := Open(path, Options{})
	must(t, err)
	states := map[string]Keys{"clear": nil, "old": keysOf(t, keyA), "new": keysOf(t, keyB)}
	for name, keys := range states {
		d.opts.Keys = keys
		must(t, d.WriteFile(name, []byte(name)))
	}
	must(t, d.Close())
	if _, err := Open(path, Options{Keys: keysOf(t, keyB)}); !errors.Is(err, ErrKey) {
		t.Fatalf("without the old key: %v, want ErrKey", err)
	}
	wantFile(t, path, keysOf(t, keyB, keyA), "old", "old")
	for name := range states {
		wantFile(t, path, keysOf(t, keyB), name, name)
	}
}

func TestWrongKeyChangesNothing(t *testing.T) {
	path := ramDir(t)
	d, err := Open(path, Options{Keys: keysOf(t, keyA)})
	must(t, err)
	must(t, errors.Join(d.WriteFile("identity", make([]byte, MaxFile)), d.Close()))
	must(t, os.WriteFile(filepath.Join(path, filesDir, "peers"+tempSuffix), nil, 0o600))
	before := contents(t, path)
	for says, keys := range map[string]Keys{"--key-file": nil, "not in the key file": keysOf(t, keyB)} {
		_, opening := Open(path, Options{Keys: keys})
		_, reading := ReadFile(path, keys, "identity")
		for _, err := range []error{opening, reading} {
			if !errors.Is(err, ErrKey) || errors.Is(err, ErrCorrupt) || errors.Is(err, fs.ErrNotExist) ||
				!strings.Contains(err.Error(), says) {
				t.Errorf("%v, want ErrKey with %q", err, says)
			}
		}
	}
	if !maps.Equal(before, contents(t, path)) {
		t.Error("the directory has changed")
	}
	wantFile(t, path, keysOf(t, keyA), "identity", string(make([]byte, MaxFile)))
}

func TestCorruptionIsNotAWrongKey(t *testing.T) {
	path, keys := ramDir(t), keysOf(t, keyA)
	d := open(t, path, Options{Keys: keys})
	must(t, d.WriteFile("identity", []byte("private key")))
	file := filepath.Join(path, filesDir, "identity")
	intact, err := os.ReadFile(file)
	must(t, err)
	for i := range intact {
		damaged := bytes.Clone(intact)
		damaged[i] ^= 1
		must(t, os.WriteFile(file, damaged, 0o600))
		if _, err := d.ReadFile("identity"); !errors.Is(err, ErrCorrupt) {
			t.Fatalf("byte %d: %v, want ErrCorrupt", i, err)
		}
		if _, err := keys.outdated(path); err != nil {
			t.Fatalf("byte %d keeps the directory from opening: %v", i, err)
		}
	}
}

func TestReadKeyFile(t *testing.T) {
	root := t.TempDir()
	at := func(name string) string { return filepath.Join(root, name) }
	for name, text := range map[string]string{
		"data/files/key": keyA, "data-key": keyA + "\r\n", "mount/..2026/key": "\n " + keyA + "\n" + keyB,
		"empty": "\n", "short": keyA[1:], "binary": keyA + "\xff",
		"comment": "# the key of the first node, made in May\n" + keyA,
		"large":   strings.Repeat(keyA+"\n", 200),
	} {
		must(t, os.MkdirAll(filepath.Dir(at(name)), 0o700))
		must(t, os.WriteFile(at(name), []byte(text), 0o444))
	}
	// Kubernetes mounts a secret through two links.
	for link, target := range map[string]string{
		"mount/..data": "..2026", "mount/key": "..data/key", "link": "data/files/key", "alias": "data",
	} {
		must(t, os.Symlink(target, at(link)))
	}
	sample := keysOf(t, keyA).encrypt("f", nil)
	for _, tt := range []struct{ file, dir, says string }{
		{"data-key", "data", ""},
		{"mount/key", "data", ""},
		{"mount/key", "absent", ""},
		{"data/files/key", "data", "inside the data directory"},
		{"data/files/key", "alias", "inside the data directory"},
		{"link", "data", "inside the data directory"},
		{"absent", "data", "read the key file"},
		{"mount", "data", "read the key file"},
		{"empty", "data", "it is empty"},
		{"short", "data", "line 1"},
		{"binary", "data", "line 1"},
		{"comment", "data", "line 1"},
		{"large", "data", "more than"},
	} {
		keys, err := ReadKeyFile(at(tt.file), at(tt.dir))
		if err == nil {
			if _, current, err := keys.decrypt("f", sample); tt.says != "" || !current {
				t.Errorf("%+v: accepted; decrypts: %v", tt, err)
			}
		} else if tt.says == "" || !strings.Contains(err.Error(), tt.says) || strings.Contains(err.Error(), keyA[1:]) {
			t.Errorf("%+v: %v", tt, err)
		}
	}
}

func FuzzKeys(f *testing.F) {
	f.Add([]byte(keyA+"\n"+keyB), []byte(encryptedMagic+"x"))
	f.Fuzz(func(t *testing.T, text, data []byte) {
		keys, err := ParseKeys(text)
		if err != nil {
			return
		}
		_, _, _ = keys.decrypt("f", data)
		stored := keys.encrypt("f", data)
		if got, current, err := keys.decrypt("f", stored); !current || !bytes.Equal(got, data) {
			t.Fatalf("decrypted as %q, %v", got, err)
		}
		if _, _, err := keys.decrypt("g", stored); err == nil {
			t.Fatal("the file decrypts under another name")
		}
	})
}
