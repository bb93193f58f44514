package operator

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// Limits of a debug bundle.
const (
	maxEntry     = 16 << 20 // bytes per entry; longer entries are truncated
	maxBundle    = 64 << 20 // bytes in total, uncompressed; further entries are omitted
	maxLog       = 4 << 20  // bytes from the end of a log
	entryTimeout = 30 * time.Second
	cpuProfile   = 5 * time.Second
)

// tokenPattern matches tokens, which are redacted. The initial node prints tokens on stderr, so they can
// appear in its log.
var tokenPattern = regexp.MustCompile(`cairn_[a-z]_[A-Za-z0-9_.:=+/-]+`)

const redacted = "cairn_REDACTED"

// bundle writes an archive. Its exported fields are the manifest.
type bundle struct {
	tar  *tar.Writer
	now  time.Time
	size int64
	logf func(format string, args ...any)

	Version string    `json:"version"`
	Made    time.Time `json:"made"`
	Pieces  []string  `json:"pieces"`
	Missing []missing `json:"missing"` // entries that could not be collected
}

type missing struct {
	Piece string `json:"piece"`
	Error string `json:"error"`
}

// bundleSources are the optional sources in addition to the cluster's API.
type bundleSources struct {
	debug []string // base URLs of debug ports
	data  string   // a node's data directory
	log   string   // a node's log file
}

func debugCommand(a *command.App) *cobra.Command {
	return command.Group("debug", "Diagnose problems", command.GroupTools, a.Online(debugBundle(a)), debugLog(a))
}

func debugBundle(a *command.App) *cobra.Command {
	var to string
	var from bundleSources
	cmd := &cobra.Command{
		Use:   "bundle",
		Short: "Collect diagnostics for a bug report into an archive",
		Long: `Collect the cluster's status and each node's metrics and health checks into a .tar.gz
archive. On a node's machine it can also collect profiles, metrics and recent logs from
the debug port, a listing of the data directory, and the tail of a log file. If the nodes
run with --admin, list each one's admin address in --addr to get its metrics.

The archive contains no tokens, answers or player names: tokens are redacted, and no
data file is read. It does contain node names and addresses and, with --log or --debug,
the IDs of teams that were changed with a --reason, and that reason. Entries that cannot
be collected are listed in manifest.json and are not an error.`,
		Example: "  cairn debug bundle\n  cairn debug bundle --to fault.tar.gz --debug http://127.0.0.1:6060 --data /var/lib/cairn --log /var/log/cairn.log",
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, _ []string) error {
			now := time.Now().UTC()
			if to == "" {
				to = "cairn-debug-" + now.Format("20060102-150405") + ".tar.gz"
			}
			out, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
			if err != nil {
				return fmt.Errorf("create the bundle: %w", err)
			}

			b, err := writeBundle(ctx, a, c, out, now, from)
			if err := errors.Join(err, out.Close()); err != nil {
				return errors.Join(err, os.Remove(to))
			}

			body := map[string]any{"file": to, "pieces": b.Pieces, "missing": b.Missing}
			return a.Print(body, func(p *term.Page) {
				p.Printf("Wrote %s: %d entries\n", to, len(b.Pieces))
				for _, m := range b.Missing {
					p.Printf("Missing: %s: %s\n", m.Piece, m.Error)
				}
			})
		}),
	}

	cmd.Flags().StringVar(&to, "to", "", "`FILE` to create (default: cairn-debug-TIME.tar.gz)")
	cmd.Flags().StringSliceVar(&from.debug, "debug", nil,
		"collect profiles, logs and metrics from these debug ports, `URL[,URL...]`")
	cmd.Flags().StringVar(&from.data, "data", "", "list the files in this data `DIR`")
	cmd.Flags().StringVar(&from.log, "log", "", "include the tail of this log `FILE`")
	return cmd
}

// writeBundle writes the archive. Entries that cannot be collected are listed in the manifest.
func writeBundle(
	ctx context.Context, a *command.App, c *client.Client, out io.Writer, now time.Time, from bundleSources,
) (*bundle, error) {
	compressed := gzip.NewWriter(out)
	b := &bundle{
		tar:     tar.NewWriter(compressed),
		now:     now,
		Version: a.Version,
		Made:    now,
		logf:    func(format string, args ...any) { fmt.Fprintf(a.Stderr, format+"\n", args...) },
	}

	collect := []func() error{
		func() error { return b.cluster(ctx, c) },
		func() error { return b.profiles(ctx, c.HTTP, from.debug) },
		func() error { return b.files(from.data) },
		func() error { return b.log(from.log) },
	}
	for _, f := range collect {
		if err := f(); err != nil {
			return nil, err
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
	}

	manifest, err := json.MarshalIndent(b, "", "  ")
	if err != nil {
		return nil, err
	}
	return b, errors.Join(b.write("manifest.json", manifest), b.tar.Close(), compressed.Close())
}

// cluster adds the cluster's status, and each node's metrics and health checks.
func (b *bundle) cluster(ctx context.Context, c *client.Client) error {
	var nodes *rest.Nodes
	status, statusErr := c.Status(ctx) // works without a quorum, when a bundle is needed most
	if statusErr != nil {
		status = &client.Status{}
	} else {
		nodes = &rest.Nodes{Nodes: status.Cluster.Nodes, Local: status.Cluster.Local}
	}

	for _, entry := range []struct {
		name string
		get  func(ctx context.Context) (any, error)
	}{
		{"cluster.json", func(context.Context) (any, error) { return status.Cluster, statusErr }},
		{"nodes.json", func(context.Context) (any, error) { return nodes, statusErr }},
		{"partitions.json", func(context.Context) (any, error) { return status.Partitions, statusErr }},
		{"snapshots.json", func(ctx context.Context) (any, error) {
			return client.Call(ctx, c, rest.ListSnapshots, nil, nil)
		}},
	} {
		if err := b.add(ctx, entry.name, func(ctx context.Context) ([]byte, error) {
			v, err := entry.get(ctx)
			if err != nil {
				return nil, err
			}
			return json.MarshalIndent(v, "", "  ")
		}); err != nil {
			return err
		}
	}
	return b.nodes(ctx, c, nodes)
}

// nodes adds each node's metrics and health checks. nodes is nil if the members are not known.
func (b *bundle) nodes(ctx context.Context, c *client.Client, nodes *rest.Nodes) error {
	bases := map[string]string{} // base URLs by directory in the archive
	if nodes != nil {
		for _, n := range nodes.Nodes {
			if n.State == "left" { // its address may have been reused
				continue
			}
			// A TLS port serves these paths without TLS too; getAsAdmin then withholds the token.
			bases[path.Join("nodes", safeFileName(n.Name)+"-"+safeFileName(string(n.ID)))] = "http://" + n.HTTP
		}
	} else { // fall back to --addr
		for i, addr := range c.Addrs {
			bases[fmt.Sprintf("nodes/%d", i+1)] = addr
		}
	}

	// Start all requests before waiting for the first.
	type page struct {
		name string
		get  func(context.Context) ([]byte, error)
	}
	var pages []page
	for _, dir := range slices.Sorted(maps.Keys(bases)) {
		for _, p := range []string{
			rest.GetMetrics.Path, rest.CheckReadiness.Path + "?verbose", rest.CheckLiveness.Path + "?verbose",
		} {
			name := dir + strings.TrimSuffix(p, "?verbose") + ".txt"
			pages = append(pages, page{
				name, prefetch(ctx, func(ctx context.Context) ([]byte, error) {
					return getAsAdmin(ctx, c, bases[dir]+p)
				}),
			})
		}
	}
	for _, p := range pages {
		if err := b.add(ctx, p.name, p.get); err != nil {
			return err
		}
	}

	has := func(base string) bool {
		return slices.ContainsFunc(b.Pieces, func(name string) bool { return path.Base(name) == base })
	}
	if nodes == nil || has("metrics.txt") || !has("livez.txt") {
		return nil
	}
	// The nodes respond but have no metrics at the addresses that they advertise, as with --admin.
	for i, addr := range c.Addrs {
		name := fmt.Sprintf("admin/%d/metrics.txt", i+1)
		err := b.add(ctx, name, func(ctx context.Context) ([]byte, error) {
			return getAsAdmin(ctx, c, addr+rest.GetMetrics.Path)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// prefetch starts fetching an entry and returns a function that waits for it, so that the timeouts
// of unresponsive nodes overlap.
func prefetch(ctx context.Context, get func(context.Context) ([]byte, error)) func(context.Context) ([]byte, error) {
	type entry struct {
		data []byte
		err  error
	}
	got := make(chan entry, 1)
	go func() {
		ctx, cancel := context.WithTimeout(ctx, entryTimeout)
		defer cancel()
		data, err := get(ctx)
		got <- entry{data, err}
	}()
	return func(context.Context) ([]byte, error) {
		p := <-got // bounded by entryTimeout
		return p.data, p.err
	}
}

// profiles adds the profiles, logs and metrics of the debug ports.
func (b *bundle) profiles(ctx context.Context, hc *http.Client, ports []string) error {
	for i, port := range ports {
		base := strings.TrimSuffix(port, "/")
		for _, p := range []struct{ name, path string }{
			{"metrics.txt", rest.GetMetrics.Path},
			{"log.txt", "/debug/log?lines=2048"},
			{"goroutines.txt", "/debug/pprof/goroutine?debug=2"},
			{"heap.pprof", "/debug/pprof/heap"},
			{"cpu.pprof", "/debug/pprof/profile?seconds=" + fmt.Sprint(int(cpuProfile.Seconds()))},
		} {
			name := fmt.Sprintf("debug/%d/%s", i+1, p.name)
			err := b.add(ctx, name, func(ctx context.Context) ([]byte, error) {
				return fetchURL(ctx, hc, base+p.path, "")
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// files adds a listing of a data directory, without file contents.
func (b *bundle) files(dir string) error {
	if dir == "" {
		return nil
	}
	return b.add(context.Background(), "files.txt", func(context.Context) ([]byte, error) {
		var list strings.Builder
		err := filepath.WalkDir(dir, func(p string, d fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			info, err := d.Info()
			if errors.Is(err, fs.ErrNotExist) {
				return nil // deleted during the walk
			}
			if err != nil {
				return err
			}
			name, _ := filepath.Rel(dir, p)
			fmt.Fprintf(&list, "%v %12d %s %s\n",
				info.Mode(), info.Size(), info.ModTime().UTC().Format(time.RFC3339), name)
			return nil
		})
		return []byte(list.String()), err
	})
}

// log adds the tail of a log file.
func (b *bundle) log(name string) error {
	if name == "" {
		return nil
	}
	return b.add(context.Background(), "log.txt", func(context.Context) ([]byte, error) {
		f, err := os.Open(name)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		info, err := f.Stat()
		if err != nil {
			return nil, err
		}

		from := max(0, info.Size()-maxLog)
		text, err := io.ReadAll(io.NewSectionReader(f, from, maxLog))
		if from > 0 { // a partial line may hold a partial token, which would not be redacted
			_, text, _ = bytes.Cut(text, []byte("\n"))
		}
		return text, err
	})
}

// add writes an entry, or records why it could not be collected. It returns only write errors.
func (b *bundle) add(ctx context.Context, name string, get func(context.Context) ([]byte, error)) error {
	b.logf("Collecting %s ...", name)
	ctx, cancel := context.WithTimeout(ctx, entryTimeout)
	defer cancel()
	data, err := get(ctx)
	if err == nil && b.size+int64(len(data)) > maxBundle {
		err = fmt.Errorf("the bundle would be larger than %d MiB", maxBundle>>20)
	}

	if err != nil {
		b.Missing = append(b.Missing, missing{name, tokenPattern.ReplaceAllString(err.Error(), redacted)})
		return nil
	}
	if err := b.write(name, data); err != nil {
		return err
	}
	b.Pieces = append(b.Pieces, name)
	return nil
}

// write adds an entry to the archive, with tokens redacted.
func (b *bundle) write(name string, data []byte) error {
	if !strings.HasSuffix(name, ".pprof") { // profiles are compressed and contain only function names
		data = tokenPattern.ReplaceAll(data, []byte(redacted))
	}
	b.size += int64(len(data))
	if err := b.tar.WriteHeader(&tar.Header{
		Name: "cairn-debug/" + name, Mode: 0o600, Size: int64(len(data)), ModTime: b.now,
	}); err != nil {
		return err
	}
	_, err := b.tar.Write(data)
	return err
}

// fetchURL fetches a URL. It accepts status 503, whose body explains why a node is not ready.
func fetchURL(ctx context.Context, hc *http.Client, page, token string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, page, nil)
	if err != nil {
		return nil, err
	}
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}

	resp, err := hc.Do(req)
	if err != nil {
		if e, ok := errors.AsType[*url.Error](err); ok {
			return nil, e.Err
		}
		return nil, err
	}
	defer resp.Body.Close()

	if resp.StatusCode != http.StatusOK && resp.StatusCode != http.StatusServiceUnavailable {
		return nil, fmt.Errorf("status %s", resp.Status)
	}
	return io.ReadAll(io.LimitReader(resp.Body, maxEntry))
}

// safeFileName replaces the characters that are unsafe in a file name.
func safeFileName(s string) string {
	return strings.Map(func(r rune) rune {
		if (r >= 'a' && r <= 'z') || (r >= 'A' && r <= 'Z') || (r >= '0' && r <= '9') || r == '-' || r == '_' {
			return r
		}
		return '_'
	}, s)
}

// getAsAdmin is fetchURL with the client's token, which /metrics needs. If the client was given an HTTPS
// address, the token is not sent to a node's plain one.
func getAsAdmin(ctx context.Context, c *client.Client, page string) ([]byte, error) {
	secure := func(addr string) bool { return strings.HasPrefix(addr, "https:") }
	if !secure(page) && slices.ContainsFunc(c.Addrs, secure) {
		return fetchURL(ctx, c.HTTP, page, "")
	}
	return fetchURL(ctx, c.HTTP, page, c.Token)
}
