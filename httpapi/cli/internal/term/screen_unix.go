//go:build unix

package term

import "os"

// enableEscapes reports whether the terminal f interprets ANSI escape sequences.
func enableEscapes(*os.File) bool { return true }
