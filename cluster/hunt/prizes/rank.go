package prizes

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

const (
	// listedTied limits the teams of one tie in a response.
	listedTied = 100
	// announcedWinners is the number of a prize's first winners that the big screen announces.
	announcedWinners = 20
)

func ranksOf(p *document.Prize) show.Ranks {
	first, last := p.Ranks()
	return show.Ranks{First: first, Last: last, Division: p.Division, Category: p.Category}
}

func hasRankPrizes(d *document.Document) bool {
	return slices.ContainsFunc(d.Prizes, func(p document.Prize) bool { return p.ByRank() })
}

// obstacle is a reason why the ranks are not final, or must not be announced.
type obstacle struct {
	name    string // see show.Awarding
	message string
}

// or returns err, or else the rejection of a request because of the obstacle.
func (o *obstacle) or(err error) error {
	if err != nil {
		return err
	}
	return fsm.Errorf(fsm.Conflict, "prizes by rank cannot be awarded yet: %s", o.message)
}

// Waivers are the preconditions of awarding a prize by rank that an organizer has set aside.
type Waivers struct {
	Frozen bool // the winners may be announced during a freeze
	// LatePlay awards the prizes although staff have not decided all late play. Any team can send more late play at any
	// time, and could otherwise block the awarding.
	LatePlay bool
}

// findObstacle checks all preconditions of awarding a prize by rank. It returns the first one that fails, or nil.
func (s *Service) findObstacle(ctx context.Context, session *access.Session, waived Waivers) (*obstacle, error) {
	if !isOver(session.Hunt(), s.engine.Metadata().Now()) {
		return &obstacle{"not_over", "end the hunt, or wait for its end and its grace period"}, nil
	}

	// Late play comes first, because accepting it can add to the inbox.
	if !waived.LatePlay {
		late, err := s.standings.UndecidedLatePlay(ctx, session)
		if err != nil {
			return nil, err
		}
		if late > 0 {
			return &obstacle{"late_play", "accept or dismiss the play that arrived late first, " +
				"or leave it out with despite_late_play"}, nil
		}
	}

	photos := view.ListInbox{Kind: new(view.KindPhoto), Limit: 1}
	pages, _, err := call.ReadAll(ctx, s.engine, session.ScopeNow(), engine.Default, photos)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(pages, func(page view.InboxPage) bool { return page.Open > 0 }) {
		return &obstacle{"unjudged", "decide the photos, videos and open answers in the inbox first"}, nil
	}

	// The freeze is checked last, so that a client which offers to waive it knows that no other obstacle remains.
	if session.Frozen() && !waived.Frozen {
		return &obstacle{"frozen", "the leaderboard is frozen, and the winners would be shown to everyone; " +
			"reveal it first, or confirm that with while_frozen"}, nil
	}
	return nil, nil
}

// isOver reports whether no further guess can count.
func isOver(h *compiled.Hunt, now fsm.Time) bool {
	state, _ := document.ParseState(h.State)
	d := h.Document
	if state == rules.Closed || state == rules.Draft || d.EndsAt == 0 {
		return state == rules.Closed
	}
	return now >= d.EndsAt && (d.Grace() == 0 || now >= h.Pauses.Add(d.EndsAt, d.Grace()))
}

// ranking lists the teams that can win a prize by rank, best first. Their ranks count only these teams: for a prize of
// one division, the best team of that division has rank 1.
type ranking []show.Candidate

// rank returns the rank of a team, or 0.
func (r ranking) rank(team fsm.TeamID) int {
	if i := slices.IndexFunc(r, func(c show.Candidate) bool { return c.Team == team }); i >= 0 {
		return r[i].Rank
	}
	return 0
}

// rankings reads the results once for all prizes of a request, so that they are awarded by the same ranks.
type rankings struct {
	standings *standings.Service
	session   *access.Session
	results   []standings.Result
	read      bool
}

func (s *Service) newRankings(session *access.Session) *rankings {
	return &rankings{standings: s.standings, session: session}
}

// of returns the ranking for a prize. A team that has neither a solve nor a score is not in it, although the results
// give it a rank.
func (r *rankings) of(ctx context.Context, p *document.Prize) (list ranking, err error) {
	if !r.read {
		if r.results, err = r.standings.Results(ctx, r.session, ""); err != nil {
			return nil, err
		}
		r.read = true
	}

	var previous int // the overall rank of the last team in the list
	for _, row := range r.results {
		selected := (p.Division == "" || row.Division == p.Division) &&
			(p.Category == "" || row.Categories.Has(p.Category))
		hasPlayed := row.Solves != 0 || row.Score != 0
		if !selected || row.Rank == 0 || !hasPlayed {
			continue
		}

		rank := len(list) + 1
		if row.Rank == previous {
			rank = list[len(list)-1].Rank
		}
		list = append(list, show.Candidate{Team: row.Team, TeamName: row.Name, Rank: rank})
		previous = row.Rank
	}
	return list, nil
}

// rankPrize is what the plan for one prize by rank depends on.
type rankPrize struct {
	*document.Prize
	ranking ranking
	ledger  *view.Ledger       // with all of its winners
	results []standings.Result // of all teams, because a winner may have left the ranking
}

// readRankPrizes returns the hunt's prizes by rank.
func (s *Service) readRankPrizes(ctx context.Context, session *access.Session) (list []rankPrize, _ error) {
	rankings := s.newRankings(session)
	doc := session.Hunt().Document
	for i := range doc.Prizes {
		p := &doc.Prizes[i]
		if !p.ByRank() {
			continue
		}

		ranked, err := rankings.of(ctx, p)
		if err != nil {
			return nil, err
		}
		l, err := s.ledgerOf(session.Ref(), p.ID).readAll(ctx)
		if err != nil {
			return nil, err
		}
		list = append(list, rankPrize{p, ranked, l, rankings.results})
	}
	return list, nil
}

// readAll returns the ledger with all of its winners.
func (ledger ledgerClient) readAll(ctx context.Context) (*view.Ledger, error) {
	var winners []view.Winner
	for q := (view.GetLedger{Limit: view.MaxPage}); ; q.After = winners[len(winners)-1].Number {
		l, err := ledger.read(ctx, q)
		if err != nil {
			return nil, err
		}
		winners = append(winners, l.Winners...)
		if len(l.Winners) < q.Limit {
			l.Winners = winners
			return l, nil
		}
	}
}

// excludes reports whether no team should have both prizes, because they are for different ranks of one list, as gold
// and silver are.
func (p *rankPrize) excludes(other *rankPrize) bool {
	a, b := ranksOf(p.Prize), ranksOf(other.Prize)
	sameList := a.Division == b.Division && a.Category == b.Category
	disjoint := a.Last < b.First || b.Last < a.First
	return sameList && disjoint
}

// passedOver returns the teams that Award skips for p: the teams that have ever had p, and the teams that hold a prize
// which excludes p. For example, if two teams share rank 1 and staff have given gold to one of them, silver skips that
// team. The same happens if the ranks have changed since gold was awarded.
func (p *rankPrize) passedOver(all []rankPrize) map[fsm.TeamID]bool {
	teams := map[fsm.TeamID]bool{}
	for i := range all {
		other := &all[i]
		for _, w := range other.ledger.Winners {
			if other.ID == p.ID || !w.Revoked && p.excludes(other) {
				teams[w.Team] = true
			}
		}
	}
	return teams
}

// plan compares a prize's winners with the current ranks. It finds the teams that are due, and any tie that staff must
// decide.
//
// Teams that share a rank fill as many positions, so two teams with rank 1 compete for the prizes of ranks 1 and 2.
// Such teams are due only if the prize has a position for each of them. For example, both teams are due a prize for the
// ranks 1 to 3, but staff must choose which team gets a prize for rank 1.
func (p *rankPrize) plan(all []rankPrize) show.RankPrize {
	out := show.RankPrize{Prize: p.ID, Title: p.DisplayTitle(), Ranks: ranksOf(p.Prize)}
	out.Due = []show.Candidate{}

	out.Holders = p.holders()
	holds := map[fsm.TeamID]bool{}
	for _, h := range out.Holders {
		holds[h.Team] = true
		out.RanksChanged = out.RanksChanged || h.Rank != h.CurrentRank
	}

	left := int(p.ledger.Left(p.Rule()))
	passedOver := p.passedOver(all)
	var ties []tie
	for _, group := range p.groups() {
		// A team that already holds the prize fills one of its group's positions.
		for _, c := range group.teams {
			if holds[c.Team] {
				group.positions--
			}
		}
		group.teams = slices.DeleteFunc(group.teams, func(c show.Candidate) bool { return passedOver[c.Team] })

		switch n := len(group.teams); {
		case n == 0 || group.positions <= 0:
		case n <= min(group.positions, left):
			out.Due = append(out.Due, group.teams...)
			left -= n
		default:
			// Staff must choose. The units for this group are set aside, so that they do not go to a team of a worse
			// rank.
			group.positions = min(group.positions, left)
			left -= group.positions
			ties = append(ties, group)
		}
	}

	// Staff decide one tie at a time. A prize has two ties only if both its first and its last rank fall within a tie.
	if i := slices.IndexFunc(ties, func(t tie) bool { return t.positions > 0 }); i >= 0 {
		out.Tied = ties[i].teams[:min(len(ties[i].teams), listedTied)]
		out.Choices = ties[i].positions
	}
	return out
}

// holders returns the teams that have the prize, with their ranks then and now.
func (p *rankPrize) holders() []show.Holder {
	list := []show.Holder{}
	positions := map[fsm.TeamID]int{} // in list
	for _, w := range p.ledger.Winners {
		if !w.Revoked {
			positions[w.Team] = len(list)
			list = append(list, show.Holder{Team: w.Team, Rank: int(w.Rank)})
		}
	}

	for _, row := range p.results {
		if i, holds := positions[row.Team]; holds {
			list[i].TeamName = row.Name
		}
	}
	for _, c := range p.ranking {
		if i, holds := positions[c.Team]; holds {
			list[i].CurrentRank = c.Rank
		}
	}
	return list
}

// tie is a group of teams that share a rank, with the number of the group's positions that win the prize. The group may
// consist of a single team.
type tie struct {
	teams     []show.Candidate
	positions int
}

// groups returns the teams that fill the prize's positions, by rank.
func (p *rankPrize) groups() (list []tie) {
	first, last := p.Ranks()
	for start := 0; start < min(len(p.ranking), last); {
		end := start + 1
		for end < len(p.ranking) && p.ranking[end].Rank == p.ranking[start].Rank {
			end++
		}
		if positions := min(end, last) - max(start, first-1); positions > 0 {
			list = append(list, tie{slices.Clone(p.ranking[start:end]), positions})
		}
		start = end
	}
	return list
}

// planAll returns the plans of all prizes.
func planAll(session *access.Session, all []rankPrize) *show.Awarding {
	out := &show.Awarding{Prizes: []show.RankPrize{}}
	for i := range all {
		plan := all[i].plan(all)
		plan.Suspended = all[i].ledger.Resumed < session.Hunt().Recovered
		out.Prizes = append(out.Prizes, plan)
	}
	return out
}

// Preview returns what Award would do, and whether the ranks have changed since the last award. It needs
// permission.Organize.
func (s *Service) Preview(ctx context.Context, session *access.Session) (*show.Awarding, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	blocked, err := s.findObstacle(ctx, session, Waivers{})
	if err != nil {
		return nil, err
	}
	all, err := s.readRankPrizes(ctx, session)
	if err != nil {
		return nil, err
	}

	out := planAll(session, all)
	if blocked != nil {
		out.Obstacle = blocked.name
	}
	return out, nil
}

// Award gives each prize by rank to the teams that are due, and returns what remains to be decided. It takes no prize
// from a team. Each prize is one command, so after an error the request can be repeated for the remaining prizes. It
// needs permission.Organize.
func (s *Service) Award(ctx context.Context, session *access.Session, waived Waivers) (*show.Awarding, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	if !hasRankPrizes(session.Hunt().Document) {
		return planAll(session, nil), nil
	}
	if blocked, err := s.findObstacle(ctx, session, waived); err != nil || blocked != nil {
		return nil, blocked.or(err)
	}
	all, err := s.readRankPrizes(ctx, session)
	if err != nil {
		return nil, err
	}

	plans := planAll(session, all).Prizes
	if i := slices.IndexFunc(plans, func(p show.RankPrize) bool { return p.Suspended && len(p.Due) > 0 }); i >= 0 {
		return nil, fsm.Errorf(fsm.Conflict, "prize %s is suspended after a restore; resume it first", plans[i].Prize)
	}

	// All ledgers are written before any win is delivered. A partition without a quorum then delays only the wins of
	// its own teams.
	progress := false
	for i, plan := range plans {
		if len(plan.Due) > 0 {
			if err := s.awardDue(ctx, session, &all[i], plan.Due); err != nil {
				return nil, afterProgress(progress, err)
			}
			progress = true
		}
	}

	var failed error
	for _, p := range all {
		if p.ledger.Undelivered > 0 {
			failed = cmp.Or(s.deliverAll(ctx, s.ledgerOf(session.Ref(), p.ID)), failed)
		}
	}
	if failed != nil {
		return nil, incomplete(failed)
	}
	return planAll(session, all), nil
}

// awardDue adds teams to a prize's ledger, and updates p.ledger.
func (s *Service) awardDue(ctx context.Context, session *access.Session, p *rankPrize, due []show.Candidate) error {
	// The ledger identifies a team by its id and its generation. The results have only the ids, so the teams are read.
	ledger := s.ledgerOf(session.Ref(), p.ID)
	found, err := ledger.entrantsOf(ctx, show.List(due, func(c *show.Candidate) view.Winner {
		return view.Winner{Claimant: view.Claimant{Team: c.Team}}
	}))
	if err != nil {
		return err
	}
	entrants := map[fsm.TeamID]view.Entrant{}
	for _, e := range found {
		entrants[e.Team] = e
	}

	cmd := &game.AwardPrize{ChosenUnder: session.Version()}
	for _, c := range due {
		if !entrants[c.Team].Competes { // it was deleted or disqualified just now, so the ranks are outdated
			return game.ErrPrizeChanging
		}
		cmd.Teams = append(cmd.Teams, entrants[c.Team].Claimant)
		cmd.Ranks = append(cmd.Ranks, uint32(c.Rank))
	}

	cmd.Act = new(session.Act().Describe("prize.award", "", fmt.Sprintf("prize %s, %d teams", p.ID, len(due))))
	l, err := ledger.propose(ctx, cmd)
	if err != nil {
		return err
	}
	l.Winners = append(p.ledger.Winners, l.Winners...)
	p.ledger = l
	return nil
}

// nextInRank returns the best teams, from the prize's first rank on, that have never had the prize. That includes a
// team that holds a prize for other ranks: if the winner of gold is disqualified, staff may want to move silver up.
func (s *Service) nextInRank(ctx context.Context, session *access.Session, prize string) ([]show.Candidate, error) {
	p := rankPrize{Prize: session.Hunt().Document.Prize(prize)}
	var err error
	if p.ranking, err = s.newRankings(session).of(ctx, p.Prize); err != nil {
		return nil, err
	}
	if p.ledger, err = s.ledgerOf(session.Ref(), prize).readAll(ctx); err != nil {
		return nil, err
	}

	list := []show.Candidate{}
	first, _ := p.Ranks()
	if first > len(p.ranking) {
		return list, nil
	}
	winners := p.passedOver([]rankPrize{p})
	for _, c := range p.ranking {
		if c.Rank >= p.ranking[first-1].Rank && !winners[c.Team] && len(list) < listedCandidates {
			list = append(list, c)
		}
	}
	return list, nil
}

// announcedWin is a win of a prize by rank that everyone may see.
type announcedWin struct {
	Prize string     `cbor:"1,keyasint,omitempty"`
	Team  fsm.TeamID `cbor:"2,keyasint,omitempty"`
	Name  string     `cbor:"3,keyasint,omitempty"`
	Rank  uint32     `cbor:"4,keyasint,omitempty"`
	At    fsm.Time   `cbor:"5,keyasint,omitempty"`
}

// Announced returns the winners of the prizes by rank for the big screen, at most cache.MaxAge old. The list is empty
// until the hunt is over. In a hunt without a leaderboard, only displays and staff get the list. Announced needs
// permission.Read.
func (s *Service) Announced(ctx context.Context, session *access.Session) (list []show.Award, _ error) {
	if err := session.RequireReader(); err != nil {
		return nil, err
	}
	h := session.Hunt()
	mayRead := !h.Document.NoLeaderboard || session.Who().IsDisplay() || session.Judges()
	if !hasRankPrizes(h.Document) || !mayRead || !isOver(h, s.engine.Metadata().Now()) {
		return nil, nil
	}

	wins, err := s.announced.Get(ctx, h, struct{}{})
	if err != nil {
		return nil, err
	}
	for _, w := range *wins {
		if p := h.Document.Prize(w.Prize); p != nil && p.ByRank() {
			list = append(list, show.Award{
				Prize:    p.ID,
				Title:    p.DisplayTitle(),
				Ranks:    ranksOf(p),
				Team:     w.Team,
				TeamName: w.Name,
				Rank:     int(w.Rank),
				At:       w.At,
			})
		}
	}
	return list, nil
}

// readAnnounced runs on the aggregator. It leaves out a team that has been hidden, disqualified or deleted since.
func (s *Service) readAnnounced(ctx context.Context, h *compiled.Hunt, _ struct{}) (*[]announcedWin, error) {
	var wins []announcedWin
	for _, p := range h.Document.Prizes {
		if !p.ByRank() {
			continue
		}
		ledger := s.ledgerOf(h.Ref(), p.ID)
		l, err := ledger.read(ctx, view.GetLedger{Limit: ListedWinners})
		if err != nil {
			return nil, err
		}

		holders := slices.DeleteFunc(l.Winners, func(w view.Winner) bool { return w.Revoked })
		holders = holders[:min(len(holders), announcedWinners)]
		entrants, err := ledger.entrantsOf(ctx, holders)
		if err != nil {
			return nil, err
		}
		for _, w := range holders {
			if e := entrants[w.Claimant]; e.Competes {
				wins = append(wins, announcedWin{p.ID, w.Team, e.Name, w.Rank, w.At})
			}
		}
	}
	return &wins, nil
}
