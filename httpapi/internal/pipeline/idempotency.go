package pipeline

import (
	"crypto/rand"
	"strings"

	"cairn/fsm/partition"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

// IdempotencyKey returns the request's idempotency key, generating one if it is absent, and echoes it in
// the response. A generated key is unguessable, because replaying a registration's key returns the
// team's token.
func (c *Call) IdempotencyKey() (string, error) {
	key, err := parseKey(c.R.Header.Get(rest.KeyHeader))
	if err != nil {
		return "", err
	}
	if key == "" {
		key = rand.Text()
	}
	c.W.Header()[rest.KeyHeader] = []string{key}
	return key, nil
}

// parseKey reads an Idempotency-Key header: bare, or quoted with \" and \\ as
// in a string of RFC 8941; empty if it is absent.
func parseKey(header string) (string, error) {
	key := header
	if strings.HasPrefix(header, `"`) {
		var ok bool
		if key, ok = unquote(header); !ok || key == "" {
			return "", problem.Invalid("Idempotency-Key", `write it bare, or quoted: "KEY"`)
		}
	}
	if header == "" {
		return "", nil
	}
	return key, CheckKey("Idempotency-Key", key)
}

// CheckKey returns Invalid, for the field at path, unless key is a valid idempotency key.
func CheckKey(path, key string) error {
	if key == "" || len(key) > partition.MaxKey || !printable(key) {
		return problem.Invalid(path, "must have 1 to %d printable ASCII characters", partition.MaxKey)
	}
	return nil
}

// unquote reads a quoted string that ends with the input.
func unquote(s string) (string, bool) {
	var out strings.Builder
	for i := 1; i < len(s); i++ {
		switch s[i] {
		case '"':
			return out.String(), i == len(s)-1
		case '\\':
			i++
			if i == len(s) || (s[i] != '"' && s[i] != '\\') {
				return "", false
			}
		}
		out.WriteByte(s[i])
	}
	return "", false
}
