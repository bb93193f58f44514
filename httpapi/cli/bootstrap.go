package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"cairn/cluster/shell"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/server"
)

// Bootstrapped outputs the tokens of a new cluster, the only time they are known, followed by
// the console's link and the next commands to run. If AdminTokenFile or JoinTokenFile is set,
// tokens go to those files only (new, mode 0600) and none to Stderr, which is often a log:
// a join token grants as much as an admin token.
func (c ServeConfig) Bootstrapped(cluster, admin, join, web, peers string) error {
	return c.outputTokens("Bootstrapped cluster "+cluster+".", admin, join, web, peers)
}

// Restored is Bootstrapped for a restored cluster, which often has the old one's flags and token
// files. The admin token in such a file is part of the backup, and is kept. The join token is useless,
// and is replaced.
func (c ServeConfig) Restored(cluster, admin, join, web, peers string) error {
	heading := "Started the restored cluster " + cluster + ". The admin tokens in the backup work, unless revoked."
	if _, err := os.Stat(c.AdminTokenFile); err == nil {
		heading = heading + " " + c.AdminTokenFile + " was left as it is."
		admin = ""
	}
	if c.JoinTokenFile != "" {
		if err := os.Remove(c.JoinTokenFile); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("replace the old cluster's join token: %w", err)
		}
	}
	return c.outputTokens(heading, admin, join, web, peers)
}

// outputTokens stores or prints the tokens, and prints how to use the new cluster.
func (c ServeConfig) outputTokens(heading, admin, join, web, peers string) error {
	tokens := fmt.Sprintf(
		"These tokens are shown only once:\n\n  admin token  %s\n  join token   %s   (reusable, valid for 24 hours)",
		admin, join,
	)
	console := "Open this link in a browser to run a hunt. It signs you in as the admin, so keep it secret:\n\n  " +
		command.SignInLink(c.PlayerURL(web), admin)

	// If the tokens must not be printed, admin and join become shell expressions that produce them.
	hideTokens := c.AdminTokenFile != "" || c.JoinTokenFile != "" || c.LogFormat == server.LogJSON ||
		c.InitialAdminToken != ""
	if hideTokens {
		var err error
		if admin, err = storeToken(c.AdminTokenFile, admin, "admin --data "+shell.Quote(c.Data)); err != nil {
			return err
		}
		if join, err = storeToken(c.JoinTokenFile, join, "join"); err != nil {
			return err
		}

		tokens = "No token is printed, because a token file or --log-format json was given."
		if c.InitialAdminToken != "" {
			tokens = "Use the admin token that was supplied. No token is printed."
			admin = "YOUR_ADMIN_TOKEN"
		}
		console = "Open the console in a browser to run a hunt, and sign in with the admin token:\n\n  " +
			c.PlayerURL(web) + command.ConsolePath
	}

	addNode := fmt.Sprintf("CAIRN_JOIN_TOKEN=%s cairn join %s --data DIR", join, shell.Quote(peers))
	if c.Secret != "" {
		addNode = fmt.Sprintf("cairn serve --join %s --secret-file FILE --data DIR", shell.Quote(peers))
	}
	return c.announce(fmt.Sprintf(`
%s %s

%s

To use the command line or add nodes, from another shell or machine:

  export CAIRN_ADDR=%s
  export CAIRN_TOKEN=%s
  cairn status
  %s

`, heading, tokens, console, shell.Quote(c.AdminURL(web)), admin, addNode))
}

// storeToken writes a token to path and returns a shell expression that reads it. Without
// a path the token is discarded, and the expression creates one with the given --role.
func storeToken(path, token, role string) (string, error) {
	if path == "" {
		return `"$(cairn token create --role ` + role + ` -o json | jq -r .token)"`, nil
	}
	read := `"$(cat ` + shell.Quote(path) + `)"`
	if token == "" { // the file has one already
		return read, nil
	}
	return read, writeToken(path, token)
}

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
