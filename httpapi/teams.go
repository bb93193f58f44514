package httpapi

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"cairn/cluster/hunt"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game"
	"cairn/fsm/partition"
	"cairn/httpapi/rest"
)

// Who creates a team. The key that the partition remembers is a digest of this
// and of the request's key, so that a player who guesses an organizer's key gets
// a conflict, and not the team's token.
const (
	byPlayer    = "player"
	byOrganizer = "organizer"
	byImport    = "import"
)

const (
	keyDigest = 25 // characters, 125 bits
	idDigest  = 16 // characters, 80 bits
)

// newTeam validates a team and returns its command, to be completed by identify.
func newTeam(by string, in *rest.NewTeam) (cmd *game.CreateTeam, err error) {
	if err := cleanName("name", &in.Name); err != nil {
		return nil, err
	}
	if in.Division != "" {
		if err := cleanDivision(&in.Division); err != nil {
			return nil, err
		}
	}
	if in.ID != "" && !fsm.ValidID(string(in.ID)) {
		return nil, invalid("id", "must be 1 to 64 of a-z, 0-9, '.', '_' and '-', and begin with a letter or digit")
	}
	cmd = &game.CreateTeam{
		Envelope: partition.Envelope{Team: in.ID},
		Public:   by == byPlayer, Name: in.Name, Division: in.Division,
	}
	if in.Kind != "" {
		cmd.Kind, err = teamKind(in.Kind)
	}
	return cmd, err
}

// identify sets a command's hunt and key. A team without an id is given one
// derived from who creates it, the key and the name, so that a retry reaches the
// same partition and team. The hashes are keyed: ids are public, and must not
// allow guesses of the key to be tested offline.
func (a *api) identify(ctx context.Context, cmd *game.CreateTeam, h HuntRef, by, key string) (err error) {
	cmd.Hunt, cmd.Incarnation = h.ID, h.Incarnation
	if cmd.Key, err = a.digest(ctx, keyDigest, "key", by, key); err != nil || cmd.Team != "" {
		return err
	}
	id, err := a.digest(ctx, idDigest, "id", by, strconv.FormatUint(uint64(h.Incarnation), 10), key, cmd.Name)
	cmd.Team = fsm.TeamID("t-" + id)
	return err
}

// createTeam registers a team and makes its token.
func (a *api) createTeam(ctx context.Context, h HuntRef, cmd *game.CreateTeam) (*rest.TeamCreated, bool, error) {
	t, created, err := a.Cluster.CreateTeam(ctx, cmd)
	if err != nil {
		return nil, false, err
	}
	out, err := a.withToken(h, t)
	return out, created, err
}

func (a *api) withToken(h HuntRef, t *game.Team) (*rest.TeamCreated, error) {
	token, err := a.Cluster.TeamToken(h, t.ID, t.Generation)
	if err != nil {
		return nil, fmt.Errorf("make the token of team %s: %w", t.ID, err)
	}
	return &rest.TeamCreated{Team: restTeam(t), Token: token}, nil
}

func (a *api) getTeams(c *call) error {
	q := c.r.URL.Query()
	p, err := pageOf(q)
	if err != nil {
		return err
	}
	cons, err := consistencyOf(q)
	if err != nil {
		return err
	}
	l := listing{route: c.route.path, hunt: c.hunt}
	from, err := l.idPosition(p.token)
	if err != nil {
		return err
	}
	teams, age, err := a.Cluster.Teams(c.ctx, c.hunt, fsm.TeamID(from), p.size+1, cons)
	if err != nil {
		return err
	}
	out := rest.Teams{Teams: make([]rest.Team, 0, len(teams))}
	for i := range teams[:min(len(teams), p.size)] {
		out.Teams = append(out.Teams, restTeam(&teams[i]))
	}
	if len(teams) > p.size {
		out.NextPageToken = l.idToken(string(teams[p.size-1].ID))
	}
	c.setStaleness(cons, age)
	return c.write(http.StatusOK, &out)
}

// A partition has a hunt's new version some milliseconds after the catalog has: until then a
// clue that this version locks would be shown, with its new text.
const (
	installPause = 20 * time.Millisecond // the first, and each is twice the one before
	installTries = 6                     // then what the partition has must do
)

// playedTeam reads the path's team, by the rules of the hunt's version if they are there soon.
func (a *api) playedTeam(c *call, cons Consistency) (t *game.Team, age Staleness, err error) {
	t, age, err = a.Cluster.Team(c.ctx, c.hunt, c.team, cons)
	for n := 0; err == nil && n < installTries && cons != Stale && t.Version < c.info.Version; n++ {
		select {
		case <-time.After(installPause << n):
		case <-c.ctx.Done():
			return t, age, nil
		}
		if again, old, failed := a.Cluster.Team(c.ctx, c.hunt, c.team, cons); failed == nil {
			t, age = again, old
		}
	}
	return t, age, err
}

// readTeam fetches the path's team as the caller may see it: without clues
// before the hunt has begun for it, and with meta for organizers only.
func (a *api) readTeam(c *call) (*game.Team, *hunt.Document, error) {
	cons, err := consistencyOf(c.r.URL.Query())
	if err != nil {
		return nil, nil, err
	}
	if !fsm.ValidID(string(c.team)) {
		return nil, nil, fsm.Errorf(fsm.NotFound, "there is no team %q", c.team)
	}
	if err := a.loadHunt(c); err != nil {
		return nil, nil, err
	}
	doc, err := a.hunts.document(c.info)
	if err != nil {
		return nil, nil, err
	}
	t, age, err := a.playedTeam(c, cons)
	if err != nil {
		return nil, nil, err
	}
	if t.Version > c.info.Version && cons != Stale { // this node's catalog is behind what the team plays by
		if c.info, err = a.Cluster.FreshHunt(c.ctx, c.hunt.ID); err != nil {
			return nil, nil, err
		}
		if c.info.Incarnation != c.hunt.Incarnation {
			return nil, nil, fsm.Errorf(fsm.NotFound, "there is no team %q", c.team)
		}
		if doc, err = a.hunts.document(c.info); err != nil {
			return nil, nil, err
		}
	}
	shown := *t
	if !begun(doc, c.info, t, a.Cluster.Now()) || c.barred(t) {
		shown.Clues = nil
	}
	if !c.organizes() {
		shown.Meta = ""
	}
	c.setStaleness(cons, age)
	return &shown, doc, nil
}

// barred reports whether the request is a disqualified team's own.
func (c *call) barred(t *game.Team) bool {
	return t.Status == game.Disqualified && !c.organizes()
}

// begun reports whether clues may be shown to a team. Test teams play before the
// start, but not in a draft.
func begun(doc *hunt.Document, info *HuntInfo, t *game.Team, now fsm.Time) bool {
	if state, _ := hunt.ParseState(info.State); t.Kind == game.Test {
		return state != game.Draft
	}
	played := slices.ContainsFunc(t.Clues, func(c game.Clue) bool { return c.Attempts > 0 || c.SolvedAt != 0 })
	return started(&info.Hunt, doc.StartsAt, now, played)
}

// started reports whether play has begun. A hunt that was paused or closed before
// its start begins when it is opened, unless the team in question has played.
func started(h *controller.Hunt, starts, now fsm.Time, played bool) bool {
	state, _ := hunt.ParseState(h.State)
	return state != game.Draft && starts <= now && (state == game.Open || played || h.Transitioned > max(starts, h.Created))
}

func (a *api) getTeam(c *call) error {
	rank, err := boolParam(c.r.URL.Query(), "rank")
	if err != nil {
		return err
	}
	t, _, err := a.readTeam(c)
	if err != nil {
		return err
	}
	out := restTeam(t)
	out.Clues = make([]rest.TeamClue, len(t.Clues))
	for i := range t.Clues {
		out.Clues[i] = restTeamClue(&t.Clues[i])
	}
	if rank && t.Listed {
		cons, err := consistencyOf(c.r.URL.Query())
		if err != nil {
			return err
		}
		if out.Rank, err = a.rank(c, game.Place{Key: t.Rank, Team: t.ID}, cons); err != nil {
			return err
		}
	}
	return c.write(http.StatusOK, &out)
}

func (a *api) getClues(c *call) error {
	t, doc, err := a.readTeam(c)
	if err != nil {
		return err
	}
	if c.barred(t) {
		return fsm.Errorf(fsm.Forbidden, "team %s is disqualified; ask the organizers", t.ID)
	}
	state, _ := hunt.ParseState(c.info.State)
	// Closed to whoever judges this team, too: or an answer could still count.
	closed := state == game.Closed && t.Version >= c.info.Version
	out := rest.Clues{Clues: make([]rest.Clue, 0, len(t.Clues))}
	unlocked := map[string]bool{} // rounds
	for i := range t.Clues {
		// A clue that the document lacks is of a version this node has not
		// seen yet, or was taken out.
		if d := doc.Clue(t.Clues[i].ID); d != nil {
			out.Clues = append(out.Clues, restClue(d, &t.Clues[i], closed))
			unlocked[d.Round] = true
		}
	}
	out.Rounds = restRounds(slices.DeleteFunc(slices.Clone(doc.Rounds), func(r hunt.Round) bool { return !unlocked[r.ID] }))
	return c.write(http.StatusOK, &out)
}

func (a *api) patchTeam(c *call) error {
	var in rest.TeamPatch
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	cmd, err := teamPatch(&in)
	if err != nil {
		return err
	}
	cmd.Hunt, cmd.Incarnation, cmd.Team = c.hunt.ID, c.hunt.Incarnation, c.team
	if !fsm.ValidID(string(c.team)) {
		return fsm.Errorf(fsm.NotFound, "there is no team %q", c.team)
	}
	t, err := a.Cluster.PatchTeam(c.ctx, cmd)
	if err != nil {
		return err
	}
	if in.Reason != "" {
		c.log().Info("a team was changed", "hunt", c.hunt.ID, "team", c.team, "reason", in.Reason)
	}
	return c.write(http.StatusOK, restTeam(t))
}

func teamPatch(in *rest.TeamPatch) (cmd *game.PatchTeam, err error) {
	cmd = &game.PatchTeam{Name: in.Name, Division: in.Division, Reason: in.Reason}
	if in.Name != nil {
		if err := cleanName("name", in.Name); err != nil {
			return nil, err
		}
	}
	if in.Division != nil && *in.Division != "" { // empty: of no division
		if err := cleanDivision(in.Division); err != nil {
			return nil, err
		}
	}
	if in.Reason != "" {
		if err := checkText("reason", in.Reason); err != nil {
			return nil, err
		}
	}
	if in.Kind != nil {
		k, err := teamKind(*in.Kind)
		if err != nil {
			return nil, err
		}
		cmd.Kind = &k
	}
	if in.Status != nil {
		s, err := teamStatus(*in.Status)
		if err != nil {
			return nil, err
		}
		cmd.Status = &s
	}
	if in.Meta != nil {
		meta, err := compactObject(*in.Meta)
		if err != nil {
			return nil, err
		}
		cmd.Meta = &meta
	}
	return cmd, nil
}

// compactObject is a team's meta as it is stored.
func compactObject(raw json.RawMessage) (string, error) {
	var b bytes.Buffer
	if err := json.Compact(&b, raw); err != nil || b.Len() == 0 || b.Bytes()[0] != '{' {
		return "", invalid("meta", "must be a JSON object")
	}
	if b.Len() > game.MaxMeta {
		return "", invalid("meta", fmt.Sprintf("has %d bytes; at most %d are allowed", b.Len(), game.MaxMeta))
	}
	return b.String(), nil
}

func (a *api) postTeamToken(c *call) error {
	key, err := c.idempotencyKey()
	if err != nil {
		return err
	}
	if !fsm.ValidID(string(c.team)) {
		return fsm.Errorf(fsm.NotFound, "there is no team %q", c.team)
	}
	t, err := a.Cluster.RotateToken(c.ctx, &game.RotateToken{Envelope: partition.Envelope{Hunt: c.hunt.ID, Incarnation: c.hunt.Incarnation, Team: c.team, Key: key}})
	if err != nil {
		return err
	}
	out, err := a.withToken(c.hunt, t)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, out)
}
