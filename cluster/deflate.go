package cluster

import (
	"bytes"
	"compress/flate"
	"fmt"
	"io"
)

// maxInflated is the size limit, in bytes, of an inflated view.
const maxInflated = 20 << 20

func deflate(raw []byte) ([]byte, error) {
	var out bytes.Buffer
	w, err := flate.NewWriter(&out, flate.BestSpeed)
	if err != nil {
		return nil, err
	}
	if _, err := w.Write(raw); err != nil {
		return nil, err
	}
	err = w.Close()
	return out.Bytes(), err
}

func inflate(stored []byte) ([]byte, error) {
	raw, err := io.ReadAll(io.LimitReader(flate.NewReader(bytes.NewReader(stored)), maxInflated+1))
	if err == nil && len(raw) > maxInflated {
		err = fmt.Errorf("the view exceeds %d bytes", maxInflated)
	}
	return raw, err
}
