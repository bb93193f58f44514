package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/huntfiles"
	"cairn/httpapi/client"
)

func mediaCommand(a *app) *cobra.Command {
	return a.online(group("media", "Upload, download and delete files and photos", groupHunt, mediaUpload(a), mediaGet(a), mediaPhotos(a), mediaDelete(a)))
}

func mediaUpload(a *app) *cobra.Command {
	var team string
	cmd := &cobra.Command{
		Use:   "upload HUNT FILE",
		Short: "Upload a file and print its ID",
		Long: `Upload a file and print its ID, which a hunt can use in "files" and as media:ID in Markdown.
With a team's token or --team, the file is a photo of that team. "hunt create" and "hunt
update" upload the files that a hunt file names, without this command.`,
		Example:           "  cairn media upload spring gate.jpg --team red",
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: a.completeHunt,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			f, err := os.Open(args[1])
			if err != nil {
				return err
			}
			defer f.Close()
			info, err := f.Stat()
			if err != nil {
				return err
			}
			if !info.Mode().IsRegular() {
				return usagef("%s is not a regular file", args[1])
			}
			progress, done := a.uploadProgress()
			content := huntfiles.Observed{File: f, Progress: func(offset int64) { progress(offset, info.Size()) }}
			m, err := c.Media().Upload(ctx, fsm.HuntID(args[0]), fsm.TeamID(team), content, info.Size())
			if done(); err != nil {
				return err
			}
			return a.emit(view{m, func(p *page) { p.printf("%s\n", m.ID) }})
		}),
	}
	cmd.Flags().StringVar(&team, "team", "", "upload a photo of this `TEAM`")
	return cmd
}

func mediaGet(a *app) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:               "get HUNT ID -f FILE",
		Short:             "Download a file and verify it",
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: a.completeHunt,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			if file == "-" {
				return c.Media().Download(ctx, fsm.HuntID(args[0]), args[1], a.Stdout)
			}
			f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
			if err != nil {
				return err
			}
			if err = errors.Join(c.Media().Download(ctx, fsm.HuntID(args[0]), args[1], f), f.Close()); err != nil {
				os.Remove(file)
			}
			return err
		}),
	}
	cmd.Flags().StringVarP(&file, "file", "f", "", "write to this new `FILE`; - for standard output")
	cmd.MarkFlagRequired("file") // cannot fail: the flag was just declared
	return cmd
}

func mediaDelete(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "delete HUNT ID",
		Short:             "Delete a photo, or a file that the hunt no longer refers to",
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: a.completeHunt,
		RunE: a.call(func(ctx context.Context, c *client.Client, args []string) error {
			return c.Media().Delete(ctx, fsm.HuntID(args[0]), args[1])
		}),
	}
}

// uploadProgress returns functions that update and remove a status line.
func (a *app) uploadProgress() (progress func(sent, total int64), done func()) {
	line, began := newLive(newScreen(a.Stderr, a.Getenv)), time.Now()
	return func(sent, total int64) {
		line.status(func(columns int) string {
			const label = "Uploading, in KiB: "
			return label + bar(max(columns-len(label), 0), int(sent>>10), int(total>>10), time.Since(began))
		})
	}, line.clear
}

// uploadFiles uploads the files of a hunt that the cluster lacks.
func (a *app) uploadFiles(ctx context.Context, c *client.Client, files *huntfiles.Set) error {
	progress, done := a.uploadProgress()
	n, err := files.Upload(ctx, c, progress)
	if done(); err == nil && files.Len() > 0 {
		fmt.Fprintf(a.Stderr, "Uploaded %s; the hunt already had %d.\n", count(n, "file"), files.Len()-n)
	}
	return err
}

// confinedDir is a directory whose symbolic links cannot lead outside it. A hunt file from someone
// else therefore cannot publish the organizer's other files.
type confinedDir string

func directoryOf(huntFile string) confinedDir { return confinedDir(filepath.Dir(huntFile)) }

func (d confinedDir) Open(name string) (fs.File, error) {
	return os.OpenInRoot(string(d), filepath.FromSlash(name))
}

func (d confinedDir) Stat(name string) (fs.FileInfo, error) {
	root, err := os.OpenRoot(string(d))
	if err != nil {
		return nil, err
	}
	defer root.Close()
	return root.Stat(filepath.FromSlash(name))
}
