package server

// openFileLimit returns the number of handles that a process may have open.
func openFileLimit() uint64 { return 1 << 24 }
