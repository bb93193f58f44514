package game

import (
	"math"
	"slices"

	"cairn/fsm"
	"cairn/fsm/wire"
)

// A scan reads the recorded guesses of all teams in the order of their ids, so that they can
// be matched outside the state machine. Its position is a team id, which means the same on
// every replica and for every partition table.

// Limits of a GuessPage. They bound how long a scan delays Apply.
const (
	maxScanRecords = 1024
	maxScanText    = 256 << 10 // bytes
)

// ScanPurpose selects the guesses of a scan. Photos are never included: staff judge them.
type ScanPurpose uint8

const (
	ScanAll   ScanPurpose = iota
	ScanGains             // omits the guesses that were made after their clue was solved
	ScanWrong             // only typed guesses that named a clue and were not accepted
)

// Scan is a request for a page of guesses.
type Scan struct {
	Purpose ScanPurpose
	Clue    fsm.ClueID // if set, only this clue's guesses and the codes that were sent without a clue
	Team    fsm.TeamID // the first team
	After   uint32     // records of that team to skip; see WholeTeam
	Until   fsm.TeamID // the last team; empty for all
}

// WholeTeam as Scan.After starts with the team that follows Scan.Team.
const WholeTeam = math.MaxUint32

func (s *Scan) code(c *codec) {
	unsigned(c, &s.Purpose)
	c.require(s.Purpose <= ScanWrong, "unknown purpose of a scan")
	text(c, &s.Clue)
	text(c, &s.Team)
	unsigned(c, &s.After)
	text(c, &s.Until)
}

// GuessPage is the response to a Scan.
type GuessPage struct {
	Teams []TeamGuesses // including those without guesses
	More  bool          // the scan continues after the Mark of the last team
}

func (p *GuessPage) code(c *codec) {
	values(c, &p.Teams, maxScanRecords)
	boolean(c, &p.More)
}

// TeamGuesses are consecutive guesses of a team, oldest first.
type TeamGuesses struct {
	Team    fsm.TeamID
	Guesses []RecordedGuess
	Mark    Mark
}

func (g *TeamGuesses) code(c *codec) {
	text(c, &g.Team)
	values(c, &g.Guesses, maxScanRecords)
	g.Mark.code(c)
}

// Mark identifies the last record of a journal that a scan has read. Its time tells it from the
// record at the same position of a team that has been reset since.
type Mark struct {
	Seq uint32 // from 1
	At  fsm.Time
}

func (m *Mark) code(c *codec) {
	unsigned(c, &m.Seq)
	signed(c, &m.At)
}

// RecordedGuess is the input of matching a submission again.
type RecordedGuess struct {
	Seq      uint32     // position in the journal, from 1
	Clue     fsm.ClueID // empty for a code that was sent without a clue
	Answer   string
	Position Position
	// AcceptedFor lists the clues that it solves, or is a part of. Removed clues are left out:
	// their solves remain as they are.
	AcceptedFor []fsm.ClueID
}

func (g *RecordedGuess) code(c *codec) {
	unsigned(c, &g.Seq)
	text(c, &g.Clue)
	text(c, &g.Answer)
	g.Position.code(c)
	list(c, &g.AcceptedFor, MaxClues, text)
}

// Span returns the team at which a scan that starts after the given one reaches either limit,
// or "" if it reaches the end first. It also returns the number of all teams.
func (q Reader) Span(ref fsm.HuntRef, after fsm.TeamID, teams, records int) (until fsm.TeamID, total int) {
	h := q.hunt(ref.ID, ref.Incarnation)
	if h == nil {
		return "", 0
	}
	last := after
	h.teams.Ascend(after, func(id fsm.TeamID, t *team) bool {
		switch {
		case id == after:
		case last != after && (teams <= 0 || records <= 0):
			until = last
		default:
			last = id
			teams = teams - 1
			records = records - t.journal.Len()
		}
		return until == ""
	})
	return until, h.teams.Len()
}

// Guesses returns a page of a scan.
func (q Reader) Guesses(ref fsm.HuntRef, s Scan) (page GuessPage) {
	h := q.hunt(ref.ID, ref.Incarnation)
	if h == nil {
		return page
	}
	var d guessDecoder
	all := make([]RecordedGuess, 0, maxScanRecords) // shared by the teams
	records := 0
	size := 0
	full := func() bool { return records >= maxScanRecords || size >= maxScanText }
	h.teams.Ascend(s.Team, func(id fsm.TeamID, t *team) bool {
		var seq uint32
		first := len(all)
		if id == s.Team {
			seq = s.After
		}
		if s.Until != "" && id > s.Until {
			return false
		}
		if seq >= uint32(t.journal.Len()) {
			return true
		}
		for ; seq < uint32(t.journal.Len()) && !full(); records++ {
			seq++
			if t.isSubmission(seq) {
				if g, ok := s.choose(h, t, seq, &d); ok {
					all = append(all, g)
					size = size + len(g.Answer)
				}
			}
		}
		page.Teams = append(page.Teams, TeamGuesses{id, slices.Clip(all[first:]), Mark{seq, t.recordTime(seq)}})
		page.More = full()
		return !page.More
	})
	return page
}

// choose returns the submission at a position of the journal if the scan includes it.
func (s *Scan) choose(h *hunt, t *team, seq uint32, d *guessDecoder) (g RecordedGuess, ok bool) {
	e, at := d.decode(t, seq)
	g = RecordedGuess{Seq: seq, Answer: e.answer, Position: e.position}
	if e.implicit { // it may be the code of any clue now, and a rejudge may have accepted it for any
		for p := range t.clues.all() {
			g.addAcceptance(h, p)
		}
		return g, s.Purpose != ScanWrong
	}
	g.Clue = h.clueID(e.clue)
	if e.isPhoto() || s.Clue != "" && g.Clue != s.Clue {
		return g, false
	}
	p := t.progress(e.clue)
	g.addAcceptance(h, p)
	switch s.Purpose {
	case ScanGains:
		return g, !p.solved || at < p.solvedAt
	case ScanWrong:
		wrong := e.verdict == VerdictIncorrect || e.verdict == VerdictDuplicate || e.verdict == VerdictNudge
		return g, wrong && g.AcceptedFor == nil && e.answer != ""
	default:
		return g, true
	}
}

func (g *RecordedGuess) addAcceptance(h *hunt, p progress) {
	if !p.hasAccepted(g.Seq) {
		return
	}
	if _, exists := h.index[h.clueID(p.clue)]; exists {
		g.AcceptedFor = append(g.AcceptedFor, h.clueID(p.clue))
	}
}

// recordTime returns the time of the record at a position, which is the record's first field.
func (t *team) recordTime(seq uint32) fsm.Time {
	r := wire.Reader{B: t.journal.At(int(seq - 1)).Data}
	return fsm.Time(r.Varint())
}

// guessDecoder decodes only the submitted event of a record, and reuses its memory. It is several
// times as fast as mustDecode.
type guessDecoder struct {
	coder
	event submitted
}

// decode returns the submission at a position of the journal. It is valid until the next call.
func (d *guessDecoder) decode(t *team, seq uint32) (*submitted, fsm.Time) {
	data := t.journal.At(int(seq - 1)).Data
	d.event = submitted{}
	var rec record
	rec.codeHeader(d.decoder(data))
	d.r.Uvarint() // the number of events
	d.r.Uvarint() // the tag of the first
	d.event.code(&d.codec)
	return &d.event, rec.at
}
