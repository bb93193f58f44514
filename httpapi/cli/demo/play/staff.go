package play

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"cairn/cluster/delay"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	judgeEvery = time.Second
	maxBonus   = 15 // points for a photo
	// One in leaveEvery teams has its photos left in the inbox, for the person at the console.
	leaveEvery = 5
)

// Judge accepts most photos of the simulated teams with a bonus, until ctx is done. Only accepted photos are shown on
// the big screen. The client must be an organizer's.
func Judge(ctx context.Context, c *client.Client, cfg Config) {
	rng := rand.New(rand.NewPCG(cfg.Seed, uint64(len(cfg.Teams))))
	for delay.Sleep(ctx, judgeEvery) {
		params := rest.InboxParams{Hunt: cfg.Hunt.ID, Kind: "photo", PageSize: rest.MaxPage}
		inbox, err := client.Call(ctx, c, rest.ListInbox, params, nil)
		if err != nil {
			continue // a node may be down
		}
		for _, item := range inbox.Inbox {
			i := slices.IndexFunc(cfg.Teams, func(t Team) bool { return t.ID == item.Team })
			if i < 0 || i%leaveEvery == leaveEvery-1 {
				continue
			}
			// After a failure the item is listed again, unless a person has decided it.
			client.Call(ctx, c, rest.AcceptPhoto,
				rest.ItemPath{Hunt: cfg.Hunt.ID, Item: item.ID}, rest.NewAcceptance{Bonus: rng.Int64N(maxBonus + 1)})
		}
	}
}
