//go:build invariants

package partition

// invariants makes Apply call Check after every entry, which only tests can afford.
const invariants = true
