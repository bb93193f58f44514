package game

import (
	"bytes"

	"cairn/fsm/feature"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// scratch is the temporary memory of one command. Every replica applies every submission, so a submission's command,
// events and result are kept here instead of being allocated. They are valid until the command has been applied, and
// nothing may retain a pointer to them.
type scratch struct {
	codec  wire.Codec
	buffer [256]byte // holds most records and results

	usage   partition.Usage    // before the command
	journal *partition.Journal // likewise
	level   feature.Level
	command Submit
	record  record
	events  [2]event // of a record that has only decided and a solve
	decided submitted
	guesses guessDecoder
	result  view.Submission

	unusedUpload bool // see withdrawsUnusedUpload

	steps int // work besides unlocks, which limits a preview; see applyPlan
}

// foldScratch is the temporary memory of one call of Fold. As with scratch, nothing may retain a pointer into it.
type foldScratch struct {
	codec     wire.Codec
	record    record
	events    [2]event
	submitted submitted
	solved    solved
}

// decodeCommand is like Decode, but decodes a Submit into s. It may be called only once until s is cleared.
func (s *scratch) decodeCommand(c *partition.Command) (Command, error) {
	if c.Kind != kindSubmit {
		return Decode(c)
	}
	s.command.Envelope = c.Envelope
	s.codec.StartDecoding(c.Body)
	s.codec.ShareStrings()
	s.command.code(&s.codec)
	return &s.command, s.codec.Done()
}

// encode is like marshal, but the result is valid only until the next call.
func (s *scratch) encode(rec *record) []byte {
	s.codec.StartEncoding(s.buffer[:0])
	rec.code(&s.codec)
	return s.codec.Encoded()
}

// encodeResult is the inverse of DecodeResult.
func (s *scratch) encodeResult(v any) []byte {
	submission, ok := v.(*view.Submission)
	if !ok {
		return wire.Marshal(v)
	}
	s.codec.StartEncoding(s.buffer[:0])
	codeSubmission(&s.codec, submission)
	return bytes.Clone(s.codec.Encoded())
}

// decode decodes a record into s. It may be called only once until s is cleared.
func (s *foldScratch) decode(data []byte) (*record, error) {
	s.codec.StartDecoding(data)
	s.record.events = s.events[:0]
	s.record.decode(&s.codec, s)
	return &s.record, s.codec.Done()
}

// newEvent returns a zero event of the kind with this number, to decode into. The two events of a right guess are taken
// from s. Any other event is allocated, and so is every event if s is nil.
func (s *foldScratch) newEvent(tag uint8) event {
	switch {
	case s != nil && tag == eventSubmitted && len(s.record.events) == 0:
		return &s.submitted
	case s != nil && tag == eventSolved && len(s.record.events) == 1:
		return &s.solved
	}
	return events[tag].new()
}
