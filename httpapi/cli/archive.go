package cli

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"cairn/cluster/hunt/document/zipfs"
	"cairn/fsm"
	"cairn/httpapi/cli/huntfiles"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func huntExport(a *app) *cobra.Command {
	var file string
	var results bool
	cmd := &cobra.Command{
		Use:   "export HUNT [--results] [-f FILE]",
		Short: "Write a hunt, its files and optionally its results to a zip archive",
		Long: `Write a zip archive of the hunt file, with its answers, and the files that it refers to.
--results adds the teams, their events and photos, and the pauses, but no tokens or join
codes. "cairn hunt create -f" and "cairn replay" read the archive back.

Without -f, the archive goes to standard output, or to HUNT.zip if that is a terminal.`,
		Example: `  cairn hunt export spring --results -f spring.zip
  cairn hunt create -f spring.zip && cairn replay spring spring.zip`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.completeHunt,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			line := newLive(newScreen(a.Stderr, a.Getenv))
			out := &countingWriter{progress: func(n int64) {
				line.status(func(int) string { return "Exporting: " + thousands(int(n>>10)) + " KiB" })
			}}
			export := func(w io.Writer) error {
				defer line.clear()
				out.Writer = w
				return c.Data().Export(ctx, fsm.HuntID(args[0]), results, out)
			}
			if file == "-" || file == "" && !newScreen(a.Stdout, a.Getenv).tty {
				return export(a.Stdout)
			}
			body := struct {
				File  string `json:"file"`
				Bytes int64  `json:"bytes"`
			}{File: cmp.Or(file, args[0]+".zip")}
			if err := replaceFile(body.File, export); err != nil {
				return err
			}
			body.Bytes = out.n
			return a.emit(view{
				body, func(p *page) { p.printf("Wrote %s, %s.\n", body.File, count(int(out.n), "byte")) },
			})
		}),
	}
	cmd.Flags().StringVarP(&file, "file", "f", "", "write to this `FILE`; - for standard output")
	cmd.Flags().BoolVar(&results, "results", false, "include the teams, their events and photos, and the pauses")
	return cmd
}

type countingWriter struct {
	io.Writer
	n        int64
	progress func(written int64)
}

func (w *countingWriter) Write(p []byte) (int, error) {
	n, err := w.Writer.Write(p)
	w.n += int64(n)
	w.progress(w.n)
	return n, err
}

// replaceFile writes a file that only its owner can read. A failure leaves an existing one as it was.
func replaceFile(path string, write func(io.Writer) error) error {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return usagef("%s is not a regular file; for standard output, use -f -", path)
	}
	return replaceFileWith(path, func(f *os.File) error { return write(f) })
}

// replaceFileWith is replaceFile for a caller that also reads the new file.
func replaceFileWith(path string, write func(*os.File) error) error {
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*.tmp")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	if err := errors.Join(write(f), f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}

// isArchive reports whether path is a regular file, or "-" for standard input, that starts like a zip archive.
func (a *app) isArchive(path string) bool {
	if path == "-" {
		in := bufio.NewReader(a.Stdin)
		start, _ := in.Peek(4)
		a.Stdin = in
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
func (a *app) sendArchive(
	path string, send func(*io.SectionReader) (*rest.ArchiveImport, error), text func(*page, *rest.ArchiveImport),
) error {
	if path == "-" { // a retry reads the archive again
		dir, err := os.MkdirTemp("", "cairn-archive-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(dir)
		path = filepath.Join(dir, "stdin.zip")
		if err := replaceFile(path, func(w io.Writer) error { _, err := io.Copy(w, a.Stdin); return err }); err != nil {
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
	progress, done := a.uploadProgress()
	content := huntfiles.Observed{File: f, Progress: func(offset int64) { progress(offset, info.Size()) }}
	out, err := send(io.NewSectionReader(content, 0, info.Size()))
	done()
	if err != nil {
		return err
	}
	return a.emit(view{out, func(p *page) { text(p, out) }})
}

func createFromArchive(ctx context.Context, a *app, c *client.Client, path string, id fsm.HuntID) error {
	send := func(archive *io.SectionReader) (*rest.ArchiveImport, error) {
		return c.Data().ImportArchive(ctx, archive, id, false)
	}
	return a.sendArchive(path, send, func(p *page, r *rest.ArchiveImport) {
		if r.Created {
			p.printf("Created hunt %s with %s.\n", r.Hunt, count(r.Files, "file"))
		} else {
			p.printf("Hunt %s already exists with this document and its %s.\n", r.Hunt, count(r.Files, "file"))
		}
		if r.HasResults {
			fmt.Fprintf(a.Stderr, "The archive also has results; import them with \"cairn replay %s %s\".\n",
				r.Hunt, path)
		}
	})
}

func replayArchive(ctx context.Context, a *app, hunt fsm.HuntID, path string, flags replayFlags) error {
	if flags.speed != "max" || flags.atLeast != 0 {
		return usagef("an archive is imported team by team, so --speed and --min-duration do not apply")
	}
	c, err := a.connect()
	if err != nil {
		return err
	}
	defer c.HTTP.CloseIdleConnections()
	send := func(archive *io.SectionReader) (*rest.ArchiveImport, error) {
		return c.Data().ImportResults(ctx, hunt, archive)
	}
	return a.sendArchive(path, send, func(p *page, r *rest.ArchiveImport) {
		p.printf("Imported %s with %s (%s replayed) and %s.\n",
			count(r.Teams, "team"), count(r.Events, "event"), thousands(r.Replayed), count(r.Photos, "photo"))
	})
}
