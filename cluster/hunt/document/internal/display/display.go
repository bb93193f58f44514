// Package display formats the values that messages about a hunt document mention, so that problems and warnings
// show them alike.
package display

import (
	"fmt"
	"strings"
	"time"
)

// Quote quotes user input, truncated for use in a message.
func Quote(s string) string {
	const shown = 64
	if len(s) > shown {
		s = strings.ToValidUTF8(s[:shown], "") + "…"
	}
	return fmt.Sprintf("%q", s)
}

// Duration formats d as a hunt file has it, without trailing zero units: 5m instead of 5m0s.
func Duration(d time.Duration) string {
	s := d.String()
	if d%time.Minute == 0 {
		s = strings.TrimSuffix(s, "0s")
	}
	if d%time.Hour == 0 {
		s = strings.TrimSuffix(s, "0m")
	}
	return s
}
