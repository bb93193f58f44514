package catalog

import (
	"fmt"

	"cairn/fsm"
	"cairn/fsm/controller/internal/sorted"
	"cairn/fsm/controller/table"
)

// Limits. A command that exceeds a limit is rejected with the same result on every replica.
const (
	MaxHunts     = 1_000_000 // excluding deleted hunts
	MaxDeleted   = 10_000    // deleted hunts not yet confirmed by every partition
	MaxDocument  = 16 << 20  // bytes per hunt document, deflated
	MaxDocuments = 1 << 30   // total bytes of referenced documents
	MaxTokens    = 10_000
	MaxReason    = 1_000 // bytes in the reason for a state change
)

// Catalog is what the controller knows about hunts and the people who run them after some log entry. It is immutable.
// Returned lists belong to the caller, but documents, and the slices and pointers inside the lists, are shared and
// must not be modified.
//
// Invariants, verified by Check:
//  1. Before the cluster is bootstrapped, the catalog is empty.
//  2. CatalogVersion is the state's version at the last change of a hunt.
//  3. Hunt incarnations, including those of deleted hunts, are distinct and below NextHunt. Hunt.Document is at most
//     Hunt.Version. byIncarnation indexes the hunts.
//  4. Every hunt has its document.
//  5. A document has a valid size, and counts the hunts that reference it. That count is not 0.
//  6. documentBytes is the total size of the documents.
//  7. A webhook covers an existing hunt. A delivery belongs to a webhook, and to a hunt that the webhook covers.
//  8. Tokens are valid, and their hashes are distinct.
//  9. A list of sessions belongs to a token, and has 1 to MaxSessions sessions.
//  10. The Creator of a token or webhook, if set, is an invited organizer or a token that has no Creator.
//  11. The indexes of hunts, tokens and webhooks match their rows; see index.go and webhookindex.go.
//  12. The Owner of a hunt or token, if set, exists, and a hunt's tokens have the hunt's owner. Owners are valid, and
//     their accounts are distinct. uses and owned match the rows.
//  13. created matches the hunts.
type Catalog struct {
	table *table.Table // after the same log entry; the package comment lists what is read from it
	meta  Header

	hunts         sorted.Map[fsm.HuntID, Hunt]
	byIncarnation sorted.Map[fsm.Incarnation, Hunt] // derived from hunts
	huntIndexes   [huntIndexCount]sorted.Map[string, Hunt]
	deleted       sorted.Map[fsm.Incarnation, Hunt]
	documents     sorted.Map[string, document] // by hash
	documentBytes int                          // derived: the total size of the referenced documents

	webhooks       sorted.Map[string, Webhook]
	deliveries     sorted.Map[string, Delivery] // by deliveryKey
	webhookIndexes webhookIndexes

	tokens       sorted.Map[string, Token]
	tokenIndexes [tokenIndexCount]sorted.Map[string, Token]
	sessions     sorted.Map[string, sessionList] // by token ID

	owners          sorted.Map[string, Owner]
	ownersByAccount sorted.Map[string, Owner]    // derived from owners
	listedOwners    sorted.Map[string, Owner]    // derived: the owners whose own quota has Listed
	uses            sorted.Map[string, OwnerUse] // derived: by owner, unless it is zero
	owned           OwnerUse                     // derived: the sum of uses

	created sorted.Map[string, createdUse] // derived: by Hunt.Creator

	publicVersion uint64 // see PublicVersion; not part of a snapshot
}

// Header is the part of a Catalog that is not a list of rows. It shares a snapshot's first record with
// [table.ClusterHeader], so the two types must not use the same CBOR key.
type Header struct {
	CatalogVersion uint64          `cbor:"4,keyasint,omitempty"`
	NextHunt       fsm.Incarnation `cbor:"12,keyasint,omitempty"` // next hunt incarnation to allocate

	Quota Quota `cbor:"150,keyasint,omitempty"` // see Catalog.DefaultQuota
	Site  Site  `cbor:"205,keyasint,omitempty"`
}

// New returns the empty catalog that belongs to a table.
func New(t *table.Table) *Catalog { return &Catalog{table: t, meta: Header{NextHunt: 1}} }

// Format prints a summary, so that no formatting verb shows a document or the hash of a secret.
func (cat Catalog) Format(f fmt.State, _ rune) {
	fmt.Fprintf(f, "%d hunts, %d tokens", sorted.Len(cat.hunts), sorted.Len(cat.tokens))
}

// CatalogVersion returns the state's version at the last change of a hunt, or of the deleted hunts.
func (cat *Catalog) CatalogVersion() uint64 { return cat.meta.CatalogVersion }
