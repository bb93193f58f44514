//go:build full

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"
)

const (
	// playingPages is the number of pages in Chromium. Two share a team, and each team has a hunt of its own.
	playingPages = 12
	// sampledGuesses is the number of guesses over which the share of forwards is measured.
	sampledGuesses = 60
	// followWithin only ends a test in which the pages never get there.
	followWithin = 6 * time.Minute

	whyLong = "pages take minutes to move; TestProxies and the tests of the pages cover the parts"
)

// TestProxiesWithPages restarts all nodes in turn while real pages play, and checks that their sockets then find their
// leaders. The pages check that each of their guesses was recorded once.
func TestProxiesWithPages(t *testing.T) {
	onlyLongForm(t, whyLong)
	for name, start := range shippedProxies {
		t.Run(name, func(t *testing.T) {
			p := deployBehind(t, name, start)
			finish := p.startPages()
			p.restartInTurn()
			restarted := time.Now()

			measure := func() error {
				began := time.Since(restarted).Round(time.Second)
				forwards, guesses := p.sampleForwards()
				t.Logf("from %v after the restart: %d forwards for %d guesses, sockets %v",
					began, forwards, guesses, p.sockets())
				if 20*forwards >= guesses {
					return fmt.Errorf("%d forwards for %d guesses", forwards, guesses)
				}
				return nil
			}
			eventually(t, followWithin, "under 5 % of the guesses are forwarded", measure)

			// That must last. The documents quote the figure after three minutes.
			time.Sleep(time.Until(restarted.Add(3 * time.Minute)))
			eventually(t, followWithin, "under 5 % are still forwarded", measure)
			finish()
		})
	}
}

// TestProxiesThatIgnoreTheCookie checks that pages do not keep moving when no new socket reaches their leader.
func TestProxiesThatIgnoreTheCookie(t *testing.T) {
	onlyLongForm(t, whyLong)

	// All requests go to the first node that is up, so this is also a cluster without a load balancer.
	p := deployBehind(t, "haproxy", func(p *proxy, program string) {
		p.runHAProxy(program, substitute(t, deployFile(t, "haproxy.cfg"),
			"    cookie cairn_node\n", "", "balance roundrobin", "balance first"))
	})
	finish := p.startPages()

	// A move that misses its leader pauses the advice for a minute. Without any limit, each page would move about twice
	// a minute.
	const watchFor = 4 * time.Minute
	open := 0
	for _, n := range p.sockets() {
		open += n
	}
	closed := 0
	for began := time.Now(); time.Since(began) < watchFor; time.Sleep(5 * time.Second) {
		if closed = p.total("cairn_event_streams_closed_total"); closed > 2*open {
			t.Fatalf("%d pages have moved %d times", open, closed)
		}
	}

	forwards, guesses := p.sampleForwards()
	t.Logf("after %d moves: %d forwards for %d guesses, sockets %v", closed, forwards, guesses, p.sockets())
	if forwards == 0 {
		t.Error("all pages are at their leader, so this test shows nothing")
	}
	finish()
}

// startPages runs playing.spec.ts, and waits until all of its pages have a socket. They play until finish is called,
// which fails the test if their checks do.
func (p *proxy) startPages() (finish func()) {
	t := p.t
	stop := filepath.Join(p.dir, "stop")
	cmd := exec.Command(needProgram(t, "npm"), "--silent", "run", "e2e", "--", "playing.spec.ts",
		"--output", filepath.Join(p.dir, "results"))
	cmd.Dir = filepath.Join(moduleRoot, "httpapi/web")
	cmd.Env = append(cleanEnv(), "PLAY_URL="+p.url(), "PLAY_TOKEN="+deployToken, "PLAY_UNTIL="+stop,
		"PLAY_PAGES="+strconv.Itoa(playingPages))
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	failOn(t, cmd.Start())

	// Killing npm would leave the browser running.
	finish = sync.OnceFunc(func() {
		writeTo(t, stop, nil)
		if err := cmd.Wait(); err != nil {
			t.Errorf("playing.spec.ts: %v", err)
		}
	})
	t.Cleanup(finish)

	eventually(t, followWithin, "all pages play", func() error {
		if p.total("cairn_event_streams") < playingPages || p.total("cairn_submissions_total") < playingPages {
			return fmt.Errorf("the nodes have %v sockets", p.sockets())
		}
		return nil
	})
	return finish
}

// restartInTurn follows "A rolling restart" in docs/operate/operations.md.
func (d *deployment) restartInTurn() {
	for i := range d.specs {
		if code := d.stop(i, syscall.SIGTERM); code != 0 {
			d.t.Errorf("node %d: exit code %d after SIGTERM", i, code)
		}
		d.start(i)
		d.cli(i, "8081", "ready", "--wait", "1m")
	}
}

// sampleForwards waits for at least sampledGuesses guesses, and returns how many requests were forwarded meanwhile.
// These include reads, so their ratio is an upper bound of the share of guesses that are forwarded.
func (d *deployment) sampleForwards() (forwards, guesses int) {
	forwardsBefore, guessesBefore := d.forwards(), d.total("cairn_submissions_total")
	eventually(d.t, followWithin, "the pages guess", func() error {
		if guesses = d.total("cairn_submissions_total") - guessesBefore; guesses < sampledGuesses {
			return fmt.Errorf("%d guesses", guesses)
		}
		return nil
	})
	return d.forwards() - forwardsBefore, guesses
}

// sockets returns how many sockets each node has.
func (d *deployment) sockets() (counts []int) {
	for i := range d.specs {
		counts = append(counts, d.metric(i, "cairn_event_streams"))
	}
	return counts
}
