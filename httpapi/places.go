package httpapi

import (
	"net/http"
	"sync/atomic"

	"cairn/fsm"
)

const (
	// strangersShare is how many times fewer requests without a token may be in progress than
	// others, and how many times less their answers may take.
	strangersShare = 2
	// maxOperating is how many requests of operators may be in progress. They have
	// places of their own: who is to help a node that is full must get in.
	maxOperating = 64
	// maxBatches is how many batches of more than bufferedShare bytes may be in memory, MaxBatch each.
	maxBatches = 8
	// maxAnswers is how many answers of smallBody bytes and more may be on their way.
	maxAnswers = 1024
	// maxAnswering is how many bytes such answers take together. What is asked for beyond
	// that is refused, whoever asks.
	maxAnswering = 256 << 20
	// smallBody is the size from which a response counts as large.
	smallBody = 16 << 10
)

// gate bounds how many requests of a kind are in progress.
type gate struct {
	limit   int64
	refused func(reason string)
	in      atomic.Int64
}

// enter takes a place. The error is Overloaded.
func (g *gate) enter() error {
	if g.in.Add(1) <= g.limit {
		return nil
	}
	g.in.Add(-1)
	g.refused("queue_full")
	return fsm.Errorf(fsm.Overloaded, "this node has %d requests of this kind in progress; try again, or another node", g.limit)
}

func (g *gate) leave() { g.in.Add(-1) }

// gates are those of a node. Once it is known that a request has no token, it goes to the
// strangers: whatever those do with their connections, who plays finds a place.
type gates struct {
	requests, strangers, streams, uploads, operating, answers, batches gate

	answering atomic.Int64 // bytes of large answers on their way
}

func newGates(cfg Config) *gates {
	of := func(n int) gate { return gate{limit: int64(n), refused: cfg.Refused} }
	return &gates{
		requests: of(cfg.MaxRequests), strangers: of(max(1, cfg.MaxRequests/strangersShare)), streams: of(cfg.MaxStreams),
		uploads: of(cfg.MaxUploads), operating: of(maxOperating), answers: of(maxAnswers), batches: of(maxBatches),
	}
}

// of returns the gate that a row's requests pass.
func (g *gates) of(rt *route) *gate {
	switch _, document := rt.in.(huntDocument); {
	case document:
		return &g.uploads
	case rt.stream:
		return &g.streams
	case rt.access == admin:
		return &g.operating
	}
	return &g.requests
}

// enter takes a place for the request, which admit gives back.
func (c *call) enter(g *gate) error {
	if err := g.enter(); err != nil {
		return err
	}
	c.place = g
	return nil
}

// handOver gives the place of a request whose answer is ready to others, if that is large: whoever
// reads it slowly takes nothing from them. Where too many do, it keeps its place, unless it is a
// stranger's and changed nothing: that is refused, as Overloaded. So is anybody's, where those
// answers take too much memory.
func (c *call) handOver(answer int) error {
	was, to := c.place, &c.gates.answers
	if answer < smallBody || was != &c.gates.requests && was != &c.gates.strangers {
		return nil
	}
	reads := c.r.Method == http.MethodGet || c.r.Method == http.MethodHead
	c.answer = int64(answer)
	refusable := was == &c.gates.strangers && reads
	room := int64(maxAnswering)
	if refusable {
		room /= strangersShare
	}
	if c.gates.answering.Add(c.answer) > room && reads {
		to.refused("queue_full")
		return fsm.Errorf(fsm.Overloaded, "this node has %d MiB of answers that are being read; try again, or another node", room>>20)
	}
	if !refusable && to.in.Load() >= to.limit {
		return nil
	}
	err := c.enter(to)
	if err == nil {
		was.leave()
	} else if !refusable {
		return nil
	}
	return err
}

// lend runs read, which waits for the sender, and gives the request's place to
// others meanwhile: whoever sends slowly takes nothing from them. The document of a
// hunt keeps its place, which stands for its memory. The error is read's, or
// Overloaded.
func (c *call) lend(read func() error) error {
	g := c.place
	if g == nil || g == &c.gates.uploads || c.r.ContentLength == 0 {
		return read()
	}
	g.leave()
	c.place = nil
	if err := read(); err != nil {
		return err
	}
	if err := g.enter(); err != nil {
		return err
	}
	c.place = g
	return nil
}
