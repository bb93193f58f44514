package access

import (
	"context"
	"maps"
	"slices"
	"strings"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/input"
	"cairn/fsm/audit"
)

// auditVerbs has the verbs of the audit log's actions, by their nouns. docs/operate/security.md lists them too.
var auditVerbs = map[string][]string{
	"backup":  {"accept", "create", "repair", "restore"},
	"cluster": {"recover_controller"},
	"hunt": {
		"accept_claims", "add_pause", "create", "delete", "erase", "expire", "export", "finish_restore", "freeze",
		"rejudge", "remove_pause", "repair_time", "reset", "restore", "reveal", "set_budget", "set_state", "transfer",
		"trash", "untrash", "update",
	},
	"import":    {"media", "results", "submissions", "teams"},
	"inbox":     {"accept", "answer", "hide", "reject", "reopen", "unhide"},
	"keys":      {"rotate"},
	"media":     {"delete", "upload"},
	"node":      {"drain", "join", "leave", "remove", "revert", "undrain"},
	"notice":    {"send"},
	"owner":     {"delete", "resume", "suspend", "update"},
	"partition": {"lose_writes", "recover", "recreate", "split", "transfer"},
	"prize":     {"approve", "collect", "give", "resume", "revoke", "suspend", "uncollect"},
	"quota":     {"update"},
	"site":      {"update"},
	"team": {
		"accept_late", "adjust", "ask", "buy", "confirm_pack", "create", "delete", "dismiss_late",
		"replace_join_code", "report", "reset", "rotate_token", "set_page_state", "shift", "skip", "start", "submit",
		"take_hint", "undo", "update", "withdraw_photo",
	},
	"token":   {"accept", "create", "invite", "revoke", "sign_in"},
	"upgrade": {"finalize"},
	"webhook": {"create", "delete", "take_over"},
}

// CheckAuditFilter is for a query that has found no record. It returns an error if the query names an action that does
// not exist, or a hunt that neither exists nor has a record. Targets and actors are not checked, because the log
// outlives them.
func (a *Authorizer) CheckAuditFilter(ctx context.Context, s *Session, q audit.Query, c engine.Consistency) error {
	noun, verb, hasVerb := strings.Cut(q.Action, ".")
	verbs := auditVerbs[noun]
	switch {
	case q.Action != "" && len(verbs) == 0:
		nouns := slices.Sorted(maps.Keys(auditVerbs))
		return input.Invalid("action", "must be, or begin with, one of %s", strings.Join(nouns, ", "))
	case hasVerb && !slices.Contains(verbs, verb):
		return input.Invalid("action", "must be %s, or end with one of %s", noun, strings.Join(verbs, ", "))
	}

	if _, exists := a.meta.State().Hunt(q.Hunt.ID); exists || q.Hunt.ID == "" {
		return nil
	}
	page, err := a.AuditLog(ctx, s, audit.Query{Hunt: q.Hunt, Limit: 1}, c)
	if err == nil && len(page.Records) == 0 && page.Dropped == 0 {
		return input.Invalid("hunt", "there is no hunt %.64q, and no record of one", q.Hunt.ID)
	}
	return err
}
