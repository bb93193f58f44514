package httpapi

import "github.com/go-chi/chi/v5"

// Routes returns the paths of all routes.
func (h *Handler) Routes() chi.Routes { return h.Admin.(*router).paths }

// DecodeBatchLine lets benchmarks outside the package reach the decoder.
func DecodeBatchLine(line []byte) error {
	_, err := decodeBatchLine(line)
	return err
}

// RestCheckpoint exposes restCheckpoint to external tests.
var RestCheckpoint = restCheckpoint

// Idle is how many connections are idle.
func (c *Conns) Idle() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.idle.Len()
}
