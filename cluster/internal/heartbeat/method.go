package heartbeat

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"

	"cairn/cluster/internal/rpc"
	"cairn/cluster/internal/transport"
)

// The controller's leader serves these methods.
var (
	// SendMethod delivers a heartbeat.
	SendMethod = rpc.Method[*Message, Response]{
		ID: rpc.IDHeartbeat,
		Request: rpc.Codec[*Message]{
			Encode: func(m *Message) ([]byte, error) { return m.Encode(), nil },
			Decode: func(raw []byte) (*Message, error) {
				m, err := Decode(raw)
				return &m, err
			},
		},
		Response: rpc.JSON[Response](),
	}
	// TableMethod returns the latest heartbeat of every node.
	TableMethod = rpc.Method[struct{}, Table]{ID: rpc.IDClusterView, Request: rpc.Empty, Response: largeJSON[Table]()}
)

// maxUncompressed bounds a decompressed response. The largest cluster needs a fraction of it.
const maxUncompressed = 64 << 20

// largeJSON encodes a struct or a map as JSON, and gzips it if it exceeds the transport's
// limit, which happens with a few thousand partitions.
func largeJSON[T any]() rpc.Codec[T] {
	return rpc.Codec[T]{
		Encode: func(v T) ([]byte, error) {
			raw, err := json.Marshal(v)
			if err != nil || len(raw) <= transport.MaxBody {
				return raw, err
			}
			var b bytes.Buffer
			w := gzip.NewWriter(&b)
			_, err = w.Write(raw)
			err = errors.Join(err, w.Close())
			return b.Bytes(), err
		},
		Decode: func(raw []byte) (v T, err error) {
			var r io.Reader = bytes.NewReader(raw)
			if !bytes.HasPrefix(raw, []byte("{")) {
				if r, err = gzip.NewReader(r); err != nil {
					return v, err
				}
			}
			err = json.NewDecoder(io.LimitReader(r, maxUncompressed)).Decode(&v)
			return v, err
		},
	}
}
