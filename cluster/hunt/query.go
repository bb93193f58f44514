package hunt

import (
	"cairn/cluster/hunt/guesses"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// MaxPage is the largest number of rows that a partition returns for one query.
const MaxPage = 1001

// A query is encoded as
//
//	u8       kind
//	string   hunt
//	uvarint  incarnation
//	...      arguments
//
// Each kind has an encoder and an evaluator, which stand next to each other below.
type queryKind uint8

const (
	queryTeam queryKind = iota
	queryGeneration
	queryTeams
	querySubmissions
	queryBoard
	queryScan
	querySolves
	queryScores
	queryValued // not a query, but a prefix: a valuation follows, and then the query
	queryBetter
	queryStats
	queryProgressScan
	queryProgress
	queryJoinCode
	queryMilestones
	queryTimeline
	queryBlob
	queryBlobOwners
	queryUploader
	queryPhotoUsage
	queryOpenClue
	queryTails
	queryQuestions
	queryInbox
	queryItem
	queryGuesses
	queryLogTime
	queryTimeSurvey
	queryExport
	querySubmitted
	queryAudit
	queryExpiries
	queryUsage
)

// An evaluator reads a query's arguments from r and writes the response to w.
// Malformed arguments read as zero values; Query then discards the response.
type evaluator func(m game.Reader, h fsm.HuntRef, r *wire.Reader, w *wire.Writer) error

var evaluators = map[queryKind]evaluator{
	queryProgressScan: evalProgressScan,
	queryProgress:     evalProgress,

	queryTeam:        evalTeam,
	queryGeneration:  evalGeneration,
	queryTeams:       evalTeams,
	querySubmissions: evalSubmissions,
	queryBoard:       evalBoard,
	querySolves:      evalSolves,
	queryScores:      evalScores,
	queryScan:        evalScan,
	queryBetter:      evalBetter,
	queryJoinCode:    evalJoinCode,
	queryStats:       evalStats,
	queryMilestones:  evalMilestones,
	queryTimeline:    evalTimeline,
	queryLogTime:     evalLogTime,
	queryTimeSurvey:  evalTimeSurvey,
	queryExport:      evalExport,
	querySubmitted:   evalSubmitted,
	queryTails:       evalTails,
	queryBlob:        evalBlob,
	queryBlobOwners:  evalBlobOwners,
	queryUploader:    evalUploader,
	queryPhotoUsage:  evalPhotoUsage,
	queryOpenClue:    evalOpenClue,
	queryQuestions:   evalQuestions,
	queryInbox:       evalInbox,
	queryAudit:       evalAudit,
	queryExpiries:    evalExpiries,
	queryUsage:       evalUsage,
	queryItem:        evalItem,
	queryGuesses:     guesses.Evaluate,
}

func newQuery(kind queryKind, h fsm.HuntRef) *wire.Writer {
	w := &wire.Writer{}
	w.U8(uint8(kind))
	w.String(string(h.ID))
	w.Uvarint(uint64(h.Incarnation))
	return w
}

// Query implements engine.Hooks. It returns NotFound for a deleted incarnation:
// the caller's catalog is behind, and an empty leaderboard would be wrong.
func (*hooks) Query(m *partition.Machine, query []byte) ([]byte, error) {
	r := wire.NewReader(query)
	kind := queryKind(r.U8())
	reader := game.Query(m)
	if kind == queryValued {
		reader = reader.Under(new(game.Read[view.Valuation](r)))
		kind = queryKind(r.U8())
	}
	h := fsm.HuntRef{ID: fsm.HuntID(r.String(fsm.MaxID)), Incarnation: fsm.Incarnation(r.Uvarint())}
	eval := evaluators[kind]
	if eval == nil {
		return nil, fsm.Errorf(fsm.Invalid, "unknown query kind %d: this node may be older than its caller", kind)
	}
	in, ok := m.Installed(h.ID)
	if ok && (in.Incarnation > h.Incarnation || in.Deleted && in.Incarnation == h.Incarnation) {
		return nil, fsm.Errorf(fsm.NotFound, "hunt %s has been deleted", h.ID)
	}
	var w wire.Writer
	err := eval(reader, h, r, &w)
	if malformed := r.Done(); malformed != nil {
		return nil, malformed
	}
	return w.B, err
}

func readTeamID(r *wire.Reader) fsm.TeamID { return fsm.TeamID(r.String(fsm.MaxID)) }

func teamQuery(h fsm.HuntRef, team fsm.TeamID, now fsm.Time) []byte {
	w := newQuery(queryTeam, h)
	w.Varint(int64(now))
	w.String(string(team))
	return w.B
}

func evalTeam(m game.Reader, h fsm.HuntRef, r *wire.Reader, w *wire.Writer) error {
	t, err := m.At(fsm.Time(r.Varint())).Team(h.ID, h.Incarnation, readTeamID(r))
	if err == nil {
		game.Write(w, t)
	}
	return err
}

func generationQuery(h fsm.HuntRef, team fsm.TeamID, generation uint32) []byte {
	w := newQuery(queryGeneration, h)
	w.String(string(team))
	w.Uvarint(uint64(generation))
	return w.B
}

func evalGeneration(m game.Reader, h fsm.HuntRef, r *wire.Reader, _ *wire.Writer) error {
	return m.CheckGeneration(h.ID, h.Incarnation, readTeamID(r), uint32(r.Int(1<<31)))
}

func teamsQuery(h fsm.HuntRef, search string, after fsm.TeamID, limit int) []byte {
	w := newQuery(queryTeams, h)
	w.String(search)
	w.String(string(after))
	w.Uvarint(uint64(limit))
	return w.B
}

func evalTeams(m game.Reader, h fsm.HuntRef, r *wire.Reader, w *wire.Writer) error {
	game.WriteList(w, m.SearchTeams(h.ID, h.Incarnation, r.String(MaxSearch), readTeamID(r), r.Int(MaxPage)))
	return nil
}

func submissionsQuery(h fsm.HuntRef, team fsm.TeamID, below uint32, limit int) []byte {
	w := newQuery(querySubmissions, h)
	w.String(string(team))
	w.Uvarint(uint64(below))
	w.Uvarint(uint64(limit))
	return w.B
}

func evalSubmissions(m game.Reader, h fsm.HuntRef, r *wire.Reader, w *wire.Writer) error {
	list, err := m.Submissions(h.ID, h.Incarnation, readTeamID(r), uint32(r.Int(1<<31)), r.Int(MaxPage))
	game.WriteList(w, list)
	return err
}

func boardQuery(h fsm.HuntRef, q BoardQuery, limit int) []byte {
	w := newQuery(queryBoard, h)
	w.String(q.Division)
	w.Uvarint(uint64(limit))
	w.Bool(q.Unlisted)
	w.Bool(q.After != nil)
	if q.After != nil {
		game.Write(w, q.After)
	}
	return w.B
}

func evalBoard(m game.Reader, h fsm.HuntRef, r *wire.Reader, w *wire.Writer) error {
	division := r.String(fsm.MaxID)
	limit := r.Int(MaxPage)
	unlisted := r.Bool()
	var after *view.Place
	if r.Bool() {
		after = new(game.Read[view.Place](r))
	}
	pages := []view.Page{m.Board(h.ID, h.Incarnation, division, after, limit)}
	if unlisted {
		pages = append(pages, m.Unlisted(h.ID, h.Incarnation, division, after, limit))
	}
	game.WriteList(w, pages)
	return nil
}

// scan is a partition's response to a scanQuery; see game.Reader.Scan.
type scan struct {
	view.Page
	next fsm.TeamID
}

func scanQuery(h fsm.HuntRef, q BoardQuery, after fsm.TeamID) []byte {
	w := newQuery(queryScan, h)
	w.Bool(q.Unlisted)
	w.String(string(after))
	return w.B
}

func evalScan(m game.Reader, h fsm.HuntRef, r *wire.Reader, w *wire.Writer) error {
	page, next := m.Scan(h.ID, h.Incarnation, r.Bool(), readTeamID(r), MaxPage)
	game.Write(w, &page)
	w.String(string(next))
	return nil
}

func readScan(r *wire.Reader) scan { return scan{game.Read[view.Page](r), readTeamID(r)} }

func betterQuery(h fsm.HuntRef, place view.Place) []byte {
	w := newQuery(queryBetter, h)
	game.Write(w, &place)
	return w.B
}

func evalBetter(m game.Reader, h fsm.HuntRef, r *wire.Reader, w *wire.Writer) error {
	w.Uvarint(uint64(m.Better(h.ID, h.Incarnation, game.Read[view.Place](r))))
	return nil
}

func statsQuery(h fsm.HuntRef) []byte { return newQuery(queryStats, h).B }

func evalStats(m game.Reader, h fsm.HuntRef, _ *wire.Reader, w *wire.Writer) error {
	stats := m.Stats(h.ID, h.Incarnation)
	game.Write(w, &stats)
	return nil
}

func timelineQuery(h fsm.HuntRef, team fsm.TeamID, after uint32, limit int) []byte {
	w := newQuery(queryTimeline, h)
	w.String(string(team))
	w.U32(after)
	w.Uvarint(uint64(limit))
	return w.B
}

func evalTimeline(m game.Reader, h fsm.HuntRef, r *wire.Reader, w *wire.Writer) error {
	entries, err := m.Timeline(h.ID, h.Incarnation, readTeamID(r), r.U32(), r.Int(MaxPage))
	game.WriteList(w, entries)
	return err
}
