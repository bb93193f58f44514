package rest

import "cairn/cluster/hunt/access/permission"

// SearchAddresses is the editor's address search.
var SearchAddresses = declare[AddressQuery, None, Addresses](Operation{
	ID: "searchAddresses", Method: "GET", Path: "/v1/addresses", Access: permission.Create,
	Summary: "Find the coordinates of an address",
	Doc: "The node asks the service that its `--geocoder` flag names, or else OpenStreetMap's if an admin has " +
		"turned that on with `updateSite`, at most once a second. " +
		"Without `q`, the response only says whether there is one.",
})

// AddressQuery is a search for an address.
type AddressQuery struct {
	Query string `query:"q"` // an address or the name of a place, of up to 200 characters
}

// Addresses is the result of a search.
type Addresses struct {
	Enabled     bool      `json:"enabled"`               // whether the node has a geocoder
	Addresses   []Address `json:"addresses"`             // up to 5, the best first
	Attribution string    `json:"attribution,omitempty"` // the credit that the geocoder asks for
	// Service is the host that receives searches once an admin has turned them on. It is absent with --geocoder.
	Service string `json:"service,omitempty"`
}

// Address is a place that a geocoder found.
type Address struct {
	Name string  `json:"name"` // one line, such as a street and a town
	Lat  float64 `json:"lat"`  // degrees north
	Lon  float64 `json:"lon"`  // degrees east
}
