package hunttest

import (
	"context"
	"crypto/sha256"

	"cairn/cluster/engine"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// Documents implements engine.Engine. Reading a file is the operation "ReadDocument". No file is ever deleted.
func (e *Engine) Documents() engine.Documents { return documents{e} }

type documents struct{ e *Engine }

func (d documents) Stage(_ context.Context, _ controller.Command, content []byte) error {
	d.e.documents.Store(sha256.Sum256(content), content)
	return nil
}

func (d documents) Read(ctx context.Context, st *controller.State, h *catalog.Hunt) ([]byte, error) {
	if err := d.e.Begin(context.WithoutCancel(ctx), "ReadDocument"); err != nil {
		return nil, err
	}

	content, stored := d.e.documents.Load(h.Hash)
	if !stored || !st.Referenced(h.Hash) {
		return nil, engine.ErrDocumentUnavailable
	}
	return content.([]byte), nil
}
