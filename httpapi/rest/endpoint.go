package rest

import (
	"io"
	"reflect"
	"slices"
	"strings"
	"time"

	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/fsm/game"
)

// Endpoint is an operation with its types: Params holds the path and query parameters (see [Param]), In is
// the request's body, and Out the response's. The server, the Go client, the CLI and the OpenAPI document
// all use these values.
//
// A body is a struct that is sent as JSON, or [None]. In may also be [Document], or *io.SectionReader for
// a file. Out may also be [Raw].
type Endpoint[Params, In, Out any] struct{ *Operation }

// None stands for absent parameters or an absent body. Its value is nil.
type None *struct{}

// Document is a hunt's document, in JSON or YAML.
type Document []byte

// Raw stands for a response of the type Operation.Media.
type Raw struct{}

// Operation is one method of one path. It must not be modified.
//
// It has no methods, because the compiler would generate a wrapper of each for every Endpoint.
type Operation struct {
	ID      string // in the OpenAPI document, such as createHunt
	Method  string
	Path    string // with parameters in braces
	Access  permission.Level
	Summary string // one line
	Doc     string // Markdown: what the summary and the bodies' fields do not say

	// Sample is the body of a typical request. The tests of roles, costs and traffic send it, and so does the test that
	// records the examples of the OpenAPI document. It can be empty unless the operation requires a body.
	//
	// $name stands for what differs between the tests' hunts, such as $document, $team, or $open_clue, which is an
	// unlocked clue that takes $answer and has $hint. A test says where to add a name that it lacks.
	Sample string

	// Errors are those of the operation's own rules. Those that any request can get are implied.
	Errors []fsm.Kind
	// Statuses are those of success, the usual one first. The default is 200, or 204 without a body.
	Statuses []int

	// Keyed means that a request has an Idempotency-Key, and is applied once however often it is sent.
	Keyed bool
	// Idempotent means that a request may be repeated after an unknown outcome. GET and Keyed imply it.
	// Leave it unset if a late repetition could undo another change, or create a second object.
	Idempotent bool
	// Confirmable means that a request which would alter recorded results is rejected, unless it has ConfirmParam.
	Confirmable bool
	// Revocable means that the operation also takes RevokeParam. It requires Confirmable.
	Revocable bool
	// Stepwise means that a request can visit all teams of a hunt. Its timeout then applies to each step, and a client
	// must wait for up to MaxStepwise.
	Stepwise bool

	Headers      []string // of the request, other than Idempotency-Key and Cairn-Timeout
	MaxBody      int64    // bytes of a request in JSON or YAML; the default is MaxShortBody
	OptionalBody bool     // the request may have no body
	Batch        bool     // both bodies are NDJSON, and In and Out describe a line
	Media        string   // the media type of a response that is not Out as JSON, or a list with commas

	// A stream has no Out. These fields have a value of the type of each of its messages.
	Events          map[string]any // the data of server-sent events, by their types
	Sends, Receives any            // the messages that the server sends and receives on a WebSocket

	Fresh        bool // the node first catches up with the hunt's latest version
	Localized    bool // the hunt's texts are in the language of the parameter lang, or else of Accept-Language
	LocalView    bool // with consistency=stale, it is served without a quorum
	Exempt       bool // it is not subject to rate limits or to the limit on requests
	BigScreen    bool // a display token may use it
	ForReaders   bool // a reader's token may use it, which requires GET; see forReader in package httpapi
	CookieOnly   bool // a session's cookie suffices without its key, as an img element requires
	GrantsAccess bool // its result outlasts a session, so a session without a key may not use it

	// These follow from the endpoint's types. In and Out are nil for None and Raw.
	Params        []Param
	In, Out       reflect.Type
	Move          bool // a pointer to In is a game.Move
	TakesFile     bool // the request's body is a file
	TakesDocument bool // it is a hunt's document
}

// Limits of requests, in bytes. The error beyond them is TooLarge.
const (
	MaxBody      = 16 << 10 // a submission, message or team patch, enough for every character escaped
	MaxShortBody = 8 << 10  // most other JSON bodies
	MaxHuntBody  = 16 << 20 // a hunt's document
	MaxLine      = 64 << 10 // a line of a batch; only that line fails
	MaxBatch     = 16 << 20 // a batch

	maxNoticeBody = 64 << 10 // fits the longest notice with every character escaped
)

// MaxStepwise is how long a Stepwise operation can take in all.
const MaxStepwise = 600 * time.Second

// Names of request headers.
const (
	KeyHeader        = "Idempotency-Key"
	SessionKeyHeader = "Cairn-Session-Key"
	RestoredHeader   = "Cairn-Restored-At"
	LanguageHeader   = "Cairn-Language"

	// These save a phone round trips. They are headers because a node that does not know them ignores them, whereas
	// it rejects an unknown field or parameter.
	StateHeader = "Cairn-State" // true asks for Joined.State
	JoinHeader  = "Cairn-Join"  // asks for TeamCreated.Joined; it has the form of a query, such as player=Ada
	StartHeader = "Cairn-Start" // asks a join to start the team's clock; it is the idempotency key of that start
)

// ConfirmParam is the name of the query parameter of a Confirmable operation. Its value is true or false.
const ConfirmParam = "confirm"

// RevokeParam is the name of the query parameter of a Revocable operation. True says that a key was wrong, so that past
// guesses are judged again, in both directions.
const RevokeParam = "revoke"

// Names of the query parameters that every operation accepts.
const (
	LanguageParam = "lang"    // overrides Accept-Language, if the operation is Localized
	SessionParam  = "session" // selects one of a browser's cookies
	ProofParam    = "proof"   // proves the key of a browser's session in a link
)

// StaffCookie is the name of the cookie that holds the session of staff.
const StaffCookie = "cairn_staff"

// NodeCookie is the name of the cookie by which a load balancer can send a team's requests to its leader. Its value is
// that node's name, escaped as in a query.
const NodeCookie = "cairn_node"

const (
	huntPath = "/v1/hunts/{hunt}"
	teamPath = huntPath + "/teams/{team}"
	itemPath = huntPath + "/inbox/{item}"
)

// anyMedia is the Operation.Media of an uploaded file, which is served with the type of its content.
const anyMedia = "*/*"

// Values of Operation.Statuses.
var (
	created     = []int{201}
	createdOnce = []int{201, 200} // 200 if an earlier request has created it
	cacheable   = []int{200, 304}
	ranged      = []int{200, 206, 304}
	checked     = []int{200, 503}
)

var operations []*Operation

// Operations returns the operations of all endpoints.
func Operations() []*Operation { return slices.Clone(operations) }

// declare completes an operation and adds it to Operations. It panics if the declaration is inconsistent.
//
// The compiler copies a generic function for each endpoint, so this one only passes its types on.
func declare[Params, In, Out any](op Operation) Endpoint[Params, In, Out] {
	return Endpoint[Params, In, Out]{add(&op, reflect.TypeFor[Params](), reflect.TypeFor[In](), reflect.TypeFor[Out]())}
}

// declareMove declares the endpoint of a game.Move, whose command is the request's body. It needs only an id, a
// path and a summary. The server needs no handler for it if Out is the command's result.
func declareMove[In, Out any, Move interface {
	*In
	game.Move
}](op Operation) Endpoint[TeamPath, In, Out] {
	op.Method = "POST"
	op.Access = permission.Team
	op.Keyed = true
	op.Headers = []string{RestoredHeader}
	op.Errors = append(game.Rejections(Move(nil)), fsm.PreconditionFailed)
	op.Move = true
	return declare[TeamPath, In, Out](op)
}

func add(op *Operation, params, in, out reflect.Type) *Operation {
	op.Params = paramsOf(params)
	op.In = bodyType(in)
	op.Out = bodyType(out)
	op.TakesFile = in == reflect.TypeFor[*io.SectionReader]()
	op.TakesDocument = in == reflect.TypeFor[Document]()
	if strings.Contains(URL(op, reflect.Zero(params).Interface()), "{") {
		panic("rest: a parameter of the path of " + op.ID + " has no field")
	}

	if op.ForReaders && op.Method != "GET" {
		panic("rest: " + op.ID + " is for readers, but is no read")
	}
	if op.Keyed || op.Method == "GET" {
		op.Idempotent = true
	}
	if op.MaxBody == 0 {
		op.MaxBody = MaxShortBody
	}
	if op.Statuses == nil {
		op.Statuses = []int{200}
		if op.Out == nil && op.Media == "" {
			op.Statuses = []int{204}
		}
	}

	operations = append(operations, op)
	return op
}

func bodyType(t reflect.Type) reflect.Type {
	if t == reflect.TypeFor[None]() || t == reflect.TypeFor[Raw]() {
		return nil
	}
	return t
}
