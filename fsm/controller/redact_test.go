package controller

import (
	"fmt"
	"strings"
	"testing"

	"cairn/fsm/controller/catalog"
)

// TestNothingPrintsSecrets formats every type that holds a secret with every verb that prints
// fields.
func TestNothingPrintsSecrets(t *testing.T) {
	secret := "mellon-mellon-mellon"
	token := catalog.Token{ID: "k1", Role: "admin", Hash: [32]byte([]byte(secret + secret)[:32])}
	c := randomBootstrap(1)
	c.Secrets, c.Tokens = []byte(secret), []catalog.Token{token}
	m := New()
	if res := apply(t, m, c); res.Err != nil {
		t.Fatal(res.Err)
	}
	for name, v := range map[string]any{
		"*Bootstrap": c, "Bootstrap": *c, "[]Command": []Command{c},
		"Token": token, "*Token": &token, "[]Token": m.State().Tokens(),
		"*CreateToken": &catalog.CreateToken{Now: 1, Token: token},
		"CreateToken":  catalog.CreateToken{Now: 1, Token: token},
		"*State":       m.State(), "State": *m.State(), "*Machine": m,
		"*Table": m.State().Table, "*Catalog": m.State().Catalog,
	} {
		for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%X", "%d"} {
			out := strings.ToLower(fmt.Sprintf(verb, v))
			for _, leak := range []string{
				secret, fmt.Sprintf("%x", secret), fmt.Sprintf("%x", fmt.Sprintf("%q", secret)), "109 101 108",
				"0x6d, 0x65, 0x6c", "6d656c",
			} {
				if strings.Contains(out, leak) {
					t.Errorf("%s of %s shows a secret: %.200s", verb, name, out)
				}
			}
		}
	}
}
