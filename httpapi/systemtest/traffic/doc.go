// Package traffic tests that adding nodes does not make each node busier. It runs complete nodes with their
// HTTP handlers in virtual time, and counts the messages and bytes between them for each operation of a phone
// or the big screen.
package traffic
