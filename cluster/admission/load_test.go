package admission

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"cairn/fsm"
)

// The model of a node: one worker commits everything that is pending as a batch, at a
// fixed cost per batch and a small cost per request. A rejection uses the worker too.
const (
	batchCost     = 25 * requestCost
	requestCost   = 500 * time.Microsecond
	rejectionCost = requestCost / 2
	// capacity is the throughput per second with 512 requests in flight and no scheduler.
	// They form two alternating batches.
	capacity = int64(512 * time.Second / (2*batchCost + 512*requestCost))

	partitions = 16
	warmup     = 10 * time.Second // lets the limit and the backoff converge
	measured   = 20 * time.Second
)

// simulation drives a scheduler in front of the model.
type simulation struct {
	*fixture
	start      time.Time
	pending    chan chan struct{}
	rejections atomic.Int64 // whose cost is still to be paid
	clients    sync.WaitGroup
	stalled    fsm.PartitionID // partitions below it never respond
}

func simulate(t *testing.T, test func(*testing.T, *simulation)) {
	inBubble(t, func(t *testing.T, f *fixture) {
		s := &simulation{fixture: f, start: time.Now(), pending: make(chan chan struct{}, 2*MaxLimit)}
		defer close(s.pending)
		go func() {
			for first := range s.pending {
				batch := []chan struct{}{first}
				for len(s.pending) > 0 {
					batch = append(batch, <-s.pending)
				}
				time.Sleep(batchCost + time.Duration(len(batch))*requestCost +
					time.Duration(s.rejections.Swap(0))*rejectionCost)
				for _, done := range batch {
					close(done)
				}
			}
		}()
		test(t, s)
	})
}

// outcomes counts the results of a group of clients.
type outcomes struct {
	served   atomic.Int64 // during the measured period
	rejected atomic.Int64
}

func (o *outcomes) perSecond() int64 { return o.served.Load() / int64(measured/time.Second) }

// run starts n clients of a hunt. Each sends a request, and waits for think after a
// response or for the retry delay after a rejection.
func (s *simulation) run(n int, class Class, hunt fsm.HuntID, think time.Duration) *outcomes {
	o := new(outcomes)
	end := s.start.Add(warmup + measured)
	for i := range n {
		s.clients.Go(func() {
			r := Request{
				Class: class, Hunt: hunt, Team: fsm.TeamID(fmt.Sprint(i)), Partition: fsm.PartitionID(i % partitions),
			}
			for time.Sleep(think * time.Duration(i) / time.Duration(n)); time.Now().Before(end); {
				err := s.Do(context.Background(), r, func() error { return s.commit(r.Partition) })
				pause := think
				switch {
				case err == nil && time.Since(s.start) >= warmup && time.Now().Before(end):
					o.served.Add(1)
				case err != nil && r.Partition >= s.stalled:
					o.rejected.Add(1)
					fallthrough
				case err != nil:
					s.rejections.Add(1)
					pause = fsm.AsError(err).After
				}
				time.Sleep(pause)
			}
		})
	}
	return o
}

func (s *simulation) commit(p fsm.PartitionID) error {
	if p < s.stalled {
		time.Sleep(warmup + measured)
		return fsm.Errorf(fsm.Unavailable, "no leader")
	}
	done := make(chan struct{})
	s.pending <- done
	<-done
	return nil
}

func wantGoodput(t *testing.T, perSecond, percent int64) {
	t.Helper()
	t.Logf("%d requests per second of a capacity of %d", perSecond, capacity)
	if perSecond < capacity*percent/100 {
		t.Errorf("want at least %d %%", percent)
	}
}

func TestClosedLoopIsNotRejected(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		o := s.run(512, Player, "h", 0)
		s.clients.Wait()
		wantGoodput(t, o.perSecond(), 90)
		if n := o.rejected.Load(); n > 0 {
			t.Errorf("%d rejections", n)
		}
	})
}

// TestThreeTimesCapacity also checks that a quiet hunt is not affected by the rejections.
func TestThreeTimesCapacity(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		hot, quiet := s.run(int(3*capacity), Player, "hot", time.Second), s.run(32, Player, "quiet", time.Second)
		s.clients.Wait()
		wantGoodput(t, hot.perSecond()+quiet.perSecond(), 85)
		if hot.rejected.Load() == 0 || quiet.rejected.Load() > 0 {
			t.Errorf("%d rejections in the hot hunt and %d in the quiet one",
				hot.rejected.Load(), quiet.rejected.Load())
		}
	})
}

func TestImportBesidePlayers(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		bulk, players := s.run(MaxQueued+1000, Bulk, "h", 0), s.run(256, Player, "h", 0)
		s.clients.Wait()
		wantGoodput(t, bulk.perSecond()+players.perSecond(), 90)
		if min(bulk.perSecond(), players.perSecond()) < capacity/4 || len(s.rejected) > 0 {
			t.Errorf("import %d/s, players %d/s, rejections %v", bulk.perSecond(), players.perSecond(), s.rejected)
		}
	})
}

func TestHalfOfThePartitionsStalled(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulation) {
		s.stalled = partitions / 2
		o := s.run(1024, Player, "h", 0)
		s.clients.Wait()
		wantGoodput(t, o.perSecond(), 90)
		if n := o.rejected.Load(); n > 0 {
			t.Errorf("%d rejections in healthy partitions", n)
		}
	})
}
