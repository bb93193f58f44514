package demo

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"syscall"
	"time"

	"cairn/fsm"
	"cairn/httpapi/cli/demo/load"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/organizer"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

const (
	// finishTimeout bounds the audit.
	finishTimeout = 2 * time.Minute
	// boardRows is the length of the leaderboard that --calm ends with.
	boardRows = 10
	// The paragraphs of the story are wrapped at lineWidth columns, and indented past the time that begins them.
	lineWidth = 100
	indent    = "     "
)

// result is the output of "-o json".
type result struct {
	Steps []stepResult `json:"steps"`
	load.Audit
}

// stepResult is one row of the final table. Its figures cover the guesses of the background hunts during the step.
type stepResult struct {
	Name    string `json:"name"`
	OK      bool   `json:"ok"`                // the step has happened
	Skipped bool   `json:"skipped,omitempty"` // it was not tried
	Outcome string `json:"outcome"`           // what it has shown, or why it has not happened

	Seconds  float64 `json:"seconds"`
	Rate     float64 `json:"guesses_per_second"` // that were acknowledged
	P50      float64 `json:"p50_ms"`             // from the time at which a guess was due, including its retries
	P99      float64 `json:"p99_ms"`
	Rejected int64   `json:"rejected"` // because of overload
	Retried  int64   `json:"retried"`  // sent again with the same idempotency key
	Failed   int64   `json:"failed"`   // without a verdict even after their retries
}

func (r *stepResult) setFigures(m *measurement) {
	r.Rate = math.Round(m.perSecond())
	r.P50 = m.percentile(50)
	r.P99 = m.percentile(99)
	r.Rejected = m.Rejected
	r.Retried = m.Retried
	r.Failed = m.Failed()
}

// finish audits the cluster, and prints the result. It returns an error unless the audit has passed.
func (d *demo) finish(ctx context.Context, r result) (err error) {
	ctx, cancel := context.WithTimeout(ctx, finishTimeout)
	defer cancel()

	d.announce("audit", "Every acknowledged guess is read back from the cluster.")
	if r.Audit, err = d.ledger.Audit(ctx, d.admin); err != nil {
		return fmt.Errorf("the audit is incomplete: %w", err)
	}
	if d.WantsJSON() {
		err = command.WriteJSONLine(d.Stdout, r)
	} else {
		err = d.printResult(ctx, r)
	}

	if !r.Passed() {
		reasons := append([]string{summarize(r.Audit)}, r.Violations...)
		reasons = append(reasons, "If you have reset, deleted or rejudged a team in the console, that is the cause.")
		return fsm.Errorf(fsm.Internal, "the audit has failed:\n  %s", strings.Join(reasons, "\n  "))
	}
	if errors.Is(err, syscall.EPIPE) { // Ctrl-C has also ended the reader of a pipe, such as tee
		return nil
	}
	return err
}

// printResult prints the table of steps, or with --calm the leaderboard, and the audit.
func (d *demo) printResult(ctx context.Context, r result) error {
	table := stepTable(r.Steps)
	if d.calm {
		params := rest.LeaderboardParams{Hunt: d.sample.doc.ID, Consistency: rest.Strong}
		board, _, err := organizer.ReadBoard(ctx, d.admin, params, boardRows)
		if err != nil {
			return fmt.Errorf("read the leaderboard: %w", err)
		}
		table = organizer.BoardTable(board.Leaderboard)
	}

	return d.Print(r, func(p *term.Page) {
		p.Printf("\n")
		p.Table(table)
		p.Printf("\n%s.\n", summarize(r.Audit))
	})
}

func stepTable(steps []stepResult) *term.Table {
	table := term.NewTable("STEP", ">GUESSES/S", ">P50", ">P99", ">REJECTED", ">RETRIED", ">FAILED", "=OUTCOME")
	for _, s := range steps {
		if s.P99 == 0 { // no guess was acknowledged
			table.Add(s.Name, "-", "-", "-", "-", "-", "-", s.Outcome)
			continue
		}
		var failed any = "-"
		if s.Failed > 0 {
			failed = s.Failed
		}
		table.Add(s.Name, int(s.Rate), milliseconds(s.P50), milliseconds(s.P99),
			s.Rejected, s.Retried, failed, s.Outcome)
	}
	return table.WithoutEmpty("FAILED")
}

func summarize(a load.Audit) string {
	return fmt.Sprintf("Of %s acknowledged guesses, %s were lost and %s were counted twice",
		term.Thousands(a.Acknowledged), term.Thousands(a.Lost), term.Thousands(a.Doubled))
}

// announce begins a paragraph of the output, with the time since the command started.
func (d *demo) announce(name, format string, args ...any) {
	elapsed := int(time.Since(d.began).Seconds())
	title := fmt.Sprintf("%d:%02d %s", elapsed/60, elapsed%60, name)
	screen := term.NewScreen(d.Stderr, d.Getenv)
	text := screen.Wrap(title+": "+term.Printable(fmt.Sprintf(format, args...)), indent, lineWidth)
	if _, err := fmt.Fprintf(screen.Out, "\n%s\n", strings.Replace(text, title, screen.Bold(title), 1)); err != nil {
		d.interrupt() // the reader of a pipe has exited
	}
}

// say adds a sentence to the current paragraph.
func (d *demo) say(format string, args ...any) {
	text := indent + term.Printable(fmt.Sprintf(format, args...))
	fmt.Fprintln(d.Stderr, term.NewScreen(d.Stderr, d.Getenv).Wrap(text, indent, lineWidth))
}

func milliseconds(ms float64) string {
	if ms < 10 {
		return fmt.Sprintf("%.1f ms", ms)
	}
	return term.Thousands(int(math.Round(ms))) + " ms"
}

func seconds(d time.Duration) string {
	if d < time.Second {
		return fmt.Sprintf("%.2f s", d.Seconds())
	}
	return fmt.Sprintf("%.1f s", d.Seconds())
}

// enumerate returns "a", "a and b", or "a, b and c".
func enumerate[T any](items []T) string {
	var words []string
	for _, item := range items {
		words = append(words, fmt.Sprint(item))
	}
	if last := len(words) - 1; last > 0 {
		return strings.Join(words[:last], ", ") + " and " + words[last]
	}
	return strings.Join(words, "")
}
