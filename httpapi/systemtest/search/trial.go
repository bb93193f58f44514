//go:build linux

package main

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
)

// The limits of one request. An input that exceeds one is a finding.
const (
	maxCPU          = 5 * time.Second        // in the node
	maxPlayCPU      = 100 * time.Millisecond // in the node, for a guess, which holds up its partition
	maxWorkerCPU    = 70 * time.Second       // the node should have killed the worker by then
	maxMemory       = 512 << 20              // of the node: a quarter of its 2 GiB
	maxWorkerMemory = 512 << 20
)

const (
	killFactor   = 1.5       // a node that exceeds a limit by this factor is killed
	idleMemory   = 192 << 20 // what a node may hold between trials, including garbage
	pollInterval = 25 * time.Millisecond
	patience     = 3 * time.Minute // for a response or a start; it is long, because the machine may be busy
)

// cost is the measurement of one operation.
type cost struct {
	Operation string
	usage
	Growth  int  // of the node's memory, in bytes
	Status  int  // of the response, or 0 without one
	Bytes   int  // of the response
	Crashed bool // the node has exited by itself
}

func (c cost) String() string {
	return fmt.Sprintf("node %.3f s, %d MiB\tworkers %.2f s, %d MiB\tstatus %d",
		c.CPU.Seconds(), c.Memory>>20, c.WorkerCPU.Seconds(), c.WorkerMemory>>20, c.Status)
}

// cpuShare returns the CPU time as a fraction of its limit.
func (c cost) cpuShare() float64 {
	limit := maxCPU
	switch c.Operation {
	case opGuess:
		limit = maxPlayCPU
	case opCrowd:
		limit *= maxCrowd
	}
	return max(c.CPU.Seconds()/limit.Seconds(), c.WorkerCPU.Seconds()/maxWorkerCPU.Seconds())
}

// share returns the largest fraction of a limit that the operation has used.
func (c cost) share() float64 {
	return max(c.cpuShare(), float64(c.Memory)/maxMemory, float64(c.WorkerMemory)/maxWorkerMemory)
}

// memoryShare estimates the fraction of the limit of memory that is due to the input. What a small input needs
// disappears among the node's garbage, so the size of the response stands in for it: a response is usually held in a
// few forms at once.
func (c cost) memoryShare() float64 {
	return float64(max(4*c.Bytes, min(c.Growth, c.Memory-idleMemory), c.WorkerMemory-idleMemory)) / maxMemory
}

func (c cost) failed() bool {
	return c.share() > 1 || c.Crashed || c.Status == http.StatusInternalServerError
}

// trial sends one input to a node, as a new creator with the default quota.
type trial struct {
	node  *node
	input input
	body  []byte
	token string
	focus string // if set, the trial skips what this operation does not need
	costs []cost

	verbose bool
}

// response has the fields of any response that trials use.
type response struct {
	status, size int
	body         []byte // its first maxKept bytes

	ID, Token string
	Document  json.RawMessage
	Brand     struct {
		Logo string `json:"logo_url"`
	}
}

const maxKept = 1 << 20

func (r response) ok() bool { return r.status/100 == 2 }

var client = http.Client{Timeout: patience, Transport: &http.Transport{DisableCompression: true}}

// send makes a request such as "GET /v1/hunts" without measuring it. A media type may follow the path.
func (n *node) send(token, line string, body []byte) (r response) {
	words := append(strings.Fields(line), "application/json")
	request := must(http.NewRequest(words[0], "http://"+n.http+words[1], bytes.NewReader(body)))
	request.Header.Set("Content-Type", words[2])
	request.Header.Set("Cairn-Timeout", "60s")
	request.Header.Set("Idempotency-Key", rand.Text())
	request.Header.Set("If-Match", "*")
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}

	received, err := client.Do(request)
	if err != nil {
		return r
	}
	defer received.Body.Close()

	// A response that is cut off, or is not JSON, has a cost all the same.
	r.body, _ = io.ReadAll(io.LimitReader(received.Body, maxKept))
	rest, _ := io.Copy(io.Discard, received.Body)
	r.status, r.size = received.StatusCode, len(r.body)+int(rest)
	if words[0] != http.MethodGet {
		json.Unmarshal(r.body, &r)
	}
	return r
}

func (t *trial) wants(operation string) bool { return cmp.Or(t.focus, operation) == operation }

// call makes a request, and measures it.
func (t *trial) call(operation, token, line string, body []byte) response {
	return t.measure(operation, func() response { return t.node.send(token, line, body) })
}

// probe is call for a request that no later request depends on.
func (t *trial) probe(operation, token, line string, body []byte) {
	if t.wants(operation) {
		t.call(operation, token, line, body)
	}
}

// measure records what the node uses from the start of send until it is idle again, because work can outlast its
// request. It does nothing once an operation has failed.
func (t *trial) measure(operation string, send func() response) (r response) {
	if _, failed := t.failure(); failed {
		return r
	}
	t.node.resetPeak()
	before := t.node.usage()
	done := make(chan response, 1)
	go func() { done <- send() }()

	c := cost{Operation: operation}
	for responded := false; ; {
		select {
		case r = <-done:
			responded = true
		case <-time.After(pollInterval):
		}

		now := t.node.usage()
		c.CPU = max(c.CPU, now.CPU-before.CPU)
		c.WorkerCPU = max(c.WorkerCPU, now.WorkerCPU-before.WorkerCPU)
		c.Memory = max(c.Memory, now.Memory)
		c.WorkerMemory = max(c.WorkerMemory, now.WorkerMemory)
		c.Crashed = !t.node.running()

		if c.share() > killFactor || c.Crashed {
			t.node.stop()
			break
		}
		trivial := r.status != 0 && c.CPU < pollInterval // waiting after each of these would take most of the time
		if responded && (trivial || !t.node.busy()) {
			break
		}
	}

	c.Status, c.Bytes, c.Growth = r.status, r.size, c.Memory-before.Memory
	t.costs = append(t.costs, c)
	if t.verbose {
		fmt.Printf("%-42s %v, %d bytes\n", operation, c, c.Bytes)
		if !r.ok() {
			fmt.Printf("    %.300s\n", bytes.TrimSpace(r.body))
		}
	}
	return r
}

// failure returns the operation that has exceeded a limit, if there is one.
func (t *trial) failure() (_ cost, failed bool) {
	if len(t.costs) == 0 {
		return cost{}, false
	}
	last := t.costs[len(t.costs)-1]
	return last, last.failed()
}
