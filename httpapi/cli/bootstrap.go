package cli

import (
	"fmt"
	"os"
	"strings"
)

// Bootstrapped outputs the tokens of a new cluster, the only time they are known, followed by
// the next commands to run. If AdminTokenFile or JoinTokenFile is set, tokens go to those
// files only (new, mode 0600) and none to Stderr, which is often a log: a join token grants
// as much as an admin token.
func (c ServeConfig) Bootstrapped(cluster, admin, join, web, peers string) error {
	tokens := fmt.Sprintf("These tokens are shown only once:\n\n  admin token  %s\n  join token   %s   (reusable, valid for 24 hours)", admin, join)
	if c.AdminTokenFile != "" || c.JoinTokenFile != "" {
		var err error
		if admin, err = storeToken(c.AdminTokenFile, admin, "admin --data "+shellQuote(c.Data)); err != nil {
			return err
		}
		if join, err = storeToken(c.JoinTokenFile, join, "join"); err != nil {
			return err
		}
		tokens = "No token is printed, because a token file was given."
	}
	if c.TLS.Enabled() { // the certificate is unlikely to name the node's address
		web = c.PlayerURL(web)
	} else {
		web = "http://" + web
	}
	_, err := fmt.Fprintf(c.Stderr, `
Bootstrapped cluster %s. %s

Next, from another shell or machine:

  export CAIRN_ADDR=%s
  export CAIRN_TOKEN=%s
  cairn status
  CAIRN_JOIN_TOKEN=%s cairn join %s --data DIR

`, cluster, tokens, web, admin, join, peers)
	return err
}

// storeToken writes a token to path and returns a shell expression that reads it. Without
// a path the token is discarded, and the expression creates one with the given --role.
func storeToken(path, token, role string) (string, error) {
	if path == "" {
		return `"$(cairn token create --role ` + role + ` -o json | jq -r .token)"`, nil
	}
	return `"$(cat ` + shellQuote(path) + `)"`, writeToken(path, token)
}

func shellQuote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }

func writeToken(path, token string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("write the token to a new file: %w", err)
	}
	if _, err := fmt.Fprintln(f, token); err != nil {
		f.Close()
		return err
	}
	return f.Close()
}
