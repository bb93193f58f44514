package certs

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"filippo.io/keygen"
	"golang.org/x/crypto/acme"

	"cairn/cluster/hunt/lazyregexp"
)

// ChallengePath is the prefix of the paths that ServeChallenge handles.
const ChallengePath = "/.well-known/acme-challenge/"

const (
	orderTimeout   = 3 * time.Minute
	requestTimeout = 30 * time.Second

	// addressProfile is the only profile in which Let's Encrypt certifies IP addresses. It is valid for 160 hours.
	addressProfile = "shortlived"
)

// account is the cluster's identity at the authority.
type account struct {
	key        *ecdsa.PrivateKey
	thumbprint string
}

// deriveAccount returns the same account on every member. A rotation of the cluster's keys replaces
// it, because ServeChallenge would otherwise validate a removed node's orders forever.
func (a *ACME) deriveAccount() (*account, error) {
	key, err := keygen.ECDSA(elliptic.P256(), a.cluster.DeriveKey("acme account key"))
	if err != nil {
		return nil, err
	}
	thumbprint, err := acme.JWKThumbprint(key.Public())
	return &account{key, thumbprint}, err
}

var challengeToken = lazyregexp.New(`^[\w-]{22,128}$`)

// ServeChallenge responds to an HTTP-01 challenge. The response depends only on the token and
// the account key (RFC 8555, section 8.3), so the node need not know the order. Responding to
// every token is safe, because it authorizes only the holder of that key.
func (a *ACME) ServeChallenge(w http.ResponseWriter, r *http.Request) {
	token := strings.TrimPrefix(r.URL.Path, ChallengePath)
	if !challengeToken.MatchString(token) {
		http.NotFound(w, r)
		return
	}

	acct, err := a.deriveAccount()
	if err != nil {
		http.Error(w, "cannot derive the account key", http.StatusInternalServerError)
		return
	}

	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	_, _ = io.WriteString(w, token+"."+acct.thumbprint) // the authority reports a lost response
}

// order obtains a certificate for a new key, and returns both as PEM.
func (a *ACME) order(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, orderTimeout)
	defer cancel()

	client, err := a.register(ctx)
	if err != nil {
		return "", err
	}
	order, request, err := a.createOrder(ctx, client)
	if err != nil {
		return "", fmt.Errorf("create an order: %w", err)
	}

	// The authority validates each name by requesting a challenge from whichever node the name leads to.
	for _, url := range order.AuthzURLs {
		if err := authorize(ctx, client, url); err != nil {
			return "", fmt.Errorf("validate a name or address: %w", err)
		}
	}
	if _, err := client.WaitOrder(ctx, order.URI); err != nil {
		return "", fmt.Errorf("wait for the order: %w", err)
	}

	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return "", err
	}
	csr, err := x509.CreateCertificateRequest(rand.Reader, request, key)
	if err != nil {
		return "", err
	}
	chain, _, err := client.CreateCertFromOrder(ctx, order, csr, true)
	if err != nil {
		return "", fmt.Errorf("finalize the order: %w", err)
	}
	return encodePEM(key, chain)
}

// createOrder orders the names and IP addresses (RFC 8738). It also returns the template of the matching request.
func (a *ACME) createOrder(ctx context.Context, client *acme.Client) (*acme.Order, *x509.CertificateRequest, error) {
	directory, err := client.Discover(ctx)
	if err != nil {
		return nil, nil, err
	}

	var ids []acme.AuthzID
	var request x509.CertificateRequest
	for _, name := range a.conf.Domains {
		if ip := net.ParseIP(name); ip != nil {
			ids = append(ids, acme.IPIDs(name)...)
			request.IPAddresses = append(request.IPAddresses, ip)
		} else {
			ids = append(ids, acme.DomainIDs(name)...)
			request.DNSNames = append(request.DNSNames, name)
		}
	}

	var options []acme.OrderOption
	if _, offered := directory.Profiles[addressProfile]; offered && len(request.IPAddresses) > 0 {
		options = append(options, acme.WithOrderIssuanceProfile(addressProfile))
	}

	order, err := client.AuthorizeOrder(ctx, ids, options...)
	return order, &request, err
}

// register returns a client of the cluster's account, which it creates if necessary.
func (a *ACME) register(ctx context.Context) (*acme.Client, error) {
	acct, err := a.deriveAccount()
	if err != nil {
		return nil, err
	}
	client := &acme.Client{Key: acct.key, DirectoryURL: a.conf.Directory, HTTPClient: a.http, UserAgent: "cairn"}

	var details acme.Account
	if a.conf.Email != "" {
		details.Contact = []string{"mailto:" + a.conf.Email}
	}
	_, err = client.Register(ctx, &details, acme.AcceptTOS)
	if err != nil && !errors.Is(err, acme.ErrAccountAlreadyExists) {
		return nil, fmt.Errorf("register an account: %w", err)
	}
	return client, nil
}

// authorize has the authority validate one name or address by HTTP-01, unless it still holds an earlier
// validation.
func authorize(ctx context.Context, client *acme.Client, url string) error {
	authz, err := client.GetAuthorization(ctx, url)
	if err != nil || authz.Status == acme.StatusValid {
		return err
	}

	i := slices.IndexFunc(authz.Challenges, func(c *acme.Challenge) bool { return c.Type == "http-01" })
	if i < 0 {
		return fmt.Errorf("the authority offers no HTTP-01 challenge for %s", authz.Identifier.Value)
	}

	if _, err := client.Accept(ctx, authz.Challenges[i]); err != nil {
		return err
	}
	_, err = client.WaitAuthorization(ctx, url)
	return err
}

func encodePEM(key *ecdsa.PrivateKey, chain [][]byte) (string, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	out := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
	for _, cert := range chain {
		out = append(out, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert})...)
	}
	return string(out), err
}

// httpClient returns a client that trusts the roots in a PEM file, or the system's if path is empty.
func httpClient(path string) (*http.Client, error) {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	if path != "" {
		data, err := os.ReadFile(path)
		if err != nil {
			return nil, fmt.Errorf("read the roots of the ACME directory: %w", err)
		}
		transport.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool()}
		if !transport.TLSClientConfig.RootCAs.AppendCertsFromPEM(data) {
			return nil, fmt.Errorf("%s contains no PEM certificate", path)
		}
	}
	return &http.Client{Transport: transport, Timeout: requestTimeout}, nil
}
