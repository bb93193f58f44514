package wal

import (
	"golang.org/x/sys/unix"
)

// writeThrough makes each write durable on return, which saves an fdatasync call.
const writeThrough = unix.O_DSYNC

func syncData(File) error { return nil }
