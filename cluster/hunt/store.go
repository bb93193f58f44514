package hunt

import (
	"context"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/query"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Store is a typed client of the engine: it encodes commands and queries, and merges
// the partitions' responses. It neither authorizes nor hides anything, so adapters
// use a Session instead.
type Store struct {
	*Catalog
	valuation *view.Valuation // of its reads of scores; see Session.valued
}

// Submission is an answer to be judged.
type Submission struct {
	Hunt       fsm.HuntRef
	Team       fsm.TeamID
	Generation uint32 // of the team's token; 0 for an organizer
	Clue       fsm.ClueID
	Answer     string
	Key        string // idempotency key
	Player     string
	At         fsm.Time // set by imports; 0 means now
	Import     bool     // exempt from cooldowns
	Class      admission.Class

	Position  view.Position
	Media     string
	ClaimedAt fsm.Time
	NoFinish  bool

	Act *audit.Act // nil for a player
}

// Submit judges and records an answer. It is recorded once per key, however
// often and through whichever node it is retried.
func (s *Store) Submit(ctx context.Context, in Submission) (*view.Submission, error) {
	if in.Media != "" {
		if err := s.checkPicture(ctx, &in); err != nil {
			return nil, err
		}
	}
	cmd := in.command()
	s.cached(in.Hunt).match(&cmd)
	result, _, err := propose[view.Submission](ctx, s.engine, in.Class, &cmd)
	return result, err
}

func (in *Submission) command() game.Submit {
	return game.Submit{
		Envelope: partition.Envelope{
			Hunt: in.Hunt.ID, Incarnation: in.Hunt.Incarnation, Team: in.Team, Generation: in.Generation,
			Key: in.Key, Act: in.Act,
		},
		Clue: in.Clue, Answer: in.Answer, Player: in.Player, At: in.At, Import: in.Import,
		Position: in.Position, Media: in.Media, ClaimedAt: in.ClaimedAt, NoFinish: in.NoFinish,
	}
}

// CreateTeam creates a team. A retry with the same key returns that team, with created false.
func (s *Store) CreateTeam(
	ctx context.Context, class admission.Class, cmd *game.CreateTeam,
) (team *view.Team, created bool, err error) {
	team, replayed, err := s.proposeTeam(ctx, class, cmd)
	return team, err == nil && !replayed, err
}

// PatchTeam changes a team.
func (s *Store) PatchTeam(ctx context.Context, cmd *game.PatchTeam) (*view.Team, error) {
	team, _, err := s.proposeTeam(ctx, admission.Operator, cmd)
	return team, err
}

// RotateToken revokes a team's tokens by advancing its generation. The command
// needs a key, so that a retry after a lost response does not rotate again.
func (s *Store) RotateToken(ctx context.Context, cmd *game.RotateToken) (*view.Team, error) {
	team, _, err := s.proposeTeam(ctx, admission.Operator, cmd)
	return team, err
}

// proposeTeam commits a command whose result is its team.
func (s *Store) proposeTeam(
	ctx context.Context, class admission.Class, cmd game.Command,
) (team *view.Team, replayed bool, err error) {
	team, replayed, err = propose[view.Team](ctx, s.engine, class, cmd)
	s.decryptJoinCode(team)
	return team, replayed, err
}

// propose commits a command and decodes its result.
func propose[T any](
	ctx context.Context, e engine.Engine, class admission.Class, cmd game.Command,
) (result *T, replayed bool, err error) {
	res, err := e.Propose(ctx, encode(class, cmd))
	if err == nil {
		result, err = decodeResult[T](&res)
	}
	return result, err == nil && res.Replayed, err
}

// encode returns a command as the engine takes it. It describes the command's act if the caller has not.
func encode(class admission.Class, cmd game.Command) *partition.Command {
	encoded := game.Encode(cmd)
	encoded.Class = uint8(class)
	if act := encoded.Act; act != nil && act.Action == "" {
		encoded.Act = new(describe(*act, cmd))
	}
	return encoded
}

// decodeResult returns the value or the error of a command's result.
func decodeResult[T any](res *partition.Result) (*T, error) {
	if res.Err != nil {
		return nil, res.Err
	}
	result, err := game.DecodeResult[T](res.Body)
	if err != nil {
		return nil, fsm.Errorf(fsm.OutcomeUnknown, "cannot decode the leader's response: %v", err)
	}
	return result, nil
}

// Team returns a team with its clues.
func (s *Store) Team(
	ctx context.Context, h fsm.HuntRef, team fsm.TeamID, c engine.Consistency,
) (*view.Team, engine.Staleness, error) {
	scope := s.scope(h)
	scope.Now = s.meta.Now()
	t, age, err := query.Team(ctx, s.engine, scope, team, c, view.GetTeam{Team: team})
	if err != nil {
		return nil, 0, err
	}
	s.decryptJoinCode(t)
	return t, age, err
}

// maxTokenStaleness is the age up to which a replica's state may validate a team
// token for a stale read. It equals the lease of stored tokens.
const maxTokenStaleness = 5 * time.Second

// CheckGeneration returns Unauthenticated if a team's token of the given
// generation has been revoked.
func (s *Store) CheckGeneration(
	ctx context.Context, h fsm.HuntRef, team fsm.TeamID, generation uint32, c engine.Consistency,
) error {
	check := view.CheckToken{Team: team, Generation: generation}
	if c == engine.Stale {
		_, age, err := query.Team(ctx, s.engine, view.Scope{Hunt: h}, team, c, check)
		if err == nil && time.Duration(age) < maxTokenStaleness || fsm.KindOf(err) == fsm.Overloaded {
			return err
		}
	}
	_, _, err := query.Team(ctx, s.engine, view.Scope{Hunt: h}, team, engine.Default, check)
	return err
}

// Submissions returns up to limit of a team's submissions, newest first, with
// numbers less than below. A below of 0 starts at the newest.
func (s *Store) Submissions(
	ctx context.Context, h fsm.HuntRef, team fsm.TeamID, below uint32, limit int, c engine.Consistency,
) ([]view.Submission, engine.Staleness, error) {
	return paginate(limit, func(last *view.Submission, limit int) ([]view.Submission, engine.Staleness, error) {
		if last != nil {
			below = last.Number
		}
		return query.Team(ctx, s.engine, view.Scope{Hunt: h}, team, c,
			view.ListSubmissions{Team: team, Below: below, Limit: limit})
	})
}

// paginate collects up to limit rows. next returns the rows after last, which is
// nil at first. The page size is halved whenever a response is too large.
func paginate[T any](
	limit int, next func(last *T, limit int) ([]T, engine.Staleness, error),
) (all []T, oldest engine.Staleness, err error) {
	var last *T
	for step := min(limit, view.MaxPage); len(all) < limit; {
		n := min(step, limit-len(all))
		rows, age, err := next(last, n)
		if fsm.KindOf(err) == fsm.TooLarge && n > 1 {
			step = n / 2
			continue
		}
		if err != nil {
			return nil, 0, err
		}
		all = append(all, rows...)
		oldest = max(oldest, age)
		if len(rows) < n {
			break
		}
		last = &rows[n-1]
	}
	return all, oldest, nil
}
