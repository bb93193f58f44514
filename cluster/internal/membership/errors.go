package membership

import "errors"

// permanentError is a failure that a restart on the same data directory cannot or must not fix.
type permanentError struct{ error }

func (e permanentError) Unwrap() error { return e.error }

// Permanent marks an error for IsPermanent.
func Permanent(err error) error { return permanentError{err} }

// IsPermanent reports whether a node that failed with err must stay down: a copy of it is running,
// its data directory belongs to another cluster, or the cluster rejects it.
func IsPermanent(err error) bool {
	_, ok := errors.AsType[permanentError](err)
	return ok
}
