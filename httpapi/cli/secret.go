package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/pflag"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/server"
)

// maxSecretFile bounds a file that holds one secret, in bytes.
const maxSecretFile = 4 << 10

// secretFlags declares the flags with which identical nodes form a cluster.
func secretFlags(f *pflag.FlagSet, cfg *ServeConfig) {
	f.IntVar(&cfg.BootstrapExpect, "bootstrap-expect", 0,
		"bootstrap a cluster once `N` nodes with empty directories have found each other through --join")
	f.StringVar(&cfg.SecretFile,
		"secret-file", "", "`FILE` with the secret that the nodes share, in place of join tokens (or set CAIRN_SECRET)")
	f.StringVar(&cfg.InitialAdminTokenFile, "initial-admin-token-file", "",
		"`FILE` with the admin token for a new cluster, which then prints no tokens (or set CAIRN_INITIAL_ADMIN_TOKEN)")
}

// readSecrets fills in the secrets that have no flag, because other users can read a process's arguments.
func (c *ServeConfig) readSecrets(getenv func(string) string) (err error) {
	if c.Secret, err = readSecret("secret", c.SecretFile, getenv); err != nil {
		return err
	}
	if c.InitialAdminToken, err = readSecret("initial-admin-token", c.InitialAdminTokenFile, getenv); err != nil {
		return err
	}
	if c.InitialAdminToken != "" && c.AdminTokenFile != "" {
		return errors.New(
			"--admin-token-file receives a generated token, so it cannot be used with an initial admin token",
		)
	}
	if err := c.readOIDC(getenv); err != nil {
		return err
	}
	return server.ValidateBootstrap(c.Config)
}

// readSecret returns the contents of the file of the flag --NAME-file, or else the variable for
// NAME, without surrounding white space.
func readSecret(name, path string, getenv func(string) string) (string, error) {
	value := strings.TrimSpace(getenv(command.EnvName(name)))
	switch {
	case path == "":
		return value, nil
	case value != "":
		return "", fmt.Errorf("give either --%s-file or %s, not both", name, command.EnvName(name))
	}

	f, err := os.Open(path)
	if err != nil {
		return "", fmt.Errorf("--%s-file: %w", name, err)
	}
	defer f.Close()
	raw, err := io.ReadAll(io.LimitReader(f, maxSecretFile+1))
	if err != nil {
		return "", fmt.Errorf("--%s-file: %w", name, err)
	}

	value = strings.TrimSpace(string(raw))
	if value == "" || len(raw) > maxSecretFile {
		return "", fmt.Errorf("--%s-file %s must not be empty or larger than %d bytes", name, path, maxSecretFile)
	}
	return value, nil
}
