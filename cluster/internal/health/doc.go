// Package health is the failure detector of the controller's leader. From heartbeats it decides
// which nodes are up and which are fit to lead. It is deterministic: time is an argument.
//
// The leader passes each heartbeat to [Detector.RecordHeartbeat], and calls [Detector.Check]
// periodically. The detector changes nothing itself; its caller acts on each stage of a failure:
//
//	state    since                           consequence
//	Alive    a recent heartbeat              none
//	Suspect  silent for Config.SuspectAfter  the groups that the node leads hold elections
//	Down     silent for Config.DownAfter     the controller's log records the failure
//	dead     down for a further timeout      package placement replaces its replicas; see [Detector.Dead]
//
// Liveness is not sufficient for leadership: a node with a slow disk, a slow link or a starved CPU
// still sends heartbeats but commits slowly. [Detector.Classify] reports such nodes as slow.
//
// The detector avoids false positives. It allows a grace period after a leader change or a pause
// of its own process, and it reports no node as slow if most are equally slow. A flapping node
// must stay up longer after each failure before it counts as up again.
package health
