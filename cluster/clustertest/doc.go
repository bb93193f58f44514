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
// The caller injects the faults and records them in the same Log. [Summarize] then reports the
// progress made under faults, and [Minimums] rejects a run that did too little to be meaningful.
//
// All times in a history come from one clock, which faults do not affect.
package clustertest
