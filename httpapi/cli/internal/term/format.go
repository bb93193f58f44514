package term

import (
	"cmp"
	"fmt"
	"reflect"
	"time"

	"github.com/dustin/go-humanize"

	"cairn/fsm"
)

type integer interface {
	~int | ~int32 | ~int64 | ~uint16 | ~uint32 | ~uint64
}

// Count formats n with a noun, in the plural if needed.
func Count[N integer](n N, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return Thousands(n) + " " + what + "s"
}

// Thousands formats n with thousands separators.
func Thousands[N integer](n N) string { return humanize.Comma(int64(n)) }

// ByteSize formats a number of bytes with a binary unit, as in "1.5 GiB" or "30 MiB".
func ByteSize(n int64) string { return humanize.IBytes(uint64(max(n, 0))) }

// TimeFormat is the display format of times, in UTC.
const TimeFormat = "2006-01-02 15:04:05Z"

// Time formats t in TimeFormat, and nil as "-".
func Time(t *fsm.Time) string {
	if t == nil {
		return "-"
	}
	return t.Std().Format(TimeFormat)
}

// YesNo formats a bool.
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

// OrDash returns s, or "-" if it is empty.
func OrDash[S ~string](s S) string { return cmp.Or(string(s), "-") }

func formatCell(cell any) string {
	switch cell := cell.(type) {
	case *fsm.Time:
		return Time(cell)
	case bool:
		return YesNo(cell)
	}
	switch v := reflect.ValueOf(cell); {
	case v.CanInt():
		return Thousands(v.Int())
	case v.CanUint():
		return Thousands(v.Uint())
	}
	return fmt.Sprint(cell)
}
