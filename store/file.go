package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
)

// castagnoli is the polynomial of all checksums. It is hardware-accelerated and detects every
// error burst of up to 32 bits.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// A small file is a file that is always read and replaced whole, such as the node's identity or a certificate. It is
// stored sealed, which means with a checksum trailer.

const (
	// MaxFile is the maximum size of a small file in bytes.
	MaxFile = 4 << 20
	// maxName is the maximum length of the name of a small file or snapshot store.
	maxName = 64

	sealMagic = "cairn f1"
	sealSize  = len(sealMagic) + 8 // magic, length of the data, checksum

	tempSuffix = ".tmp"
)

// seal returns the data of a small file followed by a checksum trailer. Using a trailer rather than a header keeps
// certificates readable with cat. The checksum covers the file's name too, so a renamed file is detected.
func seal(name string, data []byte) []byte {
	out := make([]byte, 0, len(data)+sealSize)
	out = append(out, data...)
	out = append(out, sealMagic...)
	out = binary.BigEndian.AppendUint32(out, uint32(len(data)))
	return binary.BigEndian.AppendUint32(out, sealSum(name, out))
}

// unseal returns the data of a sealed file, or ErrCorrupt.
func unseal(name string, sealed []byte) ([]byte, error) {
	end := len(sealed) - sealSize
	switch {
	case end < 0:
		return nil, corruptf("file "+name, "it is truncated to %d bytes", len(sealed))
	case string(sealed[end:end+len(sealMagic)]) != sealMagic:
		return nil, corruptf("file "+name, "its trailer is missing")
	case binary.BigEndian.Uint32(sealed[len(sealed)-8:]) != uint32(end):
		return nil, corruptf("file "+name, "its length is wrong")
	case binary.BigEndian.Uint32(sealed[len(sealed)-4:]) != sealSum(name, sealed[:len(sealed)-4]):
		return nil, corruptf("file "+name, "its checksum is wrong")
	}
	return sealed[:end:end], nil
}

func sealSum(name string, sealed []byte) uint32 {
	return crc32.Update(crc32.Checksum([]byte(name), castagnoli), castagnoli, sealed)
}

// readSealed reads a file that seal has encoded, verifies it, and returns its data without the trailer. Errors other
// than fs.ErrNotExist and ErrCorrupt are I/O errors.
func readSealed(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if info.Size() > int64(MaxFile+encryptedOverhead+sealSize) {
		return nil, corruptf("file "+filepath.Base(path), "it has %d bytes", info.Size())
	}

	var sealed []byte
	err = retryRead(func() (err error) {
		sealed, err = os.ReadFile(path)
		return err
	})
	if err != nil {
		return nil, unreadable("file "+filepath.Base(path), err)
	}
	return unseal(filepath.Base(path), sealed)
}

// checkName checks that the name of a small file or snapshot store is a safe file name.
func checkName(name string) error {
	if name == "" || len(name) > maxName || strings.HasSuffix(name, tempSuffix) {
		return fmt.Errorf("store: invalid file name %q (1 to %d characters, not ending in %s)",
			name, maxName, tempSuffix)
	}
	for i, c := range []byte(name) {
		switch {
		case 'a' <= c && c <= 'z', '0' <= c && c <= '9':
		case i > 0 && (c == '-' || c == '_' || c == '.'):
		default:
			return fmt.Errorf("store: invalid file name %q (a-z and 0-9; also - _ . after the first character)", name)
		}
	}
	return nil
}

// ReadFile returns the content of a small file that WriteFile has written. It returns fs.ErrNotExist if the file is
// missing, and ErrCorrupt if it is corrupt. Any other failure to read the file is fatal.
func (d *Dir) ReadFile(name string) ([]byte, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	data, _, err := d.opts.Keys.read(d.path, name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, ErrCorrupt) {
		d.fail(fmt.Errorf("read %s: %w", name, err))
	}
	return data, err
}

// ReadFile is Dir.ReadFile for a directory that another process may have open. That is safe
// because small files are replaced atomically. It returns ErrTooOld for a directory of an earlier format.
func ReadFile(dir string, keys Keys, name string) ([]byte, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	if _, err := checkStamp(dir, math.MaxUint32); errors.Is(err, ErrTooOld) {
		return nil, err
	}

	data, _, err := keys.read(dir, name)
	return data, err
}

// WriteFile atomically and durably replaces a small file of at most MaxFile bytes. If the disk is
// full, it returns an error and keeps the old content. With Options.Keys, the file is encrypted.
func (d *Dir) WriteFile(name string, data []byte) error {
	if err := checkName(name); err != nil {
		return err
	}
	if len(data) > MaxFile {
		return fmt.Errorf("store: file %s would have %d bytes, more than %d", name, len(data), MaxFile)
	}

	d.filesMu.Lock() // concurrent writers of one name would share a temporary file
	defer d.filesMu.Unlock()
	defer d.watch.end(d.watch.begin(opFileWrite))

	// A full disk affects only the temporary file, so the caller can go on with the old content. After any other
	// error the state of the disk is unknown.
	path := filepath.Join(d.path, filesDir, name)
	err := d.disk.writeSynced(path+tempSuffix, seal(name, d.opts.Keys.encrypt(name, data)))
	if IsDiskFull(err) {
		return errors.Join(fmt.Errorf("write %s: %w", name, err), d.disk.Remove(path+tempSuffix))
	}
	if err == nil {
		err = d.disk.renameSynced(path+tempSuffix, path)
	}
	if err != nil {
		d.fail(fmt.Errorf("write %s: %w", name, err))
	}
	return nil
}
