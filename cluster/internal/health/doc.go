// Package health is the failure detector of the controller's leader. From heartbeats it decides
// which nodes are up and which are fit to lead. It is deterministic: time is an argument.
//
// A node is Alive, Suspect (briefly silent, so the groups that it leads should hold elections) or
// Down (silent long enough to be recorded in the log). Liveness is not sufficient for leadership:
// a node with a slow disk, a slow link or a starved CPU still sends heartbeats but commits slowly.
// [Detector.Classify] reports such nodes as slow.
//
// The detector avoids false positives. It allows a grace period after a leader change or a pause
// of its own process, and it reports no node as slow if most are equally slow. A flapping node
// must stay up longer after each failure before it counts as up again.
package health
