package load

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

// Ledger records what the cluster has told the teams. It is safe for concurrent use.
type Ledger struct {
	mu           sync.Mutex
	acknowledged map[teamID]verdicts
	violations   []string // see play.Config.Violation
}

// NewLedger returns an empty ledger.
func NewLedger() *Ledger { return &Ledger{acknowledged: map[teamID]verdicts{}} }

// Acknowledge records a verdict that a team has received. A retry of the same guess adds nothing.
func (l *Ledger) Acknowledge(hunt fsm.HuntID, team fsm.TeamID, key, verdict string) {
	id := teamID{hunt, team}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.acknowledged[id] == nil {
		l.acknowledged[id] = verdicts{}
	}
	l.acknowledged[id][key] = verdict
}

// RecordViolation records a response that contradicts an earlier one.
func (l *Ledger) RecordViolation(team fsm.TeamID, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.violations) < maxViolations {
		l.violations = append(l.violations, fmt.Sprintf("%s: %v", team, err))
	}
}

// Count returns the number of acknowledged guesses.
func (l *Ledger) Count() (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, guesses := range l.acknowledged {
		n += len(guesses)
	}
	return n
}

// Audit is the comparison of a ledger with the cluster.
type Audit struct {
	Acknowledged int      `json:"acknowledged"`
	Lost         int      `json:"lost"`    // acknowledged, but not stored with that verdict
	Doubled      int      `json:"doubled"` // stored more than once
	Violations   []string `json:"violations,omitempty"`
}

// Audit reads the guesses of every team back from the cluster. The teams may play on, because a guess that is
// acknowledged after the audit has begun is left out.
func (l *Ledger) Audit(ctx context.Context, c *client.Client) (Audit, error) {
	l.mu.Lock()
	result := Audit{Violations: slices.Clone(l.violations)}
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
func (a *Audit) compare(acknowledged verdicts, stored []rest.Submission) {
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

// Passed reports whether the audit has found no fault.
func (a Audit) Passed() bool { return a.Lost == 0 && a.Doubled == 0 && len(a.Violations) == 0 }
