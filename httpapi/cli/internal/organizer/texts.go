package organizer

import (
	"bytes"
	"context"
	"io"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func huntExportTexts(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:   "export-texts HUNT",
		Short: "Print a hunt's texts as CSV, for a translator",
		Long: `Print a row for each text and text answer of a hunt, with a column for each of its
languages. "cairn hunt import-texts" reads the translations back.

If an original has changed since it was translated, or an answer lacks a language, a last
column "status" says so. To confirm an outdated translation as it is, clear that cell.`,
		Example: "  cairn hunt export-texts spring > texts.csv",
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			return client.Download(ctx, c, rest.ExportTexts, rest.HuntPath{Hunt: fsm.HuntID(args[0])}, a.Stdout)
		}),
	}
}

func huntImportTexts(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:   "import-texts HUNT FILE",
		Short: "Add translations to a hunt from a CSV file",
		Long: `Add the translations in a file of "cairn hunt export-texts". A new column adds its language.
An empty cell changes nothing, and no text in the default language is replaced.

This changes the hunt on the server. If you keep a hunt file, replace it with that of
"cairn hunt export", or its next update removes the translations.`,
		Example: "  cairn hunt import-texts spring texts.csv",
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			file, err := a.ReadFile(args[1], rest.MaxHuntBody)
			if err != nil {
				return err
			}
			body := io.NewSectionReader(bytes.NewReader(file), 0, int64(len(file)))
			result, err := client.Call(ctx, c, rest.ImportTexts, rest.HuntPath{Hunt: fsm.HuntID(args[0])}, body)
			if err != nil {
				return err
			}

			return a.Print(result, func(p *term.Page) {
				for _, w := range result.Warnings {
					p.Printf("Row %d: %s.\n", w.Row, w.Detail)
				}
				p.Printf("Imported %s.\n", term.Count(result.Changed, "translation"))
			})
		}),
	}
}
