package backup

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
)

// validator checks the order and the content of sections. Writer and Reader share it, so that an
// archive that was written without an error can be read.
type validator struct {
	controller, secrets bool // a complete section of this kind has been seen

	section Section   // the current one
	size    int64     // of its content so far
	sum     hash.Hash // of its content so far, if it is a file
}

func (v *validator) begin(s Section) error {
	switch {
	case s.Kind < Partition || s.Kind > MissingFile || s.FirstSlot > s.LastSlot || s.Size < 0 || s.Size > MaxSection:
		return fmt.Errorf("the description of %v is invalid", s)
	case s.Kind == Partition && v.controller:
		return fmt.Errorf("%v follows the controller's state", s)
	case s.Kind == Controller && v.controller, s.Kind == Secrets && v.secrets:
		return fmt.Errorf("a second section holds %v", s)
	}
	v.section = s
	v.size = 0
	v.sum = sha256.New()
	return nil
}

func (v *validator) data(p []byte) error {
	limit := int64(MaxSection)
	switch v.section.Kind {
	case Secrets:
		limit = MaxSecrets
	case MissingFile:
		limit = 0
	case File:
		limit = v.section.Size
		v.sum.Write(p)
	}
	v.size += int64(len(p))
	if v.size > limit {
		return fmt.Errorf("the content exceeds %d bytes", limit)
	}
	return nil
}

func (v *validator) complete() error {
	switch s := v.section; s.Kind {
	case Controller:
		v.controller = true
	case Secrets:
		v.secrets = true
	case File:
		if v.size != s.Size || [sha256.Size]byte(v.sum.Sum(nil)) != s.Hash {
			return errors.New("the content does not match its size and hash")
		}
	}
	return nil
}

func (v *validator) end() error {
	if !v.controller || !v.secrets {
		return errors.New("the archive lacks the controller's state or the secrets")
	}
	return nil
}
