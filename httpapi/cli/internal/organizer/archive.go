package organizer

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"cairn/cluster/hunt/media/zipfs"
	"cairn/cluster/shell"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/huntfiles"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// saveDownload writes a download to file. The default is standard output, or fallback if that is a terminal.
func saveDownload(a *command.App, file, fallback string, download func(io.Writer) error) error {
	if file == "-" && term.NewScreen(a.Stdout, a.Getenv).TTY { // a status line would overwrite the text
		return download(a.Stdout)
	}

	line := a.StatusLine()
	out := &command.CountingWriter{Progress: func(n int64) {
		line.Update(func(int) string { return "Exporting: " + term.ByteSize(n) })
	}}
	export := func(w io.Writer) error {
		defer line.Clear()
		out.Writer = w
		return download(out)
	}

	if file == "-" || (file == "" && !term.NewScreen(a.Stdout, a.Getenv).TTY) {
		return export(a.Stdout)
	}

	body := struct {
		File  string `json:"file"`
		Bytes int64  `json:"bytes"`
	}{File: cmp.Or(file, fallback)}
	if err := command.ReplaceFile(body.File, export); err != nil {
		return err
	}
	body.Bytes = out.N
	return a.Print(body, func(p *term.Page) {
		p.Printf("Wrote %s, %s.\n", body.File, term.Count(out.N, "byte"))
	})
}

func huntExport(a *command.App) *cobra.Command {
	var file string
	var results, asCopy bool
	cmd := &cobra.Command{
		Use:   "export HUNT [--results] [-f FILE]",
		Short: "Write a hunt, its files and optionally its results to a zip archive",
		Long: `Write a zip archive of the hunt file, with its answers, and the files that it refers to.
--results adds the teams, their events and photos, and the pauses, but no tokens or join
codes. "cairn hunt create -f" and "cairn replay" read the archive back.

Without -f, the archive goes to standard output, or to HUNT.zip if that is a terminal.
A copy goes to hunt-copy.zip instead.`,
		Example: `  cairn hunt export spring --results -f spring.zip
  cairn hunt create -f spring.zip && cairn replay spring spring.zip`,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			params := rest.ExportParams{Hunt: fsm.HuntID(args[0]), Results: results, Copy: asCopy}
			if results {
				fmt.Fprintln(a.Stderr, "note: the archive has players' personal data, with hidden and rejected photos")
			}
			name := args[0]
			if asCopy {
				name = "hunt-copy" // the id would lead the recipient to the original
			}
			return saveDownload(a, file, name+".zip", func(w io.Writer) error {
				return client.Download(ctx, c, rest.ExportHunt, params, w)
			})
		}),
	}

	cmd.Flags().StringVarP(&file, "file", "f", "", "write to this `FILE`; - for standard output")
	cmd.Flags().BoolVar(&results, "results", false, "include the teams, their events and photos, and the pauses")
	cmd.Flags().BoolVar(&asCopy, "copy", false, "leave out generated codes and secrets, to give the hunt away")
	return cmd
}

// isArchive reports whether path is a regular file, or "-" for standard input, that starts like a zip archive.
func isArchive(a *command.App, path string) bool {
	if path == "-" {
		in := bufio.NewReader(a.Stdin)
		start, _ := in.Peek(4)
		a.Stdin = in // it holds the bytes that were peeked
		return zipfs.HasSignature(start)
	}

	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() { // a pipe can be read only once
		return false
	}
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	start := make([]byte, 4)
	_, err = io.ReadFull(f, start)
	return err == nil && zipfs.HasSignature(start)
}

// sendArchive uploads an archive with a status line, and prints the result.
func sendArchive(
	a *command.App, path string, send func(*io.SectionReader) (*rest.ArchiveImport, error),
	text func(*term.Page, *rest.ArchiveImport),
) error {
	if path == "-" { // a retry reads the archive again
		dir, err := os.MkdirTemp("", "cairn-archive-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(dir)
		path = filepath.Join(dir, "stdin.zip")
		if err := command.ReplaceFile(path, func(w io.Writer) error {
			_, err := io.Copy(w, a.Stdin)
			return err
		}); err != nil {
			return err
		}
	}

	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}

	progress, done := uploadProgress(a)
	content := huntfiles.Observed{File: f, Progress: func(offset int64) { progress(offset, info.Size()) }}
	out, err := send(io.NewSectionReader(content, 0, info.Size()))
	done()
	if err != nil {
		return err
	}
	return a.Print(out, func(p *term.Page) { text(p, out) })
}

func createFromArchive(ctx context.Context, a *command.App, c *client.Client, path string, id fsm.HuntID) error {
	send := func(archive *io.SectionReader) (*rest.ArchiveImport, error) {
		return client.Call(ctx, c, rest.ImportArchive, rest.ImportArchiveParams{ID: id}, archive)
	}
	return sendArchive(a, path, send, func(p *term.Page, r *rest.ArchiveImport) {
		if r.Created {
			p.Printf("Created hunt %s with %s.\n", r.Hunt, term.Count(r.Files, "file"))
		} else {
			p.Printf("Hunt %s already exists with this document and its %s.\n", r.Hunt, term.Count(r.Files, "file"))
		}
		printWarnings(a, r.Warnings)
		if r.HasResults {
			fmt.Fprintf(a.Stderr, "The archive also has results; import them with \"cairn replay %s %s\".\n",
				r.Hunt, shell.Quote(path))
		}
	})
}

func replayArchive(ctx context.Context, a *command.App, hunt fsm.HuntID, path string, flags replayFlags) error {
	if flags.speed != "max" || flags.atLeast != 0 {
		return command.Usagef("an archive is imported team by team, so --speed and --min-duration do not apply")
	}
	c, err := a.Connect()
	if err != nil {
		return err
	}
	defer c.HTTP.CloseIdleConnections()

	var imported *rest.ArchiveImport
	send := func(archive *io.SectionReader) (_ *rest.ArchiveImport, err error) {
		imported, err = client.Call(ctx, c, rest.ImportResults, rest.HuntPath{Hunt: hunt}, archive)
		return imported, err
	}
	err = sendArchive(a, path, send, func(p *term.Page, r *rest.ArchiveImport) {
		p.Printf("Imported %s with %s (%s replayed) and %s.\n",
			term.Count(r.Teams, "team"), term.Count(r.Events, "event"), term.Thousands(r.Replayed),
			term.Count(r.Photos, "photo"))
		printWarnings(a, r.Warnings)
	})
	if err != nil {
		return err
	}
	return a.OfferErasure(ctx, c, hunt, imported.OverdueTeams)
}
