package httpapi

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/live"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

var stateRoutes = []route{
	bindWriter(rest.OpenSocket, openSocket),
	bindWriter(rest.AwaitChanges, awaitChanges),
}

// pollTimeout is how long a request waits for changes. Proxies end one that is silent for 30 s or more.
const pollTimeout = 20 * time.Second

// stateStream is an admitted live.StateStream. It does not retain its request.
type stateStream struct {
	*live.StateStream
	checkToken func(context.Context) error
	reserve    func(bytes int) error // for what the stream holds between two polls
	release    func()
}

// openState returns a stream that the caller must close.
func openState(c *call, version string) (*stateStream, error) {
	release, err := c.api.events.admit(c)
	if err != nil {
		return nil, err
	}
	stream, err := c.game.Live.OpenState(c.Ctx, c.session, version)
	if err != nil {
		release()
		return nil, err
	}
	c.releaseHunt()
	return &stateStream{
		StateStream: stream,
		checkToken:  c.tokenCheck(),
		reserve:     c.StreamReservation(),
		release:     release,
	}, nil
}

func (s *stateStream) close() {
	s.Close()
	s.release()
}

func (s *stateStream) poll(ctx context.Context, sink live.StateSink) error {
	if err := s.checkToken(ctx); err != nil {
		return err
	}
	if err := s.Poll(ctx, sink); err != nil {
		return err
	}
	return s.reserve(s.Size())
}

func (s *stateStream) advance(ctx context.Context, sink live.StateSink) error {
	if err := s.Advance(ctx, sink); err != nil {
		return err
	}
	return s.reserve(s.Size())
}

// awaitChanges serves a long poll, which replaces the socket where a proxy does not pass one.
func awaitChanges(c *call, p rest.StateParams, _ rest.None) error {
	changes, err := nextChanges(c, p.Version)
	if err != nil {
		return err
	}

	c.unload()
	return c.writeState(http.StatusOK, changes)
}

// writeState writes a response that has a team's state, compressed if the client accepts that.
func (c *call) writeState(status int, body any) error {
	c.vary("Accept-Encoding")
	if acceptsGzip(c.R.Header.Get("Accept-Encoding")) {
		return c.WriteCompressed(status, body)
	}
	return c.Write(status, body)
}

// wholeStateTimeout bounds the time by which wholeState delays a response.
const wholeStateTimeout = 3 * time.Second

// wholeState returns what a new socket of a player would send first. It makes one attempt, and returns nil if that
// fails or the state has several parts. The request has succeeded by then, and the player's socket will retry the read
// or report its error.
func (c *call) wholeState(player *access.Session) (state *rest.Changes) {
	ctx, cancel := context.WithTimeout(c.Ctx, wholeStateTimeout)
	defer cancel()

	// The request is a stranger's, but the team's other phones may wait for this read. So it is the team's work.
	defer admission.Pause(ctx).Resume()
	team := admission.Party{Holder: player.Holder(), Kind: admission.Team}
	_ = c.game.Turns.Do(ctx, team, nil, func(ctx context.Context) error {
		stream, err := c.game.Live.OpenState(ctx, player, "")
		if err != nil {
			return err
		}
		defer stream.Close()

		var first firstChanges
		if err = stream.Poll(ctx, &first); err == nil && first.Changes != nil && !first.More {
			state = c.api.restWholeChanges(first.Changes)
		}
		return err
	})
	c.hasState = state != nil
	return state
}

// nextChanges waits up to pollTimeout for the state to differ from a version.
func nextChanges(c *call, version string) (*rest.Changes, error) {
	stream, err := openState(c, version)
	if err != nil {
		return nil, err
	}
	defer stream.close()
	ctx, cancel := c.Hold(pollTimeout)
	defer cancel()

	sink := firstChanges{since: version}
	for err == nil && (sink.Changes == nil || sink.Version == version) {
		_ = admission.Reserve(ctx, 0) // the last poll has found nothing to send; releasing cannot fail
		if admission.Await(ctx, stream.Ready()) {
			err = stream.poll(ctx, &sink)
		} else {
			err = ctx.Err()
		}
	}

	// A timeout is no error once there has been a poll: its changes are empty, and confirm the client's version.
	unchanged := sink.Changes != nil && ctx.Err() != nil
	if err != nil && !unchanged {
		return nil, err
	}
	return c.api.restWholeChanges(sink.Changes), nil
}

// firstChanges is the live.StateSink of a stream that watches no leaderboard. It keeps the first changes that lead to
// another version than since. The client gets any later ones with its next request.
type firstChanges struct {
	*live.Changes
	since string
}

func (f *firstChanges) State(_ context.Context, c *live.Changes) error {
	if f.Changes == nil || f.Version == f.since {
		f.Changes = c
	}
	return nil
}

func (*firstChanges) Board(*live.BoardChanges) error { return nil }
func (*firstChanges) Outdated(fsm.Time) error        { return nil }

// restWholeChanges converts c for a single response.
func (a *api) restWholeChanges(c *live.Changes) *rest.Changes {
	var notices []rest.Notice
	for n := range c.Notices {
		notices = append(notices, restNotice(n))
	}
	return a.restChanges(c, c.Clues, notices)
}

// restChanges converts c, with only the given ones of its clues and notices.
func (a *api) restChanges(c *live.Changes, clues []rest.Clue, notices []rest.Notice) *rest.Changes {
	out := &rest.Changes{
		Version:  c.Version,
		More:     c.More,
		Team:     c.Team,
		Sections: c.Sections,
		Clues:    clues,
		Values:   c.Values,
		ClueIDs:  c.ClueIDs,
		Notices:  notices,
		Timeline: show.List(c.Timeline, show.EventOf),
	}

	if c.Hunt != nil {
		out.Hunt = new(a.restHunt(c.Hunt))
	}
	if c.Story != nil {
		out.Intro = &c.Story.Intro
		out.Ending = &c.Story.Ending
	}
	if c.NoticeIDs != nil {
		out.NoticeIDs = show.List(c.NoticeIDs, func(id *int) string { return strconv.Itoa(*id) })
	}
	return out
}

func restBoardChanges(c *live.BoardChanges) *rest.LeaderboardChanges {
	out := &rest.LeaderboardChanges{
		Watch:        c.Watch,
		Frozen:       c.Page.Board.Frozen,
		Divisions:    c.Page.Board.Divisions,
		Truncated:    c.Page.More,
		Rank:         c.Ranks.Overall,
		DivisionRank: c.Ranks.Division,
		Rows:         show.List(c.Changed, func(r *standings.RankedRow) rest.Row { return restRow(r.Row, r.Rank) }),
	}
	if c.Reordered {
		out.Teams = show.List(c.Page.Rows, func(r *standings.RankedRow) fsm.TeamID { return r.Team })
		out.Ranks = show.List(c.Page.Rows, func(r *standings.RankedRow) int { return r.Rank })
	}
	return out
}
