package pipeline

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admission"
)

// manualPoller ends a pass over the sockets for each value that it receives.
type manualPoller struct {
	syscall.RawConn
	passes chan struct{}
}

func (p manualPoller) Read(func(uintptr) bool) error {
	<-p.passes
	return nil
}

// blockWriter calls sent for each Write.
type blockWriter struct {
	http.ResponseWriter
	sent func()
}

func (w blockWriter) Write(p []byte) (int, error) {
	w.sent()
	return len(p), nil
}

func TestDownloadsShareRounds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		round := piecesPerCPU * runtime.GOMAXPROCS(0)
		passes := make(chan struct{})
		pass := func(n int) {
			for range n {
				synctest.Wait()
				passes <- struct{}{}
			}
			synctest.Wait()
		}
		downloads := &pacer{poller: manualPoller{passes: passes}, perCPU: piecesPerCPU}
		conn := &clientConn{paced: &pacedConn{downloads: downloads}}
		pools := newPools(Config{Rejected: func(string) { t.Error("a rejection was counted") }})
		newCall := func(ctx context.Context, tenant string, team int, sent func()) *Call {
			return &Call{
				R:     httptest.NewRequestWithContext(context.WithValue(ctx, connKey{}, conn), "GET", "/", nil),
				W:     &Response{ResponseWriter: blockWriter{httptest.NewRecorder(), sent}},
				Pools: pools, leases: new(leases),
				Holder: admission.Holder{Tenant: tenant, Principal: fmt.Sprint(team)},
			}
		}
		const pieces, blocksPerPiece = 4, pieceBytes / (32 << 10)
		const blocks = pieces * blocksPerPiece
		file := make([]byte, pieces*pieceBytes)
		download := func(c *Call) { http.ServeContent(c.Download(), c.R, "", time.Time{}, bytes.NewReader(file)) }

		// These clients stop reading for the rest of the test.
		for team := range 2 * round {
			go download(newCall(t.Context(), "slow", team, func() { <-t.Context().Done() }))
		}
		pass(2)

		teams := 30 * round
		var large, small, read atomic.Int64
		for team := range teams {
			go download(newCall(t.Context(), "large", team, func() { large.Add(1) }))
		}
		pass(3)
		if got := int(large.Load()); got != 3*round*blocksPerPiece {
			t.Errorf("%d blocks were sent in 3 rounds of %d pieces", got, round)
		}

		// A piece waits for at most two rounds, however long another tenant's queue is.
		go download(newCall(t.Context(), "small", 0, func() { small.Add(1) }))
		pass(2 * pieces)
		if small.Load() != blocks {
			t.Errorf("the small hunt got %d of %d blocks", small.Load(), blocks)
		}

		// A canceled download, as after a seek in a video, ends outside a round.
		canceled, cancel := context.WithCancel(t.Context())
		cancel()
		download(newCall(canceled, "small", 0, func() { t.Error("a canceled download was sent") }))

		go func() {
			n, _ := io.Copy(io.Discard, newCall(t.Context(), "small", 0, nil).Paced(bytes.NewReader(file)))
			read.Store(n)
		}()
		synctest.Wait()
		if read.Load() != 0 {
			t.Error("a file was read outside a round")
		}

		// On an idle node a pass ends at once. Wait does not advance the clock, so no rate limit applies.
		close(passes)
		synctest.Wait()
		if int(large.Load()) != teams*blocks || int(read.Load()) != len(file) {
			t.Errorf("an idle node sent %d of %d blocks, and read %d bytes", large.Load(), teams*blocks, read.Load())
		}
	})
}
