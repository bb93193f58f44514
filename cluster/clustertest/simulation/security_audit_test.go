//go:build full

package simulation

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/auth"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/play"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// asAdmin opens an admin's session on this node.
func (n *Node) asAdmin(ctx context.Context, huntID fsm.HuntID, team fsm.TeamID) (*gameSession, error) {
	return n.authorize(ctx, access.Request{
		Who: &access.Principal{Role: access.RoleAdmin, Token: "k"}, Level: permission.Admin, Hunt: huntID, Team: team,
	})
}

// staff runs f in an admin's session on the i-th live node.
func (s *sim) staff(i int, hunt fsm.HuntID, team fsm.TeamID, f func(context.Context, *gameSession) error) {
	s.t.Helper()
	s.do("an admin's request", func(ctx context.Context) error {
		session, err := s.live(i).asAdmin(ctx, hunt, team)
		if err != nil {
			return err
		}
		return f(ctx, session)
	})
}

func (s *sim) auditLog(i int, c engine.Consistency) (records []audit.Record) {
	s.t.Helper()
	s.staff(i, "", "", func(ctx context.Context, session *gameSession) error {
		page, err := session.game.Access.AuditLog(ctx, session.Session, audit.Query{Limit: audit.MaxPage}, c)
		records = page.Records
		return err
	})
	return records
}

// wantActs checks that every running node lists the same records, and how many there are of each action.
func (s *sim) wantActs(want map[string]int) []audit.Record {
	s.t.Helper()
	records, got := s.auditLog(0, engine.Default), map[string]int{}
	for _, r := range records {
		if _, checked := want[r.Action]; checked || r.Actor.Role == access.RoleAdmin {
			got[r.Action]++
		}
	}
	if !maps.Equal(got, want) {
		s.t.Errorf("the actions are %v, want %v", got, want)
	}
	for i := range s.nodes {
		s.until("a node's own replicas have the same records", func() bool {
			return slices.Equal(s.auditLog(i, engine.Stale), records)
		})
	}
	return records
}

func addPoint(ctx context.Context, session *gameSession, key string) error {
	_, err := session.game.Teams.Adjust(ctx, session.Session, key, game.Adjust{
		Kind: view.AdjustPoints, Value: 1, Reason: "r",
	})
	return err
}

// TestAuditSurvivesCrashes retries adjustments through other nodes while each node crashes in turn,
// deletes the hunt, and restarts all nodes from their snapshots.
func TestAuditSurvivesCrashes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const teams = 12
		s := newSim(t, 3)
		defer s.close()
		s.create(teams)
		for round := range s.nodes {
			var attempts sync.WaitGroup
			for i := range teams {
				n := s.live(round + 1)
				attempts.Go(func() {
					ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
					defer cancel()
					time.Sleep(time.Duration(i) * time.Millisecond)
					if session, err := n.asAdmin(ctx, "h", team(i)); err == nil {
						_ = addPoint(ctx, session, fmt.Sprint(round)) // the outcome may be unknown
					}
				})
			}
			time.Sleep(teams / 2 * time.Millisecond)
			s.crash(round)
			attempts.Wait()
			s.start(round)
			s.settle()
			for i := range teams {
				s.staff(i, "h", team(i), func(ctx context.Context, session *gameSession) error {
					return addPoint(ctx, session, fmt.Sprint(round))
				})
			}
		}
		s.staff(0, "h", "", func(ctx context.Context, session *gameSession) error {
			im, err := session.game.Play.Import(ctx, session.Session)
			for i := 0; err == nil && i < teams; i++ {
				line := &play.ImportedSubmission{
					Key: "line", Team: team(i), Guess: input.Guess{Clue: "a", Answer: "yes"},
				}
				im.Submit(ctx, []*play.ImportedSubmission{line})
				err = line.Err
			}
			return err
		})
		s.photos(1, 1)
		s.staff(1, "h", "", func(ctx context.Context, session *gameSession) error {
			return session.game.Hunts.Delete(ctx, session.Session)
		})
		want := map[string]int{
			"node.join": 2, "team.adjust": 3 * teams, "import.submissions": 1, "media.upload": 1, "hunt.delete": 1,
		}
		before := s.wantActs(want)
		if i := slices.IndexFunc(before, func(r audit.Record) bool { return r.Count != 1 }); i < 0 ||
			before[i].Count != teams {
			t.Errorf("no record counts the lines of the import in all partitions: %v", before)
		}
		s.snapshotAll()
		for _, sn := range s.nodes {
			s.until("the controller takes a snapshot", func() bool { return sn.node.Meta.Raft().Snapshot() == nil })
		}
		for i := range s.nodes {
			s.crash(i)
		}
		for i := range s.nodes {
			s.start(i)
		}
		s.settle()
		if after := s.wantActs(want); !slices.Equal(after, before) {
			t.Errorf("before the restart: %v; after it: %v", before, after)
		}
	})
}

// TestAuditAfterALostResponse has the router repeat an entry that only carries a record.
func TestAuditAfterALostResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		s.lostThen(rpc.ControllerGroup, func(ctx context.Context, n *Node) error {
			session, err := n.asAdmin(ctx, "", "")
			if err == nil {
				_, err = n.Meta.Propose(ctx, &controller.Audited{Act: session.Act().Describe("hunt.export", "", "")})
			}
			return err
		}, func(context.Context, *Node) error { time.Sleep(2 * rpc.AttemptTimeout); return nil })
		if records := s.wantActs(map[string]int{"hunt.export": 1}); records[0].Count != 1 {
			t.Errorf("%+v", records[0])
		}
	})
}

func TestAuditOfOperatorCommands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 4)
		defer s.close()
		s.whole(3)
		n, last := s.live(0), s.nodes[3].node.ID()
		row, _ := n.Meta.State().Partition(0)
		follower := row.Target[slices.IndexFunc(row.Target, func(r table.TargetReplica) bool {
			return r.Replica.Node != row.Preferred
		})].Replica.Node
		var token catalog.Token
		for _, command := range []func(context.Context, audit.Act) error{
			func(ctx context.Context, act audit.Act) error { return n.Admin().Transfer(ctx, act, 0, follower) },
			func(ctx context.Context, act audit.Act) (err error) {
				token, _, err = n.Auth().CreateToken(ctx, act, auth.NewToken{Role: "organizer"})
				return err
			},
			func(ctx context.Context, act audit.Act) error { return n.Auth().RevokeToken(ctx, act, token.ID) },
			func(ctx context.Context, act audit.Act) error { return n.Admin().Drain(ctx, act, last, true) },
			// no change
			func(ctx context.Context, act audit.Act) error { return n.Admin().Drain(ctx, act, last, true) },
			func(ctx context.Context, act audit.Act) error { return n.Admin().Drain(ctx, act, last, false) },
			func(ctx context.Context, act audit.Act) error { return n.Admin().Leave(ctx, act, last) },
		} {
			s.staff(0, "", "", func(ctx context.Context, session *gameSession) error {
				return command(ctx, session.Act())
			})
		}
		var got []string
		for _, r := range slices.Backward(s.auditLog(1, engine.Default)[:6]) {
			got = append(got, r.Action+" "+r.Target)
		}
		node := " node/" + string(last)
		want := []string{
			"partition.transfer partition/0", "token.create token/" + token.ID, "token.revoke token/" + token.ID,
			"node.drain" + node, "node.undrain" + node, "node.leave" + node,
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestAuditOfARecovery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 5)
		defer s.close()
		s.whole(3)
		_, _, plan := s.losePlanned()
		s.staff(0, "", "", func(ctx context.Context, session *gameSession) error {
			return s.live(0).Admin().Recover(ctx, session.Act(), plan)
		})
		s.wantActs(map[string]int{"partition.recover": 1})
	})
}

// TestAuditOfSmallHunt reads an organizer's records before and after a split moves the hunt away from some of them.
func TestAuditOfSmallHunt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newDefaultSim(t, 1, 1)
		defer s.close()
		h := s.create(1)
		n := s.live(0)
		organizer := &access.Principal{Role: access.RoleOrganizer, Hunt: h}
		adjustAndWant := func(records int) {
			s.staff(0, h.ID, team(0), func(ctx context.Context, session *gameSession) error {
				return addPoint(ctx, session, fmt.Sprint(records))
			})
			session, err := n.authorize(t.Context(), access.Request{Who: organizer, Level: permission.Create})
			if err != nil {
				t.Fatal(err)
			}
			page, err := session.game.Access.AuditLog(t.Context(), session.Session, audit.Query{Limit: 10}, Default)
			if err != nil || len(page.Records) != records {
				t.Errorf("the organizer reads %+v, %v; want %d records", page.Records, err, records)
			}
		}

		adjustAndWant(1)
		s.split(0)
		s.splitsFinished()
		if s.homeOf(h) == 0 {
			t.Fatal("the hunt has not moved")
		}
		adjustAndWant(2)
	})
}
