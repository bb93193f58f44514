//go:build full && linux

package process

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"cairn/httpapi/systemtest/jepsen"
)

const (
	// players is the number of client processes, which share the clients. Six clients in each process are not a
	// multiple of clientsOfTeam, so the clients of some teams are in two processes.
	players       = 3
	clients       = 18
	clientsOfTeam = 4
	// minRound is the minimum duration of a round.
	minRound  = 6 * time.Second
	movePause = 100 * time.Millisecond
	// callTimeout is how long a client waits for a response. nodeTimeout is the deadline that it sends to the node,
	// which is shorter so that the node's response to a timeout arrives.
	callTimeout = 2 * time.Second
	nodeTimeout = 1700 * time.Millisecond
	// maxTeams keeps the board within one page.
	maxTeams = 900
	// maxSpreadRound keeps the teams of the earlier rounds within a small hunt.
	maxSpreadRound = 8
	// playVariable makes the test binary a player. It names the file with the player's part.
	playVariable = "FAULTS_PLAY"
)

// workload returns the run's workload. A hunt that spreads does so in the first half of the run.
func (p *plan) workload() jepsen.Workload {
	w := jepsen.Workload{
		Seed: p.seed, Layout: p.layout, Clients: clients, PerTeam: clientsOfTeam, Rounds: 1, Timeout: callTimeout,
		Pause: p.slowed(movePause), Editors: 2, Edits: p.slowed(4 * time.Second),
		TablePoll: p.slowed(time.Second / 2), BoardPoll: p.slowed(time.Second / 4),
	}

	// A long run has longer rounds, so that it stays within maxTeams.
	active := w.Teams()
	w.Round = max(p.slowed(minRound), p.duration*time.Duration(active)/maxTeams)
	w.Rounds = max(1, int((p.duration+w.Round-1)/w.Round))

	w.SpreadRound = 1 // during the first fault, unless the rounds are longer than minRound
	if p.duration > shortTime {
		w.SpreadRound += int(p.seed / 4 % uint64(min(w.Rounds/2, maxSpreadRound)))
	}
	return w
}

// part is the configuration of one player.
type part struct {
	Known    clusterInfo     `json:"known"`
	Workload jepsen.Workload `json:"workload"`
	Count    int             `json:"count"`
	Begin    int64           `json:"begin"` // start of the run in nanoseconds of CLOCK_MONOTONIC
	History  string          `json:"history"`
}

// monotonic reads CLOCK_MONOTONIC, which all processes share and no fault changes.
func monotonic() int64 {
	var ts unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &ts); err != nil {
		panic(err) // always supported on Linux
	}
	return ts.Nano()
}

// timeAt returns the Time of a reading of monotonic. That needs both clocks at one instant, and a busy machine can
// interrupt a process between two readings for tens of milliseconds. All times in its history would then be too late,
// and its reads would appear to be stale. So timeAt takes the closest of many pairs of readings.
func timeAt(reading int64) (at time.Time) {
	closest := int64(math.MaxInt64)
	for range 100 {
		before, now, after := monotonic(), time.Now(), monotonic()
		if after-before < closest {
			closest, at = after-before, now.Add(time.Duration(reading-after))
		}
	}
	return at
}

// playPart is the main function of a player.
func playPart(path string) error {
	raw, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var p part
	if err := json.Unmarshal(raw, &p); err != nil {
		return err
	}

	// The history's clock begins at the same instant as that of the rig and of the other players.
	file, err := os.Create(p.History)
	if err != nil {
		return err
	}
	out := bufio.NewWriterSize(file, 1<<16)
	log := jepsen.NewLog(timeAt(p.Begin), out)
	transport := &http.Transport{
		DialContext: (&net.Dialer{}).DialContext, MaxIdleConnsPerHost: clients, IdleConnTimeout: 30 * time.Second,
	}
	r := p.Known.newClient(&http.Client{Transport: transport}, nodeTimeout)

	var organizer sync.WaitGroup
	if p.Workload.First == 0 {
		organizer.Go(func() { p.Workload.RunAdmin(context.Background(), r, log) })
		organizer.Go(func() { p.Workload.RunMedia(context.Background(), r, log) })
	}
	p.Workload.Run(context.Background(), r, log, p.Count)
	organizer.Wait()

	if _, err := log.Ops(); err != nil {
		return err
	}
	if err := out.Flush(); err != nil {
		return err
	}
	return file.Close()
}

// play starts the players and returns a function that waits for them.
func (r *rig) play(w jepsen.Workload, begin int64) (wait func() error) {
	done := make(chan error, players)
	for i := range players {
		first := i * w.Clients / players
		p := part{
			Known: r.clusterInfo, Workload: w, Count: (i+1)*w.Clients/players - first, Begin: begin,
			History: historyFile(r.dir, i),
		}
		p.Workload.First = first

		path := filepath.Join(r.dir, "player-"+strconv.Itoa(i)+".json")
		raw, err := json.Marshal(p)
		if err == nil {
			err = os.WriteFile(path, raw, 0o600)
		}
		if err != nil {
			r.t.Fatal(err)
		}
		r.all.Go(func() { done <- r.player(i, path, w.Duration()) })
	}

	return func() error {
		var first error
		for range players {
			if err := <-done; err != nil && first == nil {
				first = err
			}
		}
		return first
	}
}

func historyFile(dir string, player int) string {
	return filepath.Join(dir, fmt.Sprintf("history-%d.ndjson", player))
}

// player runs one player in its namespace. The process is killed if this thread exits.
func (r *rig) player(i int, part string, duration time.Duration) error {
	runtime.LockOSThread() // never unlocked, because the thread changes its namespace
	place := r.places[len(r.nodes)+i]
	if place.Enter != nil {
		if err := place.Enter(); err != nil {
			return err
		}
	}

	ctx, cancel := context.WithTimeout(r.ctx, duration+healWithin)
	defer cancel()
	out, err := os.Create(filepath.Join(r.dir, "player-"+strconv.Itoa(i)+".log"))
	if err != nil {
		return err
	}
	defer out.Close()
	self, err := os.Executable()
	if err != nil {
		return err
	}

	cmd := exec.CommandContext(ctx, self)
	cmd.Env = append(append(os.Environ(), place.Env...), playVariable+"="+part)
	cmd.Stdout, cmd.Stderr = out, out
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("player %d: %w, see %s", i, err, out.Name())
	}
	return nil
}

// histories merges the histories of the players and the rig.
func (r *rig) histories() ([]jepsen.Op, error) {
	ops, err := r.log.Ops()
	if err != nil {
		return nil, err
	}
	for i := range players {
		file, err := os.Open(historyFile(r.dir, i))
		if err != nil {
			return nil, err
		}
		more, err := jepsen.ReadOps(file)
		file.Close()
		if err != nil {
			return nil, err
		}
		ops = append(ops, more...)
	}
	return ops, nil
}

func TestWorkloadsFitTheirTime(t *testing.T) {
	for _, duration := range []time.Duration{time.Second, 30 * time.Second, 5 * time.Minute, 3 * time.Hour} {
		w := (&plan{seed: 1, duration: duration}).workload()
		if w.Duration() < duration || w.Duration() > duration+w.Round || w.Teams() > maxTeams+w.Teams()/w.Rounds {
			t.Errorf("%v: %v of rounds of %v", duration, w, w.Round)
		}
	}
}
