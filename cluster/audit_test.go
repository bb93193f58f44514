package cluster

import "cairn/fsm/audit"

// noAct is for changes whose audit records a test does not need.
var noAct audit.Act
