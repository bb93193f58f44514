// Package shell quotes the arguments of the commands that Cairn prints for a person to paste.
package shell

import (
	"runtime"
	"strings"

	"al.essio.dev/pkg/shellescape"
)

// Quote returns s as one word of this system's shell. A word without special characters stays as it is.
func Quote(s string) string { return quote(s, runtime.GOOS) }

func quote(s, system string) string {
	quoted := shellescape.Quote(s)

	// The Command Prompt of Windows knows only double quotes. They also suit PowerShell and a POSIX shell, unless the
	// text has a character that one of the three interprets there.
	suitsDoubleQuotes := !strings.ContainsAny(s, "\"“”„$`%!") && !strings.HasSuffix(s, `\`)
	switch {
	case system != "windows" || quoted == s:
		return quoted
	case suitsDoubleQuotes:
		return `"` + s + `"`
	default:
		return "'" + powerShellQuotes.Replace(s) + "'"
	}
}

// powerShellQuotes doubles the characters that end a single-quoted string in PowerShell.
var powerShellQuotes = strings.NewReplacer("'", "''", "‘", "‘‘", "’", "’’", "‚", "‚‚", "‛", "‛‛")
