package play

import (
	"cmp"
	"context"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/media/mediafile"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/message"
	"cairn/fsm/partition"
)

// Submit judges and records the team's guess, once per idempotency key. It needs permission.Play.
//
// A wrong answer is a result and not an error. A guess may be recorded although there is an error, and the result is
// then not nil: see Propose for a missed location, and prizes.Service.Settle.
func (s *Service) Submit(
	ctx context.Context, session *access.Session, key string, g input.Guess,
) (*view.Submission, error) {
	// Only the role is checked here. The command carries the generation of the team's token, and the partition
	// rejects it if that was revoked, which saves a read for each guess.
	if err := session.RequireTeam(permission.Play); err != nil {
		return nil, err
	}
	if err := g.Check(); err != nil {
		return nil, err
	}
	if err := session.ResolvePlayer(&g.Player); err != nil {
		return nil, err
	}
	album, err := isForAlbum(ctx, session, &g)
	if err != nil {
		return nil, err
	}

	// A guess that a phone has queued offline comes with a stamp, which proves when the phone was last connected.
	contact := s.verifyContact(session, g.Claim(), func() string {
		return describeGuess(key, cmp.Or(g.Clue, g.CountedFor), &g)
	})

	// Only guesses that staff make for a team are audited, so those of players need no detail and save its allocation.
	var detail string
	if session.IsStaff() {
		detail = audit.Labeled("clue", g.Clue)
	}
	cmd := g.Command(session.Envelope(key, "team.submit", detail))
	cmd.Contact = contact
	cmd.ClaimedAt = capClaim(cmd.ClaimedAt, contact)
	address := s.prizes.HashAddress(session, g.Address)
	cmd.Address = address
	cmd.Album = album
	cmd.Shared = g.Shared && g.Media != ""

	result, err := Propose(ctx, s.engine, s.huntCache, admission.Player, &cmd)
	if err != nil {
		return result, s.recordLate(ctx, session, &cmd, err)
	}

	// Teams of all partitions compete for a prize, so the team's own partition can only report it as pending.
	s.translateReply(ctx, session, result)
	err = s.prizes.Settle(ctx, session, address, result)
	return result, err
}

// isForAlbum reports whether a guess is a photo for the hunt's album. The setting alone cannot decide that: a phone
// without a signal may have queued the photo before the setting existed, and its player was then not told.
func isForAlbum(ctx context.Context, session *access.Session, g *input.Guess) (bool, error) {
	if !g.Album || g.Media == "" {
		return false, nil
	}

	err := session.Load(ctx)
	if err == nil && !session.Hunt().Document.Photos.Album {
		err = session.Refresh(ctx) // the phone may have learned of the setting before this node
	}
	return err == nil && session.Hunt().Document.Photos.Album, err
}

// translateReply puts a reply into the caller's language. The guess is recorded, so if the hunt cannot be loaded,
// the reply stays in the default one.
func (s *Service) translateReply(ctx context.Context, session *access.Session, result *view.Submission) {
	if result.Reply != "" && session.Language() != "" && session.Load(ctx) == nil {
		result.Reply = session.Hunt().Reply(result)
	}
}

// Propose matches a submission and commits it. It is recorded once per idempotency key, however often and through
// whichever node it is retried. It authorizes nothing.
//
// A guess that missed its location without being wrong is recorded too, so that it can be rejudged, but its result
// comes with the error PoorFix or NotThere.
func Propose(
	ctx context.Context, e engine.Engine, hunts *compiled.Cache, class admission.Class, cmd *game.Submit,
) (*view.Submission, error) {
	if cmd.Media != "" {
		if err := checkPicture(ctx, e, cmd); err != nil {
			return nil, err
		}
	}

	// Matching here spares the leader, through which all of a partition's guesses pass, and lets the guess be forwarded
	// in one batch with those of other teams. But compiling a hunt takes milliseconds, so until this node has done
	// that, it leaves the matching to the leader.
	var reply message.Message
	if h := hunts.CachedOrWarm(ctx, fsm.HuntRef{ID: cmd.Hunt, Incarnation: cmd.Incarnation}); h != nil {
		reply = hunts.Match(h, cmd)
	}

	result, _, err := call.Propose[view.Submission](ctx, e, class, cmd)
	if err != nil {
		return nil, withArguments(err, reply)
	}
	return result, withArguments(input.MissedPlace(result), reply)
}

// withArguments restores the arguments of a rejection that repeats the reply to a guess, such as "you are 80 m from
// this clue's place". The log has only the reply's text. If the leader has matched the guess instead of this node,
// the rejection stays English.
func withArguments(err error, reply message.Message) error {
	if reply.Spans == "" {
		return err
	}
	rejection, ok := err.(*fsm.Error)
	if !ok || rejection.Msg != reply.Text {
		return err
	}
	restored := *rejection
	restored.Spans = reply.Spans
	return &restored
}

// FormOf returns the form of a team's upload.
func FormOf(upload partition.Blob) view.Form {
	if mediafile.IsVideo(upload.Type) {
		return view.FormVideo
	}
	return view.FormPhoto
}

// checkPicture returns Invalid unless a submission names a picture that its team has uploaded, which is then
// durable. It sets cmd.Form.
func checkPicture(ctx context.Context, e engine.Engine, cmd *game.Submit) error {
	ref := fsm.HuntRef{ID: cmd.Hunt, Incarnation: cmd.Incarnation}
	if hash, ok := compiled.ParseMediaID(cmd.Media); ok && cmd.Team != "" {
		found, err := call.ReadBlob(ctx, e, ref, cmd.Team, hash)
		if err != nil {
			return err
		}
		if len(found) > 0 {
			cmd.Form = FormOf(found[0])
			return nil
		}

		// The picture may have been erased since an earlier attempt was recorded. A retry must still get its result.
		isRetry, _, err := call.ReadTeam(ctx, e, view.Scope{Hunt: ref}, cmd.Team, engine.Default,
			view.WasSubmitted{Team: cmd.Team, Generation: cmd.Generation, Key: cmd.Key})
		if isRetry || err != nil {
			return err
		}
	}
	return input.Invalid("media", "is not the id of a picture that this team has uploaded; upload the picture first")
}

// Submissions returns a page of the team's history; see ReadSubmissions. It needs permission.Team.
func (s *Service) Submissions(
	ctx context.Context, session *access.Session, below uint32, limit int, c engine.Consistency,
) ([]view.Submission, error) {
	if err := session.RequireTeam(permission.Team); err != nil {
		return nil, err
	}

	query := view.ListSubmissions{Team: session.Team(), Below: below, Limit: limit, AsTeam: !session.Organizes()}
	list, age, err := ReadSubmissions(ctx, s.engine, session.ScopeNow(), query, c)
	session.Observe(age)
	for i := range list {
		s.translateReply(ctx, session, &list[i])
	}
	return list, err
}

// ReadSubmissions returns the submissions that q asks for, newest first, with as many queries as that takes.
func ReadSubmissions(
	ctx context.Context, e engine.Engine, scope view.Scope, q view.ListSubmissions, c engine.Consistency,
) ([]view.Submission, engine.Staleness, error) {
	return call.Paginate(q.Limit, func(last *view.Submission, limit int) ([]view.Submission, engine.Staleness, error) {
		if last != nil {
			q.Below = last.Number
		}
		q.Limit = limit
		return call.ReadTeam(ctx, e, scope, q.Team, c, q)
	})
}
