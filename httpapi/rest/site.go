package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints for the settings that an admin changes while the cluster runs.
var (
	GetSite = declare[None, None, Site](Operation{
		ID: "getSite", Method: "GET", Path: "/v1/cluster/site", Access: permission.Admin,
		Summary: "Get the address for players, and the tunnels that this node has noticed",
	})
	UpdateSite = declare[None, SitePatch, Site](Operation{
		ID: "updateSite", Method: "PATCH", Path: "/v1/cluster/site", Access: permission.Admin,
		Summary: "Confirm the address for players, or turn address search on or off",
		Doc: "The settings apply to all nodes, and are part of backups. A node with `--public-url` or `--geocoder` " +
			"follows its flag instead, and rejects a change of that setting.",
		Errors: []fsm.Kind{fsm.Conflict},
		Sample: `{"address_search": true}`,
	})
)

// SingleUsePrefix begins the secret with which a node that was started without flags signs its owner's browser in.
// Only SignIn accepts it, once.
const SingleUsePrefix = "cairn_l_"

// Site describes how players reach the cluster.
type Site struct {
	URL string `json:"url"` // the base URL of links and printed codes
	// Reach says where URL works: computer (only on the server itself), network (only on the local network, while the
	// server keeps its address), insecure (without HTTPS), temporary (until a tunnel restarts) or internet.
	Reach      string `json:"reach"`
	Fixed      bool   `json:"fixed"`                 // whether URL is this node's --public-url
	PublicURL  string `json:"public_url,omitempty"`  // the address that an admin has confirmed
	NetworkURL string `json:"network_url,omitempty"` // the address on the local network, of a node without flags
	// Noticed has up to 5 addresses under which a tunnel or a proxy has requested pages from this node in the last
	// hour. Requests can be forged, so nothing uses them until an admin confirms one.
	Noticed       []NoticedAddress `json:"noticed"`
	NoticedMore   bool             `json:"noticed_more"`   // whether further addresses were left out in the last hour
	AddressSearch bool             `json:"address_search"` // whether an admin has turned it on

	Disruptions *Disruptions `json:"disruptions,omitempty"` // only of a node without flags
}

// Disruptions are what has kept phones from a node on someone's own computer.
type Disruptions struct {
	// Outages has up to 50 recent outages, the oldest first. An outage is omitted once a pause of its hunt covers it.
	Outages []Outage `json:"outages,omitempty"`
	// FormerURL is the network_url before its last change. It is absent if no printed code can have that address.
	FormerURL string   `json:"former_url,omitempty"`
	MovedAt   fsm.Time `json:"moved_at,omitzero"` // when that change was noticed
}

// Outage is an interval in which a hunt's clocks ran while the node did not. addPause gives the time back.
type Outage struct {
	Hunt  fsm.HuntID `json:"hunt"`  // its id
	Title string     `json:"title"` // of the hunt
	From  fsm.Time   `json:"from"`  // the start of the interval
	Until fsm.Time   `json:"until"` // its end
	Slept bool       `json:"slept"` // the computer was asleep; otherwise Cairn was stopped
}

// NoticedAddress is an address that may be that of the organizer's tunnel.
type NoticedAddress struct {
	URL   string   `json:"url"`          // an HTTPS origin
	Reach string   `json:"reach"`        // as in Site
	Last  fsm.Time `json:"last_seen_at"` // of the latest request
}

// SitePatch changes the fields that are present.
type SitePatch struct {
	PublicURL *string `json:"public_url,omitempty"` // https:// and a host, without a path; "" removes it
	// AddressSearch sends what organizers search for, and the node's IP address, to nominatim.openstreetmap.org.
	AddressSearch *bool `json:"address_search,omitempty"`
}
