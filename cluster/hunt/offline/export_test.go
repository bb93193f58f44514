package offline

import "cairn/cluster/hunt/offline/seal"

const MaxCodes = maxCodes

// SetDerive replaces the slow derivation.
func (s *Service) SetDerive(f func(code string, salt []byte) seal.Key) { s.derive = f }
