// Package district plays the day of a school district on a running cluster, for as long as its caller likes.
//
// Many classes play a small hunt each, while one large hunt is played all over town. Every hunt has an owner, who
// creates it, watches it in the console, sends notices, edits it, and deletes it after a lesson. The owner's next hunt
// then takes its place, so the load stays level. The phones are those of package crowd.
//
// The load comes in units, so that a cluster can get the same load for each of its nodes. Requests are evenly spaced
// in time and evenly spread over the nodes, because chance would dominate a short measurement.
package district

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/systemtest/bench/crowd"
)

// One unit of load is a class, and some teams of the large hunt.
const (
	classTeams     = 6
	unitLargeTeams = 3

	// UnitPhones is the number of phones in one unit of load.
	UnitPhones = (classTeams + unitLargeTeams) * crowd.TeamSize
)

// What happens in each hunt.
const (
	lesson         = 15 * time.Minute // from the start of play until the deletion
	noticeInterval = 3 * time.Minute
	editInterval   = 3 * time.Minute
	// One in watchEvery phones shows the leaderboard.
	watchEvery = 12
)

// openAtOnce bounds the hunts that are being set up at the start of the day.
const openAtOnce = 4

// Config describes a day. It needs Units or Event.
type Config struct {
	URLs          []string // of all nodes, without TLS
	AdminToken    string
	Units         int           // the load of the whole cluster
	GuessInterval time.Duration // of each team; at 20 s, a team solves about half of its clues; 0 is flat out

	// Event, if set, is the number of teams that play crowd.RealPlay flat out. That is then the day's only hunt.
	Event int

	// Dial opens all connections. The default is the dialer of package net.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Nodes, OnVerdict and OnLastClue are those of each crowd.Crowd.
	Nodes      map[string]string
	OnVerdict  func(time.Duration)
	OnLastClue func()
	// Audit compares the guesses of each hunt with what its phones were told, at the end of its lesson.
	Audit bool
}

// newClient returns a client that prefers the first of the given nodes.
func (c Config) newClient(urls []string, token string) (*client.Client, error) {
	cl, err := client.New(urls, token)
	if err == nil {
		cl.HTTP.Transport.(*http.Transport).DialContext = c.Dial
	}
	return cl, err
}

// Report counts what has happened since Open was called.
type Report struct {
	// Done counts the successful operations by name, such as "notice".
	Done map[string]int64
	// Failed counts the failed requests by reason, also if a retry has succeeded.
	Failed map[string]int64
	// Findings describes the guesses that the audits found lost or duplicated, and the errors of crowd.Crowd.Finish.
	Findings []string
}

// Day is a running workload. Call Play and Stop, and then optionally Audit and DeleteHunts.
type Day struct {
	conf     Config
	ctx      context.Context // of the phones, which outlive the owners' work
	work     context.Context
	stopWork func()
	running  sync.WaitGroup
	owners   []*owner // the first has the large hunt

	mu     sync.Mutex
	report Report
}

// Open creates the hunts, and returns once all phones have joined.
func Open(ctx context.Context, conf Config) (*Day, error) {
	if conf.Dial == nil {
		conf.Dial = new(net.Dialer).DialContext
	}
	admin, err := conf.newClient(conf.URLs, conf.AdminToken)
	if err != nil {
		return nil, err
	}
	admin.Timeout = time.Minute // the creation of a token is not retried, and joining phones keep the nodes busy
	defer admin.HTTP.CloseIdleConnections()

	d := &Day{conf: conf, ctx: ctx, report: Report{Done: map[string]int64{}, Failed: map[string]int64{}}}
	d.work, d.stopWork = context.WithCancel(ctx)

	// A hunt's first teams all live in its home partition. They hardly count among the thousands of teams that would
	// fill a cluster, but would be most of the teams here, so they stay absent.
	large := &owner{day: d, urls: d.urlsFrom(len(conf.URLs) - 1), absent: fsm.HomeTeams}
	large.script, large.teams = crowd.SmallHunt, conf.Units*unitLargeTeams
	if conf.Event > 0 {
		large.script, large.teams = crowd.RealPlay, conf.Event
	}
	d.owners = []*owner{large}
	for i := range conf.Units {
		d.owners = append(d.owners, &owner{day: d, urls: d.urlsFrom(i), script: crowd.SmallHunt, teams: classTeams})
	}

	var opening errgroup.Group
	opening.SetLimit(openAtOnce)
	for i, o := range d.owners {
		opening.Go(func() error {
			if err := o.signUp(ctx, admin, fmt.Sprint("Teacher ", i)); err != nil {
				return err
			}
			return o.openHunt(ctx)
		})
	}
	if err := opening.Wait(); err != nil {
		d.Stop()
		return nil, err
	}
	return d, nil
}

// Play begins the day, and returns at once.
func (d *Day) Play() {
	for i, o := range d.owners {
		d.running.Go(func() { o.run(d.work, float64(i)/float64(len(d.owners))) })
	}
}

// Ages returns the highest ages among the open consoles.
func (d *Day) Ages() (oldest Ages) {
	for _, o := range d.owners {
		if tab := o.console.Load(); tab != nil {
			oldest = oldest.Max(tab.ages())
		}
	}
	return oldest
}

// urlsFrom returns the URLs of all nodes, beginning with the node that has the given turn.
func (d *Day) urlsFrom(turn int) []string {
	first := turn % len(d.conf.URLs)
	return slices.Concat(d.conf.URLs[first:], d.conf.URLs[:first])
}

// Stop ends play and closes the phones and the consoles. It may be called again.
func (d *Day) Stop() Report {
	d.stopWork()
	d.running.Wait()

	var stopping sync.WaitGroup
	for _, o := range d.owners {
		stopping.Go(o.stopPhones)
	}
	stopping.Wait()

	d.mu.Lock()
	defer d.mu.Unlock()
	return Report{Done: maps.Clone(d.report.Done), Failed: maps.Clone(d.report.Failed), Findings: d.report.Findings}
}

// Audit returns the guesses that are lost or duplicated in the hunts that were in play when the day was stopped.
func (d *Day) Audit(ctx context.Context) (findings []string, _ error) {
	var auditing errgroup.Group
	auditing.SetLimit(openAtOnce)
	for _, o := range d.owners {
		if o.phones != nil && o.hunt != "" {
			auditing.Go(func() error { return o.audit(ctx) })
		}
	}
	err := auditing.Wait()
	return d.report.Findings, err
}

// DeleteHunts deletes the hunts that were in play when the day was stopped.
func (d *Day) DeleteHunts(ctx context.Context) error {
	var deleting errgroup.Group
	deleting.SetLimit(openAtOnce)
	for _, o := range d.owners {
		deleting.Go(func() error {
			defer o.client.HTTP.CloseIdleConnections()
			return o.deleteHunt(ctx)
		})
	}
	return deleting.Wait()
}

// count records the outcome of an operation, unless the end of ctx has interrupted it.
func (d *Day) count(ctx context.Context, operation string, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err == nil {
		d.report.Done[operation]++
	} else if ctx.Err() == nil {
		d.report.Failed[fmt.Sprint(operation, ": ", fsm.KindOf(err))]++
	}
}
