package fsm

// Kind classifies an error. Its number is sent between nodes that may run different releases, so it
// is never changed or reused. A node relays a kind that it does not know unchanged, and otherwise
// treats it as Internal.
type Kind uint8

// KindInfo describes a Kind. The API's responses, the OpenAPI document, the client's retries, the
// CLI's exit codes and the reference documents derive from it.
type KindInfo struct {
	Code      string // the stable name in the API
	Status    int    // the HTTP status; 0 if the kind never leaves the cluster
	Title     string // the title of the problem (RFC 9457)
	Help      string // what the error means and what a client should do, in Markdown
	Transient bool   // the request was not applied, and a client should repeat it after a delay
}

// Kinds that any request can fail with.
var (
	Internal = DeclareKind(0, KindInfo{
		Code: "internal", Status: 500, Title: "Internal error",
		Help: "A fault of the node. Its log has the details under the response's X-Request-Id.",
	})
	Invalid = DeclareKind(1, KindInfo{
		Code: "invalid", Status: 400, Title: "The request is not valid",
		Help: "The request can never succeed as written. `errors` names the fields.",
	})
	Unauthenticated = DeclareKind(2, KindInfo{
		Code: "unauthenticated", Status: 401, Title: "Authentication required",
		Help: "The token is missing, expired or revoked. Sign in again.",
	})
	Forbidden = DeclareKind(3, KindInfo{
		Code: "forbidden", Status: 403, Title: "The token does not allow this",
		Help: "The token's role or hunt does not allow this.",
	})
	NotFound = DeclareKind(5, KindInfo{
		Code: "not_found", Status: 404, Title: "Not found",
		Help: "It does not exist, or the caller may not know that it does.",
	})
	Conflict = DeclareKind(6, KindInfo{
		Code: "conflict", Status: 409, Title: "Conflict with the current state",
		Help: "The current state does not allow this. `detail` says why.",
	})
	PreconditionFailed = DeclareKind(11, KindInfo{
		Code: "precondition_failed", Status: 412, Title: "Precondition failed",
		Help: "The hunt has changed since it was read. Read it again, and reapply the edit.",
	})
	PreconditionRequired = DeclareKind(12, KindInfo{
		Code: "precondition_required", Status: 428, Title: "If-Match required",
		Help: "Send the hunt's ETag as If-Match.",
	})
	TooLarge = DeclareKind(13, KindInfo{
		Code: "too_large", Status: 413, Title: "Too large",
		Help: "A limit on size or number is exceeded. `detail` names it.",
	})
	KeyReused = DeclareKind(14, KindInfo{
		Code: "key_reused", Status: 422, Title: "The idempotency key belongs to another request",
		Help: "The Idempotency-Key belongs to a different request. Use a new key for each action.",
	})
	RateLimited = DeclareKind(16, KindInfo{
		Code: "rate_limited", Status: 429, Title: "Too many requests", Transient: true,
		Help: "The token or address has sent too many requests. Wait for Retry-After.",
	})
	Overloaded = DeclareKind(17, KindInfo{
		Code: "overloaded", Status: 503, Title: "Overloaded; the request was not applied", Transient: true,
		Help: "The node shed the request without applying it. Wait for Retry-After.",
	})
	Unavailable = DeclareKind(18, KindInfo{
		Code: "unavailable", Status: 503, Title: "Unavailable; the request was not applied", Transient: true,
		Help: "There is no leader or no quorum, and the request was not applied. Wait for Retry-After.",
	})
	OutcomeUnknown = DeclareKind(19, KindInfo{
		Code: "outcome_unknown", Status: 504, Title: "Outcome unknown; retry with the same key",
		Help: "The request timed out and may have been applied. Send it again with the same Idempotency-Key.",
	})
	BudgetExceeded = DeclareKind(29, KindInfo{
		Code: "budget_exceeded", Status: 409, Title: "The hunt's storage budget is used up",
		Help: "The hunt has no room for this. Send it again once an admin has raised the storage budget. With a " +
			"reason, the title names another limit: an owner's quota, or that of an organizer's token.",
	})
)

// Kinds with which nodes redirect each other.
var (
	Stale     = DeclareKind(20, KindInfo{Code: "stale"})      // matched under another hunt version; match again
	NotLeader = DeclareKind(21, KindInfo{Code: "not_leader"}) // this replica is not the leader; try another
	Moved     = DeclareKind(28, KindInfo{Code: "moved"})      // the partition does not own the slot
)

// Kinds with which several of the game's rules reject a move. A kind that only one rule uses is declared in that rule's
// file in package game.
var (
	ClueLocked = DeclareKind(4, KindInfo{
		Code: "clue_locked", Status: 403, Title: "The clue is locked",
		Help: "The team has not unlocked the clue, or there is no such clue.",
	})
	HuntNotOpen = DeclareKind(7, KindInfo{
		Code: "hunt_not_open", Status: 409, Title: "The hunt is not open",
		Help: "The hunt is a draft, or it or the team has not started.",
	})
	HuntPaused = DeclareKind(8, KindInfo{
		Code: "hunt_paused", Status: 409, Title: "The hunt is paused",
		Help: "An organizer has paused the hunt. Send the request again after it resumes.",
	})
	HuntOver = DeclareKind(9, KindInfo{
		Code: "hunt_over", Status: 409, Title: "The hunt is over",
		Help: "The hunt, or the team's play, has ended.",
	})
	AttemptsExhausted = DeclareKind(10, KindInfo{
		Code: "attempts_exhausted", Status: 409, Title: "No attempts left",
		Help: "The team has used its attempts at the clue, or its quota of stored moves.",
	})
	Cooldown = DeclareKind(15, KindInfo{
		Code: "cooldown", Status: 429, Title: "Wait before the next attempt",
		Help: "The team has guessed wrong too often. Wait until `next_attempt_at`.",
	})
	PoorFix = DeclareKind(23, KindInfo{
		Code: "poor_fix", Status: 409, Title: "The position is not accurate enough",
		Help: "The position is less accurate than the clue allows, or misses the place by less than its accuracy. " +
			"No attempt was spent. Send the next position with a new key.",
	})
	NotThere = DeclareKind(24, KindInfo{
		Code: "not_there", Status: 409, Title: "Too far from the clue's location",
		Help: "The position is too far from the clue's location. No attempt was spent, but the guess is recorded. It " +
			"counts toward the cooldown if the team cannot see that it misses. Send the next one with a new key.",
	})
	ClueClosed = DeclareKind(26, KindInfo{
		Code: "clue_closed", Status: 409, Title: "The clue is closed",
		Help: "The clue has closed, or the team has skipped it.",
	})
	NotArrived = DeclareKind(35, KindInfo{
		Code: "not_arrived", Status: 409, Title: "The team has not arrived at the clue",
		Help: "The clue takes guesses and gives hints once the team has scanned its station or checked in. " +
			"No attempt was spent.",
	})
)

// kinds is indexed by Kind. It is constant after initialization.
var kinds [256]*KindInfo

// DeclareKind registers the kind k and returns it. It panics if k's number is taken. Call it only in the declaration of
// a package-level variable, because the registry must not change after initialization.
func DeclareKind(k Kind, info KindInfo) Kind {
	if kinds[k] != nil {
		panic("fsm: " + info.Code + " has the number of " + kinds[k].Code)
	}
	kinds[k] = &info
	return k
}

// Kinds returns the kinds that this release knows, in order of number.
func Kinds() []Kind {
	var all []Kind
	for k, info := range kinds {
		if info != nil {
			all = append(all, Kind(k))
		}
	}
	return all
}

// KindByCode is the inverse of Kind.String; an unknown code is Internal.
func KindByCode(code string) Kind {
	for k, info := range kinds {
		if info != nil && info.Code == code {
			return Kind(k)
		}
	}
	return Internal
}

// orInternal returns k, or Internal if this release does not know k.
func (k Kind) orInternal() Kind {
	if kinds[k] == nil {
		return Internal
	}
	return k
}

// Info returns the description of k.
func (k Kind) Info() KindInfo { return *kinds[k.orInternal()] }

// String returns the stable error code used in the API.
func (k Kind) String() string { return k.Info().Code }

// Redirects reports whether k is a kind with which nodes redirect each other: Stale, NotLeader or Moved.
func (k Kind) Redirects() bool { return k.Info().Status == 0 }

// Public returns the kind that a client sees: Unavailable for a redirection, and otherwise k.
func (k Kind) Public() Kind {
	if k.Redirects() {
		return Unavailable
	}
	return k
}
