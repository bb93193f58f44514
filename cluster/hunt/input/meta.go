package input

import (
	"bytes"
	"encoding/json"

	"cairn/fsm/game/rules"
)

// CompactMeta validates the metadata of a team or a run, and replaces it with its stored form.
func CompactMeta(meta *string) error {
	var b bytes.Buffer
	if err := json.Compact(&b, []byte(*meta)); err != nil || b.Len() == 0 || b.Bytes()[0] != '{' {
		return Invalid("meta", "must be a JSON object")
	}
	if b.Len() > rules.MaxMeta {
		return Invalid("meta", "has %d bytes; at most %d are allowed", b.Len(), rules.MaxMeta)
	}
	*meta = b.String()
	return nil
}
