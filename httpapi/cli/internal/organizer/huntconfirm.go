package organizer

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func huntConfirm(a *command.App) *cobra.Command {
	var all bool
	cmd := &cobra.Command{
		Use:   "confirm HUNT [CLUE...]",
		Short: "Confirm the clues that an import has marked, so that the hunt can open",
		Long: `Confirm that marked clues are right as they are, which removes their field review. Without
a CLUE or --all, the command shows each marked clue with its reason, and asks in a terminal.
Only staff can award a clue that is confirmed without an answer.`,
		Example: "  cairn hunt confirm pub-quiz\n  cairn hunt confirm pub-quiz --all",
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			var etag string
			path := rest.HuntPath{Hunt: fsm.HuntID(args[0])}
			hunt, err := client.Call(ctx, c, rest.GetHunt, path, nil, client.SaveETag(&etag))
			if err != nil {
				return err
			}
			if len(hunt.Document) == 0 {
				return fsm.Errorf(fsm.Forbidden, "only an organizer of hunt %s can confirm its clues", hunt.ID)
			}
			doc, err := document.ParseStored(hunt.Document)
			if err != nil {
				return err
			}

			confirmed, err := confirmClues(a, doc, args[1:], all)
			if err == nil && confirmed > 0 {
				hunt, err = replaceHunt(ctx, c, path, doc.JSON(), etag, false)
			}
			if err != nil {
				return err
			}
			return a.Print(hunt, func(p *term.Page) {
				p.Printf("Confirmed %s; %d left. Hunt %s is %s.\n", term.Count(confirmed, "clue"),
					len(doc.UnconfirmedClues()), hunt.ID, describeState(hunt))
			})
		}),
	}
	cmd.Flags().BoolVar(&all, "all", false, "confirm all marked clues")
	return cmd
}

// confirmClues removes the marks of the clues with some ids, and returns their number. Without ids, it asks for each.
func confirmClues(a *command.App, doc *document.Document, ids []string, all bool) (confirmed int, _ error) {
	for _, id := range ids {
		if doc.Clue(fsm.ClueID(id)) == nil {
			return 0, fsm.Errorf(fsm.NotFound, "hunt %s has no clue %s; nothing was confirmed", doc.ID, id)
		}
	}

	for i := range doc.Clues {
		c := &doc.Clues[i]
		isNamed := slices.Contains(ids, string(c.ID))
		if c.Review == "" || (len(ids) > 0 && !isNamed && !all) {
			continue
		}

		fmt.Fprintf(a.Stderr, "%s\n  unsure: %s\n", term.Printable(describeClue(c)), document.ExplainReview(c.Review))
		if all || isNamed || a.Ask("Is this clue right as it is?") {
			c.Review, c.Unconfirmed = "", false
			confirmed++
		}
	}
	return confirmed, nil
}

// describeClue returns a line such as `row-1f: "What has keys?" -> piano; keyboard`.
func describeClue(c *document.Clue) string {
	var answers []string
	for _, a := range c.Answers {
		text := cmp.Or(a.Value, "("+a.Kind.String()+")")
		if i := slices.IndexFunc(c.Choices, func(o document.Choice) bool { return o.ID == a.Value }); i >= 0 {
			text = c.Choices[i].Text
		}
		answers = append(answers, text)
	}
	return fmt.Sprintf("%s: %s -> %s", c.ID, quoteStart(cmp.Or(c.Prompt, c.Title)), strings.Join(answers, "; "))
}
