package rest

import "embed"

// Source holds this package's files. The comments of its types and fields are the descriptions in
// the OpenAPI document, so write them for users of the API. Go names of fields become JSON names.
//
//go:embed *.go
var Source embed.FS
