package seal

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"

	"golang.org/x/crypto/chacha20poly1305"
)

// A padded file is encrypted in chunks, each under its own key, so that a download can resume anywhere.
const (
	chunkSize          = 64 << 10
	encryptedChunkSize = chunkSize + chacha20poly1305.Overhead
)

// File identifies the encrypted form of a file. It is the same for all teams and versions of a hunt.
type File struct {
	Name string `cbor:"1,keyasint,omitempty"` // 32 hex digits; public
	Key  Key    `cbor:"2,keyasint,omitempty"` // only in the sections that show the file
}

// NewFile returns the name and key of a media id, whose contents must never change.
func NewFile(huntSecret Key, mediaID string) File {
	name := huntSecret.Derive("file name", []byte(mediaID))
	return File{Name: hex.EncodeToString(name[:16]), Key: huntSecret.Derive("file", []byte(mediaID))}
}

// FileSize returns the size of a file after encryption.
func FileSize(size int64) int64 {
	padded := paddedSize(size, minFile)
	return padded + (padded+chunkSize-1)/chunkSize*chacha20poly1305.Overhead
}

// chunkKey depends on whether a chunk is the last, so that truncation is detected.
func chunkKey(k Key, index int64, last bool) Key {
	purpose := "chunk"
	if last {
		purpose = "last chunk"
	}
	return k.Derive(purpose, binary.BigEndian.AppendUint64(nil, uint64(index)))
}

// Encrypt returns a reader of the encrypted form of size bytes. It holds one chunk in memory, and is not safe for
// concurrent use.
func (f File) Encrypt(contents io.ReaderAt, size int64) *io.SectionReader {
	return io.NewSectionReader(&encrypter{key: f.Key, contents: contents, size: size, index: -1}, 0, FileSize(size))
}

// encrypter reads the encrypted form of a file. It keeps the last chunk that it has encrypted.
type encrypter struct {
	key      Key
	contents io.ReaderAt
	size     int64

	index int64 // of chunk
	chunk []byte
}

// ReadAt relies on the SectionReader to stay within the file.
func (e *encrypter) ReadAt(p []byte, offset int64) (n int, err error) {
	for n < len(p) {
		at := offset + int64(n)
		if err := e.load(at / encryptedChunkSize); err != nil {
			return n, err
		}
		n += copy(p[n:], e.chunk[at%encryptedChunkSize:])
	}
	return n, nil
}

// load sets e.chunk to the encrypted chunk with the given index.
func (e *encrypter) load(index int64) error {
	if index == e.index {
		return nil
	}

	start := index * chunkSize
	remaining := paddedSize(e.size, minFile) - start
	text := make([]byte, min(remaining, chunkSize))
	end := e.size - start // of the contents, relative to the chunk
	if want := min(end, chunkSize); want > 0 {
		if n, err := e.contents.ReadAt(text[:want], start); int64(n) < want {
			return fmt.Errorf("reading at byte %d of %d: %w", start, e.size, err)
		}
	}

	// The padding can span several chunks. Its mark is in the one where the contents end, and the rest is zeros.
	if end >= 0 && end < chunkSize {
		text[end] = paddingMark
	}

	e.chunk = encrypt(chunkKey(e.key, index, remaining <= chunkSize), text)
	e.index = index
	return nil
}

var errDamagedFile = errors.New("the file is damaged or incomplete")

// DecryptFile returns the contents of a file. It overwrites data.
func DecryptFile(k Key, data []byte) ([]byte, error) {
	padded := data[:0]
	for index := int64(0); len(data) > 0; index++ {
		n := min(len(data), encryptedChunkSize)
		text, ok := decrypt(chunkKey(k, index, n == len(data)), data[:n])
		if !ok {
			return nil, errDamagedFile
		}
		padded = append(padded, text...)
		data = data[n:]
	}

	contents, ok := unpad(padded)
	if !ok {
		return nil, errDamagedFile
	}
	return contents, nil
}
