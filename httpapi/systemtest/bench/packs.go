package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/bench/load"
)

const (
	// The crowd's trail has trailStations stations, and the one that keeps a node deriving keys has manyStations.
	trailStations, manyStations = 20, 2000
	// guessRate is the quiet players' submissions per second.
	guessRate = 200
)

type packs struct {
	*options
	nodes, teams, turns int
	round               time.Duration

	file []byte
}

func packsCommand(o *options) *cobra.Command {
	p := &packs{options: o}
	cmd := o.command("packs", "Measure how downloads for offline play affect the latency of guesses",
		`Measures quiet players next to teams that all download a pack of 20 stations and a file of 1 MiB,
again and again, and next to the key derivations for a hunt with 2,000 codes. For comparison, the same
teams download the file as plain media, which may use all idle CPU time. Rate limits are off.`, p.run)
	f := cmd.Flags()
	f.IntVar(&p.nodes, "nodes", 1, "`N` nodes; each assumes that it has all CPUs")
	f.IntVar(&p.teams, "teams", 1000, "`N` teams that download at once")
	f.IntVar(&p.turns, "turns", 4, "`N` turns")
	f.DurationVar(&p.round, "round", 20*time.Second, "duration of a round")
	return cmd
}

func (p *packs) run(ctx context.Context) (*table, error) {
	b, err := p.start(ctx, p.nodes, nil)
	if err != nil {
		return nil, err
	}
	defer b.close()
	quiet, err := b.workload(ctx, 1, p.teams, p.round)
	if err != nil {
		return nil, err
	}
	quiet.Rate = guessRate
	quiet.Concurrency = min(quietClients, p.teams)
	quiet.Warmup = 0 // the first rush counts
	p.file = make([]byte, mib)
	trail, err := p.createTrail(ctx, b, trailStations, p.teams)
	if err != nil {
		return nil, err
	}
	long, err := p.createTrail(ctx, b, manyStations, 1)
	if err != nil {
		return nil, err
	}
	for _, which := range []string{"first", "second"} {
		began := time.Now()
		if err := downloadPack(ctx, b.client, rest.TeamPath{Hunt: trail.ID, Team: trail.Teams[0].ID}); err != nil {
			return nil, err
		}
		progress("The %s pack took %v.", which, time.Since(began).Round(time.Millisecond))
	}
	media := rest.DownloadMediaParams{Hunt: trail.ID, Media: fmt.Sprintf("%x", sha256.Sum256(p.file))}
	downloadMedia := func(ctx context.Context, c *client.Client, _ rest.TeamPath) error {
		return client.Download(ctx, c, rest.DownloadMedia, media, io.Discard)
	}
	t := newComparisonTable()
	return t, b.compare(ctx, t, quiet, p.turns,
		disturbance{name: "none", baseline: true},
		b.repeat("packs", trail, downloadPack),
		b.repeat("derivations", long, downloadPack),
		b.repeat("plain media", trail, downloadMedia),
	)
}

func (p *packs) createTrail(ctx context.Context, b *testbed, stations, teams int) (load.Hunt, error) {
	id := fsm.HuntID(b.newID())
	doc := fmt.Appendf(nil, "id: %s\noffline: sealed\nclues:\n", id)
	doc = fmt.Appendf(doc, "- {id: s0, prompt: '[file](media:%x)', answers: [{kind: code}]}\n", sha256.Sum256(p.file))
	for i := 1; i < stations; i++ {
		doc = fmt.Appendf(doc, "- {id: s%d, unlock: s%d, prompt: %s, answers: [{kind: code}]}\n",
			i, i-1, strings.Repeat("Walk on. ", 50))
	}
	if _, err := client.Call(ctx, b.client, rest.CreateHunt, nil, doc); err != nil {
		return load.Hunt{}, err
	}
	file := io.NewSectionReader(bytes.NewReader(p.file), 0, int64(len(p.file)))
	if _, err := client.Call(ctx, b.client, rest.UploadMedia, rest.UploadMediaParams{Hunt: id}, file); err != nil {
		return load.Hunt{}, err
	}
	return load.Register(ctx, b.client, id, teams)
}

// downloadPack sends the requests of a phone that prepares for offline play.
func downloadPack(ctx context.Context, c *client.Client, team rest.TeamPath) error {
	if _, err := client.Call(ctx, c, rest.GetCheckpoint, team, nil); err != nil {
		return err
	}
	pack, err := client.Call(ctx, c, rest.GetPack, team, nil)
	if err != nil {
		return err
	}
	for _, f := range pack.Files {
		path := rest.PackFilePath{Hunt: team.Hunt, Team: team.Team, File: f.Name}
		if err := client.Download(ctx, c, rest.DownloadPackFile, path, io.Discard); err != nil {
			return err
		}
	}
	_, err = client.Call(ctx, c, rest.ConfirmPack, team, rest.PackReceipt{Pack: pack.ID})
	return err
}

// repeat returns a disturbance in which each team of a hunt calls send in a closed loop.
func (b *testbed) repeat(
	name string, hunt load.Hunt, send func(context.Context, *client.Client, rest.TeamPath) error,
) disturbance {
	return disturbance{name: name, run: func(ctx context.Context, done <-chan struct{}, _ int) (*load.Result, error) {
		ctx, cancel := context.WithCancel(ctx)
		began := time.Now()
		urls := b.URLs()
		var completed atomic.Int64
		var phones errgroup.Group
		for i, team := range hunt.Teams {
			c := &client.Client{Addrs: urls[i%len(urls):], Token: team.Token, HTTP: b.client.HTTP, GiveUp: time.Hour}
			phones.Go(func() error {
				for {
					err := send(ctx, c, rest.TeamPath{Hunt: hunt.ID, Team: team.ID})
					if ctx.Err() != nil {
						return nil
					}
					if err != nil {
						return err
					}
					completed.Add(1)
				}
			})
		}
		<-done
		cancel()
		result := &load.Result{Ops: completed.Load(), Elapsed: time.Since(began)}
		return result, phones.Wait()
	}}
}
