package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/cli/demo/load"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/bench/crowd"
	"cairn/httpapi/systemtest/bench/district"
)

const playHelp = `play:     one hunt of 60 clues in six rounds, in which solves unlock clues and rounds. A team
          guesses wrong three times at each clue, takes every third hint, and skips one clue in 20.
          The hunt has a console, and --clients teams for each node
day:      a school district's day, in hunts of 20 open clues, of whose guesses a quarter are right.
          A unit is a class of six teams with its hunt and console, and three teams of one large hunt
`

const flatOutHelp = `In play and the day, a team has four phones on sockets, and one phone in 12 shows the leaderboard.
A team moves again once all of its phones show its last move. A round ends early when the first team
has no clue left. It fails if a verdict is wrong, or if a phone lacks any part of its state.
`

const (
	// phonesWarmup is short, because it uses up clues. The phones are at their leaders from the start.
	phonesWarmup = 2 * time.Second
	// consoleSetup lets the consoles load before the quota applies, as an organizer opens the page before the start.
	consoleSetup = 4 * time.Second
	// minMeasurement is the least time that the teams' clues must last after the warm-up.
	minMeasurement = 2 * time.Second

	// maxAge is how old a console's grid or leaderboard may become. Both are looked at every ageInterval.
	maxAge, ageInterval = 10 * time.Second, 100 * time.Millisecond

	// In the measurement of a solve, each of solvingTeams solves solvedClues.
	solvingTeams = 48
	solvedClues  = 2 * crowd.RoundSize
)

// saturateWithPhones measures real play or the district's day with teams that do not pause, for up to d. It then
// verifies the phones' state, and audits their guesses.
func (b *limitedBed) saturateWithPhones(ctx context.Context, name string, d time.Duration) (s sample, err error) {
	conf := district.Config{URLs: b.URLs(), AdminToken: b.AdminToken(), Audit: true}
	if name == realPlay {
		conf.Event = b.clients * b.Nodes()
	} else {
		conf.Units = b.units * b.Nodes()
	}
	if b.balancer != nil {
		conf.Nodes = b.balancer.URLs
	}

	var mu sync.Mutex
	verdicts := load.NewTally().Latency
	conf.OnVerdict = func(took time.Duration) {
		mu.Lock()
		defer mu.Unlock()
		_ = verdicts.RecordValue(max(took.Microseconds(), 1)) // no verdict takes an hour
	}

	// Once a team has stopped, the load is no longer the same.
	allPlaying, teamStopped := context.WithCancel(ctx)
	defer teamStopped()
	conf.OnLastClue = teamStopped

	day, err := district.Open(ctx, conf)
	if err != nil {
		return s, err
	}
	defer day.Stop()
	delay.Sleep(ctx, consoleSetup)

	var measured time.Duration
	measure := func() {
		mu.Lock()
		verdicts.Reset()
		mu.Unlock()
		began := time.Now()
		for end := began.Add(d); time.Now().Before(end) && delay.Sleep(allPlaying, min(ageInterval, time.Until(end))); {
			s.ages = s.ages.Max(day.Ages())
		}

		mu.Lock()
		defer mu.Unlock()
		measured = time.Since(began)
		// A console that has shown nothing new since the start must fail a short round too.
		s.ageLimit = min(maxAge, phonesWarmup+measured-3*ageInterval)
		s.perSecond = float64(verdicts.TotalCount()) / measured.Seconds()
		s.p50, s.p99 = percentileMS(verdicts, 50), percentileMS(verdicts, 99)
	}
	err = b.limited(func() (err error) {
		day.Play()
		delay.Sleep(ctx, phonesWarmup)
		s.quotaUsed, err = b.observe(ctx, name, d, measure)
		return err
	})
	switch {
	case err != nil:
		return s, err
	case measured < min(d, minMeasurement):
		return s, errors.New("a team ran out of clues at once; use a lower --share, or more --clients and --units")
	case measured < d:
		progress("A team ran out of clues, which ended the round after %.1f s.", measured.Seconds())
	}

	s.cpu = b.cpuPerGuess(s)
	return s, endDay(ctx, day, &s)
}

// endDay stops a day, adds its counts to a sample, and returns an error unless the cluster has done all of its work.
func endDay(ctx context.Context, day *district.Day, s *sample) error {
	report := day.Stop()
	s.failed = float64(failures(&load.Result{Errors: report.Failed}))
	s.audited = int(report.Done["guess"])

	findings, err := day.Audit(ctx)
	if err == nil && len(findings) > 0 {
		err = fmt.Errorf("the audit has %d findings, such as: %s", len(findings), findings[0])
	}
	return errors.Join(err, day.DeleteHunts(ctx))
}

// checkAges returns an error if a console was not current during a sample.
func (s sample) checkAges() error {
	if max(s.ages.Grid, s.ages.Leaderboard) > s.ageLimit {
		return fmt.Errorf("a console's grid was up to %.1f s old and its leaderboard %.1f s, where the limit is %.1f s",
			s.ages.Grid.Seconds(), s.ages.Leaderboard.Seconds(), s.ageLimit.Seconds())
	}
	return nil
}

// arrive creates the hunt of a script, and returns the phones of its teams, which must be closed. They ignore the
// cookie that names their leader, unless nodes has the URLs of the nodes by name.
func (b *testbed) arrive(
	ctx context.Context, script crowd.Script, teams, teamSize int, nodes map[string]string,
) (*crowd.Crowd, error) {
	hunt, all, err := script.CreateHunt(ctx, b.client, fsm.HuntID(b.newID()), fsm.HomeTeams+teams)
	if err != nil {
		return nil, err
	}

	phones := crowd.New(ctx, b.URLs())
	phones.TeamSize = teamSize
	phones.Nodes = nodes
	playing := all[fsm.HomeTeams:] // the first teams of a hunt share a partition
	if err := phones.ArriveIn(map[fsm.HuntID][]rest.Team{hunt: playing}); err != nil {
		phones.Close()
		return nil, err
	}
	return phones, nil
}

// cpuPerSolve returns the microseconds of CPU time that all nodes use for each solve, in a hunt with that many clues.
// The teams' moves are the same in a hunt of any size.
func (b *testbed) cpuPerSolve(ctx context.Context, clues int) (float64, error) {
	script := crowd.Script{Clues: solvedClues, Rounds: true, Extra: clues - solvedClues}
	phones, err := b.arrive(ctx, script, solvingTeams, crowd.TeamSize, b.URLsByName())
	if err != nil {
		return 0, err
	}
	defer phones.Close()

	// The garbage of the arrival grows with the clues, and must not be charged to the solves.
	if _, err := b.liveMemory(ctx); err != nil {
		return 0, err
	}

	var errPlay error
	began := time.Now()
	cores, err := b.coresDuring(func() {
		phones.PlayFlatOut(script, 0)
		errPlay = phones.AwaitLastClues()
	})
	cpu := mean(cores) * float64(b.Nodes()) * float64(time.Since(began).Microseconds())
	if err := errors.Join(err, errPlay); err != nil {
		return 0, err
	}
	return cpu / (solvingTeams * solvedClues), phones.Finish()
}
