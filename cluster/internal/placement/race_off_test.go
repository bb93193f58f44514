//go:build full && !race

package placement

const raced = false
