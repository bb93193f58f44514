//go:build full && linux

package process

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"cairn/cluster/clustertest"
	"cairn/fsm/partition/planted"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const plantedPanics = "planted panics"

var panicNemeses = []nemesis{
	{name: "panic-one", counter: plantedPanics, inject: plantPanic(oneOf(anyNode, leading))},
	{name: "panic-all", counter: plantedPanics, noQuorum: true, inject: plantPanic(allNodes)},
}

// bugVariable names the file that holds the planted.Site of a node's bug. Only a binary with bugChanges reads it.
const bugVariable = "FAULTS_BUG"

// bugChanges plant a bug in the game.
var bugChanges = []clustertest.Change{
	{File: "httpapi/server/server.go", Old: "return service.Hooks()", New: "return plantedHooks{service.Hooks()}"},
	{File: "httpapi/server/faultbug.go", New: `package server

import (
	"os"
	"time"

	"cairn/cluster/engine"
	"cairn/fsm/partition"
	"cairn/fsm/partition/planted"
)

var plantedBug planted.Bug

type plantedHooks struct{ engine.Hooks }

func (h plantedHooks) NewHunt(state []byte) (partition.Hunt, error) {
	return plantedBug.In(h.Hooks.NewHunt)(state)
}

func init() {
	go func() {
		for ; ; time.Sleep(100 * time.Millisecond) {
			site, _ := os.ReadFile(os.Getenv("` + bugVariable + `"))
			plantedBug.Set(planted.Site(site))
		}
	}()
}
`},
}

func (r *rig) bugFile(i int) string { return filepath.Join(r.dir, "bug-"+strconv.Itoa(i)) }

func (r *rig) setBug(site planted.Site, list []int) {
	for _, i := range list {
		if err := os.WriteFile(r.bugFile(i), []byte(site), 0o600); err != nil {
			r.t.Error(err)
		}
	}
}

// plantPanic makes the rules of all hunts panic on some nodes. A single node must recover by itself, from a healthy
// replica. Several nodes are restarted when the fault ends, as an operator would restart them with a corrected program.
func plantPanic(target pick) func(*rig, *rand.Rand) (string, func(), error) {
	return func(r *rig, rng *rand.Rand) (string, func(), error) {
		list := target(r, rng)
		site := planted.CommandSites[rng.IntN(len(planted.CommandSites))]
		r.setBug(site, list)

		return fmt.Sprintf("panics %s on %s", site, r.name(list)), func() {
			r.setBug(planted.Nowhere, list)
			if len(list) > 1 {
				r.down(list...)
				r.up(list...)
			}
		}, nil
	}
}

// noQuarantines returns an error while the status warns of a quarantined hunt.
func (r *rig) noQuarantines() error {
	status, err := client.Call(r.ctx, r.admin(1, r.wanted()...), rest.GetCluster, rest.Read{}, nil)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(status.Warnings, func(w rest.ClusterWarning) bool { return w.Code == "hunt_quarantined" })
	if i >= 0 {
		return errors.New(status.Warnings[i].Message)
	}
	return nil
}

// checkPanics counts the planted panics that the nodes have contained, and reports any other panic.
func (r *rig) checkPanics(report reportFunc) {
	for i := range r.Nodes() {
		text, _ := os.ReadFile(r.Log(i)) // finish reports an error
		for line := range bytes.Lines(text) {
			if bytes.Contains(line, []byte(planted.Message)) {
				r.count.add(plantedPanics, 1)
			} else if bytes.Contains(line, []byte("panic in ")) {
				report("logs", "%s has contained a panic: %s", r.Name(i), line)
				break
			}
		}
	}
}
