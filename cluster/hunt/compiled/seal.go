package compiled

import (
	"bytes"
	"compress/flate"
	"fmt"
	"io"
	"sync"

	"cairn/cluster/internal/atrest"
	"cairn/fsm/controller/catalog"
)

// documentPurpose separates the encryption of documents from that of other values.
const documentPurpose = "hunt document"

// maxInflated is the size limit, in bytes, of a document that is read from the catalog.
const maxInflated = 20 << 20

// compressors are reused, because allocating one takes a megabyte.
var compressors = sync.Pool{New: func() any {
	w, _ := flate.NewWriter(nil, flate.BestSpeed) // the level is valid
	return w
}}

// SealDocument returns the form in which the catalog stores a document: deflated, then encrypted.
// The catalog's hash covers the ciphertext, so it cannot confirm a guessed answer.
func SealDocument(c *atrest.Cipher, raw []byte) ([]byte, error) {
	var out bytes.Buffer
	w := compressors.Get().(*flate.Writer)
	defer compressors.Put(w)
	w.Reset(&out)
	if _, err := w.Write(raw); err != nil {
		return nil, err
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return c.Seal(documentPurpose, out.Bytes()), nil
}

// OpenDocument returns the JSON of a document in the controller's catalog.
func OpenDocument(c *atrest.Cipher, stored []byte) ([]byte, error) {
	deflated, err := c.Open(documentPurpose, stored)
	if err != nil {
		return nil, err
	}
	raw, err := io.ReadAll(io.LimitReader(flate.NewReader(bytes.NewReader(deflated)), maxInflated+1))
	if err == nil && len(raw) > maxInflated {
		err = fmt.Errorf("the document exceeds %d bytes", maxInflated)
	}
	return raw, err
}

// Open compiles a stored document without a cluster.
func Open(c *atrest.Cipher, entry catalog.Hunt, stored []byte) (*Hunt, error) {
	raw, err := OpenDocument(c, stored)
	if err != nil {
		return nil, err
	}
	return compile(entry, raw, nil)
}
