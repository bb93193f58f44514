package httpapi

import (
	"net/http"

	"cairn/cluster/hunt"
	"cairn/fsm"
	"cairn/httpapi/internal/openapi"
	"cairn/httpapi/rest"
)

// access says who may use a route; see game.Access.
type access = hunt.Access

const (
	open       = hunt.AccessOpen // the token is not even read
	anyToken   = hunt.AccessToken
	listHunts  = hunt.AccessList
	readHunt   = hunt.AccessRead
	preview    = hunt.AccessPreview
	register   = hunt.AccessRegister
	ownTeam    = hunt.AccessTeam
	submit     = hunt.AccessPlay
	organize   = hunt.AccessOrganize
	createHunt = hunt.AccessCreate
	admin      = hunt.AccessAdmin
	member     = hunt.AccessMember
	judge      = hunt.AccessJudge
)

// route is one operation of the API.
type route struct {
	method  string
	path    string
	access  access
	id      string     // the operation's id in the OpenAPI document, such as createHunt
	summary string     // one line
	doc     string     // Markdown: what the summary and the bodies' fields do not say
	errors  []fsm.Kind // that the operation's own rules return; those of any request are implied
	query   []string   // parameters, described in queryParams
	headers []string   // request headers, described in headerParams
	in      any        // the request body's type, or nil
	maxBody int64      // bytes; 0 means MaxShortBody
	out     any        // the response body's type, or nil if there is none or it is not JSON
	status  []int      // success statuses, the usual one first
	stream  bool       // NDJSON in both directions; in and out describe a line
	plain   string     // media type of a response that is not JSON
	events  []any      // the types of the data of server-sent events
	hidden  bool       // omitted from the OpenAPI document
	fresh   bool       // see game.Request.Fresh
	exempt  bool       // not subject to MaxRequests or rate limits
	page    bool       // a page or one of its files; see pageRateFactor
	handle  func(*call) error

	optionalBody bool // the request may have no body
	localView    bool // with ?consistency=stale it is served without a quorum; the handler must use writeView
	bigScreen    bool // a display token may use it; see game.Request.BigScreen
	cookieOnly   bool // a session's cookie suffices without its key, as an img element requires
	grantsAccess bool // its result outlasts a session, so a session without a key may not use it
}

var (
	ok200     = []int{http.StatusOK}
	ok201     = []int{http.StatusCreated, http.StatusOK}
	deleted   = []int{http.StatusNoContent}
	paged     = []string{"page_size", "page_token"}
	read      = []string{"consistency"}
	pagedRead = []string{"page_size", "page_token", "consistency"}
	keyed     = []string{"Idempotency-Key"}
)

// routes returns the route table.
func routes(a *api) []route {
	table := append(huntRoutes(a), teamRoutes(a)...)
	table = append(table, hintRoutes()...)
	table = append(table, eventRoutes(a)...)
	table = append(table, skipRoutes()...)
	table = append(table, freezeRoutes(a)...)
	table = append(table, budgetRoutes()...)
	table = append(table, logTimeRoutes()...)
	table = append(table, judgeRoutes(delegatedAPI{a, hunt.RoleJudge})...)
	table = append(table, displayRoutes(delegatedAPI{a, hunt.RoleDisplay})...)
	table = append(table, requestRoutes()...)
	table = append(table, inboxRoutes()...)
	table = append(table, progressRoutes()...)
	table = append(table, rejudgeRoutes()...)
	table = append(table, importRoutes()...)
	table = append(table, sessionRoutes(a)...)
	table = append(table, clockRoutes()...)
	table = append(table, mediaRoutes()...)
	table = append(table, webhookRoutes()...)
	table = append(table, sheetRoutes(a)...)
	table = append(table, draftRoutes(a.Templates)...)
	table = append(table, discardRoutes()...)
	table = append(table, archiveRoutes()...)
	table = append(table, auditRoutes()...)
	table = append(table, clusterRoutes(clusterAPI{a.Cluster})...)
	table = append(table, backupRoutes(a.Cluster)...)
	table = append(table, tokenRoutes(clusterAPI{a.Cluster})...)
	table = append(table, keyRoutes(a.Cluster)...)
	table = append(table, publicRoutes(a)...)
	table = append(table, pageRoutes(a)...)
	if !a.HideMetrics {
		table = append(table, route{
			id: "getMetrics", method: "GET", path: "/metrics", access: open, summary: "Get this node's metrics",
			doc:    "The format is that of Prometheus.",
			errors: []fsm.Kind{fsm.Unauthenticated, fsm.RateLimited, fsm.Unavailable},
			status: ok200, plain: "text/plain", exempt: true, handle: a.getMetrics,
		})
	}
	return table
}

func huntRoutes(a *api) []route {
	return []route{
		{
			id: "createHunt", method: "POST", path: "/v1/hunts", access: createHunt,
			summary: "Create a hunt; repeating it with the same document has no effect",
			doc: "The body is JSON or YAML. Another document under an existing id is a conflict. Upload files afterwards, under the ids " +
				"that the document names.",
			errors: []fsm.Kind{fsm.Conflict},
			in:     huntDocument{}, maxBody: MaxHuntBody, out: rest.Hunt{}, status: ok201, handle: a.postHunt,
		},
		{
			id: "listHunts", method: "GET", path: "/v1/hunts", access: listHunts,
			summary: "List the hunts visible to the token",
			query:   paged, out: rest.Hunts{}, status: ok200, handle: a.getHunts,
		},
		{
			id: "getHunt", method: "GET", path: "/v1/hunts/{hunt}", access: preview,
			summary: "Get a hunt; organizers also get its document",
			doc:     "The ETag identifies the version, for If-Match of an edit.",
			headers: []string{"If-None-Match"}, out: rest.Hunt{},
			status: []int{http.StatusOK, http.StatusNotModified}, fresh: true,
			handle:    a.getHunt,
			bigScreen: true,
		},
		{
			id: "replaceHunt", method: "PUT", path: "/v1/hunts/{hunt}", access: organize,
			summary: "Replace a hunt's document",
			doc:     "The body is JSON or YAML. Once this has returned, no guess is judged by an older version.",
			errors:  []fsm.Kind{fsm.Conflict, fsm.PreconditionFailed, fsm.PreconditionRequired},
			headers: []string{"If-Match"}, in: huntDocument{}, maxBody: MaxHuntBody, out: rest.Hunt{}, status: ok200,
			fresh: true, handle: a.putHunt,
		},
		{
			id: "setHuntState", method: "POST", path: "/v1/hunts/{hunt}/state", access: organize,
			summary: "Set a hunt's state to draft, open, paused or closed",
			doc:     "Repeating it has no effect.",
			errors:  []fsm.Kind{fsm.Conflict},
			in:      rest.HuntState{}, out: rest.Hunt{}, status: ok200, fresh: true, handle: a.postHuntState,
		},
		{
			id: "deleteHunt", method: "DELETE", path: "/v1/hunts/{hunt}", access: organize,
			summary: "Delete a hunt and its teams",
			doc:     "The id can be used again, and the new hunt shares nothing with the old one.",
			status:  deleted, fresh: true, handle: a.deleteHunt,
		},
		{
			id: "getLeaderboard", method: "GET", path: "/v1/hunts/{hunt}/leaderboard", access: readHunt,
			summary: "Get the leaderboard",
			doc:     "By default it is cached for a second, and lists the competing teams that have a solve or a score.",
			headers: []string{"If-None-Match"}, status: []int{http.StatusOK, http.StatusNotModified},
			query: append([]string{"division", "include", "view", "paginate", "format"}, pagedRead...),
			out:   openapi.OneOf{rest.Leaderboard{}, rest.CTFtimeFeed{}}, plain: "text/csv",
			handle:    withView(a.getLeaderboard),
			bigScreen: true,
		},
		{
			id: "getStats", method: "GET", path: "/v1/hunts/{hunt}/stats", access: organize,
			summary: "Get counts of teams, verdicts and solves",
			query:   read, out: rest.Stats{}, status: ok200, handle: a.getStats,
		},
		{
			id: "importSubmissions", method: "POST", path: "/v1/hunts/{hunt}/submissions:batch", access: organize,
			summary: "Import submissions",
			doc: "Each line has one result line, in the same order. A line waits for the result of its team's previous line. Cooldowns do " +
				"not apply. Behind a proxy, send finite requests and match results by key.",
			in: rest.BatchLine{}, out: rest.BatchResult{}, status: ok200, stream: true, handle: a.batchSubmissions,
		},
	}
}

func teamRoutes(a *api) []route {
	return []route{
		{
			id: "createTeam", method: "POST", path: "/v1/hunts/{hunt}/teams", access: register,
			summary: "Register a team",
			doc:     "The response has the team's token and join code.",
			errors:  []fsm.Kind{fsm.Conflict, fsm.KeyReused, fsm.HuntOver, fsm.HuntNotOpen},
			headers: keyed, in: rest.NewTeam{}, out: rest.TeamCreated{}, status: ok201, handle: a.postTeam,
		},
		{
			id: "importTeams", method: "POST", path: "/v1/hunts/{hunt}/teams:batch", access: organize,
			summary: "Import teams",
			doc:     "Each line has one result line, in the same order.",
			headers: keyed, in: rest.NewTeam{}, out: rest.TeamLine{}, status: ok200, stream: true, fresh: true,
			handle: a.batchTeams,
		},
		{
			id: "listTeams", method: "GET", path: "/v1/hunts/{hunt}/teams", access: organize,
			summary: "List teams by id",
			query:   append([]string{"search"}, pagedRead...), out: rest.Teams{}, status: ok200, handle: a.getTeams,
		},
		{
			id: "getTeam", method: "GET", path: "/v1/hunts/{hunt}/teams/{team}", access: ownTeam,
			summary: "Get a team and its progress",
			query:   []string{"rank", "view", "consistency"}, out: rest.Team{}, status: ok200,
			handle: withView(a.getTeam),
		},
		{
			id: "updateTeam", method: "PATCH", path: "/v1/hunts/{hunt}/teams/{team}", access: organize,
			summary: "Change a team",
			doc:     "Fields that are absent keep their values.",
			in:      rest.TeamPatch{}, maxBody: MaxBody, out: rest.Team{}, status: ok200, handle: a.patchTeam,
		},
		{
			id: "rotateTeamToken", method: "POST", path: "/v1/hunts/{hunt}/teams/{team}/token", access: organize,
			summary: "Rotate a team's token and join code, revoking the old ones",
			doc:     "All of the team's players are signed out.",
			errors:  []fsm.Kind{fsm.Conflict, fsm.KeyReused},
			headers: keyed, out: rest.TeamCreated{}, status: ok200, handle: a.postTeamToken,
		},
		{
			id: "listClues", method: "GET", path: "/v1/hunts/{hunt}/teams/{team}/clues", access: ownTeam,
			summary: "List a team's unlocked clues",
			doc:     "Locked clues are absent.",
			query:   []string{"view", "consistency"}, out: rest.Clues{}, status: ok200, handle: withView(a.getClues),
		},
		{
			id: "submitGuess", method: "POST", path: "/v1/hunts/{hunt}/teams/{team}/submissions", access: submit,
			summary: "Submit an answer, a code, a check-in or a photo",
			doc: "A wrong guess is a 200 response with its verdict. Every verdict is recorded, and a retry with the same key gets the " +
				"same response from any node. Errors are not recorded.",
			errors: []fsm.Kind{
				fsm.HuntNotOpen, fsm.HuntPaused, fsm.HuntOver, fsm.ClueLocked, fsm.ClueClosed, fsm.AttemptsExhausted,
				fsm.Cooldown, fsm.PoorFix, fsm.NotThere, fsm.WouldFinish, fsm.KeyReused,
			},
			headers: keyed, in: rest.NewSubmission{}, maxBody: MaxBody, out: rest.Submission{}, status: ok200,
			handle: a.postSubmission,
		},
		{
			id: "listTeamSubmissions", method: "GET", path: "/v1/hunts/{hunt}/teams/{team}/submissions",
			access: ownTeam, summary: "List a team's submissions, newest first",
			query: pagedRead, out: rest.Submissions{}, status: ok200, handle: a.getSubmissions,
		},
	}
}

func clusterRoutes(a clusterAPI) []route {
	return []route{
		{
			id: "getRouting", method: "GET", path: "/v1/routing", access: anyToken,
			summary: "Get the leader of each partition",
			doc:     "Any node serves any request. Sending a team's requests to the leader of its partition saves one hop.",
			out:     rest.Routing{}, status: ok200, handle: a.getRouting,
		},
		{
			id: "getCluster", method: "GET", path: "/v1/cluster", access: admin, summary: "Get the cluster's status",
			query: read, out: rest.Cluster{}, status: ok200, localView: true, handle: a.getCluster,
		},
		{
			id: "listNodes", method: "GET", path: "/v1/cluster/nodes", access: admin, summary: "List nodes",
			query: read, out: rest.Nodes{}, status: ok200, localView: true, handle: a.getNodes,
		},
		{
			id: "drainNode", method: "POST", path: "/v1/cluster/nodes/{node}/drain", access: admin,
			summary: "Drain a node of its leaderships",
			doc:     "The node keeps its replicas.",
			errors:  []fsm.Kind{fsm.Conflict},
			out:     rest.Node{}, status: ok200, handle: a.postDrain,
		},
		{
			id: "undrainNode", method: "POST", path: "/v1/cluster/nodes/{node}/undrain", access: admin,
			summary: "Cancel a drain or a decommission",
			errors:  []fsm.Kind{fsm.Conflict},
			out:     rest.Node{}, status: ok200, handle: a.postUndrain,
		},
		{
			id: "decommissionNode", method: "POST", path: "/v1/cluster/nodes/{node}/leave", access: admin,
			summary: "Decommission a node",
			doc:     "This returns at once. The node's state becomes left when its replicas have moved.",
			errors:  []fsm.Kind{fsm.Conflict},
			out:     rest.Node{}, status: ok200, handle: a.postLeave,
		},
		{
			id: "removeNode", method: "DELETE", path: "/v1/cluster/nodes/{node}", access: admin,
			summary: "Remove a dead node",
			errors:  []fsm.Kind{fsm.Conflict},
			query:   []string{"force"}, out: rest.Node{}, status: ok200, handle: a.deleteNode,
		},
		{
			id: "transferLeadership", method: "POST", path: "/v1/cluster/partitions/{partition}/transfer",
			access: admin, summary: "Transfer a partition's leadership",
			errors: []fsm.Kind{fsm.Conflict},
			in:     rest.NewLeader{}, out: rest.Partition{}, status: ok200, handle: a.postTransfer,
		},
		{
			id: "splitPartition", method: "POST", path: "/v1/cluster/partitions/{partition}/split", access: admin,
			summary: "Split a partition",
			doc:     "Partitions also split automatically, and never merge. The request is safe to repeat: if the partition already ends just below `at`, nothing changes.",
			errors:  []fsm.Kind{fsm.Conflict},
			in:      rest.NewSplit{}, out: rest.Split{}, status: ok200, handle: a.postSplit,
		},
		{
			id: "recoverPartitions", method: "POST", path: "/v1/cluster/recover", access: admin,
			summary: "Recover partitions that lost their quorum, accepting data loss",
			doc:     "Without accept_loss, the response is the plan and nothing changes.",
			errors:  []fsm.Kind{fsm.NotFound, fsm.Conflict},
			in:      rest.Recover{}, out: rest.Recoveries{}, status: ok200, handle: a.postRecover,
		},
		{
			id: "checkConsistency", method: "POST", path: "/v1/cluster/consistency-checks", access: admin,
			summary: "Check the consistency of partitions' replicas",
			doc:     "Each replica hashes its state at the same log index.",
			errors:  []fsm.Kind{fsm.NotFound, fsm.Conflict},
			in:      rest.NewConsistencyCheck{}, out: rest.ConsistencyCheck{}, status: ok200,
			handle: a.postConsistencyCheck,
		},
		{
			id: "listPartitions", method: "GET", path: "/v1/cluster/partitions", access: admin,
			summary: "List partitions with their actual and desired replicas",
			query:   read, out: rest.Partitions{}, status: ok200, localView: true, handle: a.getPartitions,
		},
		{
			id: "listSnapshots", method: "GET", path: "/v1/cluster/snapshots", access: admin, summary: "List snapshots",
			out: rest.Snapshots{}, status: ok200, handle: a.getSnapshots,
		},
	}
}

func tokenRoutes(a clusterAPI) []route {
	return []route{
		{
			id: "whoAmI", method: "GET", path: "/v1/whoami", access: anyToken,
			summary: "Get the principal of the token",
			query:   []string{"hunt"}, out: rest.WhoAmI{}, status: ok200, handle: a.getWhoAmI,
			bigScreen: true, cookieOnly: true,
		},
		{
			id: "createToken", method: "POST", path: "/v1/tokens", access: admin,
			summary: "Create an admin, organizer, judge, display or join token",
			doc:     "The secret cannot be retrieved later.",
			errors:  []fsm.Kind{fsm.Conflict},
			in:      rest.NewToken{}, out: rest.TokenCreated{}, status: []int{http.StatusCreated}, handle: a.postToken,
			grantsAccess: true,
		},
		{
			id: "listTokens", method: "GET", path: "/v1/tokens", access: admin,
			summary: "List tokens, without their secrets",
			query:   paged, out: rest.Tokens{}, status: ok200, handle: a.getTokens,
		},
		{
			id: "revokeToken", method: "DELETE", path: "/v1/tokens/{id}", access: admin, summary: "Revoke a token",
			doc:    "Its sessions end, and so do the judge tokens, display tokens and webhooks that it created.",
			errors: []fsm.Kind{fsm.Conflict},
			status: deleted, handle: a.deleteToken,
		},
	}
}

func publicRoutes(a *api) []route {
	checked := []int{http.StatusOK, http.StatusServiceUnavailable}
	return []route{
		{
			id: "checkLiveness", method: "GET", path: "/livez", access: open, summary: "Check liveness",
			doc:   "If this fails, restart the process.",
			query: []string{"verbose"}, status: checked, plain: "text/plain", exempt: true, handle: a.getLive,
		},
		{
			id: "checkReadiness", method: "GET", path: "/readyz", access: open, summary: "Check readiness",
			doc:   "While this fails, send requests to other nodes.",
			query: []string{"verbose"}, status: checked, plain: "text/plain", exempt: true, handle: a.getReady,
		},
		{
			id: "getOpenAPI", method: "GET", path: "/openapi.json", access: open, summary: "Get this document",
			status: ok200, plain: "application/json", handle: a.getOpenAPI,
		},
		{
			id: "getHuntSchema", method: "GET", path: "/hunt.schema.json", access: open,
			summary: "Get the JSON Schema of a hunt file",
			doc:     "An editor with the YAML language server uses it if the file begins with `# yaml-language-server: $schema=URL`.",
			status:  ok200, plain: "application/json", handle: getHuntSchema,
		},
	}
}
