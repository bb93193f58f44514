package crowd

import (
	"context"
	"fmt"

	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// Audit reads the teams' submissions as their organizer. It returns a finding for each guess that has got a verdict and
// is missing, and for each guess that was recorded twice. The crowd may play on meanwhile.
func (c *Crowd) Audit(ctx context.Context, organizer *client.Client) (findings []string, err error) {
	for _, t := range c.teams {
		// A team never repeats an answer, so the answer identifies a guess.
		judged := map[string]bool{}
		for answer, g := range t.guesses.Range {
			judged[answer.(string)] = g.(*guess).judgedAt.Load() != nil
		}

		recorded := map[string]int{}
		for params := (rest.TeamPage{Hunt: t.hunt, Team: t.id}); ; {
			page, err := client.Call(ctx, organizer, rest.ListTeamSubmissions, params, nil)
			if err != nil {
				return findings, err
			}
			for _, s := range page.Submissions {
				recorded[s.Answer]++
			}
			if params.PageToken = page.NextPageToken; params.PageToken == "" {
				break
			}
		}

		for answer, required := range judged {
			if n := recorded[answer]; n > 1 || (required && n == 0) {
				findings = append(findings, fmt.Sprintf("team %s of %s has %q %d times", t.id, t.hunt, answer, n))
			}
		}
	}
	return findings, nil
}
