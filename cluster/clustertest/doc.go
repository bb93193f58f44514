// Package clustertest has the tools that tests of whole clusters share:
//
//   - [Overlay] builds the program with changes to its source, without modifying the tree. The changes can be a
//     deliberate bug ([Mutants]), or those of a future release ([NextRelease]).
//   - [BuildBaseline], [Release.Build] and [BuildCommit] build earlier versions, for upgrade tests and benchmarks.
//   - [ReadArchive] and [PartitionLogs] read a backup and the logs of a stopped node. [Photo] makes a file to upload.
//
// Package simulation, below this one, runs clusters in virtual time. The Jepsen-style tests, which inject faults and
// check what clients observed, are in httpapi/systemtest/jepsen.
package clustertest
