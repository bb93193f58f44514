package crashfs

import "golang.org/x/sys/unix"

// throughOf returns the flag bits that request synchronous writes.
func throughOf(flag int) int { return flag & unix.O_DSYNC }
