// Package httpapi is the REST adapter of a node. [New] returns the handler of all routes,
// and [Server] returns an http.Server with matching timeouts.
//
// The table in routes.go defines the whole API. A route names its method, path, access
// rule, bodies and handler. The router, authorization, metric labels and the OpenAPI
// document are derived from that table.
//
//	request ─ pipeline ─ authorize ─ handler ─ Cluster
//	             │                      │
//	             └── response or error ─┘
//
// The pipeline traces, measures and logs a request, recovers from panics, takes its leases and
// sets the deadline. authorize checks the token, its rate limit and the route's access
// rule. A handler reads the body, calls the Cluster, and writes a response or returns an
// error. The table in problem.go maps every error to its status.
//
// Pools and the connection limit bound memory and share it fairly. The scheduler decides which
// requests run under overload.
//
// A batch (submissions:batch, teams:batch) gets one result per line, either after its
// whole body has arrived or, on a direct connection, while it is read: see stream.go.
package httpapi
