package term

import (
	"os"

	"golang.org/x/sys/windows"
)

// enableEscapes reports whether the console f interprets ANSI escape sequences. The classic
// console does so only on request.
func enableEscapes(f *os.File) bool {
	console := windows.Handle(f.Fd())
	var mode uint32
	return windows.GetConsoleMode(console, &mode) == nil &&
		windows.SetConsoleMode(console, mode|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING) == nil
}
