package game

import (
	"strings"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Reader reads one hunt in a partition. It has a method for each query, which is named like the
// query's type and documented there. It modifies nothing, so readers may run concurrently under a
// lock that excludes Apply and Freeze, and is valid while that lock is held. Results share no mutable
// memory with the partition.
type Reader struct {
	m     *partition.Machine
	scope view.Scope
	hunt  *hunt // nil if the incarnation is not installed
}

// NewReader returns a Reader of m, which must have been created with NewHunt.
func NewReader(m *partition.Machine, ref fsm.HuntRef) Reader {
	h, _ := m.Hunt(ref.ID, ref.Incarnation).(*hunt)
	return Reader{m: m, scope: view.Scope{Hunt: ref}, hunt: h}
}

func (r Reader) logTime() fsm.Time { return r.m.HuntTime(r.scope.Hunt.ID) }

func (r Reader) now() fsm.Time { return max(r.scope.Now, r.logTime()) }

// lookup returns a team if the partition has it and the token is valid.
func (r Reader) lookup(id fsm.TeamID, generation uint32) (*hunt, *team, error) {
	if err := r.m.CheckOwner(r.scope.Hunt.ID, id); err != nil {
		return nil, nil, err
	}
	if r.hunt == nil {
		return nil, nil, fsm.Errorf(fsm.NotFound, "there is no hunt %s", r.scope.Hunt.ID)
	}
	t, _ := r.hunt.teams.Get(id)
	if err := r.hunt.checkToken(t, id, generation); err != nil {
		return nil, nil, err
	}
	return r.hunt, t, nil
}

func (r Reader) GetTeam(q view.GetTeam) (*view.Team, error) {
	h, t, err := r.lookup(q.Team, 0)
	if err != nil {
		return nil, err
	}
	shown := h.viewAt(t, r.now())
	r.valuer().revise(shown, t)
	(&unlocks{h: &h.ruleset, t: t}).listClues(shown, r.logTime(), r.now())
	return shown, nil
}

func (r Reader) ListTeams(q view.ListTeams) ([]view.Team, error) {
	text := strings.ToLower(q.Search)
	matches := func(field string) bool { return text == "" || strings.Contains(strings.ToLower(field), text) }
	h := r.hunt
	if h == nil || q.Limit <= 0 {
		return nil, nil
	}
	var out []view.Team
	v := r.valuer()
	h.teams.Ascend(q.After, func(id fsm.TeamID, t *team) bool {
		if id != q.After && (matches(string(id)) || matches(t.name) || matches(t.division)) {
			out = append(out, *h.view(t))
			v.revise(&out[len(out)-1], t)
		}
		return len(out) < q.Limit
	})
	return out, nil
}

// maxPageText bounds the bytes of players' text in a page of submissions. JSON
// escaping can expand it sixfold, and a slow client keeps the response in memory.
const maxPageText = 64 << 10

func (r Reader) ListSubmissions(q view.ListSubmissions) ([]view.Submission, error) {
	h, t, err := r.lookup(q.Team, 0)
	if err != nil {
		return nil, err
	}
	var out []view.Submission
	number := uint32(t.submissions())
	size := 0
	for i := t.journal.Len() - 1; i >= 0 && len(out) < q.Limit && size <= maxPageText; i-- {
		if t.mark(i)&markSubmission == 0 {
			continue
		}
		if q.Below == 0 || number < q.Below {
			stored := t.journal.At(i)
			s := h.submission(string(stored.Key), mustDecode(stored))
			out = append(out, s)
			size = size + len(s.Answer) + len(s.Player) + len(s.Reply)
		}
		number--
	}
	return out, nil
}

func (r Reader) GetBoard(q view.GetBoard) ([]view.Page, error) {
	pages := []view.Page{r.page(false, q.Division, q.After, q.Limit)}
	if q.Unlisted {
		pages = append(pages, r.page(true, q.Division, q.After, q.Limit))
	}
	return pages, nil
}

func (r Reader) page(unlisted bool, division string, after *view.Place, limit int) view.Page {
	h := r.hunt
	switch {
	case h == nil:
		return view.Page{}
	case r.scope.Valuation != nil:
		return r.valuer().page(unlisted, division, after, limit)
	case unlisted:
		return h.page(&h.unlisted, division, after, limit)
	}
	return h.page(&h.boards, division, after, limit)
}

func (r Reader) CountBetter(q view.CountBetter) (int, error) {
	h := r.hunt
	if h == nil {
		return 0, nil
	}
	if v := r.valuer(); v != nil {
		return v.better(q.Place), nil
	}
	n := better(h.boards.all, q.Place.Key)
	if t, ok := h.teams.Get(q.Place.Team); ok {
		if s := h.standing(t); s.listed && s.place.Key.Less(q.Place.Key) {
			n--
		}
	}
	return n, nil
}

func (r Reader) GetStats(view.GetStats) (view.Stats, error) {
	if h := r.hunt; h != nil {
		return h.stats(), nil
	}
	return view.Stats{}, nil
}

// Fits returns TooLarge if installing rules as the hunt's next version would
// exceed MaxClueIDs.
func (r Reader) Fits(compiled *rules.Hunt) error {
	if h := r.hunt; h != nil {
		if _, err := h.newClues(compiled); err != nil {
			return err
		}
	}
	return nil
}

func (r Reader) CheckToken(q view.CheckToken) (struct{}, error) {
	_, _, err := r.lookup(q.Team, q.Generation)
	return struct{}{}, err
}

func (r Reader) GetUsage(view.GetUsage) (partition.Usage, error) { return r.m.Usage(r.scope.Hunt), nil }

func (r Reader) GetLogTime(view.GetLogTime) (fsm.Time, error) {
	if r.hunt == nil {
		return 0, nil
	}
	return r.logTime(), nil
}

func (r Reader) ListAudit(q view.ListAudit) (audit.Page, error) { return r.m.Audit(&q.Query), nil }
