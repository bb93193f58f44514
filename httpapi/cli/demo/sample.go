package demo

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"strings"
	"sync"
	"time"

	"cairn/cluster/delay"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/httpapi/cli/demo/load"
	"cairn/httpapi/cli/demo/play"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/huntfiles"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/internal/sheets"
	"cairn/httpapi/rest"
)

const (
	// An average team solves every clue within the share solveWithin of --for, or else of usualDuration.
	solveWithin   = 0.8
	usualDuration = 15 * time.Minute
	// progressEvery is the interval at which the status line is updated.
	progressEvery = time.Second
)

// sample is the hunt that a visitor can play against simulated teams.
type sample struct {
	flags        flags
	doc          *document.Document // with the generated codes
	teams        []play.Team        // the simulated teams
	joinCode     string             // of the visitor's team
	displayToken string             // only a big screen with a token shows photos
	stations     *sheets.Set
}

func createSample(ctx context.Context, a *command.App, c *client.Client, f flags) (*sample, error) {
	hunt, err := createSampleHunt(ctx, a, c, f.duration)
	if err != nil {
		return nil, err
	}
	s := &sample{flags: f}
	if s.doc, err = document.Parse(hunt.Document); err != nil {
		return nil, err
	}
	if s.stations, err = sheets.New(hunt, nil, hunt.URL, time.Local, ""); err != nil {
		return nil, err
	}
	s.stations.Poster = nil

	path := rest.HuntPath{Hunt: hunt.ID}
	display, err := client.Call(ctx, c, rest.CreateDisplay, path, rest.NewHuntToken{Name: "Demo"})
	if err != nil {
		return nil, fmt.Errorf("create the big screen's token: %w", err)
	}
	s.displayToken = display.Secret
	return s, s.registerTeams(ctx, c)
}

// createSampleHunt stores the default example with its pictures. It ends after duration, unless that is 0.
func createSampleHunt(
	ctx context.Context, a *command.App, c *client.Client, duration time.Duration,
) (*rest.Hunt, error) {
	files, err := a.Example(command.DefaultExample)
	if err != nil {
		return nil, err
	}
	source, err := fs.ReadFile(files, command.ExampleFile)
	if err != nil {
		return nil, err
	}
	doc, err := document.ParseYAML(source)
	if err != nil {
		return nil, err
	}

	doc.Public = true                            // so that the home page lists it
	doc.Registration = document.RegistrationOpen // so that the QR code on the big screen works without a card
	if duration > 0 {
		doc.EndsAt = fsm.TimeOf(time.Now().Add(duration))
	}
	pictures, err := huntfiles.Resolve(doc, files)
	if err != nil {
		return nil, err
	}

	hunt, err := client.Call(ctx, c, rest.CreateHunt, nil, doc.JSON())
	if err != nil {
		return nil, err
	}
	_, err = pictures.Upload(ctx, c, nil)
	return hunt, err
}

// registerTeams registers the simulated teams, and the visitor's team.
func (s *sample) registerTeams(ctx context.Context, c *client.Client) error {
	visitor := rest.NewTeam{ID: "you", Name: "Your Team"}
	all := append(play.NewTeams(s.flags.teams, s.flags.seed), visitor)
	return c.CreateTeams(ctx, s.doc.ID, all, func(_ int, line rest.TeamLine) error {
		switch {
		case line.Error != nil:
			return client.ProblemError(line.Error)
		case line.Team.ID == visitor.ID:
			s.joinCode = line.Team.JoinCode
		default:
			s.teams = append(s.teams, play.Team{ID: line.Team.ID, Token: line.Token})
		}
		return nil
	})
}

// play lets the simulated teams and a judge play in the background, until ctx is done or stop is called.
func (s *sample) play(ctx context.Context, admin *client.Client, l *load.Ledger) (stop func()) {
	cfg := play.Config{
		Hunt:  s.doc,
		Teams: s.teams,
		Addrs: admin.Addrs,
		HTTP:  admin.HTTP,
		Seed:  s.flags.seed,
		For:   time.Duration(solveWithin * float64(cmp.Or(s.flags.duration, usualDuration))),
		Submitted: func(team fsm.TeamID, guess *rest.Submission) {
			l.Acknowledge(s.doc.ID, team, guess.Key, guess.Verdict)
		},
		Violation: l.RecordViolation,
	}

	ctx, cancel := context.WithCancel(ctx)
	var players sync.WaitGroup
	players.Go(func() { play.Judge(ctx, admin, cfg) })
	players.Go(func() { play.Run(ctx, cfg) })
	return func() {
		cancel()
		players.Wait()
	}
}

// showProgress shows the number of guesses and the leading teams until ctx is done. A log has no status line, so it
// gets regular lines, and fewer.
func (s *sample) showProgress(ctx context.Context, a *command.App, c *client.Client, l *load.Ledger) {
	status, toLog := a.StatusLine(), !term.IsTerminal(a.Stderr)
	defer status.Clear()

	every := progressEvery
	if toLog {
		every *= 5
	}
	for delay.Sleep(ctx, every) {
		board, err := client.Call(ctx, c, rest.GetLeaderboard, rest.LeaderboardParams{Hunt: s.doc.ID, PageSize: 3}, nil)
		if err != nil {
			continue // the line keeps its figures
		}

		var top []string
		for _, row := range board.Leaderboard {
			top = append(top, term.Printable(row.Name)+" "+term.Thousands(row.Score))
		}
		line := fmt.Sprintf("%s guesses so far; at the top are %s", term.Thousands(l.Count()), strings.Join(top, ", "))
		if toLog {
			status.Printf("%s", line)
		}
		status.Update(func(int) string { return line })
	}
}
