// Package confine limits the memory and the priority of a worker, by the means of each operating system. The node calls
// Prepare, Inherit and Resident, and the worker calls Self.
package confine

import "time"

// Interval is the time between two measurements of a worker's memory. A process can fill about 10 MiB in it.
const Interval = 5 * time.Millisecond
