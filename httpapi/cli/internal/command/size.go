package command

import (
	"strconv"
	"strings"
)

// ParseSize returns the bytes of a size such as 512MiB, or a usage error.
func ParseSize(text string) (int64, error) {
	for unit, bytes := range map[string]int64{"mib": 1 << 20, "gib": 1 << 30} {
		number, found := strings.CutSuffix(strings.ToLower(text), unit)
		if n, err := strconv.ParseInt(strings.TrimSpace(number), 10, 32); found && err == nil {
			return n * bytes, nil
		}
	}
	return 0, Usagef("SIZE must be a whole number of MiB or GiB, as in 512MiB")
}
