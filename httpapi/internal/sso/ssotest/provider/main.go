// Command provider runs an identity provider for the browser tests. Its arguments are the redirect URLs.
// It prints its issuer, and exits when its input ends.
package main

import (
	"fmt"
	"io"
	"os"

	"cairn/httpapi/internal/sso/ssotest"
)

func main() {
	p := ssotest.Start(os.Args[1:]...)
	defer p.Close()
	fmt.Println(p.Issuer)
	_, _ = io.Copy(io.Discard, os.Stdin) // an error also ends the input
}
