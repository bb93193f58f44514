package command

import (
	"math"
	"strings"

	"github.com/dustin/go-humanize"
)

// ParseSize returns the bytes of a size such as 512MiB, 1.5GiB or 2GB (which is decimal), or a usage error.
func ParseSize(text string) (int64, error) {
	// The library reads "512" as bytes, "2G" as decimal and "1,5GiB" as 15 GiB, which the user may not have meant.
	ambiguous := !strings.HasSuffix(strings.ToUpper(text), "B") || strings.Contains(text, ",")

	bytes, err := humanize.ParseBytes(strings.TrimSpace(text))
	if ambiguous || err != nil || bytes > math.MaxInt64 {
		return 0, Usagef("SIZE must be a number with a unit, as in 512MiB or 1.5GiB")
	}
	return int64(bytes), nil
}
