package organizer

import (
	"cmp"
	"math"
	"strings"

	"github.com/spf13/cobra"

	"cairn/cluster/hunt/document/geo"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

// guessFlags are the flags that make up a guess, together with the arguments.
type guessFlags struct {
	code, position, media, player string
	accuracy                      float64
}

// checkArgs requires an answer unless a flag replaces it.
func (g *guessFlags) checkArgs(cmd *cobra.Command, args []string) error {
	switch {
	case g.code != "":
		return cobra.ExactArgs(1)(cmd, args)
	case g.media != "", g.position != "" && len(args) < 3:
		return cobra.ExactArgs(2)(cmd, args)
	}
	return cobra.ExactArgs(3)(cmd, args)
}

func (g *guessFlags) submission(args []string) (rest.NewSubmission, error) {
	in := rest.NewSubmission{Answer: g.code, Media: g.media, Player: g.player}
	if len(args) > 1 {
		in.Clue = fsm.ClueID(args[1])
	}
	if len(args) > 2 {
		in.Answer = args[2]
	}

	if g.position == "" {
		return in, nil
	}
	p, err := geo.Parse(g.position, nil)
	if err != nil {
		return in, command.Usagef("--position: %v", err)
	}
	if !(g.accuracy >= 0) || math.IsInf(g.accuracy, 1) { // the negation also rejects NaN
		return in, command.Usagef("--accuracy must be a number of meters, at least 0")
	}
	in.Position = &rest.Position{Lat: p.Lat, Lon: p.Lon, AccuracyM: g.accuracy}
	return in, nil
}

func submitCommand(a *command.App) *cobra.Command {
	var guess guessFlags
	c := command.NewCall(a, rest.SubmitGuess, &cobra.Command{
		Use:     "submit HUNT CLUE ANSWER",
		Short:   "Submit one answer",
		GroupID: command.GroupHunt,
		Long: `Submit one answer and print the verdict. The exit code is 0 for any verdict. A team
token identifies the team; organizers select one with --team. If the outcome is unknown,
repeat the command with the same --key: the answer counts once.

An answer may begin with a dash. If it looks like a flag (-h, -o, --word), put it last,
after "--". For a multiple-choice clue it is the ids of the choices, comma-separated.

Leave out ANSWER to check in with --position, or to send a photo with --media. Beside an
answer, --position only shows that the team is at the clue's place. A station's code
identifies its clue, so --code replaces both CLUE and ANSWER.`,
		Example: `  CAIRN_TOKEN=cairn_t_... cairn submit lighthouse bottle "my shadow"
  cairn submit lighthouse flags keel --team red --key r-17
  cairn submit winter thermometer -40 --team red
  cairn submit lakeside pier --position 47.20575,8.5 --team red
  cairn submit lakeside --code 7KQ4-M9XD --team red`,
		Annotations: map[string]string{command.FreeLastArgument: ""},
		Args:        guess.checkArgs,
	})

	c.Cmd.Bind(&c.Params.Hunt)
	c.Cmd.TeamFlag(&c.Params.Team, "the `TEAM` that submits (organizers)")
	c.Cmd.KeyFlag(command.KeyUsage)
	f := c.Cmd.Flags()
	f.StringVar(&guess.player, "player", "", "`NAME` of the player, kept in the history")
	f.StringVar(&guess.code, "code", "", "a station's `CODE` or link")
	f.StringVar(&guess.position, "position", "", "where the team is, as `LAT,LON`")
	f.Float64Var(&guess.accuracy, "accuracy", 5, "accuracy of --position in `METERS`")
	f.StringVar(&guess.media, "media", "", "the `ID` of a photo or video, from \"cairn media upload\"")

	c.Cmd.Before = func(args []string) (err error) {
		c.Body, err = guess.submission(args)
		return err
	}
	return a.Online(c.Print(func(p *term.Page, s *rest.Submission) { submissionText(p, s, c.Body.Clue == "") }))
}

// guessText describes a guess in a few words.
func guessText(answer, media string, at *rest.Position) string {
	switch {
	case media != "":
		return "photo " + media
	case answer == "" && at != nil:
		return "at " + geo.Point{Lat: at.Lat, Lon: at.Lon}.Round(6).String()
	}
	return cmp.Or(answer, "check-in")
}

func submissionText(p *term.Page, s *rest.Submission, showClue bool) {
	if showClue {
		p.Printf("%s: ", cmp.Or(string(s.Clue), "not the code of an unlocked clue"))
	}
	p.Printf("%s", strings.ReplaceAll(s.Verdict, "_", " "))
	if s.Replayed {
		p.Printf(" (counted before, at %s)", term.Time(&s.At))
	}
	if s.Verdict == "correct" {
		p.Printf(": %s", term.Count(s.Points, "point"))
		if !s.Ranked {
			p.Printf(", not ranked")
		}
	}
	if s.Verdict == "incorrect" && s.Points != 0 {
		p.Printf(": cost %s", term.Count(-s.Points, "point"))
	}
	if s.Parts != nil && s.Parts.Found < s.Parts.Needed {
		p.Printf(": %d of %d parts", s.Parts.Found, s.Parts.Needed)
	}
	if s.DistanceM > 0 {
		p.Printf(": %s m away", term.Thousands(int(math.Round(s.DistanceM))))
	}
	p.Printf("%s\n", claimText(s.ClaimedAt, s.PlayedAt, s.InGrace))

	if s.Reply != "" {
		p.Printf("%s\n", s.Reply)
	}
	p.Printf("score %s, %s\n", term.Thousands(s.Score), term.Count(s.Solves, "solve"))
	if s.AttemptsLeft != nil && s.Verdict == "incorrect" {
		p.Printf("%s left\n", term.Count(*s.AttemptsLeft, "attempt"))
	}
	if s.NextAttemptAt != nil {
		p.Printf("next attempt at %s\n", term.Time(s.NextAttemptAt))
	}
	teamPrizesText(p, s.Prizes)
	if len(s.Unlocked) > 0 {
		p.Printf("unlocked %s\n", joinIDs(s.Unlocked, ", "))
	}
}

func joinIDs[ID ~string](ids []ID, separator string) string {
	words := make([]string, len(ids))
	for i, id := range ids {
		words[i] = string(id)
	}
	return strings.Join(words, separator)
}
