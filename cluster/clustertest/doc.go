// Package clustertest provides the workload, history checkers and mutants of the fault tests. A test
// runs a small hunt on a cluster while injecting faults, records what every client observed, and
// checks that history afterwards.
//
// It has three independent parts:
//
//   - [Workload] drives a [Cluster], which consists of real processes or runs in
//     virtual time, and records an [Op] for every call.
//   - [Log] is the history, one line of JSON per Op. It is the checkers' only input.
//   - [Check] runs the checkers. Each is itself tested with histories that violate
//     its property.
//
// A run has two phases. First the workload plays while the caller injects faults. Then the faults end,
// and the audit ([Workload.Audit]) reads the final state through every node. Most checkers compare the
// responses of the first phase with that state. An attempt is one call; the attempts of a request share
// its idempotency key.
//
// The workload's hunt is the quiz (quiz.go), and teamState (model.go) is a reference model of its rules.
// Rules that the model lacks are played in hunts of their own: trail.go, race.go, forest.go and giveaway.go.
//
// The caller records its faults in the same Log. [Summarize] then reports the
// progress made under faults, and [Minimums] rejects a run that did too little to be meaningful.
//
// All times in a history come from one clock, which faults do not affect.
package clustertest
