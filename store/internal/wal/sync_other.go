//go:build !linux

package wal

// writeThrough is unused outside Linux, where O_DSYNC may not flush the drive's cache.
const writeThrough = 0

func syncData(f File) error { return f.Sync() }
