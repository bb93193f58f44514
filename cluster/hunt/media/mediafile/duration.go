package mediafile

import "cairn/fsm/message"

// A video's duration is taken from its frames, because recorders may leave it out of the header.

const (
	// maxSeconds is the time for which the app records.
	maxSeconds = 30
	// toleranceSeconds allows for a busy phone that stops late.
	toleranceSeconds = 5
	// maxTracks limits the tracks of an MP4 file. More are ErrMalformed.
	maxTracks = 8
)

// ErrTooLong means that a video is longer than the app would record.
var ErrTooLong = message.Errorf("the video is longer than %d seconds", maxSeconds)

func (c *copier) checkDuration(seconds float64) {
	if seconds > maxSeconds+toleranceSeconds && !c.forHunt {
		c.fail(ErrTooLong)
	}
}

// mp4Times sums the durations of each track's samples. It ignores gaps between fragments.
type mp4Times struct {
	tracks          map[uint64]*mp4Track // by id
	current         *mp4Track
	timescale       uint64 // of edit lists, in ticks per second
	fragmentDefault uint64 // the duration of a sample in the current fragment
}

type mp4Track struct {
	timescale       uint64 // ticks per second
	defaultDuration uint64 // of a sample, in ticks
	seconds         float64
	edited          float64 // the sum of its edit list, in ticks of the movie; 0 if it has none
}

func newMP4Times() *mp4Times {
	return &mp4Times{tracks: map[uint64]*mp4Track{}, current: new(mp4Track)}
}

// read copies as much of a box as concerns durations. The layouts are in ISO/IEC 14496-12, sections 8.3 to 8.8.
func (m *mp4Times) read(name string, b *box) {
	if name == "edts" {
		m.readEdits(b)
		return
	}

	version := b.field(1)
	flags := b.field(3)

	// optional copies a field that the box has only if a flag is set. Without it, the value is absent.
	optional := func(flag uint64, size int64, absent uint64) uint64 {
		if flags&flag == 0 {
			return absent
		}
		return b.field(size)
	}
	// passDates copies the times of creation and modification, which have 4 bytes each, or 8 in version 1.
	passDates := func() {
		b.field(8)
		if version == 1 {
			b.field(8)
		}
	}

	switch name {
	case "mvhd": // movie header
		passDates()
		m.timescale = b.field(4)
	case "tkhd": // track header
		passDates()
		m.selectTrack(b)
	case "mdhd": // media header
		passDates()
		m.current.timescale = b.field(4)
	case "stts": // runs of samples that have the same duration
		for n := b.field(4); n > 0 && b.c.err == nil; n-- {
			samples := b.field(4)
			m.current.add(b.c, samples*b.field(4))
		}
	case "trex": // the defaults of a track's fragments
		m.selectTrack(b)
		b.field(4) // sample description
		m.current.defaultDuration = b.field(4)
	case "tfhd": // the header of a fragment
		m.selectTrack(b)
		optional(0x1, 8, 0) // data offset
		optional(0x2, 4, 0) // sample description
		m.fragmentDefault = optional(0x8, 4, m.current.defaultDuration)
	case "trun": // the samples of a fragment
		const hasDurations = 0x100
		samples := b.field(4)
		if flags&hasDurations == 0 {
			m.current.add(b.c, samples*m.fragmentDefault)
			return
		}
		optional(0x1, 4, 0) // data offset
		optional(0x4, 4, 0) // flags of the first sample
		for ; samples > 0 && b.c.err == nil; samples-- {
			m.current.add(b.c, b.field(4))
			optional(0x200, 4, 0) // size
			optional(0x400, 4, 0) // flags
			optional(0x800, 4, 0) // composition offset
		}
	}
}

// selectTrack copies the id of a track, and makes that the current one.
func (m *mp4Times) selectTrack(b *box) {
	id := b.field(4)
	if m.tracks[id] == nil {
		m.tracks[id] = new(mp4Track)
	}
	m.current = m.tracks[id]
	b.c.require(len(m.tracks) <= maxTracks)
}

func (t *mp4Track) add(c *copier, ticks uint64) {
	c.require(t.timescale > 0)
	t.seconds += float64(ticks) / float64(t.timescale)
}

// readEdits copies the edit list in a box, if it starts with one (section 8.6.6).
func (m *mp4Times) readEdits(b *box) {
	const editList = 'e'<<24 | 'l'<<16 | 's'<<8 | 't'
	if b.left < 16 || uint32(b.field(8)) != editList {
		return
	}

	width := int64(4)
	if version := b.field(4) >> 24; version == 1 {
		width = 8
	}
	for n := b.field(4); n > 0 && b.c.err == nil; n-- {
		m.current.edited += float64(b.field(width))
		b.field(width) // the start in the track
		b.field(4)     // the speed
	}
}

// seconds returns the duration of the longest track. A phone cuts a clip by keeping its frames, and adding an edit list
// that says which of them to play.
func (m *mp4Times) seconds() (longest float64) {
	for _, t := range m.tracks {
		seconds := t.seconds
		if t.edited > 0 && m.timescale > 0 {
			seconds = min(seconds, t.edited/float64(m.timescale))
		}
		longest = max(longest, seconds)
	}
	return longest
}
