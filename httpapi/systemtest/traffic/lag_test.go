//go:build full

package traffic

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/engine"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// The hunts of lagCases, before and after an edit.
const (
	documentBeforeEdit = `{"id": "$hunt", "offline": "sealed", "attempts": {"cooldown": "none"},
		"divisions": [{"id": "old"}],
		"clues": [{"id": "gate", "answers": ["iron"]},
		{"id": "statue", "answers": [{"kind": "photo"}]}]}`
	documentAfterEdit = `{"id": "$hunt", "title": "New title", "offline": "sealed", "attempts": {"cooldown": "none"},
		"divisions": [{"id": "old"}, {"id": "new"}], "categories": [{"id": "new"}],
		"registration": "open", "registration_code": "none", "brand": {"logo": "$media"},
		"photos": {"slideshow": true, "feed": true, "album": true},
		"prizes": [{"id": "mug", "title": "New prize", "clue": "tower", "count": 1}],
		"clues": [{"id": "gate", "answers": ["steel"], "hints": [{"id": "rust", "text": "New hint"}]},
		{"id": "statue", "answers": [{"kind": "photo"}]}, {"id": "pose", "answers": [{"kind": "photo"}]},
		{"id": "dial", "page": "$media", "answers": ["north"]},
		{"id": "tower", "prompt": "New clue [map](media:$media)", "answers": ["tall"], "skip": {"cost": 1}}]}`
)

const createScript = `
admin createHunt $before
admin uploadMedia a map
admin createTeam {"id": "red", "name": "Red"} > player=token join_code=join_code
`

// lagCases has changes that a node without a vote receives late, and the requests that depend on them, each with a text
// that its response must contain. All nodes have applied the setup.
var lagCases = []struct {
	setup, change string
	requests      map[string]string
}{
	{"", createScript, map[string]string{
		"stranger joinTeam":                                        `"token"`,
		"player submitGuess answer=iron":                           `"correct"`,
		"player listClues":                                         "gate",
		"player streamEvents":                                      "",
		"admin listHunts search=$hunt":                             "$hunt",
		"admin listTeams":                                          "Red",
		"admin getLeaderboard include=all":                         "Red",
		"admin downloadMedia":                                      "a map",
		"admin uploadMedia another map":                            "",
		"admin createTeam":                                         "",
		"admin sendNotice":                                         "",
		"admin replaceHunt $after":                                 "",
		`admin createToken {"role": "organizer", "hunt": "$hunt"}`: "",
	}},
	{createScript, "admin createJudge > referee=token judge=id", map[string]string{
		"referee listInbox":              "",
		"stranger signIn token=$referee": "",
		"admin listJudges":               "$judge",
		"admin listColleagues":           "$judge",
		"admin listTokens":               "$judge",
		"admin revokeJudge":              "",
	}},
	{createScript, "admin inviteColleague > invitation=invitation", map[string]string{"stranger acceptInvitation": ""}},
	{createScript, `admin createToken {"role": "creator", "name": "Ada"} > creator=token owner=owner`, map[string]string{
		"creator listHunts":                    "",
		"admin getOwner":                       "Ada",
		"admin updateOwner":                    "",
		"admin transferHunt hunt_owner=$owner": "",
	}},
	{createScript, "admin replaceHunt $after > logo_url=logo_url", map[string]string{
		"player submitGuess answer=steel":                `"correct"`,
		"player submitGuess answer=iron":                 `"incorrect"`,
		"player submitGuess open_clue=tower answer=tall": "New prize",
		"player takeHint hint=rust":                      "New hint",
		"player skipClue skippable_clue=tower":           "",
		"player getHunt":                                 "New title",
		"player listClues":                               "New clue",
		"player awaitChanges":                            "New clue",
		"player downloadMedia":                           "a map",
		"player getBrandPicture":                         "a map",
		"player getCluePage clue=dial":                   "",
		"player setPageState clue=dial":                  "",
		"player getPack":                                 `"name"`,
		"player getPhotoFeed":                            "",
		"admin listPrizes":                               "New prize",
		"stranger getHunt":                               "New title",
		"stranger createTeam":                            "",
		"admin listHunts search=$hunt":                   "New title",
		"admin getStats":                                 "tower",
		"admin getReport":                                "tower",
		"admin getProgress":                              "tower",
		"admin getLeaderboard category=new":              "",
		"admin listHuntSubmissions clue=tower":           "",
		"admin listGallery clue=pose":                    "",
		"admin exportPhotos clue=pose":                   "",
		"admin listPrizeWinners prize=mug":               "",

		`player askQuestion {"clue": "tower", "text": "Where?"}`:                                 "",
		`admin updateTeam {"division": "new"}`:                                                   "",
		`admin createTeam {"name": "Blue", "division": "new"}`:                                   "",
		`admin adjustTeam {"kind": "solve", "clue": "tower", "reason": "Seen"}`:                  "",
		`admin importSubmissions {"key": "k", "team": "red", "clue": "gate", "answer": "steel"}`: `"correct"`,
	}},
}

// TestChangesWorkAtOnce makes a change through one node, and uses it through a node that has not received it yet.
func TestChangesWorkAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 9) // with five voters and three replicas of the hunt, at least one node is remote
		s.deferAllEdits = true
		hunts := 0
		for _, c := range lagCases {
			for line, want := range c.requests {
				// Raft's randomized appends sometimes deliver the change early, and the case is then repeated.
				for attempt := 1; ; attempt++ {
					hunts++
					if s.newScriptRun(fmt.Sprint("town", hunts)).useChange(c.setup, c.change, line, want) {
						break
					}
					if attempt == 20 {
						t.Fatalf("no node lags after %q, so the case tests nothing", c.change)
					}
				}
			}
		}
	})
}

// deferringEngine can make even an edit of a hunt's settings reach the non-voters late, as a slow link would.
type deferringEngine struct {
	engine.Engine
	sim *sim
}

func (e deferringEngine) Metadata() engine.Metadata {
	return deferringMetadata{e.Engine.Metadata(), e.sim}
}

type deferringMetadata struct {
	engine.Metadata
	sim *sim
}

func (m deferringMetadata) Propose(ctx context.Context, cmd controller.Command) (controller.Result, error) {
	if edit, ok := controller.Unwrap(cmd).(*catalog.PutHunt); ok && m.sim.deferAllEdits {
		edit.OnlyContent = true
	}
	return m.Metadata.Propose(ctx, cmd)
}

// TestSettingsAreUrgent requires that an edit which may hide something waits for no batch, unlike an edit of a clue.
func TestSettingsAreUrgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 9)
		hunts := 0
		for _, edit := range []struct {
			old, replacement string
			urgent           bool
		}{
			{`"iron"`, `"steel"`, false},
			{`"offline"`, `"leaderboard": "none", "offline"`, true},
			{`"offline"`, `"freeze_at": "2000-01-01T00:00:01Z", "offline"`, true},
		} {
			edited := strings.Replace(documentBeforeEdit, edit.old, edit.replacement, 1)

			// A randomized append may deliver any edit early, so one attempt proves nothing.
			lagged := false
			for range 10 {
				hunts++
				r := s.newScriptRun(fmt.Sprint("town", hunts))
				r.values["changed"] = r.expand(edited)
				lagged = lagged || r.useChange(createScript, "admin replaceHunt $changed", "player getHunt", "")
			}
			if lagged == edit.urgent {
				t.Errorf("after the edit to %s, a non-voter lags: %t", edit.replacement, lagged)
			}
		}
	})
}

// useChange runs one request of lagCases, and reports whether its node lacked the change.
func (r *scriptRun) useChange(setup, change, line, want string) (lagged bool) {
	r.values["team"] = "red"
	r.values["open_clue"] = "gate"
	r.values["media"] = fmt.Sprintf("%x", sha256.Sum256([]byte("a map")))
	r.values["before"] = r.expand(documentBeforeEdit)
	r.values["after"] = r.expand(documentAfterEdit)

	// The node has the old version in its caches.
	for _, st := range parse(setup) {
		r.send(0, st)
	}
	if setup != "" {
		r.send(r.remoteNodes(r.values["hunt"])[0], parse("player getHunt")[0])
	}
	r.catchUp()

	r.avoidHeartbeat(200 * time.Millisecond)
	for _, st := range parse(change) {
		r.send(0, st)
		r.derive(st)
	}
	synctest.Wait()

	node := r.remoteNodes(r.values["hunt"])[0]
	lagged = cluster.InternalsOf(r.nodes[node]).Meta.Raft().Applied() < r.controllerLeader().Meta.Raft().Applied()
	if got := r.send(node, parse(line)[0]); !strings.Contains(got, r.expand(want)) {
		r.t.Errorf("%s: the response lacks %s: %.300s", line, want, got)
	}
	return lagged
}
