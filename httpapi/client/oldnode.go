package client

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// During an upgrade, a request may reach a node of version 2.1, which ignores the query parameters that it does not
// know. If that would give another result, the request carries rest.SinceSuffix, for which such a node rejects it.

// addedParams lists those parameters. rest.RevokeParam is one in every operation.
var addedParams = map[*rest.Operation][]string{
	rest.CreateHunt.Operation: {"teams"},
	rest.GetResults.Operation: {"type", "division", "lang"},
	rest.ImportHunt.Operation: {"occasion"},
	rest.ListHunts.Operation:  {"state", "series", "meta"},
}

// needsNewNode reports whether a node of version 2.1 would misread k.
func (k *call) needsNewNode() bool {
	_, rawQuery, hasQuery := strings.Cut(k.path, "?")
	if !hasQuery {
		return false
	}

	query, _ := url.ParseQuery(rawQuery) // this package has encoded it
	isSet := func(name string) bool {
		value := query.Get(name)
		return value != "" && (name != "type" || value != "csv")
	}
	return query.Get(rest.RevokeParam) == "true" || slices.ContainsFunc(addedParams[k.op], isSet)
}

// excludeOldNodes makes a node of version 2.1 reject the request with these headers, if it would misread k.
func (k *call) excludeOldNodes(h http.Header) {
	if k.needsNewNode() {
		timeout := strings.TrimSuffix(h.Get("Cairn-Timeout"), rest.SinceSuffix)
		h.Set("Cairn-Timeout", cmp.Or(timeout, DefaultTimeout.String())+rest.SinceSuffix)
	}
}

// isRejectedByOldNode reports whether the body of an error response to k is such a rejection.
func (k *call) isRejectedByOldNode(body []byte) bool {
	var p rest.Problem
	return k.needsNewNode() && json.Unmarshal(body, &p) == nil && len(p.Errors) == 1 &&
		p.Errors[0].Path == "Cairn-Timeout"
}

func errOldNode() error {
	return &fsm.Error{
		Kind:   fsm.Conflict,
		Reason: fsm.ReasonUpgradePending,
		Msg:    "a parameter of this request needs Cairn 2.2, and the node has an older version; nothing was applied",
	}
}
