// Package httpapi has the handlers of the REST API. [New] returns the handler of all routes.
//
// Package rest declares each endpoint, and the file of its subject here binds a handler to it:
//
//	bind(rest.SkipClue, skipClue)
//
//	func skipClue(c *call, p rest.TeamPath, in rest.NewSkip) (*rest.Skip, error)
//
// A handler gets an authorized request with its parameters and body parsed, calls the game service or the
// [Cluster], and converts the result. It holds no rules. Routing, limits, decoding and error responses
// are in internal/pipeline; auth.go checks tokens and cookies.
package httpapi
