package certs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"cairn/cluster/delay"
)

// pollInterval is how often the files are read. Polling, unlike inotify, also notices a
// replaced symbolic link, which is how certbot and Kubernetes renew.
const pollInterval = time.Second

// Files loads a certificate chain and its key from PEM files.
type Files struct {
	store     *Store
	cert, key string   // paths
	handled   contents // were loaded, or were reported as invalid
}

// contents is the result of reading both files.
type contents struct{ cert, key, err string }

// OpenFiles loads the files into store.
func OpenFiles(store *Store, cert, key string) (*Files, error) {
	f := &Files{store: store, cert: cert, key: key}
	return f, f.load(f.read())
}

// Run reloads the files when they change, until ctx ends. It waits until they are the same in
// two polls, because a renewal writes them one after the other. If they are invalid, it logs
// that once and the previous certificate stays in use.
func (f *Files) Run(ctx context.Context) {
	for previous := f.handled; delay.Sleep(ctx, pollInterval); {
		current := f.read()
		stable := current == previous
		if stable && current != f.handled {
			if err := f.load(current); err != nil {
				f.store.fail("keeping the previous TLS certificate", "err", err)
			}
		}
		previous = current
	}
}

func (f *Files) read() contents {
	cert, certErr := os.ReadFile(f.cert)
	key, keyErr := os.ReadFile(f.key)
	if err := errors.Join(certErr, keyErr); err != nil {
		return contents{err: err.Error()}
	}
	return contents{cert: string(cert), key: string(key)}
}

func (f *Files) load(c contents) error {
	f.handled = c
	if c.err != "" {
		return fmt.Errorf("read the TLS certificate: %s", c.err)
	}
	cert, err := parse([]byte(c.cert), []byte(c.key))
	if err != nil {
		return fmt.Errorf("load the TLS certificate %s with the key %s: %w", f.cert, f.key, err)
	}
	f.store.set(cert, f.cert)
	return nil
}
