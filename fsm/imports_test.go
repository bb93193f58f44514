package fsm

import (
	"path"
	"slices"
	"strings"
	"testing"
)

// allowedImports lists, for each package, the packages of this module that its non-test files
// import. Every package outside store may also import fsm and fsm/wire.
var allowedImports = map[string]string{
	// The engine.
	"cluster":             "cluster/admin cluster/admission cluster/auth cluster/backup cluster/blobs cluster/bootstrap cluster/clock cluster/coordinator cluster/engine cluster/health cluster/heartbeat cluster/identity cluster/membership cluster/meta cluster/placement cluster/raftgroup cluster/replica cluster/rotation cluster/rpc cluster/transport fsm/controller fsm/partition store",
	"cluster/admin":       "cluster/auth cluster/clock cluster/health cluster/heartbeat cluster/identity cluster/meta cluster/placement cluster/raftgroup cluster/replica cluster/rpc cluster/transport fsm/audit fsm/controller fsm/partition store",
	"cluster/admission":   "cluster/tracing",
	"cluster/atrest":      "",
	"cluster/auth":        "cluster/atrest cluster/clock cluster/identity cluster/meta cluster/rpc cluster/transport fsm/audit fsm/controller store",
	"cluster/backup":      "cluster/auth cluster/blobs cluster/clock cluster/meta cluster/replica cluster/rpc cluster/transport fsm/audit fsm/controller fsm/partition store/backup store/osfs",
	"cluster/blobs":       "cluster/admission cluster/clock cluster/engine cluster/meta cluster/raftgroup cluster/replica cluster/rpc fsm/audit fsm/controller fsm/partition store store/blob",
	"cluster/bootstrap":   "",
	"cluster/clock":       "",
	"cluster/coordinator": "cluster/clock cluster/health cluster/heartbeat cluster/meta cluster/placement cluster/replica cluster/rpc fsm/controller",
	"cluster/engine":      "cluster/atrest fsm/audit fsm/controller fsm/partition",
	"cluster/health":      "",
	"cluster/heartbeat":   "cluster/clock cluster/health cluster/identity cluster/meta cluster/placement cluster/raftgroup cluster/rpc cluster/transport fsm/controller store",
	"cluster/identity":    "cluster/transport fsm/controller store",
	"cluster/membership":  "cluster/auth cluster/bootstrap cluster/clock cluster/heartbeat cluster/identity cluster/meta cluster/rpc cluster/transport fsm/audit fsm/controller store",
	"cluster/meta":        "cluster/identity cluster/raftgroup cluster/rpc fsm/controller store",
	"cluster/placement":   "fsm/controller",
	"cluster/raftgroup":   "cluster/clock cluster/tracing fsm/partition",
	"cluster/replica":     "cluster/clock cluster/engine cluster/heartbeat cluster/identity cluster/meta cluster/placement cluster/raftgroup cluster/rpc cluster/tracing cluster/transport fsm/controller fsm/partition store",
	"cluster/rpc":         "cluster/admission cluster/raftgroup cluster/rpc/breaker cluster/tracing cluster/transport",
	"cluster/rpc/breaker": "",
	"cluster/simtest":     "store/backup",
	"cluster/tracing":     "",
	"cluster/transport":   "cluster/clock",
	"fsm":                 "",
	"fsm/audit":           "",
	"fsm/controller":      "fsm/audit",
	"fsm/partition":       "fsm/audit",
	"fsm/wire":            "",
	"store":               "store/blob store/boltcheck store/journal store/osfs",
	"store/backup":        "",
	"store/blob":          "store/journal store/osfs",
	"store/blob/s3":       "",
	"store/boltcheck":     "",
	"store/crashfs":       "store store/journal",
	"store/journal":       "store/osfs",
	"store/lazyfs":        "",
	"store/osfs":          "",
	"store/storetest":     "",

	// The game.
	"cluster/game":                     "cluster/admission cluster/atrest cluster/engine cluster/game/archive cluster/game/guesses cluster/game/picture cluster/game/webhook cluster/hunt cluster/hunt/answer cluster/hunt/geo cluster/hunt/secrets fsm/audit fsm/controller fsm/game fsm/partition",
	"cluster/game/archive":             "cluster/hunt cluster/hunt/zipfs fsm/game fsm/partition",
	"cluster/game/gametest":            "cluster/atrest cluster/engine fsm/controller fsm/game fsm/partition",
	"cluster/game/guesses":             "cluster/admission cluster/engine cluster/hunt fsm/audit fsm/game fsm/partition",
	"cluster/hunt":                     "cluster/hunt/answer cluster/hunt/geo cluster/yamldoc fsm/game",
	"cluster/hunt/answer":              "cluster/hunt/geo fsm/game",
	"cluster/hunt/geo":                 "",
	"cluster/hunt/importer":            "cluster/game/picture cluster/hunt cluster/hunt/answer cluster/hunt/geo cluster/hunt/secrets cluster/hunt/zipfs cluster/yamldoc fsm/game",
	"cluster/hunt/zipfs":               "",
	"cluster/hunt/secrets":             "",
	"cluster/game/picture":             "",
	"cluster/game/webhook":             "cluster/atrest cluster/engine fsm/controller fsm/game",
	"cluster/game/webhook/webhooktest": "",
	"cluster/restore":                  "cluster/admin cluster/auth cluster/identity cluster/meta cluster/raftgroup cluster/replica fsm/audit fsm/controller fsm/partition store store/backup store/blob",
	"cluster/rotation":                 "cluster/clock cluster/identity cluster/meta cluster/rpc cluster/transport fsm/audit fsm/controller",
	"cluster/yamldoc":                  "",
	"fsm/game":                         "fsm/partition",

	// Adapters, the command line and test support.
	".":                       "httpapi/cli",
	"httpapi":                 "cluster cluster/admin cluster/admission cluster/auth cluster/backup cluster/engine cluster/game cluster/game/archive cluster/game/guesses cluster/game/webhook cluster/hunt cluster/hunt/importer cluster/tracing fsm/audit fsm/controller fsm/game fsm/partition httpapi/openapi httpapi/rest httpapi/sheets httpapi/web store",
	"httpapi/apitest":         "cluster/backup cluster/engine cluster/game cluster/game/gametest fsm/audit fsm/controller fsm/partition httpapi/rest",
	"httpapi/bench":           "cluster/placement httpapi/cli/load httpapi/cli/local httpapi/cli/play httpapi/client httpapi/rest",
	"httpapi/certs":           "",
	"httpapi/certs/certstest": "",
	"httpapi/cli":             "cluster/game cluster/game/picture cluster/hunt cluster/hunt/geo cluster/hunt/importer cluster/hunt/secrets cluster/hunt/zipfs cluster/restore cluster/yamldoc httpapi/cli/huntfiles httpapi/cli/load httpapi/cli/local httpapi/cli/play httpapi/cli/replay httpapi/client httpapi/dashboards httpapi/debug httpapi/rest httpapi/server httpapi/sheets store/backup store/osfs",
	"httpapi/cli/huntfiles":   "cluster/game cluster/game/picture cluster/hunt cluster/hunt/secrets httpapi/client",
	"httpapi/cli/load":        "httpapi/cli/play httpapi/client httpapi/rest",
	"httpapi/cli/local":       "httpapi/client httpapi/rest",
	"httpapi/cli/play":        "cluster/hunt cluster/hunt/answer httpapi/client httpapi/rest",
	"httpapi/cli/replay":      "cluster/hunt fsm/partition httpapi/rest",
	"httpapi/client":          "httpapi/rest",
	"httpapi/dashboards":      "",
	"httpapi/debug":           "",
	"httpapi/doctest":         "",
	"httpapi/e2e":             "",
	"httpapi/faulttest":       "",
	"httpapi/faulttest/netns": "",
	"httpapi/faulttest/relay": "httpapi/faulttest/netns",
	"httpapi/openapi":         "cluster/hunt httpapi/rest",
	"httpapi/rest":            "",
	"httpapi/server":          "cluster cluster/admin cluster/auth cluster/backup cluster/blobs cluster/engine cluster/game cluster/membership cluster/replica cluster/restore cluster/transport fsm/controller fsm/game httpapi httpapi/certs httpapi/debug httpapi/traces store store/backup store/blob/s3",
	"httpapi/sheets":          "cluster/hunt httpapi/rest",
	"httpapi/traces":          "",
	"httpapi/web":             "",
}

// gamePackages hold the rules of hunts. The engine is everything else outside httpapi.
var gamePackages = []string{"fsm/game", "cluster/game", "cluster/hunt"}

func isGame(pkg string) bool {
	return slices.ContainsFunc(gamePackages, func(root string) bool { return within(pkg, root) })
}

// TestImports checks that allowedImports matches the code exactly.
func TestImports(t *testing.T) {
	used := map[[2]string]bool{}
	for _, s := range sources(t) {
		if s.isTest() {
			continue
		}
		from := path.Dir(s.name)
		for _, i := range s.file.Imports {
			to, internal := strings.CutPrefix(importPath(i), module+"/")
			if !internal || to == "fsm" || to == "fsm/wire" {
				continue
			}
			used[[2]string{from, to}] = true
			if !slices.Contains(strings.Fields(allowedImports[from]), to) {
				t.Error(s.at(i.Pos(), "%s may not import %s; see allowedImports", from, to))
			}
		}
	}
	for from, list := range allowedImports {
		for to := range strings.FieldsSeq(list) {
			if !used[[2]string{from, to}] {
				t.Errorf("%s no longer imports %s; remove it from allowedImports", from, to)
			}
		}
	}
}

// TestImportRules checks the rules that allowedImports itself must follow.
func TestImportRules(t *testing.T) {
	for from, list := range allowedImports {
		adapter := from == "." || within(from, "httpapi")
		for to := range strings.FieldsSeq(list) {
			switch {
			case !adapter && !isGame(from) && isGame(to):
				t.Errorf("the engine package %s imports the game package %s", from, to)
			case !adapter && to == "cluster":
				t.Errorf("the component %s imports the node", from)
			}
		}
	}
}
