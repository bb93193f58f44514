package conventions

import (
	"path"
	"slices"
	"strings"
)

// layers lists the top-level directories from the highest to the lowest; "" is the main package.
var layers = []string{"", "httpapi", "cluster", "store"}

// gamePackages hold everything about hunts. The engine is the rest of fsm, store and cluster.
var gamePackages = []string{"fsm/game", "cluster/hunt"}

// engineInterface is the part of cluster that the game may import.
var engineInterface = []string{"cluster/engine", "cluster/admission", "cluster/delay", "cluster/internal/atrest"}

// imports reports violations of the three import rules. The compiler enforces the rest, through
// the directories named internal.
//
//  1. Imports point down: main, httpapi, cluster, store. All but store may import fsm, and only
//     the last two may import Raft.
//  2. The engine does not import the game.
//  3. The game imports the engine only through its interface.
//
// Tests and test harnesses combine the engine and the game, so only the first rule applies to them.
func imports(s *source) (problems []string) {
	from := path.Dir(s.name)
	for _, i := range s.file.Imports {
		to, local := strings.CutPrefix(importPath(i), module+"/")
		layer, _, _ := strings.Cut(to, "/")
		var problem string
		switch {
		case strings.HasPrefix(to, "github.com/hashicorp/raft"):
			// The benchmarks' baseline is a plain Raft group.
			if !withinAny(from, "cluster", "store", "httpapi/systemtest/bench") {
				problem = "Raft stays inside cluster and store"
			}
		case !local:
		case !pointsDown(s.layer(), layer):
			problem = "imports point down: main, httpapi, cluster, store; all but store may import fsm"
		case s.isTest() || withinAny(from, ".", "httpapi", "cluster/clustertest"):
		case !isGame(from) && isGame(to):
			problem = "the engine does not import the game"
		case isGame(from) && !isGame(to) && layer != "fsm" && !withinAny(to, engineInterface...):
			problem = "the game imports the engine only through its interface"
		}
		if problem != "" {
			problems = append(problems, s.at(i.Pos(), "imports %s, but %s", to, problem))
		}
	}
	return problems
}

func pointsDown(from, to string) bool {
	switch {
	case from == to || to == "testdata":
		return true
	case to == "fsm":
		return from != "store" && from != "testdata"
	}
	above := slices.Index(layers, from)
	return above >= 0 && slices.Index(layers, to) > above
}

func isGame(pkg string) bool { return withinAny(pkg, gamePackages...) }

func withinAny(pkg string, roots ...string) bool {
	return slices.ContainsFunc(roots, func(root string) bool { return within(pkg, root) })
}
