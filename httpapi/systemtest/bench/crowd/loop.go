package crowd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/httpapi/cli/demo/load"
	"cairn/httpapi/rest"
)

// dialAtOnce bounds the sockets of a closed loop that are being opened.
const dialAtOnce = 64

// ClosedLoop opens a socket for each team of a hunt of load.CreateHunt. While measure runs, each sends one wrong
// guess after another, and counts its verdicts in judged. As in package load, a guess that is rejected because of
// overload is not counted. Any other rejection is an error, and so is a result that never arrives.
func ClosedLoop(ctx context.Context, urls []string, hunt load.Hunt, judged *atomic.Int64, measure func() error) error {
	// The end of ctx closes the sockets, which is cheaper than a context for each message.
	ctx, closeAll := context.WithCancel(ctx)
	defer closeAll()

	sockets := make([]*loopConn, len(hunt.Teams))
	var dialing errgroup.Group
	dialing.SetLimit(dialAtOnce)
	for i, team := range hunt.Teams {
		dialing.Go(func() (err error) {
			url := urls[i%len(urls)] + rest.OpenSocket.URL(rest.StateParams{Hunt: hunt.ID, Team: team.ID})
			sockets[i], err = openForLoop(ctx, url, team.Token)
			return err
		})
	}
	if err := dialing.Wait(); err != nil {
		return fmt.Errorf("open a socket: %w", err)
	}

	var stop atomic.Bool
	var guessing errgroup.Group
	for _, s := range sockets {
		guessing.Go(func() error { return s.guessInLoop(&stop, judged) })
	}
	measureErr := measure()

	stop.Store(true)
	timeout := time.AfterFunc(requestTimeout, closeAll)
	defer timeout.Stop()
	return errors.Join(measureErr, guessing.Wait())
}

// openForLoop returns a socket that has delivered its state, for which the app also waits. The end of ctx closes it.
func openForLoop(ctx context.Context, url, token string) (*loopConn, error) {
	waiting, cancel := context.WithTimeout(ctx, waitLimit)
	defer cancel()

	var c *loopConn
	err := retry(waiting, func() (err error) {
		c, err = dialLoopConn(waiting, url, token)
		return err
	})
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, c.close)

	timeout := time.AfterFunc(waitLimit, c.close)
	defer timeout.Stop()
	return c, c.read()
}

// guessInLoop guesses until stop is set. To leave the CPU to the nodes, it reuses its buffers, and matches results
// without parsing them, as package load does.
func (c *loopConn) guessInLoop(stop *atomic.Bool, judged *atomic.Int64) error {
	var guess []byte
	for n := int64(0); !stop.Load(); n++ {
		guess = append(guess[:0], `{"submit":{"key":"`...)
		guess = strconv.AppendInt(guess, n, 10)
		guess = append(guess, `","guess":{"clue":"`+load.Clue+`","answer":"wrong `...)
		guess = strconv.AppendInt(guess, n, 10)
		guess = append(guess, `"}}}`...)
		if err := c.write(guess); err != nil {
			return err
		}

		switch outcome, err := c.readResult(); {
		case err != nil:
			return fmt.Errorf("wait for a result: %w; the last message was %s", err, c.message)
		case outcome == judgedIncorrect:
			judged.Add(1)
		case outcome != overloaded:
			return fmt.Errorf("a guess was not judged incorrect: %s", c.message)
		}
	}
	return nil
}

// readResult reads messages until one has a result.
func (c *loopConn) readResult() (outcome, error) {
	for {
		if err := c.read(); err != nil {
			return noResult, err
		}
		if outcome := outcomeOf(c.message); outcome != noResult {
			return outcome, nil
		}
	}
}

// outcome is what a message of a node says about the guess in flight.
type outcome int

const (
	noResult outcome = iota
	judgedIncorrect
	overloaded
	unexpected
)

// outcomeOf finds the result in a message, which may also have changes of the state before or after it.
func outcomeOf(message []byte) outcome {
	_, result, found := bytes.Cut(message, []byte(`"result":{`))
	if !found {
		return noResult
	}

	// The timeline of a state has verdicts too, which are those of earlier guesses if this one was rejected.
	_, problem, rejected := bytes.Cut(result, []byte(`"problem":{`))
	switch {
	case rejected && bytes.Contains(problem, []byte(`"code":"overloaded"`)):
		return overloaded
	case !rejected && bytes.Contains(result, []byte(`"verdict":"incorrect"`)):
		return judgedIncorrect
	}
	return unexpected
}
