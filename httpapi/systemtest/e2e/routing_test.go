package e2e

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// lastHost records where the latest request went.
type lastHost struct{ url string }

func (l *lastHost) RoundTrip(r *http.Request) (*http.Response, error) {
	l.url = r.URL.Scheme + "://" + r.URL.Host
	r = r.Clone(r.Context())
	r.Close = true
	return http.DefaultTransport.RoundTrip(r)
}

// TestClientFollowsSplits uses one client before and after splits that leave the partitions'
// numbers out of the order of their slots.
func TestClientFollowsSplits(t *testing.T) {
	c := start(t, 3, exactly(1)...)
	doc := quiz("routes", 1)
	teams, _ := c.open(doc, 24)
	sent, guesses := &lastHost{}, 0
	direct := c.admin()
	direct.Direct, direct.HTTP = true, &http.Client{Transport: sent}
	reachesLeaders := func(leaders int) func() error {
		return func() error {
			reached := map[string]bool{}
			for _, team := range teams {
				guesses++
				_, err := direct.Submit(t.Context(), doc.id(), team, rest.NewSubmission{
					Clue: "c1", Answer: fmt.Sprint("no", guesses),
				}, "")
				if err != nil {
					t.Fatal(err)
				}
				if i := c.leader(doc.id(), team); i < 0 || sent.url != c.URLs()[i] {
					return fmt.Errorf("the submission of %s went to %s, and its leader is node %d", team, sent.url, i)
				}
				reached[sent.url] = true
			}
			if len(reached) < leaders {
				return fmt.Errorf("%d nodes lead the teams", len(reached))
			}
			return nil
		}
	}
	eventually(t, time.Minute, "the client reaches the leader", reachesLeaders(1))
	for _, at := range []fsm.Slot{2 * fsm.Slots / 3, fsm.Slots / 3} {
		eventually(t, time.Minute, "partition 0 splits", func() error {
			_, err := c.admin().Admin().Split(t.Context(), 0, at)
			return err
		})
	}
	eventually(t, time.Minute, "the client reaches the new leaders", reachesLeaders(3))

	list, err := c.admin().Admin().Partitions(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var ids []fsm.PartitionID
	for _, p := range list.Partitions {
		ids = append(ids, p.ID)
	}
	if want := []fsm.PartitionID{0, 2, 1}; !slices.Equal(ids, want) {
		t.Errorf("the partitions are listed as %v, want %v", ids, want)
	}
}
