package backup

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"filippo.io/age"
)

// Recipient is a public key to which an archive is encrypted.
type Recipient = age.Recipient

// Identity is a private key that decrypts an archive.
type Identity = age.Identity

// MaxRecipients is the most keys to which an archive is encrypted.
const MaxRecipients = 32

const agePrefix = "age-encryption.org/"

// ParseRecipients parses public keys as age-keygen prints them ("age1..."). An error does not quote the key, in case it
// is a private key. ParseRecipients also rejects a set of keys that age cannot encrypt to.
func ParseRecipients(keys []string) ([]Recipient, error) {
	if len(keys) > MaxRecipients {
		return nil, fmt.Errorf("a backup can have at most %d recipients", MaxRecipients)
	}
	var recipients []Recipient
	for i, key := range keys {
		parsed, err := age.ParseRecipients(strings.NewReader(key)) //nolint:staticcheck // X25519 keys stay valid
		if err != nil || len(parsed) != 1 {
			return nil, fmt.Errorf(
				"recipient %d is not an age public key: use the age1... value that age-keygen prints", i+1,
			)
		}
		recipients = append(recipients, parsed[0])
	}

	// Keys that are valid alone can fail together: a classic key would undo the protection of a post-quantum key.
	if _, err := Encrypt(nil, recipients); err != nil {
		return nil, fmt.Errorf("these recipients cannot be used: give only classic keys (age1...) or only "+
			"post-quantum keys (age1pq1...), as age-keygen prints them: %w", err)
	}
	return recipients, nil
}

// ReadIdentities reads private keys from files as age-keygen writes them.
func ReadIdentities(paths []string) ([]Identity, error) {
	var identities []Identity
	for _, path := range paths {
		f, err := os.Open(path)
		if err != nil && strings.HasPrefix(path, "AGE-SECRET-KEY-") { // the error would quote the key
			return nil, errors.New("name the file that holds the private key, not the key itself")
		}
		if err != nil {
			return nil, fmt.Errorf("read an identity: %w", err)
		}
		parsed, err := age.ParseIdentities(f)
		f.Close()
		if err != nil {
			return nil, fmt.Errorf("%s is not an age identity file: use the file that age-keygen wrote", path)
		}
		identities = append(identities, parsed...)
	}
	return identities, nil
}

// decrypt runs before anything else is read. It detects whether the archive is encrypted, and if so replaces r.in by a
// reader of the plaintext. It returns ErrEncrypted if no identity fits.
func (r *Reader) decrypt(identities []Identity) error {
	start, _ := r.in.Peek(len(agePrefix)) // the next read reports a short input
	r.Encrypted = string(start) == agePrefix
	if !r.Encrypted {
		return nil
	}

	plain, err := decrypter(r.in, identities)
	if errors.Is(err, ErrEncrypted) {
		return err
	} else if err != nil {
		return r.fail(err)
	}
	r.in = bufio.NewReader(plain)
	return nil
}

func decrypter(encrypted io.Reader, identities []Identity) (io.Reader, error) {
	if len(identities) == 0 {
		return nil, fmt.Errorf("%w, and no identity was given", ErrEncrypted)
	}
	plain, err := age.Decrypt(encrypted, identities...)
	if _, ok := errors.AsType[*age.NoIdentityMatchError](err); ok {
		return nil, fmt.Errorf("%w for another identity, or its header is corrupt", ErrEncrypted)
	}
	return plain, err
}

// Encrypt returns content in the binary age format, or unchanged if there are no recipients.
func Encrypt(content []byte, recipients []Recipient) ([]byte, error) {
	if len(recipients) == 0 {
		return content, nil
	}

	var encrypted bytes.Buffer
	w, err := age.Encrypt(&encrypted, recipients...)
	if err != nil {
		return nil, fmt.Errorf("encrypt the backup: %w", err)
	}
	_, err = w.Write(content)
	err = errors.Join(err, w.Close())
	return encrypted.Bytes(), err
}

// Decrypt returns the content of an age file. The error is ErrEncrypted if no identity fits.
func Decrypt(encrypted []byte, identities []Identity) ([]byte, error) {
	plain, err := decrypter(bytes.NewReader(encrypted), identities)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(plain)
}
