package catalog

import "cairn/fsm/controller/internal/sorted"

// Organizers without an owner's quota share the cluster's limits with the admins. If organizers could reach
// MaxTokens, for example, an admin could no longer create the token that a new node or an emergency needs. Admins
// therefore have a reserve beyond each shared limit.
//
// ReservePercent is the size of the reserve, relative to its limit.
const ReservePercent = 10

// capacity returns how much of a cluster-wide limit may be used: the limit itself, or for an admin the limit plus the
// reserve.
func capacity(limit int, admin bool) int {
	if admin {
		return limit + limit/100*ReservePercent
	}
	return limit
}

// createdByAdmin reports whether only an admin can have created the token, which may then use the reserve. That is so
// for an admin token, and for any token that is neither Dependent nor an account's. Organizers can create dependent
// tokens, which are for the judges, displays and invited staff of one hunt. An organizer's sign-in through an identity
// provider creates an account's token.
func (k *Token) createdByAdmin() bool {
	standalone := !k.Dependent() && k.Account == ""
	return k.Role == "admin" || standalone
}

// isAdmin reports whether token, the Creator of a webhook, is the id of an admin token. An empty id counts as an admin:
// it stands for a token that was made from the cluster's key, which has no id.
func (cat *Catalog) isAdmin(token string) bool {
	k := sorted.Get(cat.tokens, token)
	hasAdminRole := k != nil && k.Role == "admin"
	return token == "" || hasAdminRole
}

// Use is how much of a cluster-wide limit is used.
type Use struct {
	What        string // a plural, such as "hunts"
	Used, Limit int    // Used exceeds Limit while admins use their reserve
	Remedy      string // a sentence that says how to make room
}

// Uses returns the use of each cluster-wide limit that grows with what people create.
func (cat *Catalog) Uses() []Use {
	const deleteHunts = "Export and then delete old hunts."
	const closeHunts = "Close the hunts that are over."
	shared := cat.sharedUse()
	sharedWebhooks, ownedWebhooks := cat.countWebhooks("")
	return []Use{
		{"hunts", shared.Hunts, MaxHunts, deleteHunts},
		{"MiB of hunt files", shared.DocumentBytes >> 20, MaxDocuments >> 20, deleteHunts},
		{"tokens", shared.Tokens, MaxTokens, `Find unused ones with "cairn token list", and revoke them.`},
		{"accounts", countAccounts(cat), MaxAccounts, "Revoke the tokens of people who have left."},
		{"owners", sorted.Len(cat.owners), MaxOwners, "Find unused ones in the console, and delete them."},
		{"webhooks", sharedWebhooks, MaxWebhooks, closeHunts},
		{"webhooks of owners", ownedWebhooks, MaxOwnedWebhooks, closeHunts},
		{"unfinished deletions", shared.Deleting, MaxDeleted, "They finish once all partitions are available."},
	}
}
