package organizer

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/hunt/media/mediafile"
	"cairn/cluster/hunt/media/secrets"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/huntfiles"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func mediaCommand(a *command.App) *cobra.Command {
	return a.Online(command.Group("media", "Upload, download and delete files and photos", command.GroupHunt,
		mediaUpload(a), mediaGet(a), mediaPhotos(a), mediaZip(a), mediaDelete(a)))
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

A picture or a recording loses its metadata, which could give away the place. Hidden files, data
directories, backups, hunt files, and files with a token or a key are rejected.`,
		Example: "  cairn media upload spring gate.jpg --team red",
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
			mediaType := huntfiles.Type(file)
			isHuntRecording := mediafile.IsRecording(mediaType) && team == ""
			if !keepMetadata && (mediafile.IsPicture(mediaType) || isHuntRecording) {
				hevc := false
				if file, hevc, err = huntfiles.Clean(file); err != nil {
					return fsm.Errorf(fsm.Invalid, "%s %v", args[1], err)
				}
				if hevc {
					fmt.Fprintf(a.Stderr, "Warning: %s %s.\n", args[1], huntfiles.HEVCWarning)
				}
			}

			progress, done := uploadProgress(a)
			content := huntfiles.Observed{File: file, Progress: func(offset int64) { progress(offset, file.Size()) }}
			m, err := client.Call(ctx, c, rest.UploadMedia,
				rest.UploadMediaParams{Hunt: fsm.HuntID(args[0]), Team: fsm.TeamID(team), KeepMetadata: keepMetadata},
				io.NewSectionReader(content, 0, file.Size()))
			done()
			if err != nil {
				return err
			}
			return a.Print(m, func(p *term.Page) { p.Printf("%s\n", m.ID) })
		}),
	}

	cmd.Flags().StringVar(&team, "team", "", "upload a photo of this `TEAM`")
	cmd.Flags().BoolVar(&keepMetadata, "keep-metadata", false, "upload a picture or a recording byte for byte")
	return cmd
}

func mediaGet(a *command.App) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "get HUNT ID -f FILE",
		Short: "Download a file and verify it",
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			if file == "-" {
				return c.DownloadMedia(ctx, fsm.HuntID(args[0]), args[1], a.Stdout)
			}

			f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
			if err != nil {
				return err
			}
			if err = errors.Join(c.DownloadMedia(ctx, fsm.HuntID(args[0]), args[1], f), f.Close()); err != nil {
				os.Remove(file) // it is incomplete, or has failed the verification
			}
			return err
		}),
	}

	cmd.Flags().StringVarP(&file, "file", "f", "", "write to this new `FILE`; - for standard output")
	cmd.MarkFlagRequired("file") // cannot fail: the flag was just declared
	return cmd
}

func mediaZip(a *command.App) *cobra.Command {
	var file string
	var params rest.PhotoExportParams
	cmd := &cobra.Command{
		Use:   "zip HUNT [-f FILE]",
		Short: "Write the teams' photos, videos and open answers to a zip archive",
		Long: `Write the photos, videos and open answers that are accepted or await a judge to a zip archive,
with names like "Team - Clue.jpg".

Without -f, the archive goes to standard output, or to HUNT-photos.zip if that is a terminal.`,
		Example: "  cairn media zip spring -f photos.zip",
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			params.Hunt = fsm.HuntID(args[0])
			download := func(w io.Writer) error { return client.Download(ctx, c, rest.ExportPhotos, params, w) }
			if err := saveDownload(a, file, args[0]+"-photos.zip", download); err != nil {
				return err
			}
			warnOfLatePhotos(ctx, a, c, params)
			return nil
		}),
	}

	cmd.Flags().StringVarP(&file, "file", "f", "", "write to this `FILE`; - for standard output")
	cmd.Flags().StringVar((*string)(&params.Clue), "clue", "", "only those of this `CLUE`")
	cmd.Flags().StringVar((*string)(&params.Team), "team", "", "only those of this `TEAM`")
	cmd.Flags().BoolVar(&params.All, "all", false, "include those that are hidden, rejected or replaced")
	return cmd
}

// warnOfLatePhotos says if an export lacks photos that arrived too late, and that staff have not decided on.
func warnOfLatePhotos(ctx context.Context, a *command.App, c *client.Client, params rest.PhotoExportParams) {
	report, err := client.Call(ctx, c, rest.GetLatePlay, rest.HuntPath{Hunt: params.Hunt}, nil)
	if err != nil { // the export has succeeded all the same
		fmt.Fprintf(a.Stderr, "warning: cannot check for photos that arrived late: %v\n", err)
		return
	}

	n := 0
	for _, t := range report.Teams {
		for _, action := range t.Actions {
			selected := cmp.Or(params.Team, t.Team) == t.Team && cmp.Or(params.Clue, action.Clue) == action.Clue
			if selected && action.Type == "guess" && action.Media != "" && !action.Dismissed {
				n++
			}
		}
	}
	if n > 0 {
		fmt.Fprintf(a.Stderr, "warning: the zip lacks %s that arrived late; see the console's Gallery, or "+
			"\"cairn hunt late-play %s\"\n", term.Count(n, "photo"), params.Hunt)
	}
}

func mediaDelete(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.DeleteMedia, &cobra.Command{
		Use:   "delete HUNT ID",
		Short: "Delete a photo, or a file that the hunt no longer refers to",
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Media)
	return c.Cmd.Report("")
}

// uploadProgress returns functions that update and remove a status line. After the last byte, the line says that the
// server is working, which can take much longer than the upload.
func uploadProgress(a *command.App) (progress func(sent, total int64), done func()) {
	line := a.StatusLine()
	began := time.Now()
	return func(sent, total int64) {
		if sent >= total {
			line.Clear() // or the limit on the rate of updates could drop this last one
			line.Update(func(int) string { return "Uploaded; the server is working" })
			return
		}
		line.Update(func(columns int) string {
			const label = "Uploading, in KiB: "
			return label + term.Bar(max(columns-len(label), 0), int(sent>>10), int(total>>10), time.Since(began))
		})
	}, line.Clear
}

// photo is a picture that a team submitted to a clue.
type photo struct {
	ID    string     `json:"id"`
	At    fsm.Time   `json:"at"`
	Team  fsm.TeamID `json:"team"`
	Clue  fsm.ClueID `json:"clue"`
	Item  string     `json:"item"`           // its id in the inbox
	State string     `json:"state"`          // of that item
	File  string     `json:"file,omitempty"` // where it was saved
}

func mediaPhotos(a *command.App) *cobra.Command {
	var pending bool
	var dir string
	cmd := &cobra.Command{
		Use:   "photos HUNT",
		Short: "List or save the photos that teams have submitted",
		Long: `List or save the photos that teams have submitted, by team and oldest first. Judge them
in the console, or give an ITEM to "cairn api acceptPhoto" or "cairn api rejectInboxItem".`,
		Example: "  cairn media photos spring --pending --save photos",
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			hunt := fsm.HuntID(args[0])
			photos, err := listPhotos(ctx, c, hunt, pending)
			if err != nil {
				return err
			}
			if dir != "" {
				if err := savePhotos(ctx, a, c, hunt, photos, dir); err != nil {
					return err
				}
			}
			return a.Print(map[string][]photo{"photos": photos}, func(p *term.Page) {
				photosText(p, photos, dir != "")
			})
		}),
	}

	cmd.Flags().BoolVar(&pending, "pending", false, "only the photos that await review")
	cmd.Flags().StringVar(&dir, "save", "", "download the photos into `DIR`, named after their team and clue")
	return cmd
}

// listPhotos returns the photos in the inbox by team, oldest first.
func listPhotos(ctx context.Context, c *client.Client, hunt fsm.HuntID, onlyPending bool) ([]photo, error) {
	states := []string{"open", "closed"}
	if onlyPending {
		states = states[:1]
	}

	byItem := map[string]photo{} // one that is decided meanwhile is in both lists
	for _, state := range states {
		list, err := command.List(ctx, c, rest.ListInbox, rest.InboxParams{Hunt: hunt, State: state, Kind: "photo"}, 0)
		if err != nil {
			return nil, err
		}
		for _, item := range list.Inbox {
			if item.Form == "text" {
				continue
			}
			byItem[item.ID] = photo{
				ID:    item.Media,
				Item:  item.ID,
				At:    item.At,
				Team:  item.Team,
				Clue:  item.Clue,
				State: item.State,
			}
		}
	}

	photos := slices.AppendSeq([]photo{}, maps.Values(byItem))
	slices.SortFunc(photos, func(a, b photo) int {
		return cmp.Or(cmp.Compare(a.Team, b.Team), cmp.Compare(a.At, b.At), cmp.Compare(a.Item, b.Item))
	})
	return photos, nil
}

// savePhotos downloads the photos into dir and sets their File. It skips deleted photos.
func savePhotos(
	ctx context.Context, a *command.App, c *client.Client, hunt fsm.HuntID, photos []photo, dir string,
) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()

	for i, p := range photos {
		var content bytes.Buffer
		if err := c.DownloadMedia(ctx, hunt, p.ID, &content); fsm.KindOf(err) == fsm.NotFound {
			fmt.Fprintf(a.Stderr, "Warning: a photo of team %s for clue %s has been deleted.\n", p.Team, p.Clue)
			continue
		} else if err != nil {
			return err
		}

		_, format, _ := strings.Cut(mediafile.Type(content.Bytes()), "/")
		name := fmt.Sprintf("%s_%s_%.8s.%s", p.Team, p.Clue, p.ID, format)
		if err := root.WriteFile(name, content.Bytes(), 0o666); err != nil {
			return err
		}
		photos[i].File = filepath.Join(dir, name)
	}
	return nil
}

func photosText(p *term.Page, photos []photo, saved bool) {
	last := "=ID"
	if saved {
		last = "=FILE"
	}
	rows := term.NewTable("AT", "=TEAM", "=CLUE", "=ITEM", "STATE", last)
	for _, photo := range photos {
		name := photo.ID
		if saved {
			name = term.OrDash(photo.File)
		}
		rows.Add(&photo.At, photo.Team, photo.Clue, photo.Item, photo.State, name)
	}
	p.Table(rows)
}
