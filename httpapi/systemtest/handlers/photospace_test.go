package handlers

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"io"
	"math/rand/v2"
	"net/http/httptest"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// photoOwner is an owner who may store 16 MiB of files.
type photoOwner struct {
	*server
	t      *testing.T
	token  string
	photos uint64 // so far, which makes each different
}

func withPhotoOwner(t *testing.T, test func(t *testing.T, o *photoOwner)) {
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Minute) // a shared read continues after its requests have ended
		o := &photoOwner{server: newServer(t), t: t}
		o.token = o.creator(t, "Ada").Secret
		o.must(t, nil, "PATCH", "/v1/cluster/quota", apitest.Admin, `{"file_bytes":16777216}`)
		test(t, o)
	})
}

func (o *photoOwner) newHunt(id string) string {
	const clues = `"clues":[{"id":"a","answers":[{"kind":"photo"}]}]`
	return o.ownHunt(o.t, o.token, `{"id":"`+id+`","registration":"open",`+clues+`}`)
}

// addTeam returns the token of a team that the owner invites or, without its token, that registers itself.
func (o *photoOwner) addTeam(hunt, token string) string {
	var made rest.TeamCreated
	o.must(o.t, &made, "POST", hunt+"/teams", token, `{"name":"T"}`)
	return made.Token
}

// largePhoto returns a picture of a little less than 1 MiB.
func (o *photoOwner) largePhoto() string {
	o.photos++
	picture := image.NewGray(image.Rect(0, 0, 1020, 1020))
	_, _ = rand.NewChaCha8([32]byte{byte(o.photos)}).Read(picture.Pix)

	var file bytes.Buffer
	_ = (&png.Encoder{CompressionLevel: png.NoCompression}).Encode(&file, picture)
	return file.String()
}

// fill sends one photo from each of new self-registered teams, and returns how many fit.
func (o *photoOwner) fill(hunt string) (fit int) {
	for ; ; fit++ {
		a := o.do(o.t, "POST", hunt+"/media", o.addTeam(hunt, ""), o.largePhoto())
		o.cluster.Game().Hooks().Maintain(o.t.Context())
		time.Sleep(time.Minute) // the owner's storage is measured
		if a.status >= 300 {
			a.is(o.t, 413, "a photo without space")
			return fit
		}
	}
}

func TestGuestsLeaveSpaceForInvitedTeams(t *testing.T) {
	for invited, want := range map[int]int{0: 15, 1: 14, 7: 8, 20: 8} {
		t.Run(fmt.Sprint(invited, " invited"), func(t *testing.T) {
			withPhotoOwner(t, func(t *testing.T, o *photoOwner) {
				hunt := o.newHunt("party")
				for range invited {
					o.addTeam(hunt, o.token)
				}
				if fit := o.fill(hunt); fit != want {
					t.Errorf("%d photos of guests fit, want %d", fit, want)
				}
				o.must(t, nil, "POST", hunt+"/media", o.addTeam(hunt, o.token), o.largePhoto())
			})
		})
	}
}

func TestGuestsOfManyHuntsLeaveSpace(t *testing.T) {
	withPhotoOwner(t, func(t *testing.T, o *photoOwner) {
		for i := range 6 {
			o.fill(o.newHunt(fmt.Sprint("party", i)))
		}
		lesson := o.newHunt("lesson")
		o.must(t, nil, "POST", lesson+"/media", o.addTeam(lesson, o.token), o.largePhoto())
	})
}

// TestGuestsCannotOverfillAtOnce begins all uploads while the hunt is empty.
func TestGuestsCannotOverfillAtOnce(t *testing.T) {
	withPhotoOwner(t, func(t *testing.T, o *photoOwner) {
		hunt := o.newHunt("party")
		for range 7 {
			o.addTeam(hunt, o.token)
		}

		var uploads sync.WaitGroup
		var bodies []*io.PipeWriter
		responses := make([]*httptest.ResponseRecorder, 15)
		for i := range responses {
			body, sender := io.Pipe()
			bodies = append(bodies, sender)
			r := httptest.NewRequest("POST", hunt+"/media", body)
			r.Header.Set("Authorization", "Bearer "+o.addTeam(hunt, ""))
			responses[i] = httptest.NewRecorder()
			uploads.Go(func() { o.ServeHTTP(responses[i], r) })
		}
		synctest.Wait()
		for _, sender := range bodies {
			_, _ = io.WriteString(sender, o.largePhoto())
			sender.Close()
		}
		uploads.Wait()

		stored := 0
		for _, w := range responses {
			if w.Code < 300 {
				stored++
			}
		}
		if stored != 8 {
			t.Errorf("%d photos were stored, want half of the quota", stored)
		}
	})
}
