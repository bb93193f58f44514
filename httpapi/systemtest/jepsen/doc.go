// Package jepsen has the workloads and the checkers of Cairn's Jepsen-style tests. As in Jepsen (https://jepsen.io),
// clients play on a cluster while a nemesis injects faults. Every call is recorded in a history, and checkers then
// decide whether a correct cluster could have produced that history.
//
// Two suites use this package. Package process runs real processes ("make jepsen"), and package simulated runs nodes
// in virtual time ("make seeds"). Both call the nodes through one [Client], over the REST API.
//
// The package has three parts:
//
//   - The workloads. [Workload] plays the main hunt, which is the quiz (quiz.go). [Scripts] play five more hunts, with
//     the rules that the quiz lacks, and each [Phone] follows the state of a team.
//   - The history. A [Log] has one line of JSON for each call or fault, which is an [Op].
//   - The checkers. [Check] runs them on a history, which is their only input. The checker "linear" compares each
//     team of the quiz with a reference model of its rules (model.go).
//
// A run has two phases. First the workloads play while the suite injects faults. Then the faults are healed, and the
// audit ([Workload.Audit]) reads the final state through every node. Most checkers compare the responses of the first
// phase with that state. [Minimums] rejects a run that did too little to be meaningful.
//
// An attempt is one call to one node. A request may take several attempts, which share its idempotency key. All times
// in a history come from one clock, which faults do not affect.
//
// DESIGN.md lists the checkers and their properties.
package jepsen
