package organizer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/internal/replay"
	"cairn/httpapi/rest"
)

type replayFlags struct {
	speed   string
	atLeast time.Duration
	workers int
	giveUp  time.Duration
	allow   []string
}

func replayCommand(a *command.App) *cobra.Command {
	var flags replayFlags
	cmd := &cobra.Command{
		Use:     "replay HUNT FILE.ndjson[.gz]|ARCHIVE",
		Short:   "Import many submissions, each exactly once",
		GroupID: command.GroupHunt,
		Long: `Import submissions from a file with one JSON object per line, plain or gzipped, with the
fields key, team, clue, answer and, optionally, at. A line without a definite result,
because a node failed, a connection broke or the hunt is paused, is retried with the
same key while its team's later lines wait. Every line counts once, and each team's
lines are judged in file order, regardless of --workers.

To resume an interrupted replay, run it again. Lines that were already counted are
reported as replayed and change nothing.

An archive from "hunt export --results" is imported with its teams, and its events keep
their recorded outcomes and times instead of being judged. The flags do not apply to it.

To preserve the order of each team's submissions, a file with an invalid line is
rejected as a whole, and standard input is read only up to the first invalid line.

The exit code is 0 only if every line has a result. Failed lines are reported on stderr
with their line numbers, and a summary is printed on stdout. A recorded event often has
lines that its rules reject, such as punches after a team's finish or time limit. They
change nothing; with --allow hunt_over they do not fail the command either.`,
		Example: `  cairn replay lighthouse submissions.ndjson.gz
  cairn replay lighthouse submissions.ndjson.gz --speed 60    # an hour a minute
  cairn replay lighthouse big.ndjson --min-duration 10m --workers 8
  zcat *.gz | cairn replay lighthouse -`,
		Annotations: map[string]string{command.FreeLastArgument: ""},
		RunE: func(cmd *cobra.Command, args []string) error {
			return runReplay(cmd.Context(), a, fsm.HuntID(args[0]), args[1], flags)
		},
	}

	f := cmd.Flags()
	f.StringVar(&flags.speed,
		"speed", "max", "replay `N` times faster than real time, based on \"at\"; max for no pacing")
	f.DurationVar(&flags.atLeast, "min-duration", 0, "spread the lines evenly over at least this time")
	f.IntVar(&flags.workers, "workers", 4, "number of concurrent requests")
	f.DurationVar(&flags.giveUp, "give-up", 2*time.Minute, "stop after this long without any result")
	f.StringSliceVar(&flags.allow, "allow", nil, "exit with 0 although lines were rejected with these error `CODES`")
	return a.Online(cmd)
}

func runReplay(ctx context.Context, a *command.App, hunt fsm.HuntID, path string, flags replayFlags) error {
	if isArchive(a, path) {
		return replayArchive(ctx, a, hunt, path, flags)
	}

	pace, err := flags.pace()
	if err != nil {
		return err
	}
	if pace.Total, err = checkLines(ctx, a, path); err != nil {
		return err
	}
	if pace.AtLeast > 0 && pace.Total == 0 {
		return command.Usagef("--min-duration needs a non-empty regular file, because the lines are counted first")
	}

	in, closeIn, err := openLines(a, path)
	if err != nil {
		return err
	}
	defer closeIn()
	c, err := a.Connect()
	if err != nil {
		return err
	}
	defer c.HTTP.CloseIdleConnections()

	progress := a.StatusLine()
	start := time.Now()
	done := 0
	draw := func(columns int) string { return term.Bar(columns, done, pace.Total, time.Since(start)) }
	sum, err := replay.Run(ctx, in, replay.Config{
		Hunt:    hunt,
		Clients: workerClients(c, flags.workers, flags.giveUp),
		Pace:    pace,
		Result: func(line replay.Line, res rest.BatchResult) {
			done++
			if res.Error != nil {
				progress.Printf("line %d (key %s, team %s): %s: %v",
					line.Number, line.Key, line.Team, res.Error.Code, client.ProblemError(res.Error))
			}
			progress.Update(draw)
		},
		Bad: func(bad *replay.LineError) {
			done++
			progress.Printf("%v; later lines were not read: fix it and run the same command again", bad)
		},
	})
	progress.Finish(draw)

	if err := printSummary(a, &sum); err != nil {
		return err
	}
	if err != nil && ctx.Err() != nil { // cancellation closes the input, and that error can arrive first
		err = ctx.Err()
	}
	return replayOutcome(&sum, flags.allow, err)
}

// replayOutcome converts the result of a replay to the command's error.
func replayOutcome(sum *replay.Summary, allow []string, err error) error {
	failed := sum.Errors + sum.Unanswered
	codes := ""
	for _, code := range slices.Sorted(maps.Keys(sum.Rejections)) {
		n := sum.Rejections[code]
		if slices.Contains(allow, code) {
			failed -= n
		} else {
			codes += fmt.Sprintf(", %d rejected as %s", n, code)
		}
	}

	switch {
	case errors.Is(err, context.Canceled):
		return fmt.Errorf("interrupted with %d lines in flight; run the same command again to resume", sum.Unanswered)
	case errors.Is(err, client.ErrStalled):
		return fsm.Errorf(fsm.OutcomeUnknown,
			"%v: %d lines have no result. Check \"cairn status\", then run the same command again to resume",
			err, sum.Unanswered)
	case err != nil:
		return fmt.Errorf("after %d lines: %w", sum.Lines, err)
	case failed > 0 && codes != "":
		return fmt.Errorf("%d of %d lines have no result%s; if the rejections are expected, see --allow",
			failed, sum.Lines, codes)
	case failed > 0:
		return fmt.Errorf("%d of %d lines have no result", failed, sum.Lines)
	}
	return nil
}

func printSummary(a *command.App, sum *replay.Summary) error {
	body := struct {
		*replay.Summary
		Seconds float64 `json:"seconds"`
	}{sum, sum.Elapsed.Seconds()}
	return a.Print(body, func(p *term.Page) {
		t := term.NewTable("RESULT", ">LINES")
		for _, v := range Verdicts {
			t.Add(v, term.Thousands(sum.Verdicts[v]))
		}
		t.Add("errors", sum.Errors)
		t.Add("unanswered", sum.Unanswered)
		t.Add("total", sum.Lines)
		p.Table(t)
		p.Printf("\n%s replayed (counted before), %s sent again, %.1f s, %s lines/s\n",
			term.Thousands(sum.Replayed), term.Thousands(sum.Resent),
			sum.Elapsed.Seconds(), term.Thousands(int(float64(sum.Lines)/max(sum.Elapsed.Seconds(), 1e-9))))
	})
}

func (f *replayFlags) pace() (replay.Pace, error) {
	p := replay.Pace{AtLeast: f.atLeast}
	if f.speed != "max" {
		n, err := strconv.ParseFloat(f.speed, 64)
		if err != nil || !(n > 0) || math.IsInf(n, 0) {
			return p, command.Usagef("--speed %q is neither max nor a positive number", f.speed)
		}
		p.Speed = n
	}
	switch {
	case f.workers < 1 || f.workers > replay.MaxWorkers:
		return p, command.Usagef("--workers must be 1 to %d", replay.MaxWorkers)
	case f.atLeast < 0:
		return p, command.Usagef("--min-duration must not be negative")
	case f.giveUp <= 0:
		return p, command.Usagef("--give-up must be positive")
	}
	return p, nil
}

// openLines opens a file of submissions, or standard input for "-".
func openLines(a *command.App, path string) (*replay.Reader, func() error, error) {
	var in io.Reader = a.Stdin
	closeIn := func() error { return nil }
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return nil, nil, err
		}
		in = f
		closeIn = f.Close
	}
	r, err := replay.NewReader(in)
	if err != nil {
		return nil, nil, errors.Join(fmt.Errorf("%s: %w", path, err), closeIn())
	}
	return r, closeIn, nil
}

// maxReported limits the invalid lines that are printed.
const maxReported = 100

// checkLines validates and counts a file's lines in advance, because an invalid line cannot be
// submitted in order once its team's later lines have been. It returns 0 for standard input and
// pipes, which can be read only once; their replay stops at the first invalid line.
func checkLines(ctx context.Context, a *command.App, path string) (int, error) {
	if path == "-" {
		return 0, nil
	}
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return 0, nil
	}
	r, closeIn, err := openLines(a, path)
	if err != nil {
		return 0, err
	}
	defer closeIn()

	bad := 0
	lines, err := r.Check(ctx, func(line *replay.LineError) {
		bad++
		if bad <= maxReported {
			fmt.Fprintln(a.Stderr, term.Printable(line.Error()))
		}
	})
	if err == nil && bad > 0 {
		if err := printSummary(a, &replay.Summary{Lines: lines, Errors: bad, Unanswered: lines - bad}); err != nil {
			return 0, err
		}
		err = fsm.Errorf(fsm.Invalid, "%s has %s; nothing was sent", path, term.Count(bad, "bad line"))
	}
	return lines, err
}

// workerClients returns n clients that each begin with another node, to spread the load.
func workerClients(c *client.Client, n int, giveUp time.Duration) []replay.Client {
	clients := make([]replay.Client, n)
	for i := range clients {
		first := i % len(c.Addrs)
		clients[i] = &client.Client{
			Addrs: slices.Concat(c.Addrs[first:], c.Addrs[:first]), Token: c.Token, HTTP: c.HTTP, GiveUp: giveUp,
		}
	}
	return clients
}
