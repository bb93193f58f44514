package transport

import (
	"strings"
	"testing"

	"cairn/fsm"
)

func TestJoinToken(t *testing.T) {
	fp := must(NewAuthority(testCluster)).Fingerprint()
	token, err := NewJoinToken("join-1", fp)
	if err != nil {
		t.Fatal(err)
	}
	if id, got, err := ParseJoinToken(token); id != "join-1" || got != fp || err != nil {
		t.Errorf("got %q %q %v", id, got, err)
	}
	if other := must(NewJoinToken("join-1", fp)); other == token || HashToken(other) == HashToken(token) {
		t.Error("two tokens are the same")
	}
	secret := token[strings.LastIndexByte(token, '.')+1:]
	if bits := len(secret) * 5; bits < 256 {
		t.Errorf("the secret has at most %d bits", bits)
	}
	for name, bad := range map[string]string{
		"empty":             "",
		"another prefix":    "cairn_t_" + token[len(joinPrefix):],
		"a character less":  token[:len(token)-1],
		"a character more":  token + "a",
		"a space":           token + " ",
		"upper case":        joinPrefix + "join-1." + fp + "." + strings.ToUpper(secret),
		"two parts":         joinPrefix + "join-1." + fp,
		"four parts":        token + "." + secret,
		"no id":             joinPrefix + "." + fp + "." + secret,
		"a bad id":          joinPrefix + "Join." + fp + "." + secret,
		"a bad fingerprint": joinPrefix + "join-1." + fp[1:] + "." + secret,
	} {
		t.Run(name, func(t *testing.T) {
			_, _, err := ParseJoinToken(bad)
			if fsm.KindOf(err) != fsm.Invalid {
				t.Fatalf("got %v, want Invalid", err)
			}
			if len(bad) > 60 && strings.Contains(err.Error(), secret[:20]) {
				t.Errorf("the error reveals the secret: %v", err)
			}
		})
	}
	for _, id := range []string{"", "a.b", "A"} {
		if _, err := NewJoinToken(id, fp); err == nil {
			t.Errorf("a token with the id %q was made", id)
		}
	}
}

// FuzzParseJoinToken checks that only well-formed tokens are accepted.
func FuzzParseJoinToken(f *testing.F) {
	fp := must(NewAuthority(testCluster)).Fingerprint()
	f.Add(must(NewJoinToken("t", fp)))
	f.Add("cairn_j_..")
	f.Fuzz(func(t *testing.T, s string) {
		id, fp, err := ParseJoinToken(s)
		if err != nil {
			return
		}
		head := joinPrefix + id + "." + fp + "."
		if !strings.HasPrefix(s, head) || !fsm.ValidID(id) || strings.Contains(s[len(head):], ".") {
			t.Errorf("%q was read as %q %q", s, id, fp)
		}
	})
}
