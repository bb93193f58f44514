package district

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/bench/crowd"
)

// owner is an organizer that runs one hunt after another.
type owner struct {
	day           *Day
	urls          []string // the console uses the first node, and the phones use all nodes in turn
	script        crowd.Script
	teams, absent int // of each hunt; absent teams are registered first, and have no phones

	client  *client.Client
	created int          // hunts so far
	hunt    fsm.HuntID   // empty between two hunts
	phones  *crowd.Crowd // nil between two hunts
	phase   *crowd.Phase // of the phones; nil once they have been stopped
	flatOut bool         // the phones play in closed loops

	console atomic.Pointer[console] // nil between two hunts
}

func (o *owner) signUp(ctx context.Context, admin *client.Client, name string) error {
	token, err := client.Call(ctx, admin, rest.CreateToken, nil, rest.NewToken{Role: "creator", Name: name})
	if err != nil {
		return fmt.Errorf("create an owner: %w", err)
	}
	if o.client, err = o.day.conf.newClient(o.urls, token.Secret); err != nil {
		return err
	}
	o.client.Retrying = func(err error) { o.day.count(ctx, "attempt of an owner", err) }
	return nil
}

// openHunt creates a hunt, and returns once its phones have joined. It then opens the console.
func (o *owner) openHunt(ctx context.Context) error {
	o.created++
	id := fsm.HuntID(fmt.Sprint("lesson-", o.created))
	hunt, teams, err := o.script.CreateHunt(ctx, o.client, id, o.absent+o.teams)
	o.hunt = hunt
	if err != nil {
		return err
	}

	o.phones = crowd.New(o.day.ctx, o.urls)
	o.phones.Dial = o.day.conf.Dial
	o.phones.Nodes = o.day.conf.Nodes
	o.phones.OnVerdict = o.day.conf.OnVerdict
	o.phones.OnLastClue = o.day.conf.OnLastClue
	o.phase = o.phones.Begin()

	// Hundreds of joins at once would saturate a shared machine, and the cluster would take leaders from slow nodes.
	for _, team := range teams[o.absent:] {
		if err := o.phones.ArriveIn(map[fsm.HuntID][]rest.Team{hunt: {team}}); err != nil {
			return err
		}
	}

	tab := newConsole(o.day, o.client, hunt)
	watching, stop := context.WithCancel(o.day.work)
	tab.close = stop
	o.console.Store(tab)
	o.day.running.Go(func() { tab.run(watching) })
	return nil
}

// run plays the open hunt and its successors until ctx ends. So that the owners take turns, each is ahead by another
// share of every interval, from 0 to 1. For example, with 0.8 the first hunt ends after a fifth of a lesson.
func (o *owner) run(ctx context.Context, ahead float64) {
	o.play(ctx, remainder(lesson, ahead), ahead)

	for ctx.Err() == nil {
		if o.day.conf.Audit && o.phones != nil {
			o.day.count(ctx, "audit", o.audit(ctx))
		}
		o.stopPhones()
		o.phones = nil
		o.day.count(ctx, "deletion", o.deleteHunt(ctx))

		err := o.openHunt(ctx)
		o.day.count(ctx, "creation with its joins", err)
		if err != nil {
			delay.Sleep(ctx, time.Second)
			continue
		}
		o.play(ctx, lesson, ahead)
	}
}

// remainder returns what is left of the current interval, when the given number of intervals has passed.
func remainder(interval time.Duration, passed float64) time.Duration {
	return time.Duration((1 - math.Mod(passed, 1)) * float64(interval))
}

// play starts the phones' guesses, and does the organizer's work for the given time.
func (o *owner) play(ctx context.Context, d time.Duration, ahead float64) {
	// A deadline would make the last requests time out, which counts as a failure.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer time.AfterFunc(d, cancel).Stop()

	watchers := o.teams * crowd.TeamSize / watchEvery
	if interval := o.day.conf.GuessInterval; interval > 0 {
		o.phones.PlayEvenly(interval, watchers)
	} else {
		o.flatOut = true
		o.phones.PlayFlatOut(o.script, watchers)
	}

	tab := o.console.Load()
	tab.resetAges()
	defer o.console.Store(nil)
	defer tab.close()
	repeat := func(operation string, interval time.Duration, ahead float64, do func(context.Context) error) {
		for wait := remainder(interval, ahead); delay.Sleep(ctx, wait); wait = interval {
			o.day.count(ctx, operation, do(ctx))
			tab.refresh()
		}
	}

	// The thirds keep an owner's notices, edits and deletions apart.
	var work sync.WaitGroup
	work.Go(func() { repeat("notice", noticeInterval, ahead+1.0/3, o.sendNotice) })
	work.Go(func() { repeat("edit", editInterval, ahead+2.0/3, o.edit) })
	work.Wait()
}

func (o *owner) sendNotice(ctx context.Context) error {
	notice := rest.NewNotice{Text: "Please stay on this side of the river, and be back at the gate by noon."}
	_, err := client.Call(ctx, o.client, rest.SendNotice, rest.HuntPath{Hunt: o.hunt}, notice)
	return err
}

// edit reads the document, and saves it with another title.
func (o *owner) edit(ctx context.Context) error {
	path := rest.HuntPath{Hunt: o.hunt}
	var etag string
	hunt, err := client.Call(ctx, o.client, rest.GetHunt, path, nil, client.SaveETag(&etag))
	if err != nil {
		return err
	}

	var doc map[string]any
	if err := json.Unmarshal(hunt.Document, &doc); err != nil {
		return err
	}
	doc["title"] = fmt.Sprint("Edition ", hunt.Version)
	edited, err := json.Marshal(doc)
	if err != nil {
		return err
	}

	_, err = client.Call(ctx, o.client, rest.ReplaceHunt, path, edited, client.IfMatch(etag))
	return err
}

func (o *owner) audit(ctx context.Context) error {
	findings, err := o.phones.Audit(ctx, o.client)

	o.day.mu.Lock()
	defer o.day.mu.Unlock()
	o.day.report.Findings = append(o.day.report.Findings, findings...)
	return err
}

func (o *owner) deleteHunt(ctx context.Context) error {
	if o.hunt == "" {
		return nil
	}
	_, err := client.Call(ctx, o.client, rest.DeleteHunt, rest.HuntPath{Hunt: o.hunt}, nil)
	o.hunt = ""
	return err
}

// stopPhones closes the current phones, and adds their guesses, failures and findings to the day's report, once.
func (o *owner) stopPhones() {
	if o.phase == nil {
		return
	}
	defer o.phones.Close() // phones count their own disconnection as a failure, so they are counted first

	var finding error
	if o.flatOut {
		finding = o.phones.Finish()
	}

	o.day.mu.Lock()
	defer o.day.mu.Unlock()
	report := &o.day.report
	if finding != nil {
		report.Findings = append(report.Findings, finding.Error())
	}
	report.Done["guess"] += int64(o.phase.Judged())
	for reason, n := range o.phase.Errors() {
		report.Failed["phone: "+reason] += n
	}
	o.phase, o.flatOut = nil, false
}
