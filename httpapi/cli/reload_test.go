package cli

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
)

// TestEarlyReload asks for a reload before Run has begun, as a SIGHUP does in the first moments of a process.
func TestEarlyReload(t *testing.T) {
	for name, tt := range map[string]struct {
		args    []string
		handled bool
	}{
		"serve":   {[]string{"serve", "--data", t.TempDir()}, true},
		"join":    {[]string{"join", "127.0.0.1:7400", "--data", t.TempDir(), "--token", "x"}, true},
		"no node": {[]string{"version"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := New(Config{
					Stdout: io.Discard,
					Stderr: t.Output(),
					Getenv: func(string) string { return "" },
					Serve: func(_ context.Context, cfg ServeConfig) error {
						<-cfg.Reload
						return nil
					},
				})
				handled := make(chan bool, 1)
				go func() { handled <- c.Reload() }()
				synctest.Wait()

				if code := c.Run(t.Context(), tt.args); code != 0 {
					t.Fatalf("exit code %d", code)
				}

				if got := <-handled; got != tt.handled {
					t.Errorf("Reload returned %v", got)
				}
			})
		})
	}
}
