package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"golang.org/x/sync/errgroup"

	"cairn/fsm"
	"cairn/httpapi/cli/demo/play"
	"cairn/httpapi/rest"
)

// openAtOnce bounds the streams that are being opened.
const openAtOnce = 64

// watchers are open event streams. They use bare connections and decode only timestamps, because
// they share the machine with the nodes.
type watchers struct {
	streams []watcher
	readers sync.WaitGroup
}

type watcher struct {
	conn net.Conn

	mu             sync.Mutex
	solves, boards []arrival // since the last collect
}

// arrival is the time in an event, and when the event was received.
type arrival struct{ at, received fsm.Time }

// watch opens phones streams for each team. The result must be closed even after an error.
func watch(ctx context.Context, url string, hunt fsm.HuntID, teams []play.Team, phones int) (*watchers, error) {
	w := &watchers{streams: make([]watcher, len(teams)*phones)}
	opening, ctx := errgroup.WithContext(ctx)
	opening.SetLimit(openAtOnce)
	for i := range w.streams {
		opening.Go(func() error {
			body, err := w.streams[i].open(ctx, url+"/v1/hunts/"+string(hunt)+"/events", teams[i/phones].Token)
			if err == nil {
				w.readers.Go(func() { w.streams[i].read(body) })
			}
			return err
		})
	}
	return w, opening.Wait()
}

func (w *watchers) close() {
	for i := range w.streams {
		if conn := w.streams[i].conn; conn != nil {
			conn.Close()
		}
	}
	w.readers.Wait()
}

func (s *watcher) open(ctx context.Context, url, token string) (io.Reader, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Authorization", "Bearer "+token)
	if s.conn, err = new(net.Dialer).DialContext(ctx, "tcp", req.URL.Host); err != nil {
		return nil, err
	}
	if err := req.Write(s.conn); err != nil {
		return nil, err
	}
	resp, err := http.ReadResponse(bufio.NewReader(s.conn), req) //nolint:bodyclose // the connection is closed
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		body, _ := io.ReadAll(resp.Body)
		return nil, fmt.Errorf("open a stream: %s: %s", resp.Status, body)
	}
	return resp.Body, nil
}

// read records arrivals until the stream ends. What it misses, collect counts as lost.
func (s *watcher) read(body io.Reader) {
	for lines := bufio.NewScanner(body); lines.Scan(); {
		data, ok := bytes.CutPrefix(lines.Bytes(), []byte("data: "))
		if !ok {
			continue
		}
		if asOf, ok := bytes.CutPrefix(data, []byte(`{"as_of":"`)); ok {
			text, _, _ := bytes.Cut(asOf, []byte(`"`))
			if at, err := time.Parse(time.RFC3339, string(text)); err == nil {
				s.record(&s.boards, fsm.TimeOf(at))
			}
		} else if bytes.Contains(data, []byte(`"verdict":"correct"`)) {
			if e := new(rest.Event); json.Unmarshal(data, e) == nil {
				s.record(&s.solves, e.At)
			}
		}
	}
}

func (s *watcher) record(list *[]arrival, at fsm.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	*list = append(*list, arrival{at, fsm.TimeOf(time.Now())})
}

// deliveries holds the delays of solves in microseconds, and counts those that never arrived.
type deliveries struct {
	team, board *hdrhistogram.Histogram
	lost        int64
}

// collect evaluates and forgets the arrivals. solves are in ascending order. A solve is on the
// first leaderboard whose as_of is not before it.
func (w *watchers) collect(solves []fsm.Time, phones int) deliveries {
	const longest = int64(time.Hour / time.Microsecond)
	d := deliveries{team: hdrhistogram.New(1, longest, 3), board: hdrhistogram.New(1, longest, 3)}
	for i := range w.streams {
		s := &w.streams[i]
		s.mu.Lock()
		for _, a := range s.solves {
			_ = d.team.RecordValue(int64(a.received - a.at)) // an unrecorded value counts as lost
		}
		pending := solves
		for _, a := range s.boards {
			for ; len(pending) > 0 && pending[0] <= a.at; pending = pending[1:] {
				_ = d.board.RecordValue(int64(a.received - pending[0]))
			}
		}
		s.solves = nil
		s.boards = nil
		s.mu.Unlock()
	}
	d.lost = int64(len(solves)*(phones+len(w.streams))) - d.team.TotalCount() - d.board.TotalCount()
	return d
}
