package crowd

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"strconv"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/bench/load"
)

// ClosedLoop opens a socket for each team of a hunt of load.CreateHunt. Each sends one wrong guess after another,
// and counts its verdicts in judged. It returns nil when ctx ends, or else the first failure or rejection.
func ClosedLoop(ctx context.Context, urls []string, hunt load.Hunt, judged *atomic.Int64) error {
	clients, running := errgroup.WithContext(ctx)
	for i, team := range hunt.Teams {
		clients.Go(func() error {
			url := urls[i%len(urls)] + rest.OpenSocket.URL(rest.StateParams{Hunt: hunt.ID, Team: team.ID})
			header := http.Header{"Authorization": {"Bearer " + team.Token}}
			s, err := dialSocket(running, http.DefaultClient, url, header)
			if err != nil {
				return fmt.Errorf("open a socket: %w", err)
			}
			defer s.close()

			context.AfterFunc(running, s.close) // cheaper than a context for each message
			return s.guessInLoop(judged)
		})
	}

	err := clients.Wait()
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// guessInLoop matches results without parsing them, as package load does, and discards the changes of the state.
func (s *socket) guessInLoop(judged *atomic.Int64) error {
	ctx := context.Background()
	if _, _, err := s.conn.Read(ctx); err != nil { // the app also waits for its state
		return err
	}

	var body bytes.Buffer
	for n := 0; ; n++ {
		guess := fmt.Sprintf(`{"clue":%q,"answer":"wrong %d"}`, load.Clue, n)
		if err := s.sendGuess(ctx, strconv.Itoa(n), guess); err != nil {
			return err
		}

		// Changes of the state may precede the result. They are not decoded, to leave the CPU to the nodes.
		for body.Reset(); !bytes.HasPrefix(body.Bytes(), []byte(`{"result"`)); {
			_, reader, err := s.conn.Reader(ctx)
			if err != nil {
				return err
			}
			body.Reset()
			if _, err := body.ReadFrom(reader); err != nil {
				return err
			}
			if bytes.HasPrefix(body.Bytes(), []byte(`{"error"`)) {
				return fmt.Errorf("a node has closed a socket: %s", &body)
			}
		}

		if !bytes.Contains(body.Bytes(), []byte(`"verdict":"incorrect"`)) {
			return fmt.Errorf("a guess was not judged incorrect: %s", &body)
		}
		judged.Add(1)
	}
}
