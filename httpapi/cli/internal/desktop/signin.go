package desktop

import (
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"html"
	"io"
	"io/fs"
	"os"
	"sync"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/rest"
)

// signInPage is a file that redirects a browser to the console, with a secret that signs it in as an admin.
//
// The browser is started with the file's path and not with the link, because other users can read the arguments of
// a process. Other users cannot read the secret's file. A connection from loopback would prove nothing, because
// tunnels arrive there too.
//
// A secret works once, since it remains in the browser's history. Its use writes the next one to the file, so a
// second process can open the browser without contacting this one. The secret is valid only in this process, so
// the file that a crash leaves is harmless.
type signInPage struct {
	path    string
	console string    // the base URL of the node on this computer
	out     io.Writer // for a failure to replace the file

	mu     sync.Mutex
	secret string // empty while there is no valid file
}

const redirectPage = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta http-equiv="refresh" content="0; url=%[1]s">
<title>Cairn</title>
<p><a href="%[1]s">Open Cairn</a></p>
`

// open writes the first page, and returns its secret.
func (p *signInPage) open() (string, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	err := p.renew()
	return p.secret, err
}

// redeem reports whether secret is that of the page, and if so replaces it.
func (p *signInPage) redeem(secret string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.secret == "" || subtle.ConstantTimeCompare([]byte(secret), []byte(p.secret)) != 1 {
		return false
	}

	if err := p.renew(); err != nil {
		fmt.Fprintf(p.out, "To sign another browser in, restart Cairn. It could not %v\n", err)
	}
	return true
}

// renew invalidates the secret, and writes a page with a new one. The caller holds mu.
func (p *signInPage) renew() error {
	p.secret = ""
	secret := rest.SingleUsePrefix + rand.Text()
	page := fmt.Sprintf(redirectPage, html.EscapeString(command.SignInLink(p.console, secret)))
	if err := writePrivate(p.path, []byte(page)); err != nil {
		return fmt.Errorf("write the page that signs you in: %w", err)
	}
	p.secret = secret
	return nil
}

// close removes the page, unless it is that of another process.
func (p *signInPage) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.secret != "" {
		p.secret = ""
		_ = os.Remove(p.path) // a file that remains holds no valid secret
	}
}

// writePrivate atomically replaces a file with one that other users cannot read. Writing to the existing file would
// keep its permissions, or follow a link.
func writePrivate(path string, content []byte) error {
	temporary := path + ".tmp"
	if err := os.Remove(temporary); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	f, err := os.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}

	_, err = f.Write(content)
	if err = errors.Join(err, f.Close()); err == nil {
		err = os.Rename(temporary, path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(temporary))
	}
	return nil
}
