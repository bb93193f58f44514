package pipeline

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/prometheus/client_golang/prometheus"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/access"
	"cairn/httpapi/rest"
)

// A socket serves one message at a time, but one token can open many sockets.
func TestMessagesTakeTurns(t *testing.T) {
	const sockets, cores = 12, 4
	for _, tt := range []struct {
		role string
		kind admission.Kind
		want int32
	}{
		{access.RoleOrganizer, admission.Staff, cores - 1},
		{access.RoleTeam, admission.Team, cores - 1},
		{access.RoleAdmin, "", sockets},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := New(Config{
				Logger:      slog.New(slog.DiscardHandler),
				Registry:    prometheus.NewRegistry(),
				MaxRequests: 1,
				Turns:       admission.NewTurns(cores, nil),
			})
			p.SetLimits(Limits{Staff: 50, Team: 50})
			route := p.MessageRoute(rest.SubmitGuess.Operation)

			var begun atomic.Int32
			finish := make(chan struct{})
			handle := func(context.Context) error {
				begun.Add(1)
				<-finish
				return nil
			}

			var serving sync.WaitGroup
			for range sockets {
				s := &Socket{
					pipeline:  p,
					principal: &access.Principal{Role: tt.role, Token: "token"},
					party:     admission.Party{Kind: tt.kind},
				}
				serving.Go(func() {
					if failure := s.Serve(route, handle); failure != nil {
						t.Errorf("%v: %+v", tt.role, failure)
					}
				})
			}
			synctest.Wait()
			if begun.Load() != tt.want {
				t.Errorf("%v: %d messages are evaluated at once, want %d", tt.role, begun.Load(), tt.want)
			}
			close(finish)
			serving.Wait()
		})
	}
}
