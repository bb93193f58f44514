package guesses

import (
	"math"
	"strings"
	"time"

	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// A query is the result of Source.NewQuery, followed by one of these kinds and its arguments.
const (
	querySpan uint8 = iota
	queryScan
	queryPreview
	queryFeed
)

// Evaluate runs a query of this package on a partition. Malformed arguments are recorded in r.
func Evaluate(m game.Reader, h fsm.HuntRef, r *wire.Reader, w *wire.Writer) error {
	switch kind := r.U8(); kind {
	case querySpan:
		return evalSpan(m, h, r, w)
	case queryScan:
		return evalScan(m, h, r, w)
	case queryPreview:
		return evalPreview(m, h, r, w)
	case queryFeed:
		return evalFeed(m, h, r, w)
	default:
		r.Fail("unknown query of guesses %d", kind)
		return nil
	}
}

func (s Source) query(kind uint8) *wire.Writer {
	w := s.NewQuery()
	w.U8(kind)
	return w
}

func (s Source) spanQuery(after fsm.TeamID, teams, records int) []byte {
	w := s.query(querySpan)
	w.String(string(after))
	w.Uvarint(uint64(teams))
	w.Uvarint(uint64(records))
	return w.B
}

func evalSpan(m game.Reader, h fsm.HuntRef, r *wire.Reader, w *wire.Writer) error {
	until, total := m.Span(h, fsm.TeamID(r.String(fsm.MaxID)), r.Int(batchTeams), r.Int(batchRecords))
	w.String(string(until))
	w.Uvarint(uint64(total))
	return nil
}

func (s Source) scanQuery(scan *view.ScanGuesses) []byte {
	w := s.query(queryScan)
	w.Uvarint(s.Version)
	game.Write(w, scan)
	return w.B
}

func evalScan(m game.Reader, h fsm.HuntRef, r *wire.Reader, w *wire.Writer) error {
	version := r.Uvarint()
	scan := game.Read[view.ScanGuesses](r)
	if scan.Purpose != view.ScanWrong { // which does not depend on the partition's rules
		if err := checkVersion(m, h, version); err != nil {
			return err
		}
	}
	game.Write(w, new(m.Guesses(h, scan)))
	return nil
}

// checkVersion fails if the partition has the hunt in another version.
func checkVersion(m game.Reader, h fsm.HuntRef, version uint64) error {
	switch in, ok := m.Machine().Installed(h.ID); {
	case !ok || in.Incarnation != h.Incarnation || in.Version == version:
		return nil
	case in.Version > version:
		return ErrEdited
	}
	return &fsm.Error{
		Kind: fsm.Unavailable, After: time.Second,
		Msg: "a partition has not installed the hunt's current version yet; try again",
	}
}

func (s Source) previewQuery(teams []game.TeamRejudges) []byte {
	w := s.query(queryPreview)
	w.Uvarint(s.Version)
	game.WriteList(w, teams)
	return w.B
}

func evalPreview(m game.Reader, h fsm.HuntRef, r *wire.Reader, w *wire.Writer) error {
	version := r.Uvarint()
	teams := game.ReadList[game.TeamRejudges](r)
	if err := checkVersion(m, h, version); err != nil {
		return err
	}
	changes, err := m.PreviewRejudges(h, teams)
	game.WriteList(w, changes)
	return err
}

func (s Source) feedQuery(f *Filter, limit int) []byte {
	w := s.query(queryFeed)
	game.Write(w, &f.FeedFilter)
	w.String(strings.ToLower(f.Answer))
	w.Uvarint(uint64(limit))
	return w.B
}

func evalFeed(m game.Reader, h fsm.HuntRef, r *wire.Reader, w *wire.Writer) error {
	query := game.Read[view.FeedFilter](r)
	text := r.String(2 * rules.MaxAnswer)
	limit := r.Int(math.MaxInt32)
	if r.Err() != nil {
		return nil
	}
	page, err := m.Feed(h, query, limit, func(answer string) bool {
		return text == "" || strings.Contains(strings.ToLower(answer), text)
	})
	game.Write(w, &page)
	return err
}
