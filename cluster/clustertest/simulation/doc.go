// Package simulation runs clusters of complete nodes in one process and in virtual time, on an in-memory network and
// on disks that can lose power. Everything runs in a synctest bubble, so a timeout of a minute takes no real time.
//
// The files without the suffix _test are the harness:
//
//   - sim.go starts nodes, and network.go connects them.
//   - cluster.go adds machines whose processes can crash, whose disks can fail and whose clocks can be wrong.
//   - monitor.go checks the invariants of Raft and of the partition table while a test runs.
//   - nemesis*.go inject random faults.
//   - serial*.go have clients that send every command of the state machines during such faults.
//
// The test files are directed scenarios of the engine: each has one handwritten schedule, and its name starts with
// its subject. The Jepsen-style tests in httpapi/systemtest/jepsen/simulated use the same harness, through [Cluster],
// and call the nodes through their REST API.
//
// The tests of this package belong to the full tier: run them with "go test -tags full".
package simulation
