package desktop

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/httpapi"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

const (
	// watchInterval is how often the node and the computer are checked.
	watchInterval = time.Second
	// runningInterval is how often outageLog.Running is saved. An outage after a crash begins up to that much early.
	runningInterval = 10 * time.Second
	// maxWatchedHunts limits the hunts that each check reads. Those that were created or opened earlier are ignored.
	maxWatchedHunts = 100
)

// Watch implements server.Desktop.
func (s *session) Watch(node httpapi.Node, fail func(error)) (stop func(), _ error) {
	s.opened = true

	// A node without its data would serve, in the hope that other nodes rebuild its replica.
	if node.HasLostReplica() {
		return nil, errLacksData
	}
	if err := s.linkBackupDir(); err != nil {
		return nil, fmt.Errorf("prepare the folder for backups: %w", err)
	}

	w := &watcher{
		session: s,
		node:    node,
		awake:   wakeLock{out: s.out},
		gaps:    make(chan gap, maxOutages),
		outages: readOutageLog(filepath.Join(s.folder, outagesFile)),
		address: readLastAddress(filepath.Join(s.folder, addressFile)),
		network: s.networkURL(),
	}
	if w.outages.Running != 0 {
		w.gaps <- gap{from: w.outages.Running, until: wallTime()}
	}

	return background(func(ctx context.Context) {
		var tasks sync.WaitGroup
		defer tasks.Wait()
		tasks.Go(func() { detectSleep(ctx, wallTime, w.gaps) })

		select {
		case <-s.greeted: // what the other tasks print belongs below the greeting
		case <-ctx.Done():
			return
		}
		tasks.Go(func() { w.run(ctx) })
		if err := s.watchDamage(ctx, node); err != nil {
			fail(err)
		}
	}), nil
}

// wallTime returns the time in whole seconds, so that the bounds of an outage pass through any client unchanged.
func wallTime() fsm.Time { return fsm.TimeOf(time.Now().Truncate(time.Second)) }

// watcher keeps the computer awake during play, and reports outages and new addresses to the window and the console.
type watcher struct {
	*session
	node  httpapi.Node
	awake wakeLock
	gaps  chan gap // that are not yet in outages

	outages outageLog
	address lastAddress
	network string // the address for phones that the window has last shown; empty without a network
}

func (w *watcher) run(ctx context.Context) {
	defer w.awake.set(false)

	for running := true; running; running = delay.Sleep(ctx, watchInterval) {
		// While the node replays its log, a hunt that ended long ago can appear to be open.
		meta := w.node.Hunts.Metadata()
		if meta.ReadIndex(ctx) != nil {
			continue
		}
		st := meta.State()

		hunts := w.openHunts(ctx, st)
		playing := slices.ContainsFunc(hunts, func(h openHunt) bool { return !h.endedBy(wallTime()) })
		w.awake.set(playing)
		w.checkOutages(st, hunts, playing)

		// With a tunnel, printed codes have the tunnel's address.
		w.checkAddress(st.HuntCount() > 0 && st.Site().PublicURL == "")

		w.disruptions.Store(&rest.Disruptions{
			Outages:   slices.Clone(w.outages.Outages),
			FormerURL: w.address.FormerURL,
			MovedAt:   w.address.MovedAt,
		})
	}
}

func (w *watcher) openHunts(ctx context.Context, st *controller.State) (open []openHunt) {
	ctx, cancel := context.WithTimeout(ctx, watchInterval)
	defer cancel()

	visited := 0
	for entry := range st.RecentHunts() {
		if visited++; visited > maxWatchedHunts {
			break
		}
		if entry.State != "open" {
			continue
		}

		// A hunt whose file cannot be read counts as one without an end.
		h := openHunt{id: entry.ID, title: string(entry.ID), starts: max(entry.Transitioned, entry.Listing.Starts)}
		if summary, err := w.node.Hunts.Cache.Summary(ctx, st, entry); err == nil {
			h.title = cmp.Or(summary.Title, h.title)
			h.ends = summary.EndsAt
		}
		open = append(open, h)
	}
	return open
}

// checkOutages reports the new gaps, and keeps outagesFile up to date.
func (w *watcher) checkOutages(st *controller.State, hunts []openHunt, playing bool) {
	changed := w.outages.prune(st.Hunt)
	for len(w.gaps) > 0 {
		g := <-w.gaps
		var affected []openHunt
		for _, h := range hunts {
			if w.outages.add(g, h) {
				affected = append(affected, h)
			}
		}
		if len(affected) > 0 {
			changed = true
			w.printOutage(g, affected)
		}
	}

	var running fsm.Time
	if playing {
		running = wallTime()
	}
	if changed || running.Std().Sub(w.outages.Running.Std()).Abs() >= runningInterval {
		w.outages.Running = running
		w.save(outagesFile, w.outages)
	}
}

func (w *watcher) printOutage(g gap, affected []openHunt) {
	what := "Cairn was not running"
	if g.slept {
		what = "This computer was asleep"
	}
	fmt.Fprintf(w.out, "\n%s from %s to %s.\n"+
		"Phones could not reach it, but the teams' clocks ran on. To give the time back, open:\n\n",
		what, g.from.Std().Local().Format(timeLayout), g.until.Std().Local().Format(timeLayout))
	for _, h := range affected {
		fmt.Fprintf(w.out, "  %s: %s%s/h/%s/live\n",
			term.Printable(h.title), w.signIn.console, command.ConsolePath, h.id)
	}
}

// checkAddress reports a change of the address for phones, also one since the last start. inCodes says whether
// printed codes can contain that address.
func (w *watcher) checkAddress(inCodes bool) {
	network := w.networkURL()
	switch network {
	case w.network:
	case "":
		fmt.Fprintln(w.out, "\nThis computer has lost its network. Phones cannot reach it until you connect it again.")
	default:
		fmt.Fprintf(w.out, "\nThe address for phones is now %s (on the same Wi-Fi).\n", network)
	}
	w.network = network

	next := w.address
	next.URL = cmp.Or(network, next.URL)
	moved := w.address.URL != "" && w.address.URL != next.URL
	switch {
	case !inCodes:
		next.FormerURL, next.MovedAt = "", 0
	case moved:
		next.FormerURL, next.MovedAt = w.address.URL, wallTime()
		fmt.Fprintf(w.out, "\nThe address has changed: printed codes and open pages with %s no longer work.\n"+
			"If yours have that address, return to the previous Wi-Fi, or print them again\n"+
			"and let the teams scan their new cards. Their progress is kept.\n", next.FormerURL)
	}

	if next != w.address {
		w.address = next
		w.save(addressFile, next)
	}
}

// save only logs a failure, because play does not depend on these files.
func (w *watcher) save(name string, value any) {
	if err := writeJSON(filepath.Join(w.folder, name), value); err != nil {
		slog.Warn("cannot save a file in Cairn's folder", "err", err)
	}
}
