package load

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"
)

const (
	// maxResult limits a line of a batch response, in bytes.
	maxResult = 1 << 20
	batchBuf  = 64 << 10
)

// Batch measures the batch endpoint, with Concurrency lines in flight over Streams requests. A
// line's latency runs from the start of its request until its result is read.
func Batch(ctx context.Context, cfg Config) (*Result, error) {
	window := cfg.Concurrency / max(cfg.Streams, 1)
	if cfg.Streams < 1 || window < 1 || len(cfg.Teams) < cfg.Concurrency {
		return nil, fmt.Errorf("%d lines on %d streams need as many teams; there are %d",
			cfg.Concurrency, cfg.Streams, len(cfg.Teams))
	}

	hc := &http.Client{
		Transport: &http.Transport{
			DisableCompression:  true,
			MaxIdleConnsPerHost: cfg.Streams,
			WriteBufferSize:     batchBuf,
			ReadBufferSize:      batchBuf,
		},
	}
	defer hc.CloseIdleConnections()

	from := time.Now().Add(cfg.Warmup)
	s := &stage{cfg: cfg, from: from, until: from.Add(cfg.For), all: NewTally()}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	errs := make([]error, cfg.Streams)
	began := make(chan struct{})
	close(began)
	cpu, known := metered(ctx, cfg.PIDs, began, cfg.Warmup, cfg.For, func() {
		var wg sync.WaitGroup
		for w := range errs {
			wg.Go(func() {
				b := &batch{stage: s, worker: w, window: window}
				if errs[w] = b.run(ctx, hc); errs[w] != nil {
					cancel()
				}
			})
		}
		wg.Wait()
	})
	if err := errors.Join(append(errs, ctx.Err())...); err != nil {
		return nil, err
	}

	return &Result{
		Ops:      s.all.Accepted,
		Errors:   s.all.Errors,
		Latency:  s.all.Latency,
		Elapsed:  max(cfg.For, time.Since(from)),
		CPU:      cpu,
		Measured: known,
	}, nil
}

// stage is the state shared by the streams.
type stage struct {
	cfg         Config
	from, until time.Time // the measured interval

	mu  sync.Mutex
	all *Tally
}

func (s *stage) add(t *Tally) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all.Add(t)
}

// batch is one client: it has one request of window lines in flight.
type batch struct {
	stage  *stage
	worker int
	window int
}

// run sends requests until the time is up.
func (b *batch) run(ctx context.Context, hc *http.Client) error {
	cfg := &b.stage.cfg
	t := NewTally()
	defer b.stage.add(t)
	// Client w owns the teams w, w+streams, ...
	mine := (len(cfg.Teams) - b.worker + cfg.Streams - 1) / cfg.Streams
	for k := 0; time.Now().Before(b.stage.until); {
		var body []byte
		for end := k + b.window; k < end; k++ {
			id := key{cfg.Run, b.worker, k}
			body = append(body, `{"key":"`...)
			body = id.append(body)
			body = append(body, `","team":"`...)
			body = append(body, cfg.Teams[b.worker+k%mine*cfg.Streams].ID...)
			body = append(body, `","clue":"`...)
			body = appendAnswer(body, cfg.Clue, id)
			body = append(body, "}\n"...)
		}
		if err := b.post(ctx, hc, body, t); err != nil {
			return err
		}
	}
	return nil
}

// post sends one request and records its results in t.
func (b *batch) post(ctx context.Context, hc *http.Client, body []byte, t *Tally) error {
	cfg := &b.stage.cfg
	url := cfg.Addrs[b.worker%len(cfg.Addrs)] + "/v1/hunts/" + string(cfg.Hunt) + "/submissions:batch"
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+cfg.Token)
	req.Header.Set("Content-Type", "application/x-ndjson")

	begin := time.Now()
	resp, err := hc.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(resp.Body, 1024)) // for the message only
		return fmt.Errorf("submissions:batch returned %s: %s", resp.Status, text)
	}

	scan := bufio.NewScanner(resp.Body)
	scan.Buffer(nil, maxResult)
	results := 0
	for ; scan.Scan(); results++ {
		var bad error
		if !bytes.Contains(scan.Bytes(), incorrect) {
			bad = errors.New("unexpected result")
		}
		// Count lines by when they were sent, not answered, so that the slowest are not left out.
		if !begin.Before(b.stage.from) && begin.Before(b.stage.until) {
			t.note(time.Since(begin), bad)
		}
	}
	if err := scan.Err(); err != nil {
		return err
	}

	if results != b.window {
		return fmt.Errorf("the response has %d results for %d lines", results, b.window)
	}
	return nil
}
