//go:build !linux && !darwin

package clock

import "time"

// suspendedTime returns 0. On Windows, Go's monotonic clock continues during a suspension.
func suspendedTime() time.Duration { return 0 }
