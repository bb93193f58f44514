package demo

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// maxViolations limits the violations that are kept. The first few show the cause.
	maxViolations = 10
	// auditReaders is the number of teams whose guesses are read at once.
	auditReaders = 8
)

// teamID names a team among all hunts.
type teamID struct {
	hunt fsm.HuntID
	team fsm.TeamID
}

// verdicts maps the idempotency keys of a team's guesses to their verdicts.
type verdicts map[string]string

// ledger records what the cluster has told the teams. It is safe for concurrent use.
type ledger struct {
	mu           sync.Mutex
	acknowledged map[teamID]verdicts
	violations   []string // see play.Config.Violation
}

func newLedger() *ledger { return &ledger{acknowledged: map[teamID]verdicts{}} }

// acknowledge records a verdict that a team has received. A retry of the same guess adds nothing.
func (l *ledger) acknowledge(id teamID, key, verdict string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.acknowledged[id] == nil {
		l.acknowledged[id] = verdicts{}
	}
	l.acknowledged[id][key] = verdict
}

func (l *ledger) recordViolation(team fsm.TeamID, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.violations) < maxViolations {
		l.violations = append(l.violations, fmt.Sprintf("%s: %v", team, err))
	}
}

// count returns the number of acknowledged guesses.
func (l *ledger) count() (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, guesses := range l.acknowledged {
		n += len(guesses)
	}
	return n
}

// audit is the comparison of a ledger with the cluster.
type audit struct {
	Acknowledged int      `json:"acknowledged"`
	Lost         int      `json:"lost"`    // acknowledged, but not stored with that verdict
	Doubled      int      `json:"doubled"` // stored more than once
	Violations   []string `json:"violations,omitempty"`
}

// audit reads the guesses of every team back from the cluster. The teams may play on, because a guess that is
// acknowledged after the audit has begun is left out.
func (l *ledger) audit(ctx context.Context, c *client.Client) (audit, error) {
	l.mu.Lock()
	result := audit{Violations: slices.Clone(l.violations)}
	teams := map[teamID]verdicts{}
	for id, guesses := range l.acknowledged {
		teams[id] = maps.Clone(guesses)
	}
	l.mu.Unlock()

	var mu sync.Mutex
	readers, ctx := errgroup.WithContext(ctx)
	readers.SetLimit(auditReaders)
	for id, acknowledged := range teams {
		readers.Go(func() error {
			team := rest.TeamPage{Hunt: id.hunt, Team: id.team}
			stored, err := command.List(ctx, c, rest.ListTeamSubmissions, team, 0)
			if fsm.KindOf(err) == fsm.NotFound { // the team is lost with all of its guesses
				stored = &rest.Submissions{}
			} else if err != nil {
				return fmt.Errorf("read the guesses of team %s in %s: %w", id.team, id.hunt, err)
			}

			mu.Lock()
			defer mu.Unlock()
			result.compare(acknowledged, stored.Submissions)
			return nil
		})
	}
	err := readers.Wait()
	return result, err
}

// compare adds one team to the audit. A stored guess that was never acknowledged is no fault: its response may have
// been lost.
func (a *audit) compare(acknowledged verdicts, stored []rest.Submission) {
	a.Acknowledged += len(acknowledged)
	a.Lost += len(acknowledged)

	copies := map[string]int{}
	found := map[string]bool{}
	for _, guess := range stored {
		if copies[guess.Key]++; copies[guess.Key] == 2 {
			a.Doubled++
		}
		if acknowledged[guess.Key] == guess.Verdict && !found[guess.Key] {
			found[guess.Key] = true
			a.Lost--
		}
	}
}

func (a audit) passed() bool { return a.Lost == 0 && a.Doubled == 0 && len(a.Violations) == 0 }
