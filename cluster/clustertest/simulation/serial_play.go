package simulation

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"strings"
	"time"

	"cairn/cluster/backup"
	"cairn/cluster/clustertest"
	"cairn/cluster/hunt"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/archive"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/teams"
	"cairn/cluster/restore"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

const onlineDocument = `{"id":"online","attempts":{"cooldown":"none"},"keys":{"start":3},"clock":{"start":"team"},"clues":[
	{"id":"dial","page":"%064d","answers":["x"]},
	{"id":"flag","points":1,"answers":[{"kind":"per_team","template":"flag{%%s}"}]},
	{"id":"motto","points":10,"answers":[{"kind":"open"}]},
	{"id":"cheer","points":10,"answers":[{"kind":"video"}]},
	{"id":"vault","points":100,"key_cost":2,"answers":["x"]}]}`

// video has the header, the track and a frame of a WebM file.
const video = "\x1a\x45\xdf\xa3\x80\x83\x81\x01\xa3\x85frame"

// player makes the moves of one team, and keeps its model.
type player struct {
	*serialClient
	as   access.Request
	want playerState
	page view.PageState
}

type playerState struct {
	score, keys         int64
	guesses, generation uint32
	started, hasPack    bool
}

func newPlayer(c *serialClient, huntID fsm.HuntID, id fsm.TeamID) *player {
	as := c.register(huntID, id)
	return &player{serialClient: c, as: as, want: playerState{generation: as.Who.Generation}}
}

func (p *player) organizer() access.Request { return asOrganizer(p.as.Hunt, p.as.Team) }

func (p *player) compare() {
	p.expect("the team", p.as, p.want, func(ctx context.Context, s *gameSession) (any, error) {
		t, _, err := s.game.Teams.Get(ctx, s.Session, Default)
		if err != nil {
			return nil, err
		}
		return playerState{
			score: t.Score, keys: cmp.Or(t.Keys, new(view.Keys)).Balance, guesses: t.Submitted,
			generation: t.Generation, started: t.StartsAt != 0, hasPack: t.PackVersion != 0,
		}, nil
	})
}

func (p *player) submit(g input.Guess, points int64) {
	p.guess(p.as, g)
	p.want.guesses++
	p.want.score += points
}

// playOnline has teams make the moves that need a connection. Between the teams, the hunt is
// deleted and restored, which must preserve its state and its idempotency keys.
func playOnline(c *serialClient) {
	c.create(fmt.Appendf(nil, onlineDocument, 0))
	for i := range 2 {
		p := newPlayer(c, "online", team(i))
		c.keyed("start", p.as, func(ctx context.Context, s *gameSession, key string) error {
			return onlyErr(s.game.Play.Start(ctx, s.Session, key, new(game.Start)))
		})
		p.want.keys = 3
		p.want.started = true
		c.shuffled(p.compare, p.savePage, p.savePage, p.sendFlags, p.sendText, p.sendVideo, p.buy, p.adjust,
			p.rotateToken)
		if i == 0 {
			p.as.Who.Hunt = c.deleteAndRestore("online")
		}
	}
}

// deleteAndRestore returns the hunt's new incarnation.
func (c *serialClient) deleteAndRestore(id fsm.HuntID) (ref fsm.HuntRef) {
	var whole, extract bytes.Buffer
	c.must("back up", asAdmin(""), func(ctx context.Context, s *gameSession) error {
		whole.Reset()
		if _, err := s.node.Backups().Create(ctx, backup.Request{}, &whole); err != nil {
			return fsm.Errorf(fsm.Unavailable, "%v", err) // a fault, or an earlier attempt that is still running
		}
		return nil
	})

	source := restore.Source{Archive: bytes.NewReader(whole.Bytes()), Game: game.NewHunt}
	b, _, err := restore.ReadHunt(c.cluster.t.Context(), source, id)
	if err == nil {
		err = archive.WriteExtract(&extract, b, false)
	}
	if err != nil {
		c.fatalf("extract %s: %v", id, err)
	}

	c.awaitAbandoned()
	c.remove("the hunt", asAdmin(id), func(ctx context.Context, s *gameSession) error {
		return s.game.Hunts.Delete(ctx, s.Session)
	})
	c.must("restore", asAdmin(""), func(ctx context.Context, s *gameSession) error {
		in := io.NewSectionReader(bytes.NewReader(extract.Bytes()), 0, int64(extract.Len()))
		return onlyErr(s.game.Archives.Restore(ctx, s.Session, in))
	})
	c.must("read the hunt", asAdmin(id), func(_ context.Context, s *gameSession) error {
		ref = s.Ref()
		return nil
	})
	return ref
}

func (p *player) savePage() {
	next := view.PageState{Version: p.page.Version, Data: fmt.Append(nil, p.rng.Uint32())}
	var saved *view.PageState
	p.keyed("save", p.as, func(ctx context.Context, s *gameSession, key string) (err error) {
		saved, err = s.game.Pages.SetState(ctx, s.Session, key, "dial", next)
		return err
	})
	p.page = view.PageState{Version: saved.Version, Data: next.Data}

	p.rejected("save an outdated state", p.as, fsm.Conflict, func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Pages.SetState(ctx, s.Session, "another phone", "dial", next))
	})
	p.expect("the page", p.as, &p.page, func(ctx context.Context, s *gameSession) (any, error) {
		_, state, err := s.game.Pages.Get(ctx, s.Session, "dial")
		return state, err
	})
}

// sendFlags sends the flag of another team, and then the team's own.
func (p *player) sendFlags() {
	var clue *document.Clue
	p.must("read the flag", p.organizer(), func(_ context.Context, s *gameSession) error {
		clue = s.Hunt().Document.Clue("flag")
		return nil
	})
	p.submit(input.Guess{Clue: "flag", Answer: clue.Personalize("{{answer}}", "other")}, 0)
	p.compare()
	p.submit(input.Guess{Clue: "flag", Answer: clue.Personalize("{{answer}}", p.as.Team)}, 1)
}

func (p *player) sendText() { p.sendToJudge(input.Guess{Clue: "motto", Answer: "Ever upward"}) }

func (p *player) sendVideo() {
	b := p.upload(p.as, []byte(video))
	p.sendToJudge(input.Guess{Clue: "cheer", Media: hex.EncodeToString(b.Hash[:])})
}

func (p *player) sendToJudge(g input.Guess) {
	p.submit(g, 0)
	d := game.Decide{Action: game.ActionReject}
	if p.rng.IntN(3) > 0 {
		d = game.Decide{Action: game.ActionAccept, Bonus: p.rng.Int64N(3)}
		p.want.score += 10 + d.Bonus
	}
	p.judge(p.as.Hunt, d)
}

func (p *player) buy() {
	for range 1 + p.rng.IntN(2) { // a second phone pays nothing
		p.keyed("buy", p.as, func(ctx context.Context, s *gameSession, key string) error {
			return s.game.Play.Move(ctx, s.Session, key, &game.BuyClue{Clue: "vault"}, new(view.Purchase))
		})
	}
	p.want.keys -= 2
	p.submit(input.Guess{Clue: "vault", Answer: "x"}, 100)
}

// adjust makes two adjustments, and undoes one of them.
func (p *player) adjust() {
	for range 2 {
		p.keyed("adjust", p.organizer(), func(ctx context.Context, s *gameSession, key string) error {
			bonus := game.Adjust{Kind: view.AdjustPoints, Value: 1000, Reason: "Fair play"}
			return onlyErr(s.game.Teams.Adjust(ctx, s.Session, key, bonus))
		})
	}
	id := 1 + p.rng.Uint32N(2)
	p.keyed("undo", p.organizer(), func(ctx context.Context, s *gameSession, key string) error {
		return onlyErr(s.game.Teams.Undo(ctx, s.Session, key, id, "Twice"))
	})
	p.want.score += 1000
}

func (p *player) rotateToken() {
	var rotated *teams.TeamWithToken
	p.keyed("rotate", p.organizer(), func(ctx context.Context, s *gameSession, key string) (err error) {
		rotated, err = s.game.Teams.RotateToken(ctx, s.Session, key)
		return err
	})
	p.rejected("use the old token", p.as, fsm.Unauthenticated, func(context.Context, *gameSession) error { return nil })
	p.as.Who.Generation = rotated.Generation
	p.want.generation = rotated.Generation
}

const photosDocument = `{"id":"photos","occasion":"photos","attempts":{"cooldown":"none"},"clues":[
	{"id":"cake","points":10,"answers":[{"kind":"photo"}]}]}`

// playPhotos has a guest take a judged photo back, and send another. Only the second photo may count, also after the
// earlier requests have been repeated.
func playPhotos(c *serialClient) {
	c.create([]byte(photosDocument))
	p := newPlayer(c, "photos", team(0))
	send := func() (id string) {
		b := p.upload(p.as, clustertest.Photo(c.rng, 1))
		id = hex.EncodeToString(b.Hash[:])
		p.sendToJudge(input.Guess{Clue: "cake", Media: id})
		p.compare()
		return id
	}

	first := send()
	c.keyed("withdraw", p.as, func(ctx context.Context, s *gameSession, key string) error {
		return s.game.Play.WithdrawPhoto(ctx, s.Session, key, "cake", first)
	})
	p.want.score = 0
	c.resend(3)
	p.compare()
	send()
}

const offlineDocument = `{"id":"offline","offline":"all","clock":{"offline_times":"claimed"},
	"attempts":{"cooldown":"none","cost":1},"clues":[
	{"id":"gate","points":1000,"answers":["x"]},
	{"id":"oak","points":1000,"answers":["x"],"hints":[{"id":"h","text":"Up.","cost":10}]},
	{"id":"well","answers":["x"],"skip":{"cost":100}}]}`

// playOffline has two phones of each team send overlapping queues. Each action must count once.
func playOffline(c *serialClient) {
	c.create([]byte(offlineDocument))
	for i := range 2 {
		p := newPlayer(c, "offline", team(i))
		contact := p.storePack()

		// An action changes the score only the first time, whichever phone sends it.
		done := map[string]bool{}
		charge := func(action string, points int64) {
			if !done[action] {
				p.want.score += points
			}
			done[action] = true
		}

		var steps []func()
		for _, phone := range []string{"a", "b"} {
			q := game.Offline{ClaimedAt: new(fsm.TimeOf(time.Now())), Contact: contact, Phone: phone}
			steps = append(steps, func() {
				p.submit(queuedGuess("gate", "x", q), 0)
				charge("solve", 1000)
			}, func() {
				wrong := repairWords[c.rng.IntN(2)]
				p.submit(queuedGuess("oak", wrong, q), 0)
				charge(wrong, -1)
			}, func() {
				c.keyed("hint", p.as, func(ctx context.Context, s *gameSession, key string) error {
					hint := &game.TakeHint{Clue: "oak", Hint: "h", Offline: q}
					return onlyErr(s.game.Play.TakeHint(ctx, s.Session, key, hint))
				})
				charge("hint", -10)
			}, func() {
				c.keyed("skip", p.as, func(ctx context.Context, s *gameSession, key string) error {
					skip := &game.SkipClue{Clue: "well", Offline: q}
					return s.game.Play.Move(ctx, s.Session, key, skip, new(view.SkipResult))
				})
				charge("skip", -100)
			})
		}
		c.shuffled(p.compare, steps...)
	}
	playLate(c)
}

// playLate ends a hunt while a phone is away. Its guess must be kept once for staff, and earn nothing.
func playLate(c *serialClient) {
	c.create([]byte(strings.Replace(offlineDocument, "offline", "late-play", 1)))
	p := newPlayer(c, "late-play", team(0))
	contact := p.storePack()
	c.keyed("report", p.as, func(ctx context.Context, s *gameSession, key string) error {
		return s.game.Play.Move(ctx, s.Session, key, &game.ReportPhone{Phone: "a"}, new(view.PhoneReport))
	})
	queued := game.Offline{ClaimedAt: new(fsm.TimeOf(time.Now())), Contact: contact, Phone: "a"}
	// The claim must precede the end on every node's clock.
	time.Sleep(10 * time.Second)
	withoutContact := game.Offline{ClaimedAt: queued.ClaimedAt} // so that it counts at its received time
	p.submit(queuedGuess("gate", "wrong", withoutContact), -1)

	staff := asOrganizer("late-play", p.as.Team)
	c.must("end", staff, func(ctx context.Context, s *gameSession) error {
		s.Confirm() // under faults, the phone's report may be old by now
		return onlyErr(s.game.Hunts.SetState(ctx, s.Session, "closed", ""))
	})
	c.rejected("send a late guess", p.as, fsm.HuntOver, func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Play.Submit(ctx, s.Session, "late", queuedGuess("gate", "x", queued)))
	})

	c.must("dismiss", staff, func(ctx context.Context, s *gameSession) error {
		late, err := s.game.Standings.LatePlay(ctx, s.Session)
		if err != nil {
			return err
		}
		if len(late.Teams) != 1 || len(late.Teams[0].Actions) != 1 {
			return fmt.Errorf("the late play is %+v, want one guess", late.Teams)
		}
		return s.game.Guesses.DismissLate(ctx, s.Session, []uint32{late.Teams[0].Actions[0].ID})
	})
	p.compare()

	// The first call moves the guess that arrived in time, however often it is interrupted.
	for _, repeated := range []bool{false, true} {
		c.must("accept claimed times", staff, func(ctx context.Context, s *gameSession) error {
			if err := s.Refresh(ctx); err != nil {
				return err
			}
			teams, err := s.game.Guesses.AcceptClaims(ctx, s.Session)
			if err == nil && repeated && teams != 0 {
				return fmt.Errorf("the claims of %d teams were left", teams)
			}
			return err
		})
	}
	p.compare()
}

// storePack confirms the team's pack, and returns the stamp of that contact.
func (p *player) storePack() (contact string) {
	p.must("store the pack", p.as, func(ctx context.Context, s *gameSession) error {
		checkpoint, err := s.game.Offline.Checkpoint(ctx, s.Session)
		if err != nil {
			return err
		}
		if contact, err = s.game.Play.Contact(s.Session); err != nil {
			return err
		}
		return s.game.Offline.Confirm(ctx, s.Session, checkpoint.Pack)
	})
	p.want.hasPack = true
	return contact
}

// In the hunt of the visitors, the prize's ledger takes most of the smallest budget. That leaves room for only a few
// visitors, so lowering the budget evicts the others.
const visitorsDocument = `{"id":"visitors","registration":"visitors","privacy":{"retain":%q},"finish_clue":"a",
	"clues":[{"id":"a","answers":["yes"]},{"id":"b","answers":["yes"]}],
	"prizes":[{"id":"mug","title":"Mug","clue":"b","count":3840}]}`

// playVisitors requires that each visitor counts once, after its eviction, an import and its expiry.
func playVisitors(c *serialClient) {
	c.must("create a small hunt", asAdmin(""), func(ctx context.Context, s *gameSession) error {
		hunts := hunt.New(s.node.engine(), hunt.Config{}).Editor // so that no split divides the budget
		_, _, err := hunts.Create(ctx, noAct, fmt.Appendf(nil, visitorsDocument, "24h"))
		return err
	})

	// Visit, and lower the budget before the last five visitors.
	as := asAdmin("visitors")
	visitors := 25 + c.rng.IntN(10)
	for i := range visitors {
		if i == visitors-5 {
			c.awaitAbandoned()
			c.must("lower the budget", as, func(ctx context.Context, s *gameSession) error {
				return onlyErr(s.game.Hunts.SetBudget(ctx, s.Session, catalog.MinBudget))
			})
		}
		c.must("visit", as, func(ctx context.Context, s *gameSession) error { return s.node.visit(ctx, s.Ref(), i) })
	}

	// The count of visits must include the evicted visitors, also in an imported copy.
	count := func(ctx context.Context, s *gameSession) (any, error) {
		v, _, err := s.game.Standings.Visits(ctx, s.Session, Strong)
		if err != nil {
			return nil, err
		}
		return []int{v.Visitors, v.Finished}, nil
	}
	c.expect("an eviction", as, true, func(ctx context.Context, s *gameSession) (any, error) {
		kept, _, err := s.node.Teams(ctx, s.Ref(), "", visitors, Default)
		return len(kept) < visitors, err
	})
	c.copyHunt("visitors", "visitors-copy")
	c.expect("the visits", asAdmin("visitors-copy"), []int{visitors, visitors}, count)

	// It must not change when the remaining visitors expire.
	c.awaitAbandoned()
	c.put("visitors", fmt.Appendf(nil, visitorsDocument, "5s"))
	c.expect("the visits", as, []int{visitors, visitors}, func(ctx context.Context, s *gameSession) (any, error) {
		if kept, _, err := s.node.Teams(ctx, s.Ref(), "", 1, Default); err != nil || len(kept) > 0 {
			return nil, cmp.Or[error](err, errNotYet)
		}
		return count(ctx, s)
	})
}

// queuedGuess returns a guess that a phone has made without a signal.
func queuedGuess(clue fsm.ClueID, answer string, q game.Offline) input.Guess {
	return input.Guess{Clue: clue, Answer: answer, ClaimedAt: q.ClaimedAt, Contact: q.Contact, Phone: q.Phone}
}
