//go:build !linux

package crashfs

// throughOf returns 0, because package wal uses synchronous writes only on Linux.
func throughOf(int) int { return 0 }
