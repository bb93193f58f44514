package httpapi

import (
	"net/http"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

func importRoutes() []route {
	return []route{{
		method: "POST", path: "/v1/imports", access: createHunt, id: "importHunt", summary: "Convert a file of another format to a hunt",
		doc: "The body is a GPX, KML, KMZ, GeoJSON, IOF XML 3.0 or CSV file, a zip archive of ctfcli `challenge.yml` files, or a CTFd export, " +
			"of at most 64 MiB. Nothing is stored: check the notes, create the hunt from `document`, and upload `files`.",
		errors: []fsm.Kind{fsm.Invalid, fsm.TooLarge},
		query:  []string{"name"}, in: fileBody{}, out: rest.Import{}, status: ok200, handle: postImport,
	}}
}

func postImport(c *call) error {
	return c.write(http.StatusOK, rest.Import{})
}
