package media

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"strings"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/media/mediafile"
	"cairn/fsm"
)

// MaxPersonalized is the size in bytes of the largest file whose placeholders are replaced. Every request for
// such a file reads all of it.
const MaxPersonalized = 1 << 20

// VariesByTeam reports whether a result of Find is a text file of a clue whose answer differs by team.
func VariesByTeam(session *access.Session, id string, f *File) bool {
	isText := strings.HasPrefix(f.Type, "text/") || f.Type == mediafile.SVG
	return isText && f.Size <= MaxPersonalized && session.Hunt().Media()[id].Personalized
}

// Replacements returns the caller's values for a file that VariesByTeam; see play.Service.FileReplacements.
// Only teams have any.
func (s *Service) Replacements(
	ctx context.Context, session *access.Session, id string, clue fsm.ClueID,
) ([]document.Replacement, error) {
	who := session.Who()
	if !who.IsTeam() || !who.Can(permission.Member, session.Ref().ID, "") {
		return nil, nil
	}
	return s.play.FileReplacements(ctx, session.ForTeam(who.Team), id, clue)
}

// Personalized is a file with its placeholders replaced. It streams, so a slow download holds only a small buffer.
type Personalized struct {
	Size int64
	Hash [sha256.Size]byte

	source       io.ReadSeeker
	replacements []document.Replacement
	input        *bufio.Reader
	chunk        []byte // the last result of next, which may be a part of the buffer of input
	position     int64  // of chunk in the output
	offset       int64  // of the next Read
}

// Personalize reads a file once, for the size and the hash of the result.
func Personalize(source io.ReadSeeker, replacements []document.Replacement) (*Personalized, error) {
	p := &Personalized{source: source, replacements: replacements, input: bufio.NewReader(source)}
	sum := sha256.New()
	size, err := io.Copy(sum, p)
	if err != nil {
		return nil, err
	}
	p.Size = size
	p.offset = 0
	sum.Sum(p.Hash[:0])
	return p, nil
}

// Seek implements io.Seeker. After a step back, Read starts from the beginning of the source.
func (p *Personalized) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += p.offset
	case io.SeekEnd:
		offset += p.Size
	}
	if offset < 0 {
		return 0, errors.New("seek before the start of a file")
	}
	p.offset = offset
	return offset, nil
}

// Read implements io.Reader.
func (p *Personalized) Read(out []byte) (n int, err error) {
	// A value need not have the length of its placeholder, so an offset in the output says nothing about the
	// source. The only way back is to start again.
	if p.offset < p.position {
		if _, err := p.source.Seek(0, io.SeekStart); err != nil {
			return 0, err
		}
		p.input.Reset(p.source)
		p.chunk = nil
		p.position = 0
	}

	for n < len(out) && err == nil {
		skip := p.offset - p.position
		if skip >= int64(len(p.chunk)) {
			p.position += int64(len(p.chunk))
			p.chunk, err = p.next()
			continue
		}
		copied := copy(out[n:], p.chunk[skip:])
		n += copied
		p.offset += int64(copied)
	}
	return n, err
}

// next returns the value of a placeholder, or text up to the next possible one.
func (p *Personalized) next() ([]byte, error) {
	for _, r := range p.replacements {
		ahead, err := p.input.Peek(len(r.Placeholder))
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		if string(ahead) == r.Placeholder {
			_, err := p.input.Discard(len(ahead))
			return []byte(r.Value), err
		}
	}

	// No placeholder begins here. The search skips the first byte, which may look like the start of one.
	text, err := p.input.Peek(max(p.input.Buffered(), 1))
	if err != nil {
		return nil, err
	}
	if i := bytes.IndexByte(text[1:], document.PlaceholderPrefix[0]); i >= 0 {
		text = text[:1+i]
	}
	_, err = p.input.Discard(len(text))
	return text, err
}
