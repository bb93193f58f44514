//go:build full

package simulation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/backup"
	"cairn/cluster/clustertest"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	format "cairn/store/backup"
)

func (s *sim) takeArchive() []byte {
	s.t.Helper()
	var archive bytes.Buffer
	s.do("take a backup", func(ctx context.Context) error {
		archive.Reset()
		_, err := s.live(0).Backups().Create(ctx, backup.Request{}, &archive)
		return err
	})
	return archive.Bytes()
}

// restored returns a cluster of n nodes that is restored from an archive. Its nodes are on the
// network of s and have the same settings.
func (s *sim) restored(archive []byte, n int) *sim {
	s.t.Helper()
	r := &sim{t: s.t, net: s.net, tune: s.tune}
	for i := range n {
		r.nodes = append(r.nodes, &simNode{name: fmt.Sprintf("r%d", i), data: filepath.Join(scratch(s.t), "data")})
	}
	if _, err := restoreArchive(s.t, archive, r.nodes[0].data); err != nil {
		s.t.Fatal(err)
	}
	for i := range n {
		r.start(i)
	}
	r.settle()
	return r
}

// teams returns an admin's session for a team of the hunt h.
func (n *Node) teams(ctx context.Context, id fsm.TeamID) (*gameSession, error) {
	s, err := n.authorize(ctx, access.Request{
		Who: &access.Principal{Role: access.RoleAdmin}, Level: permission.Organize, Hunt: "h", Team: id,
	})
	return s, err
}

// issueTokens registers the team "late" and rotates the token of t0, and returns both tokens.
func (s *sim) issueTokens(key string) (tokens []string) {
	s.do("issue tokens", func(ctx context.Context) error {
		admin, err := s.live(0).teams(ctx, team(0))
		if err != nil {
			return err
		}
		rotated, err := admin.game.Teams.RotateToken(ctx, admin.Session, key)
		if err != nil {
			return err
		}
		late, err := admin.game.Teams.Register(ctx, admin.Session, teams.Registration{
			NewTeam: teams.NewTeam{ID: "late", Name: "Late"}, Key: key,
		})
		if err == nil {
			tokens = []string{rotated.Token, late.Token}
		}
		return err
	})
	return tokens
}

func (s *sim) checkTeamToken(token string) error {
	ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Second)
	defer cancel()
	who, err := s.live(0).game().Access.AuthenticateTeam(ctx, token)
	if err != nil {
		return err
	}
	return s.live(0).CheckTeam(ctx, who, Default)
}

// position returns the position of a stream of t1 that is opened at the given one, and whether the
// stream was reset.
func (s *sim) position(h HuntRef, from string) (position string, reset bool) {
	s.do("open a stream", func(ctx context.Context) error {
		who := &access.Principal{Role: access.RoleTeam, Hunt: h, Team: team(1), Generation: 1}
		session, err := s.live(0).authorize(ctx, access.Request{Who: who, Level: permission.Read, Hunt: h.ID})
		if err != nil {
			return err
		}
		stream, err := session.game.Live.Open(ctx, session.Session, from)
		if err != nil {
			return err
		}
		defer stream.Close()
		var r recorder
		err = stream.Poll(ctx, &r)
		position, reset = stream.Position(), r.resets > 0
		return err
	})
	time.Sleep(3 * time.Second) // virtual time, in which the stream's read of the leaderboard ends
	return position, reset
}

// TestRestoreReusesNoNumber lets both clusters do the same things after the backup. What the old one
// issued must mean nothing to the new one.
func TestRestoreReusesNoNumber(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		old := newSimOf(t, 1, 2)
		defer old.close()
		h := old.create(2)
		archive := old.takeArchive()
		proceed := func(s *sim, key string) (tokens []string, edited, created *HuntInfo) {
			s.do("continue", func(ctx context.Context) (err error) {
				if _, err = s.submit(0, h, team(1), "free", "no", key); err != nil {
					return err
				}
				if edited, err = s.live(0).SetHuntState(ctx, "h", "open", key); err == nil {
					created, _, err = s.live(0).CreateHunt(ctx, []byte(`{"id":"`+key+`","clues":[{"id":"a","answers":["yes"]}]}`))
				}
				return err
			})
			return s.issueTokens(key), edited, created
		}
		oldTokens, oldEdited, oldCreated := proceed(old, "old")
		oldPosition, _ := old.position(h, "")

		r := old.restored(archive, 1)
		defer r.stopNodes()
		r.do("read the hunt", func(ctx context.Context) error {
			info, err := r.live(0).FreshHunt(ctx, h.ID)
			if err == nil && info.Version <= oldEdited.Version {
				t.Errorf("the restored hunt has version %d, and the old cluster reached %d",
					info.Version, oldEdited.Version)
			}
			return err
		})
		tokens, edited, created := proceed(r, "new")
		if edited.Version <= oldEdited.Version || created.Incarnation <= oldCreated.Incarnation {
			t.Errorf("version %d and incarnation %d, after the old cluster's %d and %d",
				edited.Version, created.Incarnation, oldEdited.Version, oldCreated.Incarnation)
		}
		for i := range tokens {
			valid, stale := r.checkTeamToken(tokens[i]), r.checkTeamToken(oldTokens[i])
			if valid != nil || fsm.KindOf(stale) != fsm.Unauthenticated {
				t.Errorf("token %d: the new one yields %v, the old cluster's %v", i, valid, stale)
			}
		}
		position, reset := r.position(h, oldPosition)
		if _, again := r.position(h, position); !reset || again {
			t.Errorf("a stream is reset: %v at the old cluster's %s, %v at %s", reset, oldPosition, again, position)
		}
	})
}

// TestRestoredClusterIsSeparate runs both clusters on one network and one bucket. A restored node
// then takes over the address of an old one, so that the old cluster connects to it.
func TestRestoredClusterIsSeparate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		objects := &bucket{}
		old := newSimTuned(t, 3, 1, func(_ *simNode, c *cluster.Config) { c.Objects = objects })
		defer old.close()
		h := old.create(1)
		photos, keys := old.photos(40, 0), objects.keys()
		r := old.restored(old.takeArchive(), 3)
		defer r.stopNodes()

		old.crash(2)
		r.crash(2)
		r.nodes[2].name = old.nodes[2].name
		r.start(2)
		r.settle()
		for key, s := range map[string]*sim{"old": old, "new": r} {
			s.do("submit", func(context.Context) error {
				_, err := s.submit(0, h, team(0), "free", "no", key)
				return err
			})
		}
		time.Sleep(30 * time.Second) // virtual time, in which the old cluster redials
		for key, s := range map[string]*sim{"old": old, "new": r} {
			s.do("read", func(ctx context.Context) error {
				got, _, err := s.live(0).Submissions(ctx, h, team(0), 0, 10, Default)
				if err == nil && (len(got) != 1 || got[0].Key != key || len(s.live(0).Meta.State().Members()) != 3) {
					t.Errorf("the %s cluster has %+v and the members %v", key, got, s.live(0).Meta.State().Members())
				}
				return err
			})
		}
		for _, via := range []struct{ node, token string }{
			{r.nodes[0].name, old.tokens.JoinToken}, {old.nodes[0].name, r.tokens.JoinToken},
		} {
			stranger := &sim{
				t: t, net: old.net,
				nodes: []*simNode{nil, {name: "x", via: via.node, data: filepath.Join(scratch(t), "data")}},
			}
			stranger.nodes[0], stranger.tokens.JoinToken = old.nodes[0], via.token
			if err := stranger.tryStart(1); err == nil {
				stranger.crash(1)
				t.Errorf("the other cluster's token admits a node through %s", via.node)
			}
		}

		r.readable(photos)
		for i := range r.nodes {
			if !r.holds(i, photos[0]) {
				t.Errorf("%s does not hold the photo", r.nodes[i].name)
			}
		}
		r.eraseAll()
		if len(keys) != 1 || !slices.Equal(objects.keys(), keys) {
			t.Errorf("the bucket had %v, and has %v after an erasure in the restored cluster", keys, objects.keys())
		}
		old.readable(photos)
	})
}

// splice returns an archive with the partitions and files of one archive, and the rest of a later one.
func splice(t *testing.T, earlier, later []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	var w *format.Writer
	for i, archive := range [][]byte{earlier, later} {
		r, err := format.NewReader(bytes.NewReader(archive), math.MaxUint32)
		if err == nil && w == nil {
			w, err = format.NewWriter(&out, r.Manifest)
		}
		for err == nil {
			var s format.Section
			if s, err = r.Next(); err == nil && (s.Kind == format.Controller || s.Kind == format.Secrets) == (i == 1) {
				err = w.Add(s, func(to io.Writer) error { _, err := io.Copy(to, r); return err })
			}
		}
		if !errors.Is(err, io.EOF) {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// TestHuntDeletedDuringBackup deletes a hunt, and creates another with its id, between the
// snapshots of the partitions and that of the controller.
func TestHuntDeletedDuringBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		old := newSimOf(t, 1, 2)
		defer old.close()
		h, guess := old.create(1), "a guess that must not remain"
		photo := old.photos(40, 0)[0]
		old.do("submit", func(context.Context) error {
			_, err := old.submit(0, h, team(0), "free", guess, "k")
			return err
		})
		earlier := old.takeArchive()
		old.do("delete", func(ctx context.Context) error { return old.live(0).DeleteHunt(ctx, "h") })
		old.until("the hunt is forgotten", func() bool { return len(old.live(0).Meta.State().Deleted()) == 0 })
		again := old.create(0)
		archive := splice(t, earlier, old.takeArchive())

		r := old.restored(archive, 1)
		defer r.stopNodes()
		for _, content := range [][]byte{[]byte(guess), photo[1000:1100]} {
			if paths := r.filesWith("", content); len(paths) > 0 || !bytes.Contains(archive, content) {
				t.Errorf("the deleted hunt's data is in %v, or was not in the archive", paths)
			}
		}
		r.do("read", func(ctx context.Context) error {
			teams, _, err := r.live(0).Teams(ctx, again, "", 10, Default)
			_, lookup := r.live(0).download(ctx, "h", clustertest.MediaID(photo))
			if err == nil && (len(teams) > 0 || fsm.KindOf(lookup) != fsm.NotFound) {
				t.Errorf("the new hunt has %d teams, and the photo yields %v", len(teams), lookup)
			}
			return err
		})
	})
}
