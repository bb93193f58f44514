package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints for probes, metrics and schemas.
var (
	CheckLiveness = declare[CheckParams, None, Raw](Operation{
		ID: "checkLiveness", Method: "GET", Path: "/livez", Access: permission.Open,
		Summary:  "Check liveness",
		Doc:      "If this fails, restart the process.",
		Statuses: checked, Media: "text/plain", Exempt: true,
	})
	CheckReadiness = declare[CheckParams, None, Raw](Operation{
		ID: "checkReadiness", Method: "GET", Path: "/readyz", Access: permission.Open,
		Summary:  "Check readiness",
		Doc:      "While this fails, send requests to other nodes.",
		Statuses: checked, Media: "text/plain", Exempt: true,
	})
	GetOpenAPI = declare[None, None, Raw](Operation{
		ID: "getOpenAPI", Method: "GET", Path: "/openapi.json", Access: permission.Open,
		Summary: "Get this document",
		Media:   "application/json",
	})
	GetHuntSchema = declare[None, None, Raw](Operation{
		ID: "getHuntSchema", Method: "GET", Path: "/hunt.schema.json", Access: permission.Open,
		Summary: "Get the JSON Schema of a hunt file",
		Doc: "An editor with the YAML language server uses it if the file begins with `# yaml-language-server: " +
			"$schema=URL`.",
		Media: "application/json",
	})
	GetMetrics = declare[None, None, Raw](Operation{
		ID: "getMetrics", Method: "GET", Path: "/metrics", Access: permission.Open,
		Summary: "Get this node's metrics",
		Doc:     "The format is that of Prometheus.",
		Errors:  []fsm.Kind{fsm.Unauthenticated, fsm.RateLimited, fsm.Unavailable},
		Media:   "text/plain", Exempt: true,
	})
)

// CheckParams are the parameters of CheckLiveness and CheckReadiness.
type CheckParams struct {
	// List all checks.
	Verbose string `query:"verbose"`
}
