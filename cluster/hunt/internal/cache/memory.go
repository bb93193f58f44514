package cache

import "math"

// Memory is the memory that a node may use, in bytes. Zero means that it is unknown.
type Memory int64

// BaseMemory is the size of node for which the limits of caches are declared.
const BaseMemory = 2 << 30

// Scale returns a cache's limit on this node. It grows in proportion to the memory beyond BaseMemory, so that a larger
// node serves more hunts at once. It never shrinks, because the declared limit leaves room for the largest hunt.
func (m Memory) Scale(limit int) int {
	const mib = 20
	scaled := int64(limit) * (max(int64(m), BaseMemory) >> mib) / (BaseMemory >> mib)
	return int(min(scaled, math.MaxInt))
}
