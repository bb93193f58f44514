package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints for owners and their quotas.
var (
	ListOwners = declare[OwnerSearch, None, Owners](Operation{
		ID: "listOwners", Method: "GET", Path: "/v1/owners", Access: permission.Admin,
		Summary: "List or search the owners, with their quotas and use",
		Doc:     "A page searches at most 5,000 owners, so it can be empty and still have a next one.",
	})
	GetOwner = declare[OwnerPath, None, OwnerDetails](Operation{
		ID: "getOwner", Method: "GET", Path: ownerPath, Access: permission.Admin,
		Summary: "Get an owner with its hunts and sign-ins",
		Errors:  []fsm.Kind{fsm.NotFound},
	})
	UpdateOwner = declare[OwnerPath, OwnerPatch, Owner](Operation{
		ID: "updateOwner", Method: "PATCH", Path: ownerPath, Access: permission.Admin,
		Summary: "Rename or suspend an owner, or change its quota",
		Doc: "While an owner is suspended, neither it nor its hunts' staff can sign in, and its open hunts are " +
			"paused. To all but their teams they look missing. Nothing is deleted.",
		Errors: []fsm.Kind{fsm.NotFound},
		Sample: `{"quota": {"webhooks": true}}`,
	})
	DeleteOwner = declare[OwnerPath, None, None](Operation{
		ID: "deleteOwner", Method: "DELETE", Path: ownerPath, Access: permission.Admin,
		Summary: "Delete an owner with all of its hunts and tokens",
		Doc:     "The owner is suspended first. If the request fails, repeat it to delete the rest.",
		Errors:  []fsm.Kind{fsm.NotFound, fsm.Conflict},
	})
	InviteOwner = declare[None, NewOwnerInvitation, Invitation](Operation{
		ID: "inviteOwner", Method: "POST", Path: "/v1/owners:invite", Access: permission.Admin,
		Summary:  "Invite a creator, with a link that works once",
		Doc:      "The `name` makes a new owner. With the id of an `owner`, the link is a new sign-in for that one.",
		Errors:   []fsm.Kind{fsm.NotFound, fsm.Conflict, fsm.TooLarge},
		Statuses: created, GrantsAccess: true, Keyed: true,
		Sample: `{"name": "Ms. Rivera"}`,
	})
	AttachInvitation = declare[None, Attachment, Token](Operation{
		ID: "attachInvitation", Method: "POST", Path: "/v1/invitations:attach", Access: permission.Create,
		Summary: "Accept an invitation to a hunt as a creator",
		Doc:     "All sign-ins of the creator then reach the hunt. Other roles accept the invitation for a token.",
		Errors:  []fsm.Kind{fsm.NotFound}, Idempotent: true,
		Sample: `{"invitation": "$attachment"}`,
	})
	TransferHunt = declare[HuntPath, NewOwner, Hunt](Operation{
		ID: "transferHunt", Method: "POST", Path: huntPath + "/transfer", Access: permission.Admin,
		Summary: "Give a hunt and all of its runs to another owner",
		Doc:     "Ids, links and teams stay. The hunts' colleagues, displays, organizer tokens and webhooks end.",
		Errors:  []fsm.Kind{fsm.Conflict, fsm.BudgetExceeded, fsm.TooLarge}, Fresh: true,
		Sample: `{"owner": "$hunt_owner"}`,
	})
	GetDefaultQuota = declare[None, None, Quota](Operation{
		ID: "getDefaultQuota", Method: "GET", Path: "/v1/cluster/quota", Access: permission.Admin,
		Summary: "Get the quota of owners that have none of their own",
	})
	UpdateDefaultQuota = declare[None, QuotaPatch, Quota](Operation{
		ID: "updateDefaultQuota", Method: "PATCH", Path: "/v1/cluster/quota", Access: permission.Admin,
		Summary: "Change the default quota",
		Errors:  []fsm.Kind{fsm.Conflict},
		Sample:  `{"hunts": 200}`,
	})
)

const ownerPath = "/v1/owners/{owner}"

// OwnerPath names an owner.
type OwnerPath struct {
	Owner string `path:"owner"` // Id of an owner.
}

// OwnerSearch selects a page of owners.
type OwnerSearch struct {
	Search    string `query:"q"` // Selects the owners whose name contains this text, in any case, or who have this id.
	PageSize  int    `query:"page_size"`
	PageToken string `query:"page_token"`
}

// Owner is a person or group that has hunts of its own. It signs in with tokens of the role creator.
type Owner struct {
	ID          string     `json:"id"`                    // chosen by the server
	Name        string     `json:"name"`                  // need not be unique
	Account     string     `json:"account,omitempty"`     // present if it signs in through the identity provider
	Created     fsm.Time   `json:"created_at"`            // when it was invited, or first signed in
	SuspendedAt fsm.Time   `json:"suspended_at,omitzero"` // absent unless it is suspended
	Quota       Quota      `json:"quota"`                 // what applies to it
	Overrides   QuotaPatch `json:"overrides"`             // the parts of quota that do not follow the defaults
	Use         OwnerUse   `json:"use"`                   // what it has
	// LastActiveAt is when it last used a session that it still has, to within 12 hours, or when one of its hunts was
	// last created, opened, paused or closed. It is absent if the owner has done nothing yet.
	LastActiveAt *fsm.Time `json:"last_active_at,omitempty"`
}

// OwnerDetails is an owner with its hunts and sign-ins.
type OwnerDetails struct {
	Owner
	Hunts  []fsm.HuntID `json:"hunts"`  // in order of id
	Trash  []fsm.HuntID `json:"trash"`  // those of the hunts that are in the trash
	Tokens []Token      `json:"tokens"` // its creator's tokens and open invitations
}

// Owners is a page of owners.
type Owners struct {
	Owners        []Owner `json:"owners"`                    // oldest first
	NextPageToken string  `json:"next_page_token,omitempty"` // pass it as page_token for the next page; absent on the last
}

// OwnerUse is what counts toward an owner's quota.
type OwnerUse struct {
	Hunts         int `json:"hunts"`          // each run counts
	Tokens        int `json:"tokens"`         // its own, and those of its hunts' colleagues and displays
	DocumentBytes int `json:"document_bytes"` // of all its hunts' documents
	// StateBytes is the memory of its hunts' teams and rules. Each hunt's is rounded down to 128 KiB.
	StateBytes int64 `json:"state_bytes"`
	// FileBytes is the size of its hunts' files and photos. Each hunt's are rounded down to 1 MiB.
	FileBytes int64 `json:"file_bytes"`
}

// Quota limits an owner. Lowering it deletes nothing.
type Quota struct {
	Hunts  int `json:"hunts"`  // each run counts
	Tokens int `json:"tokens"` // its own, and those of its hunts' colleagues and displays
	// StateBytes is the storage that its hunts share. One hunt's budget is at most a quarter of it, and so are the
	// documents and notices of all.
	StateBytes  int64 `json:"state_bytes"`
	FileBytes   int64 `json:"file_bytes"`  // of the files and photos of all its hunts
	Listed      bool  `json:"listed"`      // its public hunts are on the home page
	Interactive bool  `json:"interactive"` // its clues may have interactive pages
	Webhooks    bool  `json:"webhooks"`    // its hunts may have 10 webhooks together, not counting closed hunts
	// Rate is the requests per second of all its tokens on each node. Organizers share one half, and judges and
	// displays the other.
	Rate          int   `json:"rate"`
	DocumentBytes int64 `json:"document_bytes"` // of one hunt's document, as JSON
}

// QuotaPatch changes the fields of a Quota that are present.
type QuotaPatch struct {
	Hunts         *int   `json:"hunts,omitempty"`          // from 1 to 10,000
	Tokens        *int   `json:"tokens,omitempty"`         // from 1 to 10,000
	StateBytes    *int64 `json:"state_bytes,omitempty"`    // from 1 MiB to 1 TiB
	FileBytes     *int64 `json:"file_bytes,omitempty"`     // from 1 MiB to 1 TiB
	DocumentBytes *int64 `json:"document_bytes,omitempty"` // at least 1 MiB; no document can exceed 16 MiB
	Rate          *int   `json:"rate,omitempty"`           // from 1 to 1,000,000
	Listed        *bool  `json:"listed,omitempty"`         // as in Quota
	Interactive   *bool  `json:"interactive,omitempty"`    // as in Quota
	Webhooks      *bool  `json:"webhooks,omitempty"`       // as in Quota
	Reset         bool   `json:"reset,omitempty"`          // the fields that are absent return to their defaults
}

// OwnerPatch changes the fields of an Owner that are present.
type OwnerPatch struct {
	Name      *string    `json:"name,omitempty"`      // at most 100 bytes
	Suspended *bool      `json:"suspended,omitempty"` // false lifts a suspension
	Quota     QuotaPatch `json:"quota,omitzero"`      // overrides the defaults for this owner
}

// NewOwnerInvitation is a request to invite a creator.
type NewOwnerInvitation struct {
	Name  string `json:"name,omitempty"`  // of the new owner; at most 100 bytes
	Owner string `json:"owner,omitempty"` // the id of an existing owner
	// TTL is the time within which the link must be used. The default is 168h, and the most is 720h.
	TTL string `json:"ttl,omitempty"`
}

// Attachment is a creator's request to accept an invitation.
type Attachment struct {
	Invitation string `json:"invitation"` // its secret
}

// NewOwner is a request to transfer a hunt.
type NewOwner struct {
	Owner *string `json:"owner"` // the id of an owner, or "" for the admin
}
