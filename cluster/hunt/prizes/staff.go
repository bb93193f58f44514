package prizes

import (
	"context"
	"fmt"
	"slices"

	"github.com/cespare/xxhash/v2"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// ListedWinners is the number of winners in a Prize.
const ListedWinners = 100

// Prize is a prize as the caller may see it. An organizer gets the first ListedWinners winners.
type Prize struct {
	show.Prize      // without NextPageToken, which the API derives from More
	More       bool // there are further winners
}

// List returns the hunt's prizes. Callers other than organizers share a cached read. It needs permission.Read.
func (s *Service) List(ctx context.Context, session *access.Session) (list []Prize, _ error) {
	if err := session.RequireReader(); err != nil {
		return nil, err
	}

	// An organizer may just have added a prize through another node.
	if session.Organizes() {
		if err := session.Refresh(ctx); err != nil {
			return nil, err
		}
	}

	for _, p := range session.Hunt().Document.Prizes {
		// A prize without a count is not in play, as when a run has not been given its codes yet.
		if p.Rule().Count == 0 && !session.Organizes() {
			continue
		}

		// The prize is NotFound if an edit has just removed it.
		shown, err := s.get(ctx, session, p.ID)
		if call.IgnoreNotFound(err) != nil {
			return nil, err
		}
		if err == nil {
			list = append(list, *shown)
		}
	}
	return list, nil
}

// get returns one prize as the caller may see it.
func (s *Service) get(ctx context.Context, session *access.Session, prize string) (*Prize, error) {
	var ledger *view.Ledger
	var err error
	if session.Organizes() {
		ledger, err = s.ledgerOf(session.Ref(), prize).read(ctx, view.GetLedger{Limit: ListedWinners + 1})
	} else {
		ledger, err = s.statuses.Get(ctx, session.Hunt(), prize)
	}
	if err != nil {
		return nil, err
	}
	p, err := s.lookup(ctx, session, prize, ledger.Version)
	if err != nil {
		return nil, err
	}

	rule := p.Rule()
	out := &Prize{Prize: show.Prize{
		ID:        p.ID,
		Title:     p.DisplayTitle(),
		Count:     int(rule.Count),
		ByStaff:   p.Clue == "",
		HasCodes:  rule.Codes,
		Suspended: rule.Count > 0 && ledger.Resumed < session.Hunt().Recovered,
	}}

	// What is left would reveal solves during a freeze.
	if !session.Frozen() || session.Organizes() {
		out.Left = new(int(ledger.Left(rule)))
	}

	if session.Organizes() {
		out.Clue = p.Clue
		out.PerAddress = p.PerAddress
		out.Won = int(ledger.Won)
		out.Collected = int(ledger.Collected)
		out.Winners = s.describe(ctx, session, p, ledger.Winners[:min(len(ledger.Winners), ListedWinners)])
		out.More = len(ledger.Winners) > ListedWinners
	}
	return out, nil
}

// lookup returns a prize of the session's hunt. It first updates the session to at least the given version, because the
// ledger may be ahead of this node, and a later version may bring new codes or a freeze.
func (s *Service) lookup(
	ctx context.Context, session *access.Session, prize string, version uint64,
) (*document.Prize, error) {
	if session.Hunt() == nil || session.Version() < version {
		h, err := s.huntCache.LoadVersion(ctx, session.Ref(), version)
		if err != nil {
			return nil, err
		}
		session.SetHunt(h)
	}
	p := session.Hunt().Document.Prize(prize)
	if p == nil {
		return nil, fsm.Errorf(fsm.NotFound, "hunt %s has no giveaway %.64q", session.Ref().ID, prize)
	}
	return p, nil
}

// authorize checks the caller's permission, and returns the ledger of a prize that the hunt has.
func (s *Service) authorize(
	ctx context.Context, session *access.Session, need permission.Level, prize string,
) (ledgerClient, error) {
	if err := session.Require(need); err != nil {
		return ledgerClient{}, err
	}
	_, err := s.lookup(ctx, session, prize, 0)
	return s.ledgerOf(session.Ref(), prize), err
}

// describe returns ledger entries as staff see them: with the teams' names and any warnings, and for an organizer with
// the codes.
func (s *Service) describe(
	ctx context.Context, session *access.Session, p *document.Prize, list []view.Winner,
) []show.Winner {
	// The ledger has already decided, so a team that cannot be read gets a warning instead of an error.
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	entrants, err := s.ledgerOf(session.Ref(), p.ID).entrantsOf(ctx, list)

	out := make([]show.Winner, len(list))
	for i, w := range list {
		e, exists := entrants[w.Claimant]
		out[i] = show.Winner{
			Number:      int(w.Number),
			Team:        w.Team,
			TeamName:    e.Name,
			At:          w.At,
			CollectedAt: show.Time(w.CollectedAt),
			Revoked:     w.Revoked,
			Awarded:     w.Awarded,
		}
		if session.Organizes() {
			out[i].Code = p.Code(w.Number)
		}

		warn := func(applies bool, warning string) {
			if applies && !w.Revoked {
				out[i].Warnings = append(out[i].Warnings, warning)
			}
		}
		warn(e.Status == view.Disqualified, "disqualified")
		warn(!exists && err == nil, "deleted")
		warn(exists && !w.Awarded && p.Clue != "" && (!e.Solved || e.Unjudged), "solve_rejected")
		wonBeforeRecovery := e.WonUnder != 0 && e.WonUnder < session.Hunt().Recovered
		warn(w.At < session.RestoredAt() || wonBeforeRecovery, "restored")
		warn(!exists && err != nil, "unverified")
	}
	return out
}

// readWinners runs a query about winners. A single winner needs only its own partition.
func readWinners[R any](ctx context.Context, ledger ledgerClient, list []view.Winner, q view.Query[R]) ([]R, error) {
	scope := view.Scope{Hunt: ledger.hunt}
	switch len(list) {
	case 0:
		return nil, nil
	case 1:
		part, _, err := call.ReadTeam(ctx, ledger.engine, scope, list[0].Team, engine.Default, q)
		return []R{part}, err
	}
	parts, _, err := call.ReadAll(ctx, ledger.engine, scope, engine.Default, q)
	return parts, err
}

// entrantsOf returns the teams that have the ids of the winners.
func (ledger ledgerClient) entrantsOf(ctx context.Context, list []view.Winner) (map[view.Claimant]view.Entrant, error) {
	found := map[view.Claimant]view.Entrant{}
	for page := range slices.Chunk(list, view.MaxPage) {
		q := view.GetEntrants{Prize: ledger.prize}
		for _, w := range page {
			q.Teams = append(q.Teams, w.Team)
		}

		parts, err := readWinners(ctx, ledger, page, q)
		for _, e := range slices.Concat(parts...) {
			found[e.Claimant] = e
		}
		if err != nil {
			return found, err
		}
	}
	return found, nil
}

// Winners returns up to limit winners with numbers above after. It needs permission.Organize.
func (s *Service) Winners(
	ctx context.Context, session *access.Session, prize string, after uint32, limit int,
) ([]show.Winner, error) {
	ledger, err := s.authorize(ctx, session, permission.Organize, prize)
	if err != nil {
		return nil, err
	}
	l, err := ledger.read(ctx, view.GetLedger{After: after, Limit: min(limit, view.MaxPage)})
	if err != nil {
		return nil, err
	}
	p, err := s.lookup(ctx, session, prize, l.Version)
	if err != nil {
		return nil, err
	}
	return s.describe(ctx, session, p, l.Winners), nil
}

// Redeem marks the prize of a team's ticket as collected. It needs permission.Judge.
func (s *Service) Redeem(ctx context.Context, session *access.Session, key, text string) (*show.Collection, error) {
	ledger, cmd, err := s.authorizeTicket(session, text)
	if err != nil {
		return nil, err
	}
	return s.collect(ctx, session, ledger, key, cmd)
}

// Unredeem undoes the collection of the prize of a team's ticket. It needs permission.Judge.
func (s *Service) Unredeem(ctx context.Context, session *access.Session, key, text string) (*show.Winner, error) {
	ledger, cmd, err := s.authorizeTicket(session, text)
	if err != nil {
		return nil, err
	}
	return s.uncollect(ctx, session, ledger, key, cmd)
}

// authorizeTicket returns the ledger of a ticket's prize, and a command that names its winner.
func (s *Service) authorizeTicket(session *access.Session, text string) (ledgerClient, *game.MarkWinner, error) {
	if err := session.Require(permission.Judge); err != nil {
		return ledgerClient{}, nil, err
	}
	t, err := openTicket(s.engine, session.Ref(), text)
	return s.ledgerOf(session.Ref(), t.Prize), &game.MarkWinner{Winner: t.Team, Number: t.Number}, err
}

// Uncollect undoes the collection of the prize of the request's team. For number, see game.MarkWinner. It needs
// permission.Organize.
func (s *Service) Uncollect(
	ctx context.Context, session *access.Session, key, prize string, number uint32,
) (*show.Winner, error) {
	ledger, err := s.authorize(ctx, session, permission.Organize, prize)
	if err != nil {
		return nil, err
	}
	return s.uncollect(ctx, session, ledger, key, &game.MarkWinner{Winner: session.Team(), Number: number})
}

func (s *Service) uncollect(
	ctx context.Context, session *access.Session, ledger ledgerClient, key string, cmd *game.MarkWinner,
) (*show.Winner, error) {
	cmd.Undo = true
	cmd.Collector = requestID(session, key)
	l, p, err := s.mark(ctx, session, ledger, "prize.uncollect", cmd)
	if err != nil {
		return nil, err
	}
	_ = s.deliver(ctx, ledger, l) // if this fails, Maintain delivers the change
	return &s.describe(ctx, session, p, l.Winners)[0], nil
}

// requestID returns an id that is the same for a request and its retries.
func requestID(session *access.Session, key string) uint64 {
	return xxhash.Sum64String(session.Who().Token + "\x00" + key)
}

// Collect marks the prize of the request's team as collected. For number, see game.MarkWinner. It needs
// permission.Organize.
func (s *Service) Collect(
	ctx context.Context, session *access.Session, key, prize string, number uint32,
) (*show.Collection, error) {
	ledger, err := s.authorize(ctx, session, permission.Organize, prize)
	if err != nil {
		return nil, err
	}
	return s.collect(ctx, session, ledger, key, &game.MarkWinner{Winner: session.Team(), Number: number})
}

func (s *Service) collect(
	ctx context.Context, session *access.Session, ledger ledgerClient, key string, cmd *game.MarkWinner,
) (*show.Collection, error) {
	// The ledger keeps the id of the first request that collects a prize. A retry has the same id, and succeeds. A
	// second desk has another id, and learns that the prize was already handed out.
	cmd.Collector = requestID(session, key)
	l, p, err := s.mark(ctx, session, ledger, "prize.collect", cmd)
	if err != nil {
		return nil, err
	}

	// The ledger alone decides whether a prize is collected. If the team's copy fails here, Maintain delivers it.
	_ = s.deliver(ctx, ledger, l)
	return &show.Collection{
		Prize:            p.ID,
		Title:            p.DisplayTitle(),
		Winner:           s.describe(ctx, session, p, l.Winners)[0],
		AlreadyCollected: l.Winners[0].Collector != cmd.Collector,
	}, nil
}

// mark commits cmd at the ledger, with an entry in the audit log.
func (s *Service) mark(
	ctx context.Context, session *access.Session, ledger ledgerClient, action string, cmd *game.MarkWinner,
) (*view.Ledger, *document.Prize, error) {
	if !fsm.ValidID(string(cmd.Winner)) {
		return nil, nil, session.NoTeam()
	}
	cmd.Act = new(session.Act().Describe(action, "team/"+string(cmd.Winner), "prize "+ledger.prize))
	l, err := ledger.propose(ctx, cmd)
	if err != nil {
		return nil, nil, err
	}
	p, err := s.lookup(ctx, session, ledger.prize, l.Version)
	return l, p, incomplete(err)
}

// incomplete converts an error that occurs after the ledger has committed a change, so that the caller does not
// take the change for failed.
func incomplete(err error) error {
	if call.Unconfirmed(err) {
		return fsm.Errorf(fsm.OutcomeUnknown, "the change is committed, but not every partition confirmed it in time; "+
			"it completes in the background, and repeating the request waits for it")
	}
	return err
}

// Revoke takes a prize back from the request's team, and returns once another team can win it. For number, see
// game.MarkWinner. It needs permission.Organize.
func (s *Service) Revoke(
	ctx context.Context, session *access.Session, prize string, number uint32,
) (*show.Winner, error) {
	ledger, err := s.authorize(ctx, session, permission.Organize, prize)
	if err != nil {
		return nil, err
	}

	cmd := &game.MarkWinner{Winner: session.Team(), Number: number, Revoke: true}
	l, p, err := s.mark(ctx, session, ledger, "prize.revoke", cmd)
	if err != nil {
		return nil, err
	}

	// The unit is free only once the team's journal has the revocation, so that two teams never both show it as won.
	if err := s.deliver(ctx, ledger, l); err != nil {
		return nil, incomplete(err)
	}
	return &s.describe(ctx, session, p, l.Winners)[0], nil
}

// Resume ends a prize's suspension, and writes off up to skip of what is left. It needs permission.Organize.
func (s *Service) Resume(ctx context.Context, session *access.Session, prize string, skip int) (*Prize, error) {
	ledger, err := s.authorize(ctx, session, permission.Organize, prize)
	if err != nil {
		return nil, err
	}
	if skip < 0 || skip > rules.MaxPrizeCount {
		return nil, input.Invalid("skip", "must be from 0 to %d", rules.MaxPrizeCount)
	}

	// Maintain may not have finished the recovery yet. Before new claims are decided, the ledger must have the wins in
	// the teams' journals, and the teams must have the wins in the ledger.
	h := session.Hunt()
	l, err := ledger.read(ctx, view.GetLedger{})
	if err == nil && l.Reconciled < h.Recovered {
		err = s.reconcile(ctx, h, ledger)
	} else if err == nil && l.Resumed < h.Recovered {
		err = s.deliverAll(ctx, ledger)
	}
	if err != nil {
		return nil, err
	}

	cmd := &game.ResumePrize{Recovered: h.Recovered, Skip: uint32(skip)}
	cmd.Act = new(session.Act().Describe("prize.resume", "", fmt.Sprintf("prize %s, skip %d", prize, skip)))
	if _, err := ledger.propose(ctx, cmd); err != nil {
		return nil, err
	}

	// The teams that solved the clue during the suspension should precede new solves. Maintain repeats a sweep that
	// fails.
	_, _ = s.callSweep(ctx, h, prize)
	shown, err := s.get(ctx, session, prize)
	return shown, incomplete(err)
}
