package term

import (
	"fmt"
	"strings"
	"time"

	"cairn/fsm"
)

// Count formats n with a noun, in the plural if needed.
func Count(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return Thousands(n) + " " + what + "s"
}

// Thousands formats n with thousands separators.
func Thousands(n int) string {
	s := fmt.Sprint(n)
	for i := len(s) - 3; i > 0 && s[i-1] != '-'; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

func ByteSize(n int64) string {
	if n < 10<<20 {
		return Thousands(int((n+1023)>>10)) + " KiB"
	}
	if n < 10<<30 {
		return Thousands(int(n>>20)) + " MiB"
	}
	return Thousands(int(n>>30)) + " GiB"
}

// TimeFormat is the display format of times, in UTC.
const TimeFormat = "2006-01-02 15:04:05Z"

func Time(t *fsm.Time) string {
	if t == nil {
		return "-"
	}
	return t.Std().Format(TimeFormat)
}

func YesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

// Stopwatch formats a Go duration as hours, minutes and whole seconds.
func Stopwatch(duration string) string {
	d, err := time.ParseDuration(duration)
	if err != nil {
		return OrDash(duration)
	}
	sign := ""
	seconds := int64(d / time.Second)
	if seconds < 0 {
		sign = "-"
		seconds = -seconds
	}
	return fmt.Sprintf("%s%d:%02d:%02d", sign, seconds/3600, seconds/60%60, seconds%60)
}

func OrDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}

func ShellQuote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }
