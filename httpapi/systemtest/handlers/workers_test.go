package handlers

import (
	"context"
	"fmt"
	"io"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/worker"
	"cairn/fsm/controller/catalog"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

// stalledWriter is a client that reads nothing until its channel is closed.
type stalledWriter struct {
	*httptest.ResponseRecorder
	resume <-chan struct{}
}

func (w stalledWriter) Write(p []byte) (int, error) {
	<-w.resume
	return len(p), nil
}

func TestSlowClientsHoldNoWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		ctx, disconnect := context.WithCancel(t.Context())
		var requests sync.WaitGroup
		stall := func(method, path, token string) {
			body, sender := io.Pipe()
			context.AfterFunc(ctx, func() { sender.Close() })
			r := httptest.NewRequest(method, path, body)
			r.Header.Set("Authorization", "Bearer "+token)
			requests.Go(func() { s.ServeHTTP(stalledWriter{httptest.NewRecorder(), ctx.Done()}, r) })
			synctest.Wait()
		}

		var slow, hunt string
		for i := range 8 {
			slow = s.creator(t, fmt.Sprint("Slow ", i)).Secret
			hunt = s.ownHunt(t, slow, maze)
			stall("POST", rest.ImportArchive.Path, slow)
			stall("POST", rest.ImportHunt.Path, slow)
			stall("POST", rest.ValidateHunt.Path, slow)
			stall("GET", hunt+"/export", slow)
			stall("GET", stationSheets(hunt), slow)
		}

		// An owner's own transfers do not wait for its slow clients either.
		for range pipeline.MaxTenantTransfers {
			stall("GET", hunt+"/export", slow)
		}
		for range pipeline.MaxTenantTransfers - 2 { // two are stalled already
			stall("POST", rest.ImportArchive.Path, slow)
		}
		s.must(t, nil, "GET", hunt+"/sheets/cards", slow, "")
		s.must(t, nil, "GET", hunt+"/results", slow, "")
		s.must(t, nil, "POST", hunt+"/runs", slow, "{}", rest.KeyHeader, longKey("run"))
		s.must(t, nil, "POST", rest.ImportHunt.Path, slow, "question,answer\nWhere?,here\n")

		// Only its large uploads do, because their files could fill the disk.
		large := strings.Repeat("x", pipeline.SmallUpload+1)
		s.do(t, "POST", rest.ImportArchive.Path, slow, large).is(t, 503, "a fifth large upload of one owner")

		ada := s.creator(t, "Ada").Secret
		hunt = s.ownHunt(t, ada, maze)
		s.must(t, nil, "GET", stationSheets(hunt), ada, "")
		s.must(t, nil, "POST", hunt+"/copies", ada, "", rest.KeyHeader, "k")
		s.must(t, nil, "POST", rest.ImportHunt.Path, ada, "question,answer\nWhere?,here\n")
		exported := s.must(t, nil, "GET", hunt+"/export", ada, "")
		s.must(t, nil, "POST", rest.ImportArchive.Path+"?id=again", ada, exported.body)

		disconnect()
		requests.Wait()
		time.Sleep(time.Hour) // for what the caches have scheduled
	})
}

func stationSheets(hunt string) string {
	return strings.Replace(rest.PrintStations.Path, "/v1/hunts/{hunt}", hunt, 1)
}

// occupyTask holds a worker until its context ends.
var occupyTask = worker.Define("occupy", func(ctx context.Context, _ *rest.None, _ worker.Streams) (*rest.None, error) {
	<-ctx.Done()
	return nil, ctx.Err()
})

func TestConversionEndsWithItsHuntOrItsOwner(t *testing.T) {
	for _, suspend := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s := newServer(t)
			ada := s.creator(t, "Ada")
			hunt := s.ownHunt(t, ada.Secret, maze)

			// With the owner's worker occupied, the printout lasts until something ends it.
			var account admission.Account
			account.Memory.Bind(nil, admission.Holder{Tenant: catalog.OwnerTenant(ada.Owner)}, nil, nil)
			ctx := admission.WithAccount(t.Context(), &account)
			go occupyTask.Run(ctx, s.cluster.Game().Workers, nil, worker.Options{})
			synctest.Wait()
			printed := make(chan response)
			go func() { printed <- s.do(t, "GET", stationSheets(hunt), ada.Secret, "") }()
			synctest.Wait()

			if suspend {
				s.must(t, nil, "PATCH", "/v1/owners/"+ada.Owner, apitest.Admin, `{"suspended":true}`)
				(<-printed).is(t, 401, "after the suspension")
			} else {
				s.must(t, nil, "DELETE", hunt, apitest.Admin, "")
				(<-printed).is(t, 404, "after the deletion")
			}
			time.Sleep(time.Hour)
		})
	}
}

func TestLargeDrawingNeedsAWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		ada := s.creator(t, "Ada")
		upload := s.ownHunt(t, ada.Secret, maze) + "/media?picture=true"
		drawing := func(size int) string { return "<svg><metadata>" + strings.Repeat("x", size) + "</metadata></svg>" }

		var account admission.Account
		account.Memory.Bind(nil, admission.Holder{Tenant: catalog.OwnerTenant(ada.Owner)}, nil, nil)
		ctx, freeWorker := context.WithCancel(admission.WithAccount(t.Context(), &account))
		go occupyTask.Run(ctx, s.cluster.Game().Workers, nil, worker.Options{})
		synctest.Wait()

		var small rest.Media
		s.must(t, &small, "POST", upload, ada.Secret, drawing(10))
		large := make(chan response, 1)
		go func() { large <- s.do(t, "POST", upload, ada.Secret, drawing(200_000)) }()
		time.Sleep(time.Second)
		if len(large) > 0 {
			t.Error("the node has cleaned a large drawing itself")
		}

		freeWorker()
		if got := <-large; int(small.Size) != len("<svg></svg>") || !strings.Contains(got.body, small.ID) {
			t.Errorf("the drawings were stored as %+v and %s", small, got.body)
		}
		time.Sleep(time.Hour)
	})
}

func TestSheetsAreLimited(t *testing.T) {
	s := newServer(t)
	clues := `{"id":"one","answers":[{"kind":"code"}]}`
	for i := range httpapi.MaxSheets / 100 {
		clues += fmt.Sprintf(`,{"id":"c%d","answers":[%s{"kind":"code"}]}`, i, strings.Repeat(`{"kind":"code"},`, 99))
	}
	sheets := stationSheets(s.ownHunt(t, apitest.Admin, `{"id":"codes","clues":[`+clues+`]}`))

	s.do(t, "GET", sheets, apitest.Admin, "").is(t, 413, "all sheets")
	s.must(t, nil, "GET", sheets+"?clue=one", apitest.Admin, "")
}
