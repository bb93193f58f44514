package controller

import (
	"fmt"

	"cairn/fsm/controller/internal/sorted"
)

// The Format methods below keep secrets, their hashes and documents (which contain answers) out of
// logs for every formatting verb. String methods would not do, because %d and %#v bypass them.

// Format prints a summary without secrets.
func (c Bootstrap) Format(s fmt.State, _ rune) {
	fmt.Fprintf(s, "bootstrap cluster %q at %s by node %q with %d partitions and %d tokens",
		c.Cluster, c.Now, c.Member.ID, c.Partitions, len(c.Tokens))
}

// Format prints the token's permissions without its hash.
func (k Token) Format(s fmt.State, _ rune) {
	fmt.Fprintf(s, "%s token %q", k.Role, k.ID)
	if k.Hunt != "" {
		fmt.Fprintf(s, " of hunt %q", k.Hunt)
	}
	if k.Expires != 0 {
		fmt.Fprintf(s, " until %s", k.Expires)
	}
	if k.Limited {
		fmt.Fprintf(s, " with %d uses", k.Uses)
	}
}

// Format prints the chunk's position without its data.
func (c PutChunk) Format(s fmt.State, _ rune) {
	fmt.Fprintf(s, "%d bytes at %d of %d of document %x", len(c.Data), c.Off, c.Total, c.Hash[:4])
}

// Format prints only the sizes of the tables.
func (s State) Format(f fmt.State, _ rune) {
	fmt.Fprintf(f, "controller state %d of cluster %q: %d members, %d partitions, %d hunts, %d tokens",
		s.meta.Version, s.meta.Cluster, sorted.Len(s.members), len(s.partitions),
		sorted.Len(s.hunts), sorted.Len(s.tokens))
}
