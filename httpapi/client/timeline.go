package client

import (
	"context"
	"iter"
	"time"

	"cairn/httpapi/rest"
)

// timelinePoll is how long FollowTimeline waits once it has caught up.
const timelinePoll = 500 * time.Millisecond

// FollowTimeline yields the pages of a hunt's timeline that follow params.PageToken, and then polls for new events. A
// program that stores each page's NextPageToken together with its events can continue later without gaps or repeats.
// A page without HasMore is the last for now, and may be empty.
//
// It ends with an error when ctx ends, when the cluster rejects the request, or after Attempts consecutive failures.
func (c *Client) FollowTimeline(
	ctx context.Context, params rest.HuntTimelineParams,
) iter.Seq2[*rest.HuntTimeline, error] {
	return func(yield func(*rest.HuntTimeline, error) bool) {
		next := params
		for {
			page, err := Call(ctx, c, rest.GetHuntTimeline, next, nil)
			if !yield(page, err) || err != nil {
				return
			}
			next.PageToken = page.NextPageToken

			if !page.HasMore {
				select {
				case <-ctx.Done():
					yield(nil, ctx.Err())
					return
				case <-time.After(timelinePoll):
				}
			}
		}
	}
}
