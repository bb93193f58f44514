package store

import (
	"os"

	"golang.org/x/sys/unix"
)

// reserve preallocates size bytes for a file without changing its content or length. It is best
// effort: a full disk or an unsupported file system is not an error.
func reserve(path string, size int64) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	_ = unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_KEEP_SIZE, 0, size)
	return f.Close()
}
