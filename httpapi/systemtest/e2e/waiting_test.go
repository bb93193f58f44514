//go:build full

package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// TestWaitingOwnerStopsNoNeighbor lets a hostile owner make its own requests wait for their turns, each time at a point
// where they could hold something that other owners need. Every request of a neighbor must succeed without a retry.
//
// The nodes run the ordinary program, with the default quotas and rate limits.
func TestWaitingOwnerStopsNoNeighbor(t *testing.T) {
	onlyLongForm(t, "it saturates two cores for over a minute; each test with a node checks what waiting work holds")

	t.Run("permits on one node", func(t *testing.T) { testWaitingWithPermits(t, 1) })
	t.Run("permits on three nodes", func(t *testing.T) { testWaitingWithPermits(t, 3) })
	t.Run("rows of lists", testWaitingWithRows)
	t.Run("bodies of drafts", testWaitingWithBodies)
	t.Run("evicted hunts", testWaitingWithHunts)
	t.Run("notices of another hunt", testWaitingWithNotices)
	t.Run("event streams", testWaitingInEventStreams)
	t.Run("rehearsals", testWaitingInRehearsals)
}

// A read of all teams needs a permit of the scheduler. The check of a new team's name is such a read too, and an owner
// can cause it in a neighbor's hunt.
func testWaitingWithPermits(t *testing.T, nodes int) {
	c := startForOwners(t, nodes, 2*gib)
	hostile, neighbor := c.newHostileOwner("hostile"), c.newNeighbor()

	listOwnTeams := func(ctx context.Context) {
		_, _ = client.Call(ctx, hostile.colleague, rest.ListTeams, rest.TeamsParams{Hunt: hostile.team.Hunt}, nil)
	}
	registerTakenName := func(ctx context.Context) {
		taken := rest.NewTeam{Name: string(neighbor.team.Team), CheckName: true}
		_, _ = client.Call(ctx, hostile.colleague, rest.CreateTeam, rest.HuntPath{Hunt: neighbor.team.Hunt}, taken)
	}

	// Six seconds of slow reads lower the scheduler's limit to its minimum, so that 300 more can take all permits.
	stall := hostile.prepareStall()
	hostile.keepTurnBusy()
	var stalled atomic.Bool
	hostile.send(1, func(ctx context.Context) {
		defer stalled.Store(true)
		for range 60 {
			hostile.send(10, listOwnTeams)
			hostile.send(10, registerTakenName)
			if !delay.Sleep(ctx, 100*time.Millisecond) {
				return
			}
		}
		stall.catch(func() { hostile.send(300, listOwnTeams) })
	})

	for !stalled.Load() {
		neighbor.playRound()
	}
	neighbor.mustBeServed()
}

// A list holds its rows until its response has been written. These lists have 4 MB each.
func testWaitingWithRows(t *testing.T) {
	const memory, lists = 1 * gib, 600
	c := startForOwners(t, 1, memory)
	hostile, neighbor := c.newHostileOwner("hostile"), c.newNeighbor()
	hostileList, neighborsList := hostile.addLargeTeams(hostile.team.Hunt), neighbor.addLargeTeams(neighbor.team.Hunt)
	before := peakMemory(t, c.PID(0))

	// The hostile owner reads only the head of each response. A list that is rejected or displaced may have none.
	var responded, succeeded atomic.Int64
	for i := range lists {
		params := hostileList
		if i%2 == 1 {
			params.Consistency = rest.Stale
		}
		list := hostile.begin(hostile.colleague, http.MethodGet, rest.ListTeams.URL(params))
		hostile.send(1, func(context.Context) {
			if status, _ := list.readStatus(); status == http.StatusOK {
				succeeded.Add(1)
			}
			responded.Add(1)
		})
	}

	readLargeList := func(ctx context.Context) error {
		list, err := client.Call(ctx, neighbor.creator, rest.ListTeams, neighborsList, nil)
		if err == nil && len(list.Teams) != neighborsList.PageSize {
			err = fmt.Errorf("the list has %d teams", len(list.Teams))
		}
		return described("read a large list", err)
	}
	for rounds := 0; !t.Failed() && (rounds < neighborRounds || responded.Load() < lists); rounds++ {
		neighbor.playRound(readLargeList)
	}
	eventually(t, 2*time.Minute, "all lists have a response", func() error {
		if n := responded.Load(); n < lists {
			return fmt.Errorf("only %d have", n)
		}
		return nil
	})

	t.Logf("%d of %d lists have the status 200", succeeded.Load(), lists)
	if succeeded.Load() == 0 {
		t.Error("no list was computed")
	}
	peak := peakMemory(t, c.PID(0))
	t.Logf("the node's peak memory was %d MiB before the lists, and is %d MiB", before/mib, peak/mib)
	if peak >= memory {
		t.Errorf("a node of %d MiB would have been killed", memory/mib)
	}
}

// peakMemory returns the most resident memory that a process has had, in bytes.
func peakMemory(t *testing.T, pid int) uint64 {
	process := noError(procfs.NewProc(pid))(t)
	return noError(process.NewStatus())(t).VmHWM
}

// The bodies of drafts share a pool of about 80 MiB. A request that is displaced from it must free its body.
func testWaitingWithBodies(t *testing.T) {
	c := startForOwners(t, 1, 2*gib)
	hostile, neighbor := c.newHostileOwner("hostile"), c.newNeighbor()

	uploads := make([]rawRequest, 30)
	for i := range uploads {
		uploads[i] = hostile.announce(hostile.colleague, rest.ValidateHunt.URL(nil), 16*mib)
	}
	hostile.prepareStall().catch(func() {})

	// A draft of less than 16 KiB would need no lease of the pool.
	neighbor.document = neighbor.document.with("clues", questions(200))
	checkDraft := func(ctx context.Context) error {
		_, err := client.Call(ctx, neighbor.creator, rest.ValidateHunt, nil, neighbor.document.json())
		return described("check a draft", err)
	}
	mostOfBody := make([]byte, 15*mib)
	for i := 0; i < len(uploads) && !t.Failed(); i++ {
		// The node stops reading a body for which it has no room.
		failOn(t, uploads[i].SetWriteDeadline(time.Now().Add(500*time.Millisecond)))
		_, _ = uploads[i].Write(mostOfBody)
		neighbor.playRound(checkDraft)
	}
}

// A request refers to its compiled hunt, also after the cache has evicted that. These hunts do not fit into the cache
// together, so each request compiles a copy of about 10 MB, and then withholds its body.
func testWaitingWithHunts(t *testing.T) {
	const memory, requests = 1 * gib, 120
	c := startForOwners(t, 1, memory)
	hostile, neighbor := c.newHostileOwner("hostile"), c.newNeighbor()
	var teams [14]rest.TeamPath
	for i := range teams {
		teams[i], _ = hostile.createHunt(slowQuiz(fsm.HuntID(fmt.Sprint("large-", i)), 40))
	}

	for i := 0; i < requests && !t.Failed(); i++ {
		guess := hostile.begin(hostile.creator, http.MethodPost, rest.SubmitGuess.URL(teams[i%len(teams)]),
			"Content-Length: 100", "Expect: 100-continue", "Cairn-Timeout: 60s", fmt.Sprint(rest.KeyHeader, ": ", i))
		_, _ = guess.readStatus() // 100, or 503 if the request is beyond its owner's share
		if i%len(teams) == 0 {
			neighbor.playRound()
		}
	}

	if peak := peakMemory(t, c.PID(0)); peak >= memory/2 {
		t.Errorf("the node has needed %d of its %d MiB", peak/mib, memory/mib)
	}
}

// All callers share a node's copy of a hunt's notices, and anyone may read those of a public hunt.
func testWaitingWithNotices(t *testing.T) {
	c := startForOwners(t, 1, 2*gib)
	hostile, neighbor := c.newHostileOwner("hostile"), c.newNeighbor()
	hunt := rest.HuntPath{Hunt: neighbor.team.Hunt}

	hostile.prepareStall().catch(func() {
		hostile.send(3, func(ctx context.Context) {
			_, _ = client.Call(ctx, hostile.colleague, rest.ListNotices, hunt, nil)
		})
	})

	neighbor.mustBeServed(func(ctx context.Context) error {
		_, noticesErr := client.Call(ctx, neighbor.player, rest.ListNotices, hunt, nil)
		_, screenErr := client.Call(ctx, neighbor.player, rest.GetScreen, hunt, nil)
		return errors.Join(described("read the notices", noticesErr), described("read the screen", screenErr))
	})
}

// The events of all hunts in a partition pass through one subscription, and an event needs its compiled hunt. These
// hunts do not fit into the cache together, so their events wait for compilations. The neighbor's events must not.
func testWaitingInEventStreams(t *testing.T) {
	const hunts, watchedHunts = 16, 4
	c := startForOwners(t, 3, 1*gib) // a cache holds about six such hunts
	hostile, neighbor := c.newHostileOwner("hostile"), c.newNeighbor()

	var teams [hunts]rest.TeamPath
	var players [hunts]*client.Client
	for i := range hunts {
		teams[i], players[i] = hostile.createHunt(slowQuiz(fsm.HuntID(fmt.Sprint("large-", i)), 40))
	}

	// Reads of the other hunts evict the watched hunts from the cache, and keep the owner's queue of compilations long.
	var hostileEvents atomic.Int64
	for _, team := range teams[:watchedHunts] {
		hostile.watchGuesses(team.Hunt, func() { hostileEvents.Add(1) })
	}
	hostile.repeat(1, func(ctx context.Context) {
		var reads sync.WaitGroup
		for _, team := range teams[watchedHunts:] {
			list := rest.TeamsParams{Hunt: team.Hunt}
			reads.Go(func() { _, _ = client.Call(ctx, hostile.creator, rest.ListTeams, list, nil) })
		}
		reads.Wait()
	})

	// The teams play through the leader. On the node with the streams, a guess would compile its hunt just in time.
	hostile.repeat(1, func(ctx context.Context) {
		for i, team := range teams[:watchedHunts] {
			_, _ = client.Call(ctx, c.at(c.leaderNode, players[i].Token), rest.SubmitGuess, team, slowGuess())
		}
		delay.Sleep(ctx, 2*time.Second)
	})

	// The neighbor's own requests serve as the clock, which thus slows down with the machine.
	shown := make(chan struct{}, 1)
	neighbor.watchGuesses(neighbor.team.Hunt, func() {
		select {
		case shown <- struct{}{}:
		case <-t.Context().Done():
		}
	})
	awaitConsole := func(ctx context.Context) error {
		const reads = 10
		for range reads {
			select {
			case <-shown:
				return nil
			case <-time.After(25 * time.Millisecond):
			}
			if err := neighbor.read(ctx); err != nil {
				return err
			}
		}
		return fmt.Errorf("the console has not shown the guess, although %d later reads have been served", reads)
	}

	for round := 0; !t.Failed() && hostileEvents.Load() < 4*watchedHunts; round++ {
		if round == 1000 {
			t.Fatalf("the hostile owner's streams have shown only %d guesses", hostileEvents.Load())
		}
		neighbor.playRound(awaitConsole)
	}
}

// A node rehearses four small drafts at once, and at most two of one owner. So this takes two hostile owners.
func testWaitingInRehearsals(t *testing.T) {
	c := startForOwners(t, 1, 2*gib)
	hostiles := []*hostileOwner{c.newHostileOwner("hostile"), c.newHostileOwner("accomplice")}
	neighbor := c.newNeighbor()

	draft := rest.NewRehearsal{Document: quiz("draft", 0).with("clues", questions(200)).json()}
	for _, hostile := range hostiles {
		first := hostile.beginPost(hostile.colleague, rest.RehearseHunt.URL(nil), draft)
		second := hostile.beginPost(hostile.colleague, rest.RehearseHunt.URL(nil), draft)
		hostile.prepareStall().catch(func() {
			first.sendBody()
			second.sendBody()
		})
	}

	created := 0
	neighbor.mustBeServed(func(ctx context.Context) error {
		created++
		hunt := quiz(fsm.HuntID(fmt.Sprint("new-", created)), 1)
		_, err := client.Call(ctx, neighbor.creator, rest.CreateHunt, nil, hunt.json())
		return described("create a hunt", err)
	})
}

// questions returns n clues of about 130 bytes each, with the ids of a quiz.
func questions(n int) []map[string]any {
	clues := make([]map[string]any, n)
	for i := range clues {
		clues[i] = map[string]any{
			"id":      fmt.Sprint("c", i+1),
			"prompt":  fmt.Sprintf("Walk to house %d of the long street. Which word is written above its door?", i),
			"points":  10,
			"answers": []string{right},
		}
	}
	return clues
}

// addLargeTeams creates 1,000 teams with 4 kB of metadata each, and returns the parameters of a list of that many.
func (o *owner) addLargeTeams(hunt fsm.HuntID) rest.TeamsParams {
	const teams, writers = 1000, 10
	t, retrying := o.c.t, o.c.any(o.creator.Token) // the setup exceeds the owner's rate
	meta := json.RawMessage(fmt.Sprintf(`{"note": %q}`, strings.Repeat("x", 4000)))

	create := func(id fsm.TeamID) error {
		team := rest.NewTeam{ID: id, Name: string(id)}
		if _, err := client.Call(t.Context(), retrying, rest.CreateTeam, rest.HuntPath{Hunt: hunt}, team); err != nil {
			return err
		}
		at := rest.TeamPath{Hunt: hunt, Team: id}
		_, err := client.Call(t.Context(), retrying, rest.UpdateTeam, at, rest.TeamPatch{Meta: &meta})
		return err
	}
	errs := make([]error, writers)
	var all sync.WaitGroup
	for w := range writers {
		all.Go(func() {
			for i := w; i < teams && errs[w] == nil; i += writers {
				errs[w] = create(fsm.TeamID(fmt.Sprint("t", i)))
			}
		})
	}
	all.Wait()
	failOn(t, errors.Join(errs...))
	return rest.TeamsParams{Hunt: hunt, PageSize: teams}
}
