//go:build full

package traffic

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"image"
	"image/png"
	"io"
	"strings"
	"sync"
	"sync/atomic"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// layout describes the hunts of a crowd. Every second hunt is private and has dynamic values. The other hunts
// are public and have static values.
type layout struct {
	name     string
	teams    int                 // in each hunt
	hunts    func(nodes int) int // each hunt is played through an equal share of the nodes
	teamName string              // the default is the team's id
}

var (
	// A larger cluster has more small hunts.
	smallHunts = layout{name: "small", teams: 8, hunts: func(nodes int) int { return nodes / 3 }}
	// A hunt's first teams stay in its home partition, so the phones belong to its last teams.
	spreadHunts = layout{name: "spread", teams: fsm.HomeTeams + largeCluster/2, hunts: func(int) int { return 2 }}
)

// phone is a player on one node, with the big screen of the same hunt on that node.
type phone struct {
	rest.TeamPath
	player, screen *client.Client
	admin          *client.Client
	joinCode       string
	logo           string          // the key in the URL of the hunt's logo
	photos         [perNode]string // ids of uploads
	pack           *rest.Pack
	received       atomic.Int32 // changes of the team
	boards         atomic.Int32 // changes of the leaderboard
}

func (p *phone) hunt() rest.HuntPath { return rest.HuntPath{Hunt: p.Hunt} }

// crowd has a phone for each node.
type crowd []*phone

var (
	logoFile   = []byte("a logo")
	clueFile   = []byte("a file of a clue")
	clueFileID = fmt.Sprintf("%x", sha256.Sum256(clueFile))
)

// document returns a hunt with enough clues and hints that each request can use a clue of its own.
func document(id fsm.HuntID, public bool) rest.Document {
	var doc bytes.Buffer
	fmt.Fprintf(&doc, "brand: {logo: '%x'}\n", sha256.Sum256(logoFile))
	doc.WriteString("offline: sealed\n")
	doc.WriteString("prizes: [{id: mug, clue: unsolved, count: 1}]\n")
	doc.WriteString("photos: {slideshow: true, feed: true, album: true}\n")
	fmt.Fprintf(&doc, "id: %s\npublic: %t\nclock: {start: team}\nattempts: {cooldown: none}\nclues:\n", id, public)
	fmt.Fprintf(&doc, "- {id: photo, answers: [{kind: photo}], prompt: '[file](media:%s)'}\n", clueFileID)
	doc.WriteString("- {id: unsolved, answers: [right, {kind: code}]}\n")
	scoring := ""
	if !public {
		scoring = ", scoring: {curve: linear, minimum: 1, decay: 1}, first_solves: [3]"
	}
	for n := range perNode {
		fmt.Fprintf(&doc, "- {id: %s, answers: [right], page: '%s'}\n", clue("page", n), clueFileID)
		fmt.Fprintf(&doc, "- {id: %s, answers: [right], skip: {cost: 1}, hints: [{id: tip, text: Think., cost: 1}]}\n",
			clue("hard", n))
		for _, group := range []string{"easy", "streams", "sockets"} {
			fmt.Fprintf(&doc, "- {id: %s, points: 100, answers: [right]%s}\n", clue(group, n), scoring)
		}
	}
	return doc.Bytes()
}

func clue(group string, n int) fsm.ClueID { return fsm.ClueID(fmt.Sprintf("%s-%d", group, n)) }

func file(b []byte) *io.SectionReader {
	return io.NewSectionReader(bytes.NewReader(b), 0, int64(len(b)))
}

// photo returns a different picture for each n.
func photo(n int) *io.SectionReader {
	var b bytes.Buffer
	png.Encode(&b, image.NewGray(image.Rect(0, 0, 8, 8+n)))
	return file(b.Bytes())
}

// acceptPhotos accepts each phone's last photo.
func (s *sim) acceptPhotos(phones crowd) {
	admin := s.client(0, s.tokens.AdminToken)
	for _, p := range phones {
		own := rest.GalleryParams{Hunt: p.Hunt, Team: p.Team}
		page, err := client.Call(s.t.Context(), admin, rest.ListGallery, own, nil)
		s.check(err)
		last := rest.ItemPath{Hunt: p.Hunt, Item: page.Gallery[len(page.Gallery)-1].ID}
		_, err = client.Call(s.t.Context(), admin, rest.AcceptPhoto, last, rest.NewAcceptance{})
		s.check(err)
	}
}

// newCrowd creates hunts with their teams.
func (s *sim) newCrowd(l layout) crowd {
	hunts := l.hunts(len(s.nodes))
	ctx := s.t.Context()
	admin := s.client(0, s.tokens.AdminToken)
	admin.Attempts = 0 // a hunt may spread under a request
	phones := make(crowd, len(s.nodes))
	for h := range hunts {
		path := rest.HuntPath{Hunt: fsm.HuntID(fmt.Sprintf("%s-%02d", l.name, h))}
		hunt, err := client.Call(ctx, admin, rest.CreateHunt, nil, document(path.Hunt, h%2 == 0))
		s.check(err)
		_, err = client.Call(ctx, admin, rest.UploadMedia, rest.UploadMediaParams{Hunt: path.Hunt}, file(clueFile))
		s.check(err)
		_, err = client.Call(ctx, admin, rest.UploadMedia, rest.UploadMediaParams{Hunt: path.Hunt}, file(logoFile))
		s.check(err)
		display, err := client.Call(ctx, admin, rest.CreateDisplay, path, rest.NewHuntToken{Name: "hall"})
		s.check(err)
		_, logo, _ := strings.Cut(hunt.Brand.LogoURL, "/brand/")
		teams := make([]rest.NewTeam, l.teams)
		for i := range teams {
			id := fmt.Sprintf("t%03d", i)
			teams[i] = rest.NewTeam{ID: fsm.TeamID(id), Name: cmp.Or(l.teamName, id)}
		}
		created := make([]rest.TeamLine, l.teams)
		s.check(admin.CreateTeams(ctx, path.Hunt, teams, func(i int, line rest.TeamLine) error {
			if line.Error != nil {
				return fmt.Errorf("create a team: %+v", line.Error)
			}
			created[i] = line
			return nil
		}))
		for node, i := h, l.teams-1; node < len(s.nodes); node, i = node+hunts, i-1 {
			phones[node] = &phone{
				TeamPath: rest.TeamPath{Hunt: path.Hunt, Team: teams[i].ID},
				player:   s.client(node, created[i].Token),
				screen:   s.client(node, display.Secret),
				admin:    s.client(node, admin.Token),
				joinCode: created[i].Team.JoinCode,
				logo:     logo,
			}
		}
	}
	return phones
}

// streams are open event streams or sockets.
type streams struct {
	ctx    context.Context
	cancel func()
	open   sync.WaitGroup
}

func (s *sim) newStreams() *streams {
	ctx, cancel := context.WithCancel(s.t.Context())
	return &streams{ctx: ctx, cancel: cancel}
}

// follow opens a stream, and counts its events of one type.
func (s *sim) follow(all *streams, c *client.Client, hunt fsm.HuntID, event string, count *atomic.Int32) {
	all.open.Go(func() {
		err := c.StreamEvents(all.ctx, hunt, "", func(e client.ServerEvent) error {
			if e.Type == event {
				count.Add(1)
			}
			return nil
		})
		if all.ctx.Err() == nil {
			s.t.Errorf("a stream of %s has ended: %v", hunt, err)
		}
	})
}

// followSocket opens a phone's socket, watches the leaderboard on it, and counts its messages.
func (s *sim) followSocket(all *streams, p *phone) error {
	socket, err := p.player.OpenSocket(all.ctx, rest.StateParams{Hunt: p.Hunt, Team: p.Team})
	if err != nil {
		return err
	}
	all.open.Go(func() {
		defer socket.Close()
		for {
			m, err := socket.Receive(all.ctx)
			switch {
			case all.ctx.Err() != nil:
				return
			case err != nil:
				s.t.Errorf("a socket of %s has ended: %v", p.Hunt, err)
				return
			case m.State != nil:
				p.received.Add(1)
			case m.Leaderboard != nil:
				p.boards.Add(1)
			}
		}
	})
	return socket.Send(all.ctx, rest.ClientMessage{Watch: &rest.Watch{Size: 10}})
}

func (all *streams) close() {
	all.cancel()
	all.open.Wait()
}
