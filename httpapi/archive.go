package httpapi

import (
	"cairn/fsm"
	"cairn/httpapi/rest"
)

func archiveRoutes() []route {
	return []route{
		{
			id: "exportHunt", method: "GET", path: "/v1/hunts/{hunt}/export", access: organize, summary: "Download a hunt as an archive",
			doc: "The zip archive has the hunt file, with its answers, and the files that it refers to. With `results=true` it also has " +
				"the teams, their events and photos, and the pauses, but no tokens or join codes. Teams are read one after another, " +
				"so pause or close the hunt to get the results of one instant.",
			query: []string{"results"}, plain: "application/zip", status: ok200, fresh: true, handle: pending,
		},
		{
			id: "importArchive", method: "POST", path: "/v1/archives", access: createHunt, summary: "Create a hunt from an archive",
			doc: "The body is an archive from `exportHunt`. With `results=true`, its results are imported too, as by `importResults`. " +
				"Repeating the request completes an interrupted one, and otherwise has no effect.",
			errors: []fsm.Kind{fsm.Conflict, fsm.TooLarge},
			query:  []string{"results", "id"}, in: fileBody{}, out: rest.ArchiveImport{}, status: ok201, handle: pending,
		},
		{
			id: "importResults", method: "POST", path: "/v1/hunts/{hunt}/results", access: organize, summary: "Import the results of an archive",
			doc: "The body is an archive from `exportHunt` with `results=true`. Its teams are created with their recorded events, which are " +
				"not judged again, and with new tokens and join codes. A hunt without teams also takes the archive's state and pauses. " +
				"Repeating the request completes an interrupted one. It is a conflict if a team exists with other events.",
			errors: []fsm.Kind{fsm.Conflict, fsm.TooLarge},
			in:     fileBody{}, out: rest.ArchiveImport{}, status: ok200, fresh: true, handle: pending,
		},
	}
}

func pending(c *call) error { return c.write(200, struct{}{}) }
