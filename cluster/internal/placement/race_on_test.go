//go:build full && race

package placement

// raced skips large tests, which are sequential and ten times slower under the race detector.
const raced = true
