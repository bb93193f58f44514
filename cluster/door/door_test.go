package door

import (
	"context"
	"io"
	"net"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// TestTurns: as many are let in as there are places, and then in turn the newest and the oldest
// of those that wait.
func TestTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := New(2, nil)
		first, second := d.enter(), d.enter()
		var order []int
		for i := range 6 {
			go func() {
				round := d.enter()
				order = append(order, i) // one after the other: each leaves the place to the next
				d.leave(round)
			}()
			synctest.Wait()
		}
		if len(order) > 0 {
			t.Fatalf("%v are inside beside two others", order)
		}
		d.leave(first)
		synctest.Wait()
		if want := []int{0, 5, 1, 4, 2, 3}; !slices.Equal(order, want) {
			t.Errorf("they came in as %v, want %v", order, want)
		}
		d.leave(second)
		if d.inside != 0 || len(d.waiting) != 0 {
			t.Errorf("%d inside and %d waiting in the end", d.inside, len(d.waiting))
		}
	})
}

// TestApart: who is no part of the crowd passes it, but takes every second turn at most while it waits.
func TestApart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := New(1, func(first []byte) Sight { return Sight{Apart: first[0] < 'a'} })
		inside := d.enter()
		var order []byte
		for _, name := range []byte("abcABCDE") {
			go func() {
				g := &Guest{door: d}
				g.receive([]byte{name})
				order = append(order, name)
				g.Leave()
			}()
			synctest.Wait()
		}
		d.leave(inside)
		synctest.Wait()
		if want := "AaBcCbDE"; string(order) != want {
			t.Errorf("they came in as %s, want %s", order, want)
		}
	})
}

// TestTurnEnds: somebody inside who waits for something keeps nobody out for long, and counts for
// nothing when he leaves at last.
func TestTurnEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := New(1, nil)
		stuck := d.enter()
		for range 3 {
			began := time.Now()
			next := d.enter()
			if took := time.Since(began); took != stay {
				t.Errorf("the next one waited for %v, want %v", took, stay)
			}
			d.leave(stuck)
			stuck = next
		}
		d.leave(stuck)
		began := time.Now()
		d.leave(d.enter())
		if took := time.Since(began); took > 0 || d.inside != 0 {
			t.Errorf("afterwards one waited for %v, and %d are inside", took, d.inside)
		}
	})
}

// TestCrowdGivesWay: while a crowd is looked at, one after the other, what others do step by step
// goes on. Without a door each step waits for all of them.
func TestCrowdGivesWay(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	const crowd, steps = 2000, 20
	looked := func(enter func() int, leave func(int)) int64 {
		var n atomic.Int64
		var all sync.WaitGroup
		for range crowd {
			all.Go(func() {
				round := enter()
				for began := time.Now(); time.Since(began) < 50*time.Microsecond; { //nolint:revive // it works
				}
				n.Add(1)
				leave(round)
			})
		}
		for range steps {
			runtime.Gosched()
		}
		defer all.Wait()
		return n.Load()
	}
	d := New(1, nil)
	d.crowded, d.crowd = 0, true // however quick this machine is
	with := looked(d.enter, d.leave)
	without := looked(func() int { return 0 }, func(int) {})
	if with > crowd/2 || without < crowd {
		t.Errorf("%d steps took as long as looking at %d of %d with a door, and at %d without", steps, with, crowd, without)
	}
}

// TestServer: requests come through a door, each waits for its turn, and gives it back however it ends.
func TestServer(t *testing.T) {
	d := New(1, nil)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &http.Server{ConnContext: Context, ConnState: State, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		g := Of(r.Context())
		if g == nil || g.Began().IsZero() {
			t.Error("the request did not come through the door")
		}
		if !g.inside {
			t.Error("the request has no turn")
		}
		if r.URL.Path == "/waits" {
			g.Leave()
		}
		body, _ := io.ReadAll(r.Body)
		io.WriteString(w, r.URL.Path+string(body))
	})}
	go s.Serve(d.Listener(l, func(net.Conn, bool) {}))
	defer s.Close()
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 8}}
	defer client.CloseIdleConnections()
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			for _, path := range []string{"/", "/waits", "/", "/waits"} {
				for _, body := range []string{"", "x", strings.Repeat("x", 10_000)} {
					resp, err := client.Post("http://"+l.Addr().String()+path, "text/plain", strings.NewReader(body))
					if err != nil {
						t.Error(err)
						return
					}
					got, err := io.ReadAll(resp.Body)
					resp.Body.Close()
					if string(got) != path+body || err != nil {
						t.Errorf("%s with %d bytes: %d bytes came back, %v", path, len(body), len(got), err)
					}
				}
			}
		})
	}
	all.Wait()
	s.Shutdown(context.Background())
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.inside != 0 || len(d.waiting) != 0 {
		t.Errorf("%d inside and %d waiting in the end", d.inside, len(d.waiting))
	}
}

// TestNoDoor: a request that came through none needs no turn.
func TestNoDoor(t *testing.T) {
	g := Of(t.Context())
	g.Enter()
	g.Leave()
	if g.Began().IsZero() {
		t.Error("it began at no time")
	}
}

// TestHalfARequest: who sends a request bit by bit, or has no room for its answer, keeps nobody out, and is
// told of as one that does nothing until the rest comes.
func TestHalfARequest(t *testing.T) {
	d := New(1, nil)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	told := make(chan bool, 8)
	s := &http.Server{ConnContext: Context, ConnState: State, Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}
	go s.Serve(d.Listener(l, func(_ net.Conn, whole bool) { told <- whole }))
	defer s.Close()
	c, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for i, part := range []string{"GET / HTTP/1.1\r\n", "Host: x\r\n", "\r\n"} {
		io.WriteString(c, part)
		if !<-told {
			t.Error("what was sent is told of as nothing")
		}
		if i < 2 && <-told { // once the server reads on
			t.Error("a part is told of as a whole request")
		}
		if i < 2 {
			d.leave(d.enter()) // hangs if the turn is held
		}
	}
	if _, err := c.Read(make([]byte, 1)); err != nil {
		t.Error(err)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.round > 0 {
		t.Errorf("%d turns had to be ended", d.round)
	}
}

// TestAside: a request that is laid aside keeps nobody out, and has its turn later. Who closes the door waits for
// that, and has nothing laid aside any more.
func TestAside(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		seen := 0
		d := New(1, func(first []byte) Sight {
			return Sight{Aside: time.Duration(len(first)) * time.Second, Seen: func() { seen++ }}
		})
		came := func(first string) time.Duration {
			began := time.Now()
			g := &Guest{Conn: nil, door: d}
			g.receive([]byte(first))
			defer g.Leave()
			return time.Since(began)
		}
		later := make(chan time.Duration, 1)
		go func() { later <- came("xx") }()
		synctest.Wait()
		if took := came(""); took > 0 || seen != 1 {
			t.Errorf("beside one that is laid aside another waited for %v, and %d were seen", took, seen)
		}
		began := time.Now()
		d.Close()
		if took := time.Since(began); took != 2*time.Second || <-later != took || seen != 2 {
			t.Errorf("the door closed after %v, when %d were seen", took, seen)
		}
		if took := came("xx"); took > 0 {
			t.Errorf("once it is closed one is laid aside for %v", took)
		}
	})
}
