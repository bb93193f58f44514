// Package view holds the game's queries, their results and the results of commands. They travel
// between nodes in the tagged encoding, so a reader ignores the fields that it does not know.
package view

// nameOf returns the name of an enumeration's value, which a newer node may have sent.
func nameOf[T ~uint8](v T, names ...string) string {
	if int(v) >= len(names) {
		return "unknown"
	}
	return names[v]
}
