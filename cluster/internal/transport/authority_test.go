package transport

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"net/url"
	"testing"
	"time"

	"pgregory.net/rapid"

	"cairn/fsm"
)

// TestIssue checks every field of a node certificate that grants a privilege.
func TestIssue(t *testing.T) {
	ca := must(NewAuthority(testCluster))
	_, pub, err := NewKey()
	if err != nil {
		t.Fatal(err)
	}
	cert := must(parseCert(must(ca.Issue(pub, testCluster, "01JNODE", never))))
	if got, want := cert.URIs[0].String(), "cairn://01JCLUSTER/node/01JNODE"; got != want || len(cert.URIs) != 1 {
		t.Errorf("names %v, want only %s", cert.URIs, want)
	}
	if cert.IsCA || cert.KeyUsage != x509.KeyUsageDigitalSignature {
		t.Errorf("IsCA %v, key usage %b: a node must sign nothing", cert.IsCA, cert.KeyUsage)
	}
	if err := cert.CheckSignatureFrom(ca.cert); err != nil {
		t.Error(err)
	}
}

func TestIssueRejects(t *testing.T) {
	ca := must(NewAuthority(testCluster))
	_, pub, _ := NewKey()
	for _, tt := range []struct {
		name    string
		key     any
		cluster string
		node    fsm.NodeID
	}{
		{"another cluster", pub, "other", "n"},
		{"no node", pub, testCluster, ""},
		{"a node that is a path", pub, testCluster, "a/../b"},
		{"a node that is a replica", pub, testCluster, "n.1"},
		{"a node that a URI escapes", pub, testCluster, "n%41"},
		{"no key", nil, testCluster, "n"},
		{"another curve", must(ecdsa.GenerateKey(elliptic.P224(), rand.Reader)).Public(), testCluster, "n"},
		{"another algorithm", ed25519.PublicKey(make([]byte, 32)), testCluster, "n"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if _, err := ca.Issue(tt.key, tt.cluster, tt.node, never); fsm.KindOf(err) != fsm.Invalid {
				t.Errorf("got %v, want Invalid", err)
			}
		})
	}
	if _, err := NewAuthority("a b"); fsm.KindOf(err) != fsm.Invalid {
		t.Errorf("a cluster with a space: got %v, want Invalid", err)
	}
}

// TestAuthorityReloaded checks that certificates issued before and after reloading the authority
// are valid.
func TestAuthorityReloaded(t *testing.T) {
	r := newRig(t, newTCPNet())
	before := r.creds("a")
	again, err := LoadAuthority(r.ca.CertPEM(), r.ca.Key())
	if err != nil {
		t.Fatal(err)
	}
	if again.Cluster() != testCluster || again.Fingerprint() != must(Fingerprint(r.ca.CertPEM())) {
		t.Errorf("cluster %q, fingerprint %q", again.Cluster(), again.Fingerprint())
	}
	r.ca = again
	for _, c := range []Credentials{before, r.creds("b")} {
		if err := c.Validate(); err != nil {
			t.Error(err)
		}
	}
	other := must(NewAuthority(testCluster))
	if _, err := LoadAuthority(r.ca.CertPEM(), other.Key()); err == nil {
		t.Error("a CA was loaded with another's key")
	}
	if _, err := LoadAuthority(before.Cert, before.Key); err == nil {
		t.Error("a node's certificate was loaded as a CA")
	}
}

// forge signs a certificate that Issue would not produce.
func forge(ca *Authority, pub any, change func(*x509.Certificate)) []byte {
	template := &x509.Certificate{
		URIs:                  []*url.URL{nodeURI(ca.cluster, "a")},
		NotBefore:             time.Now().Add(-time.Hour),
		NotAfter:              time.Now().Add(time.Hour),
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		BasicConstraintsValid: true,
	}
	change(template)
	return encodePEM(must(x509.CreateCertificate(rand.Reader, template, ca.cert, pub, ca.key)))
}

// forgeries are changes that must invalidate a certificate of node "a", although the right CA
// signed it.
var forgeries = map[string]func(*x509.Certificate){
	"another cluster":        func(c *x509.Certificate) { c.URIs[0] = nodeURI("other", "a") },
	"another role":           func(c *x509.Certificate) { c.URIs[0].Path = "/admin/a" },
	"another scheme":         func(c *x509.Certificate) { c.URIs[0].Scheme = "https" },
	"a CA's name":            func(c *x509.Certificate) { c.URIs[0] = authorityURI(testCluster) },
	"two names":              func(c *x509.Certificate) { c.URIs = append(c.URIs, nodeURI(testCluster, "b")) },
	"an additional DNS name": func(c *x509.Certificate) { c.DNSNames = []string{"a.example"} },
	"no name": func(c *x509.Certificate) {
		c.URIs = nil
		c.DNSNames = []string{"a"}
	},
	"a query":       func(c *x509.Certificate) { c.URIs[0].RawQuery = "x=1" },
	"a user":        func(c *x509.Certificate) { c.URIs[0].User = url.User("u") },
	"a deeper path": func(c *x509.Certificate) { c.URIs[0].Path = "/node/a/b" },
	"may sign": func(c *x509.Certificate) {
		c.IsCA = true
		c.KeyUsage = x509.KeyUsageCertSign
	},
	"wrong key usage": func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageCodeSigning} },
}

func TestCredentialsValidate(t *testing.T) {
	r := newRig(t, newTCPNet())
	good, other := r.creds("a"), r.creds("b")
	foreign := newRig(t, newTCPNet()).creds("a")
	if err := good.Validate(); err != nil {
		t.Fatal(err)
	}
	bad := map[string]func(c *Credentials){
		"no CA":                func(c *Credentials) { c.CA = nil },
		"another CA":           func(c *Credentials) { c.CA = foreign.CA },
		"a node for a CA":      func(c *Credentials) { c.CA = other.Cert },
		"two CAs":              func(c *Credentials) { c.CA = append(append([]byte(nil), c.CA...), foreign.CA...) },
		"no certificate":       func(c *Credentials) { c.Cert = nil },
		"wrong certificate":    func(c *Credentials) { c.Cert = other.Cert },
		"no key":               func(c *Credentials) { c.Key = nil },
		"another's key":        func(c *Credentials) { c.Key = other.Key },
		"another node":         func(c *Credentials) { c.Node = "b" },
		"another cluster's id": func(c *Credentials) { c.Cluster = "other" },
	}
	key := must(parseKey(good.Key))
	for name, change := range forgeries {
		bad[name] = func(c *Credentials) { c.Cert = forge(r.ca, key.Public(), change) }
	}
	for name, change := range bad {
		t.Run(name, func(t *testing.T) {
			c := good
			change(&c)
			err := c.Validate()
			if k := fsm.KindOf(err); k != fsm.Invalid && k != fsm.Forbidden {
				t.Errorf("got %v, want Invalid or Forbidden", err)
			}
		})
	}
	for name, change := range map[string]func(*x509.Certificate){
		"unchanged": func(*x509.Certificate) {}, // positive control
		// Only peers check the dates.
		"expired":       func(c *x509.Certificate) { c.NotAfter = time.Now().Add(-time.Minute) },
		"not yet valid": func(c *x509.Certificate) { c.NotBefore = time.Now().Add(time.Minute) },
	} {
		c := good
		c.Cert = forge(r.ca, key.Public(), change)
		if err := c.Validate(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestSeal(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var key [32]byte
		copy(key[:], rapid.SliceOfN(rapid.Byte(), 32, 32).Draw(t, "key"))
		plain := rapid.SliceOf(rapid.Byte()).Draw(t, "plain")
		aad := rapid.SliceOf(rapid.Byte()).Draw(t, "aad")
		sealed := Seal(key, plain, aad)
		if got, err := Unseal(key, sealed, aad); err != nil || string(got) != string(plain) {
			t.Fatalf("got %q, %v, want %q", got, err, plain)
		}
		damaged := append([]byte(nil), sealed...)
		damaged[rapid.IntRange(0, len(sealed)-1).Draw(t, "byte")] ^= 1 << rapid.IntRange(0, 7).Draw(t, "bit")
		if _, err := Unseal(key, damaged, aad); err == nil {
			t.Fatal("a flipped bit went unnoticed")
		}
		if _, err := Unseal(key, sealed[:rapid.IntRange(0, len(sealed)-1).Draw(t, "cut")], aad); err == nil {
			t.Fatal("a truncated value was accepted")
		}
		if _, err := Unseal(key, sealed, append(aad, 0)); err == nil {
			t.Fatal("other additional data opened it")
		}
		key[0] ^= 1
		if _, err := Unseal(key, sealed, aad); err == nil {
			t.Fatal("another key opened it")
		}
	})
}

// TestSealIsRandom checks for a fresh nonce. Reusing one would expose the CA key.
func TestSealIsRandom(t *testing.T) {
	var key [32]byte
	one, two := Seal(key, []byte("x"), nil), Seal(key, []byte("x"), nil)
	if bytes.Equal(one, two) {
		t.Error("the same value sealed twice looks the same")
	}
}
