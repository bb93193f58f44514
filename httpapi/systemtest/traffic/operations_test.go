//go:build full

package traffic

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"slices"
	"strings"

	"cairn/cluster/hunt/access/permission"
	"cairn/httpapi/client"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// operation is a request that a phone or the big screen sends.
type operation struct {
	endpoint *rest.Operation
	variant  string
	send     func(ctx context.Context, p *phone, n int) error // n counts a phone's requests from 0
}

func (op operation) name() string { return strings.TrimSpace(op.endpoint.ID + " " + op.variant) }

func asPlayer(p *phone) *client.Client { return p.player }
func asScreen(p *phone) *client.Client { return p.screen }

func write[Params, In, Out any](
	e rest.Endpoint[Params, In, Out], variant string, request func(p *phone, n int) (Params, In),
) operation {
	return operation{e.Operation, variant, func(ctx context.Context, p *phone, n int) error {
		params, in := request(p, n)
		_, err := client.Call(ctx, p.player, e, params, in)
		return err
	}}
}

func read[Params, Out any](
	e rest.Endpoint[Params, rest.None, Out], variant string, as func(*phone) *client.Client, params func(*phone) Params,
) operation {
	return operation{e.Operation, variant, func(ctx context.Context, p *phone, _ int) error {
		_, err := client.Call(ctx, as(p), e, params(p), nil)
		return err
	}}
}

// sample returns the operation that sends an endpoint's sample request as a player.
func sample(endpoint *rest.Operation) operation {
	return operation{endpoint, "", func(ctx context.Context, p *phone, n int) error {
		values := p.sampleValues(n)
		params, noParams := values.Params(endpoint)
		body, noBody := values.Body(endpoint)
		if err := cmp.Or(noParams, noBody); err != nil {
			return err
		}

		request := client.Request{Params: params}
		if body != "" {
			request.Body = []byte(body)
		}
		return p.player.Send(ctx, endpoint, request, func(r client.Response) error {
			_, err := io.Copy(io.Discard, r.Body)
			return err
		})
	}}
}

// sampleValues returns the values for a phone's request number n. Each has its own clue, so that none is a repetition.
func (p *phone) sampleValues(n int) apitest.SampleValues {
	hard := string(clue("hard", n))
	values := apitest.SampleValues{
		"hunt": string(p.Hunt), "team": string(p.Team), "join_code": p.joinCode,
		"open_clue": hard, "answer": "wrong", "hint": "tip", "offered_clue": hard, "skippable_clue": hard,
	}
	if p.pack != nil {
		values["pack"] = p.pack.ID
	}
	return values
}

// guess submits a guess, and checks its verdict.
func guess(verdict string, submission func(p *phone, n int) rest.NewSubmission) operation {
	return operation{rest.SubmitGuess.Operation, verdict, func(ctx context.Context, p *phone, n int) error {
		result, err := client.Call(ctx, p.player, rest.SubmitGuess, p.TeamPath, submission(p, n))
		if err == nil && result.Verdict != verdict {
			return fmt.Errorf("the verdict is %s", result.Verdict)
		}
		return err
	}}
}

func solve(group string) operation {
	return guess("correct", func(_ *phone, n int) rest.NewSubmission {
		return rest.NewSubmission{Clue: clue(group, n), Answer: "right"}
	})
}

var (
	findRun = write(rest.FindRun, "", func(p *phone, _ int) (rest.HuntPath, rest.RunSearch) {
		return rest.HuntPath{Hunt: p.Hunt}, rest.RunSearch{}
	})
	start = write(rest.StartClock, "", func(p *phone, _ int) (rest.TeamPath, rest.NewStart) {
		return p.TeamPath, rest.NewStart{}
	})
	wrongGuess = guess("incorrect", func(*phone, int) rest.NewSubmission {
		return rest.NewSubmission{Clue: "unsolved", Answer: rand.Text()}
	})
	screen      = read(rest.GetScreen, "", asScreen, (*phone).hunt)
	leaderboard = read(rest.GetLeaderboard, "", asPlayer, leaderboardParams)
	history     = read(rest.GetLeaderboardHistory, "screen", asScreen, func(p *phone) rest.HistoryParams {
		return rest.HistoryParams{Hunt: p.Hunt}
	})
)

// writes are in an order in which a team can send them.
var writes = []operation{
	start,
	findRun,
	{rest.GetPack.Operation, "", func(ctx context.Context, p *phone, n int) error {
		pack, err := client.Call(ctx, p.player, rest.GetPack, p.TeamPath, nil)
		if n == 0 {
			p.pack = pack
		}
		return err
	}},
	sample(rest.ConfirmPack.Operation),
	write(rest.SetPageState, "", func(p *phone, n int) (rest.CluePagePath, rest.PageState) {
		return pagePath(p, n), rest.PageState{State: []byte("1")}
	}),
	read(rest.GetCluePage, "", asPlayer, func(p *phone) rest.CluePagePath { return pagePath(p, 0) }),
	wrongGuess,
	solve("easy"),
	sample(rest.TakeHint.Operation),
	sample(rest.BuyClue.Operation),
	sample(rest.SkipClue.Operation),
	sample(rest.AskQuestion.Operation),
	{rest.UploadMedia.Operation, "", func(ctx context.Context, p *phone, n int) error {
		media, err := client.Call(ctx, p.player, rest.UploadMedia, rest.UploadMediaParams{Hunt: p.Hunt}, photo(n))
		if err == nil {
			p.photos[n] = media.ID
		}
		return err
	}},
	guess("pending", func(p *phone, n int) rest.NewSubmission {
		return rest.NewSubmission{Clue: "photo", Media: p.photos[n], Album: true, Shared: true}
	}),
}

// reads are those that need more than a sample request.
var reads = []operation{
	leaderboard,
	read(rest.GetLeaderboard, "screen", asScreen, leaderboardParams),
	history,
	read(rest.GetTeam, "with rank", asPlayer, func(p *phone) rest.TeamParams {
		return rest.TeamParams{Hunt: p.Hunt, Team: p.Team, Rank: true}
	}),
	read(rest.GetBrandPicture, "", asPlayer, func(p *phone) rest.BrandPictureParams {
		return rest.BrandPictureParams{Hunt: p.Hunt, Picture: p.logo}
	}),
	read(rest.DownloadMedia, "of a clue", asPlayer, func(p *phone) rest.DownloadMediaParams {
		return rest.DownloadMediaParams{Hunt: p.Hunt, Media: clueFileID}
	}),
	read(rest.DownloadMedia, "photo", asPlayer, func(p *phone) rest.DownloadMediaParams {
		return rest.DownloadMediaParams{Hunt: p.Hunt, Media: lastPhoto(p).Media}
	}),
	read(rest.DownloadPackFile, "", asPlayer, func(p *phone) rest.PackFilePath {
		return rest.PackFilePath{Hunt: p.Hunt, Team: p.Team, File: p.pack.Files[0].Name}
	}),
	screen,
	read(rest.DownloadSharedPhoto, "", asPlayer, lastPhoto),
}

// register adds teams, and so rows to the leaderboard. It is therefore measured last.
var register = operation{rest.CreateTeam.Operation, "", func(ctx context.Context, p *phone, _ int) error {
	return errOf(client.Call(ctx, p.admin, rest.CreateTeam, p.hunt(), rest.NewTeam{Name: rand.Text()}))
}}

func leaderboardParams(p *phone) rest.LeaderboardParams { return rest.LeaderboardParams{Hunt: p.Hunt} }

func pagePath(p *phone, n int) rest.CluePagePath {
	return rest.CluePagePath{Hunt: p.Hunt, Team: p.Team, Clue: clue("page", n)}
}

func lastPhoto(p *phone) rest.SharedPhotoParams {
	return rest.SharedPhotoParams{Hunt: p.Hunt, Media: p.photos[perNode-1]}
}

// forPlayers reports whether a phone or the big screen can use an endpoint of a hunt. A new level of access counts
// as such.
func forPlayers(op *rest.Operation) bool {
	staff := []permission.Level{
		permission.Admin, permission.Create, permission.Organize, permission.Results, permission.Judge,
	}
	return strings.Contains(op.Path, "{hunt}") && (op.BigScreen || !slices.Contains(staff, op.Access))
}

// isListed reports whether one of the lists above, or measureStreams, measures an endpoint.
func isListed(endpoint *rest.Operation) bool {
	isStream := endpoint == rest.StreamEvents.Operation || endpoint == rest.OpenSocket.Operation
	listed := slices.Concat(writes, reads, []operation{register})
	return isStream || slices.ContainsFunc(listed, func(op operation) bool { return op.endpoint == endpoint })
}

// unlisted returns the sample requests of all other endpoints for players, so that a new endpoint is measured too.
func unlisted() (list []operation) {
	for _, op := range rest.Operations() {
		// Each move is one proposal, by the same code as those in writes, and may need a setting that the hunt lacks.
		// A withdrawal asks every node, and so only the scripts measure it; see growing.
		if forPlayers(op) && !op.Move && !isListed(op) && op != rest.WithdrawPhoto.Operation {
			list = append(list, sample(op))
		}
	}
	return list
}
