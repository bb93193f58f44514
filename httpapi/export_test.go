package httpapi

import (
	"github.com/go-chi/chi/v5"

	"cairn/httpapi/internal/site"
)

// Routes returns the paths of all routes.
func (h *Handler) Routes() chi.Routes {
	mux := chi.NewRouter()
	for _, rt := range routes(&api{Config: Config{}.WithDefaults(), site: &site.Site{}}) {
		mux.Method(rt.Method, rt.Path, h.Admin)
	}
	return mux
}

// RestPartitionConsistency exposes restPartitionConsistency to external tests.
var RestPartitionConsistency = restPartitionConsistency
