package store

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Limits of a key file.
const (
	maxKeyFile = 4096 // bytes
	minKey     = 32   // characters
)

// encryptedMagic starts the data of an encrypted small file:
//
//	0    16  encryptedMagic
//	16   12  random nonce
//	28   …   AES-256-GCM ciphertext; the additional data is the file's name
//	end  16  tag
//
// The checksum trailer covers the ciphertext, so corruption is distinguished from a wrong key.
const (
	encryptedMagic    = "cairn encrypted1"
	encryptedOverhead = len(encryptedMagic) + 12 + 16
)

// ErrKey reports that a data directory is encrypted and that its key was not supplied.
var ErrKey = errors.New("the data directory is encrypted")

// Keys encrypt the small files of a data directory, which hold the node's identity; see Dir.WriteFile. Logs, snapshots
// and uploads are not encrypted. The first key encrypts, and any key decrypts, so an operator changes the key by
// putting a new key first. Without keys, files are written in the clear.
type Keys []key

type key struct {
	cipher.AEAD
	id string // identifies the key without revealing it
}

// ID identifies the first key, without revealing it. k must not be empty.
func (k Keys) ID() string { return k[0].id }

// Seal encrypts a small secret with the first key. purpose must not be the name of a small file. k must not be empty.
func (k Keys) Seal(purpose string, secret []byte) []byte { return k.encrypt(purpose, secret) }

// Unseal is the inverse of Seal. It returns false if k lacks the key.
func (k Keys) Unseal(purpose string, sealed []byte) (secret []byte, ok bool) {
	secret, _, err := k.decrypt(purpose, sealed)
	return secret, err == nil && bytes.HasPrefix(sealed, []byte(encryptedMagic))
}

// ReadKeyFile reads the keys of the data directory dir, which need not exist. The file has one key
// per line, each of at least 32 printable ASCII characters. It may be a symbolic link or a pipe,
// and is rejected if it is inside dir. An empty path yields no keys.
func ReadKeyFile(path, dir string) (Keys, error) {
	if path == "" {
		return nil, nil
	}

	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("read the key file: %w", err)
	}
	defer f.Close()
	if within(dir, path) {
		return nil, fmt.Errorf(
			"the key file %s is inside the data directory, so it would be copied with it: keep it on another volume",
			path,
		)
	}

	text, err := io.ReadAll(io.LimitReader(f, maxKeyFile+1))
	if err != nil {
		return nil, fmt.Errorf("read the key file: %w", err)
	}
	keys, err := ParseKeys(text)
	if err != nil {
		return nil, fmt.Errorf("the key file %s is invalid: %w; \"openssl rand -base64 32\" generates a key", path, err)
	}
	return keys, nil
}

// ParseKeys parses the content of a key file. Blank lines and space around a key are ignored.
func ParseKeys(text []byte) (Keys, error) {
	if len(text) > maxKeyFile {
		return nil, fmt.Errorf("it has more than %d bytes", maxKeyFile)
	}

	var keys Keys
	for i, line := range strings.Split(string(text), "\n") {
		line = strings.Trim(line, " \t\r")
		if line == "" {
			continue
		}

		// Rejecting spaces keeps a comment or a PEM header from becoming the key.
		if len(line) < minKey || strings.ContainsFunc(line, func(r rune) bool { return r <= ' ' || r > '~' }) {
			return nil, fmt.Errorf("line %d must have at least %d printable ASCII characters and no spaces",
				i+1, minKey)
		}
		key, err := newKey(line)
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}

	if len(keys) == 0 {
		return nil, errors.New("it is empty")
	}
	return keys, nil
}

// newKey derives a key with HKDF (RFC 5869), which assumes a random secret and not a password.
func newKey(secret string) (key, error) {
	const keySize, idSize = 32, 16
	derived, err := hkdf.Key(sha256.New, []byte(secret), nil, "cairn/key file/1", keySize+idSize)
	if err != nil {
		return key{}, err
	}
	block, err := aes.NewCipher(derived[:keySize])
	if err != nil {
		return key{}, err
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	return key{aead, hex.EncodeToString(derived[keySize:])}, err
}

// within reports whether the file that path resolves to is below dir.
func within(dir, path string) bool {
	root, err := os.Stat(dir)
	if err != nil {
		return false
	}
	if path, err = filepath.Abs(path); err != nil {
		return false
	}
	if path, err = filepath.EvalSymlinks(path); err != nil { // a pipe
		return false
	}

	for path != filepath.Dir(path) {
		path = filepath.Dir(path)
		if info, err := os.Stat(path); err == nil && os.SameFile(info, root) {
			return true
		}
	}
	return false
}

func (k Keys) encrypt(name string, data []byte) []byte {
	if len(k) == 0 {
		return data
	}
	return k[0].Seal([]byte(encryptedMagic), nil, data, []byte(name))
}

// decrypt returns the content of a small file, or ErrKey if k lacks the file's key. current reports whether the file is
// stored as encrypt would store it now: encrypted with the first key, or in the clear if k is empty.
func (k Keys) decrypt(name string, stored []byte) (data []byte, current bool, err error) {
	ciphertext, encrypted := bytes.CutPrefix(stored, []byte(encryptedMagic))
	if !encrypted {
		return stored, len(k) == 0, nil
	}
	if len(k) == 0 {
		return nil, false, fmt.Errorf("%w: name its key with --key-file", ErrKey)
	}
	for i, key := range k {
		if data, err := key.Open(nil, nil, ciphertext, []byte(name)); err == nil {
			return data, i == 0, nil
		}
	}
	return nil, false, fmt.Errorf(
		"%w with a key that is not in the key file: name the right file with --key-file, or, to change the key, "+
			"put the new one on the first line and keep the old one on the second", ErrKey,
	)
}

// read returns the content of a small file of the data directory dir; see decrypt.
func (k Keys) read(dir, name string) (data []byte, current bool, err error) {
	stored, err := readSealed(filepath.Join(dir, filesDir, name))
	if err != nil {
		return nil, false, err
	}
	return k.decrypt(name, stored)
}

// outdated returns, by name, the decrypted contents of the small files in the data directory dir that are not encrypted
// with the first key. It returns ErrKey if a file cannot be decrypted, and writes nothing. It skips a corrupt file,
// which is reported when that file is next read.
func (k Keys) outdated(dir string) (map[string][]byte, error) {
	entries, err := ReadDir(filepath.Join(dir, filesDir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	files := map[string][]byte{}
	for _, e := range entries {
		if e.IsDir() || checkName(e.Name()) != nil {
			continue
		}
		switch data, current, err := k.read(dir, e.Name()); {
		case errors.Is(err, ErrCorrupt):
		case err != nil:
			return nil, err
		case !current:
			files[e.Name()] = data
		}
	}
	return files, nil
}

// reencrypt rewrites the small files that are not encrypted with the first key. Each file is replaced atomically, so
// after a crash the same key file opens the directory, and that Open completes the work.
func (d *Dir) reencrypt() error {
	files, err := d.opts.Keys.outdated(d.path)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := d.WriteFile(name, files[name]); err != nil {
			return err
		}
	}
	if len(files) > 0 {
		d.opts.Logger.Info(
			"encrypted the node's identity with the first key of the key file; other keys can be removed from it",
		)
	}
	return nil
}

// Encrypted reports whether the directory was opened with keys.
func (d *Dir) Encrypted() bool { return len(d.opts.Keys) > 0 }

// Keys returns Options.Keys.
func (d *Dir) Keys() Keys { return d.opts.Keys }
