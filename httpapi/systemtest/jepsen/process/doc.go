// Package process runs the Jepsen-style tests on clusters of real processes. It injects faults, and checks what the
// clients observed with the checkers of package jepsen.
//
// A run has one cluster, one nemesis and one seed:
//
//  1. A rig starts the nodes, and restarts a node that exits, as an init system would. Each node has its own network
//     namespace (package netns). If the nemesis needs them, a node also has a disk that loses unsynced writes (package
//     lazyfs) and an adjustable clock (a build overlay). The product's code has no hooks for these tests.
//  2. Three player processes, each in its own namespace, play the quiz and record their histories. The rig itself plays
//     the jepsen.Scripts and runs the phones.
//  3. The rig also follows the event streams of teams through random nodes, and sends notices; see streams. Unless all
//     hunts are spread, it plays small hunts with pauses, during which they are unloaded; see idleHunts.
//  4. After a quiet period, the nemesis injects faults. Their durations and the pauses between them come from the seed.
//  5. All faults are healed, every node is audited, and the checkers verify the histories.
//
// A run fails on any finding, if a node exits unexpectedly or panics, if the cluster does not recover, or if too little
// has happened for the run to be meaningful. The seed fixes the schedule of faults but not the interleaving of
// processes, so the files of a failed run are kept.
//
// "go test -tags full" does one short run with mixed faults, whose hunt spreads during the first fault. "make jepsen"
// runs every nemesis, appends a row for each run to the results file, and prints the table. It skips the runs that have
// already passed on this commit. These variables change a run:
//
//	NEMESIS=halves     only this nemesis, or a list with commas
//	TIME=2m            the length of each run; the default of "make jepsen" is 5m
//	SEED=7             the schedule of faults, and the layout
//	LAYOUT=small       small, spread or spreading; see jepsen.Layout
//	REPLICAS=5         five replicas of each partition; the nemesis kill-two always has five
//	RACE=1             build the nodes with the race detector
//	MUTANT=early-ack   build the nodes with that deliberate bug, and fail unless the run detects it
//	MUTANT=every       each mutant that a minute can expose, under the nemesis that exposes it
//	RELAYS=1           do not use network namespaces
//
// NEMESIS=soak is one long run, which also looks for resources that grow; see soakNemesis. It runs only on request.
//
// Root is not required, because the test executes itself again in a user namespace. Without user namespaces or
// /dev/net/tun, the nodes run on loopback behind relays (package relay). Without /dev/fuse there are no disk faults.
// The output reports each missing capability.
package process
