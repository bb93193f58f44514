package httpapi

import (
	"net/http"

	"github.com/go-chi/chi/v5"
)

// Routes returns the paths of all routes.
func (h *Handler) Routes() chi.Routes { return h.Admin.(hstsHandler).next.(*router).paths }

// DecodeBatchLine lets benchmarks outside the package reach the decoder.
func DecodeBatchLine(line []byte) error {
	_, err := decodeBatchLine(line)
	return err
}

// RestPartitionConsistency exposes restPartitionConsistency to external tests.
var RestPartitionConsistency = restPartitionConsistency

// Idle is how many connections are idle.
func (c *Conns) Idle() (n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, conn := range c.all {
		if conn.idle {
			n++
		}
	}
	return n
}

// Pin pins the connection of a request, as its admission does.
func Pin(r *http.Request) { connOf(r).addPins(1) }
