package auth

import "cairn/cluster/atrest"

// Cipher returns the cipher of the cluster's document key, which never changes.
func (s *Service) Cipher() *atrest.Cipher {
	keys, _ := s.Secrets(nil)
	return atrest.New(keys.HashKey)
}
