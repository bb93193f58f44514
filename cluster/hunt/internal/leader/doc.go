// Package leader keeps the partitions and the controller's catalog in agreement about each hunt. They are separate
// Raft groups, so no single command can change both. Their leaders carry each fact across, before a command is proposed
// and in periodic maintenance:
//
//   - An [Installer] carries new versions and deletions of hunts from the catalog to the partitions.
//   - A [StorageMeter] reports to the catalog how much the partitions store for each owner.
//   - [Periods] reports to the catalog that a partition stores data under a clock that is far behind.
//
// Only the engine's hooks in package hunt call it.
package leader
