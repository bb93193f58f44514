// Package httpapi and its subpackages hold all that faces a client: the REST API, its Go client, the web pages, the
// command line, and the system tests that use them. This package has the handlers of the API, and [New] returns the
// handler of all routes.
//
// A handler translates between HTTP and the game service or the [Cluster]. It holds no rules of the game, and any
// node serves any request.
//
// # One request
//
// A team sends a guess:
//
//	POST /v1/hunts/city/teams/red/submissions
//	Authorization: Bearer ...
//	Idempotency-Key: 7f3a
//
//	{"clue": "fountain", "answer": "1887"}
//
// Package rest declares this endpoint as rest.SubmitGuess: its path, the access that it needs, its limits, and the
// types of its bodies. The request then takes these steps:
//
//  1. Package internal/pipeline finds the route, and gives the request an id and a deadline. The route wraps it in
//     a call (call.go), which is what every handler receives.
//  2. call.Authorize (auth.go) verifies the bearer token or the cookie, and charges the team's rate limit. It opens
//     an access.Session, which tells the game service who asks, and about which hunt and team.
//  3. The pipeline admits the request, unless the node is full and the team already has its share. It waits for
//     a turn of the hunt's tenant, in which the remaining steps compute.
//  4. call.parse reads the idempotency key and the parameters, and decodes the body strictly.
//  5. The handler, submitGuess (play.go), passes the guess to the game service. The service proposes a command to
//     the team's partition, and returns once that is committed and applied. A retry with the same idempotency key
//     gets the same result, from any node.
//  6. call.respond writes the result as JSON.
//
// Any step may return an error instead. The pipeline writes it as a problem (internal/problem), whose status follows
// from the error's fsm.Kind.
//
// The player app keeps a WebSocket open, on which it receives the changes of its team's state (socket.go). A guess
// that arrives on the socket has the limits and metrics of the request above, and joins it in step 5, at api.judge.
// The handshake has authenticated it.
//
// # Files
//
// Most files have the handlers of the subject that they are named after. For example, hints.go binds the endpoints of
// rest/hints.go. These files are what the handlers share:
//
//	server.go, routes.go    the configuration, [New], and the table of routes
//	call.go                 one request: parsing it, and responding
//	auth.go, cookies.go     authentication and authorization
//	cursor.go, etag.go      paging, and conditional requests
//	translate.go            messages in the caller's language
//	convert.go, metrics.go  conversions for several subjects, and the counters of guesses
//	workers.go              waiting for an upload or a worker process
//	cluster.go, node.go     what the handlers need from a cluster, and its implementation by a real node
//	startup.go              the responses of a node that is still starting
//
// The tests of the handlers send HTTP requests, and are in systemtest/handlers.
//
// # Adding an endpoint
//
// Declare it in package rest, with a Sample if it requires a body, and say in systemtest/handlers/roles_test.go who may
// call it. Then bind a handler to it in the file of its subject here:
//
//	bind(rest.SendNotice, sendNotice)
//
//	func sendNotice(c *call, p rest.HuntPath, in rest.NewNotice) (*rest.Notice, error)
//
// The handler gets an authorized request with its parameters and body parsed. A move of a team, such as
// rest.SkipClue, needs no handler: its body is the game's command, and handleMove serves it.
//
// Where possible, a service returns the body of the response itself, and package rest has an alias of that type. A
// function named restX converts a result that cannot be the body, because it has a secret or another shape.
//
// # Subpackages
//
//	rest               each endpoint with its parameters and bodies; the server, the client and OpenAPI derive from it
//	server             wires a process
//	client, cli        the Go client, and the command line on top of it
//	web                the console, the player app, the big screen and the API viewer
//	internal/pipeline  what surrounds a handler: connections, routing, rate limits, pools, decoding and batches
//	internal/openapi   the OpenAPI document, which is generated from package rest and committed
//	systemtest         tests from outside: of these handlers, of whole clusters and of real processes
//
// The other packages in internal each serve one feature, such as sheets to print or the client port's certificate.
package httpapi
