package client

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"cairn/httpapi/rest"
)

// Status is the cluster as one node reports it.
type Status struct {
	Cluster    *rest.Cluster
	Partitions *rest.Partitions
}

// Local is non-nil if the node could not reach the controller's leader and reported its own view.
func (s *Status) Local() *rest.LocalView {
	return cmp.Or(s.Cluster.Local, s.Partitions.Local)
}

const (
	// statusWait is how long after its start Status waits for a better response, once it has one.
	statusWait = 2 * time.Second
	// statusRetry is how long after its start Status retries requests that failed.
	statusRetry = time.Second
)

// Status returns the state of the cluster, even without a quorum. It queries all of Addrs
// concurrently, so that dead and frozen nodes do not delay it. In order of preference it returns
// the controller's view, a node's local view, a node's error, or ErrUnreachable.
func (c *Client) Status(ctx context.Context) (*Status, error) {
	ctx, cancel := context.WithCancel(ctx)
	var all sync.WaitGroup
	defer all.Wait()
	defer cancel()
	type result struct {
		status *Status
		err    error
	}
	results := make(chan result, len(c.Addrs))
	for _, addr := range c.Addrs {
		all.Go(func() {
			s, err := c.statusOf(ctx, addr)
			results <- result{s, err}
		})
	}
	var best result
	end := time.Now().Add(statusWait)
	var expired <-chan time.Time
	for range c.Addrs {
		select {
		case <-expired:
			return best.status, best.err
		case r := <-results:
			if r.err == nil && r.status.Local() == nil {
				return r.status, nil
			}
			responded := !errors.Is(r.err, ErrUnreachable)
			if best.status == nil && (responded || best.err == nil) {
				best = r
			}
			if responded {
				expired = time.After(time.Until(end))
			}
		}
	}
	return best.status, best.err
}

func (c *Client) statusOf(ctx context.Context, addr string) (*Status, error) {
	retry, cancel := context.WithTimeout(ctx, statusRetry)
	defer cancel()
	get := func(route string, out any) error {
		for n := 1; ; n++ {
			_, err := c.once(ctx, addr, call{
				method: http.MethodGet, path: route, query: Page{Consistency: Stale}.query(), out: out,
			})
			if err == nil || !retryable(err, true) || !c.backoff(retry, n, err) {
				return err
			}
		}
	}
	s := &Status{Cluster: &rest.Cluster{}, Partitions: &rest.Partitions{}}
	partitions := make(chan error, 1)
	go func() { partitions <- get(path("cluster", "partitions"), s.Partitions) }()
	if err := cmp.Or(get(path("cluster"), s.Cluster), <-partitions); err != nil {
		return nil, err
	}
	return s, nil
}
