package repository

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"iter"
	"maps"
	"slices"
	"testing"
)

// evasiveStore has a file, but omits it from listings, or fails to return it.
type evasiveStore struct {
	Store
	name    string
	failure error // of Get; nil omits the file from listings instead
}

func (s evasiveStore) Get(ctx context.Context, name string, to io.Writer) error {
	if name == s.name && s.failure != nil {
		return s.failure
	}
	return s.Store.Get(ctx, name, to)
}

func (s evasiveStore) List(ctx context.Context, prefix string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for name, err := range s.Store.List(ctx, prefix) {
			if (name != s.name || s.failure != nil) && !yield(name, err) {
				return
			}
		}
	}
}

// TestMissingInformationDeletesNothing lets the store give a bad answer about each file in turn. No backup expires.
func TestMissingInformationDeletesNothing(t *testing.T) {
	keepAll := func(all []Description) []bool { return make([]bool, len(all)) }
	const stored = 3*5 + 1 // each backup has a manifest, a list, an index, a state and a file; they share the secrets
	for kind, failure := range map[string]error{
		"unlisted": nil, "denied": fs.ErrNotExist, "failing": errors.New("internal error"),
	} {
		for i := range 2 * stored {
			b := newBucket(t)
			l := b.elect()
			var last Result
			for _, content := range []string{"a", "b", "c"} {
				last = l.mustBackUp(with("state "+content, "photo "+content))
			}
			before := slices.Sorted(maps.Keys(b.objects))
			name := before[i%len(before)]

			if i >= stored {
				l = b.elect()
				l.repo.Expect(last.Name)
			}
			l.repo.conf.Store = evasiveStore{l.link, name, failure}
			for range 3 { // either may fail, but must do no harm
				_, _ = l.repo.Prune(t.Context(), keepAll)
				_, _ = l.backUp(with("later"))
			}

			for _, needed := range before {
				if b.objects[needed] == nil {
					t.Errorf("%s was deleted, because %s was %s (case %d)", needed, name, kind, i)
				}
			}
			b.requireNoGarbage(name + " was " + kind)
		}
	}
}
