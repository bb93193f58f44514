package organizer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/hunt/document/secrets"
	"cairn/cluster/hunt/media/picture"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/huntfiles"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func mediaCommand(a *command.App) *cobra.Command {
	return a.Online(command.Group("media", "Upload, download and delete files and photos", command.GroupHunt,
		mediaUpload(a),
		mediaGet(a), mediaPhotos(a), mediaDelete(a)))
}

func mediaUpload(a *command.App) *cobra.Command {
	var team string
	var keepMetadata bool
	cmd := &cobra.Command{
		Use:   "upload HUNT FILE",
		Short: "Upload a file and print its ID",
		Long: `Upload a file and print its ID, which a hunt can use in "files" and as media:ID in Markdown.
With a team's token or --team, the file is a photo of that team. "hunt create" and "hunt
update" upload the files that a hunt file names, without this command.

A picture loses its metadata, which could give away the place. Hidden files, data directories,
backups, hunt files, and files with a token or a key are rejected.`,
		Example:           "  cairn media upload spring gate.jpg --team red",
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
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
				return command.Usagef("%s is not a regular file", args[1])
			}
			if err := secrets.CheckLocalFile(args[1]); err != nil {
				return fsm.Errorf(fsm.Invalid, "%s %v", args[1], err)
			}
			file := io.NewSectionReader(f, 0, info.Size())
			if !keepMetadata && picture.IsPicture(huntfiles.Type(file)) {
				if file, err = huntfiles.Clean(file); err != nil {
					return fsm.Errorf(fsm.Invalid, "%s %v", args[1], err)
				}
			}
			progress, done := uploadProgress(a)
			content := huntfiles.Observed{File: file, Progress: func(offset int64) { progress(offset, file.Size()) }}
			m, err := client.Call(ctx, c, rest.UploadMedia,
				rest.UploadMediaParams{Hunt: fsm.HuntID(args[0]), Team: fsm.TeamID(team)},
				io.NewSectionReader(content, 0, file.Size()))
			done()
			if err != nil {
				return err
			}
			return a.Print(m, func(p *term.Page) { p.Printf("%s\n", m.ID) })
		}),
	}
	cmd.Flags().StringVar(&team, "team", "", "upload a photo of this `TEAM`")
	cmd.Flags().BoolVar(&keepMetadata, "keep-metadata", false, "upload a picture of the hunt byte for byte")
	return cmd
}

func mediaGet(a *command.App) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:               "get HUNT ID -f FILE",
		Short:             "Download a file and verify it",
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			if file == "-" {
				return c.DownloadMedia(ctx, fsm.HuntID(args[0]), args[1], a.Stdout)
			}
			f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
			if err != nil {
				return err
			}
			if err = errors.Join(c.DownloadMedia(ctx, fsm.HuntID(args[0]), args[1], f), f.Close()); err != nil {
				os.Remove(file)
			}
			return err
		}),
	}
	cmd.Flags().StringVarP(&file, "file", "f", "", "write to this new `FILE`; - for standard output")
	cmd.MarkFlagRequired("file") // cannot fail: the flag was just declared
	return cmd
}

func mediaDelete(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:               "delete HUNT ID",
		Short:             "Delete a photo, or a file that the hunt no longer refers to",
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			_, err := client.Call(ctx, c, rest.DeleteMedia,
				rest.MediaPath{Hunt: fsm.HuntID(args[0]), Media: args[1]}, nil)
			return err
		}),
	}
}

// uploadProgress returns functions that update and remove a status line.
func uploadProgress(a *command.App) (progress func(sent, total int64), done func()) {
	line := a.StatusLine()
	began := time.Now()
	return func(sent, total int64) {
		line.Update(func(columns int) string {
			const label = "Uploading, in KiB: "
			return label + term.Bar(max(columns-len(label), 0), int(sent>>10), int(total>>10), time.Since(began))
		})
	}, line.Clear
}

// listFiles prints the files of a hunt, and who will see them, on stderr.
func listFiles(a *command.App, files *huntfiles.Set) {
	if files.Len() == 0 {
		return
	}
	t := term.NewTable("=FILE", ">SIZE", "METADATA", "=VISIBLE TO")
	for _, e := range files.Listing {
		t.Add(term.Printable(e.Path), term.ByteSize(e.Size), term.OrDash(e.Metadata), e.VisibleTo)
	}
	p := term.NewPage(term.NewScreen(a.Stderr, a.Getenv))
	p.Table(t.WithoutEmpty("METADATA"))
	fmt.Fprint(a.Stderr, p.String())
}

// uploadFiles uploads the files of a hunt that the cluster lacks.
func uploadFiles(ctx context.Context, a *command.App, c *client.Client, files *huntfiles.Set) error {
	progress, done := uploadProgress(a)
	n, err := files.Upload(ctx, c, progress)
	done()
	if err == nil && files.Len() > 0 {
		fmt.Fprintf(a.Stderr, "Uploaded %s; the hunt already had %d.\n", term.Count(n, "file"), files.Len()-n)
	}
	return err
}

// confinedDir is a directory whose symbolic links cannot lead outside it. A hunt file from someone
// else therefore cannot publish the organizer's other files.
type confinedDir string

func directoryOf(huntFile string) confinedDir { return confinedDir(filepath.Dir(huntFile)) }

func (d confinedDir) Open(name string) (fs.File, error)      { return inRoot(d, name, fs.FS.Open) }
func (d confinedDir) Stat(name string) (fs.FileInfo, error)  { return inRoot(d, name, fs.Stat) }
func (d confinedDir) Lstat(name string) (fs.FileInfo, error) { return inRoot(d, name, fs.Lstat) }
func (d confinedDir) ReadLink(name string) (string, error)   { return inRoot(d, name, fs.ReadLink) }

func inRoot[T any](d confinedDir, name string, op func(fs.FS, string) (T, error)) (result T, err error) {
	root, err := os.OpenRoot(string(d))
	if err != nil {
		return result, err
	}
	defer root.Close()
	return op(root.FS(), name)
}
