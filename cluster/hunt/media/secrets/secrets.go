// Package secrets recognizes files that a hunt must not publish.
//
// A hunt file may come from someone else, and can name any file in its directory. The checks guard
// against that and against mistakes, not against an organizer: a puzzle whose file looks like a
// secret can be published in a zip archive.
package secrets

import (
	"bytes"
	"encoding/base64"
	"io"
	"unicode/utf8"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm/message"
)

// Error is the reason not to publish a file. Its text continues a sentence about the file, and
// never quotes the content.
type Error string

func (e Error) Error() string { return e.Message().Text }

// Message implements message.Carrier.
func (e Error) Message() message.Message {
	return message.New("%s, so it is not published; if players are meant to have it, put it in a zip archive",
		string(e))
}

const (
	errToken      Error = "contains a Cairn token or secret"
	errPrivateKey Error = "contains a private key"
	errKey        Error = "looks like a key or a shared secret"
	errJoinCodes  Error = "contains teams' join codes"
	errSheets     Error = "has a hunt's printed codes"
	errBackup     Error = "looks like a Cairn backup"
	errHunt       Error = "is a hunt file or an exported hunt, which has answers"
	errData       Error = "is part of a node's data directory"
	errHidden     Error = "is hidden, or in a hidden directory"
)

const (
	blockSize = 256 << 10 // bytes that are examined at a time
	overlap   = 1 << 10   // of consecutive blocks; longer than any match
)

type signature struct {
	pattern *lazyregexp.Regexp
	err     Error
}

// anywhere are searched for in the whole file. Each starts with a literal, which makes that fast.
var anywhere = []signature{
	{lazyregexp.New(`cairn_[a-z]_[\w.-]{20}`), errToken},
	{lazyregexp.New(`whsec_[\w+/]{20}`), errToken},
	{lazyregexp.New(`CAIRN_SECRET["']?[=:] ?["']?[\w+/-]{16}`), errToken},
	{lazyregexp.New(`AWS_SECRET_ACCESS_KEY["']?[=:] ?["']?[\w+/-]{16}`), errKey},
	// A header alone also occurs in programs that read keys.
	{lazyregexp.New(`PRIVATE KEY(?: BLOCK)?-----(?:\s|\\[rn]){1,40}(?:[\w+/]{20}|[\w-]{1,20}: )`), errPrivateKey},
	{lazyregexp.New(`AGE-SECRET-KEY-[A-Z0-9-]{20}`), errPrivateKey},
	{lazyregexp.New(`/join#\w{4}-\w{4}-\w{4}`), errJoinCodes},
	{lazyregexp.New(`"join_code": ?"\w{4}-\w{4}-\w{4}`), errJoinCodes},
	{lazyregexp.New(`<meta name="cairn-sheets"`), errSheets},
	{lazyregexp.New(`cairn f1\x00`), errData}, // the trailer of package store's small files
}

// atStart identify a file by its first bytes.
var atStart = []signature{
	{lazyregexp.New(`^cairn backup \d`), errBackup},
	{lazyregexp.New(`^age-encryption\.org/v1\n`), errBackup},
	{lazyregexp.New(`^cairn s1`), errData},
	{lazyregexp.New(`^PuTTY-User-Key-File-`), errPrivateKey},
}

// Copy copies a file, and stops with an Error if its content must not be published. The caller must
// then discard what was written. It needs constant memory.
func Copy(w io.Writer, r io.Reader) error {
	var block bytes.Buffer
	for first := true; ; first = false {
		n, err := block.ReadFrom(io.TeeReader(io.LimitReader(r, blockSize), w))
		if err != nil {
			return err
		}

		if first {
			if err := checkStart(block.Bytes()); err != nil {
				return err
			}
		}
		if err := match(anywhere, block.Bytes()); err != nil {
			return err
		}

		if n < blockSize {
			return nil
		}
		// The end of the block is kept, so that a secret which spans two blocks is found.
		block.Next(block.Len() - overlap)
	}
}

func match(signatures []signature, data []byte) error {
	for _, s := range signatures {
		if s.pattern.Match(data) {
			return s.err
		}
	}
	return nil
}

func checkStart(head []byte) error {
	switch {
	case isHunt(head):
		return errHunt
	case isGeneratedKey(head):
		return errKey
	}
	return match(atStart, head)
}

// The fields of a hunt in YAML or JSON. Parsing would miss a copy that has a mistake.
var (
	cluesField   = lazyregexp.New(`clues"?:\s*(?:#.*\s*)*[-\[]`)
	answersField = lazyregexp.New(`answers"?:\s*[-\[#]`)
	idField      = lazyregexp.New(`\bid"?:`)
	// Stations precede the clues, which may then be beyond the first block.
	stationCode = lazyregexp.New(`stations"?:\s*[-\[](?s:.*)\bcode"?: ?"?[0-9A-Z]{4,5}-[0-9A-Z]{4,5}\b`)
)

func isHunt(head []byte) bool {
	const nameOffset = 30 // in a zip archive's first header; an export starts with its hunt file
	if bytes.HasPrefix(head, []byte("PK\x03\x04")) && len(head) > nameOffset {
		name := head[nameOffset:]
		return bytes.HasPrefix(name, []byte("hunt.yaml")) || bytes.HasPrefix(name, []byte("hunt.json"))
	}
	if !idField.Match(head) {
		return false
	}
	hasAnswers := cluesField.Match(head) && answersField.Match(head)
	return hasAnswers || stationCode.Match(head)
}

// isGeneratedKey recognizes the output of "openssl rand -base64 32", which the guides use for keys.
func isGeneratedKey(content []byte) bool {
	key, err := base64.StdEncoding.AppendDecode(nil, content)
	return err == nil && len(key) == 32 && !utf8.Valid(key)
}
