package game

import (
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// scratch is the temporary memory of one command. Every replica applies every submission, so its
// command, events and result are not allocated. They are valid until the command has been applied,
// and nothing may retain a pointer to them.
type scratch struct {
	coder  coder
	buffer [256]byte // holds most records and results

	usage   partition.Usage // before the command
	command Submit
	record  record
	decided submitted
	guesses guessDecoder
	result  Submission
}

// foldScratch is the temporary memory of one call of Fold, under the same terms.
type foldScratch struct {
	coder     coder
	record    record
	events    [2]event
	submitted submitted
	solved    solved
}

var kindSubmit = kindOf(new(Submit))

// decodeCommand is like Decode. It may be called once.
func (s *scratch) decodeCommand(c *partition.Command) (Command, error) {
	if c.Kind != kindSubmit {
		return Decode(c)
	}
	s.command.Envelope = c.Envelope
	s.command.code(s.coder.decoder(c.Body))
	return &s.command, s.coder.reader.Done()
}

// encode is like marshal, but the result is valid only until the next call.
func (s *scratch) encode(v Value) []byte {
	s.coder = coder{writer: wire.Writer{B: s.buffer[:0]}}
	s.coder.w = &s.coder.writer
	v.code(&s.coder.codec)
	return s.coder.writer.B
}

// decode decodes a record. It may be called once.
func (s *foldScratch) decode(data []byte) (*record, error) {
	s.coder = coder{codec: codec{r: &s.coder.reader, events: s}, reader: wire.Reader{B: data}}
	s.record.events = s.events[:0]
	s.record.code(&s.coder.codec)
	return &s.record, s.coder.reader.Done()
}

var tagSubmitted, tagSolved = eventIndex.of(new(submitted)), eventIndex.of(new(solved))

// newEvent returns a zero event to decode into. s may be nil.
func (s *foldScratch) newEvent(tag uint8) event {
	switch {
	case s != nil && tag == tagSubmitted && len(s.record.events) == 1:
		return &s.submitted
	case s != nil && tag == tagSolved && len(s.record.events) == 2:
		return &s.solved
	}
	return events[tag]()
}
