package backup

import (
	"context"
	"errors"
	"fmt"
	"io"

	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	format "cairn/store/backup"
)

// The controller's state refers to the files of its documents. Such a file is deleted within minutes of an edit, so
// documents are copied as state files are: most ahead of the state, and the newer documents right after it.

// addDocumentsAhead adds the documents that exist now.
func (j *job) addDocumentsAhead(ctx context.Context) error {
	// An outdated catalog could name the document of a hunt that was deleted before the backup began.
	if err := delay.Retry(ctx, whileUnavailable, func() error { return j.conf.Meta.ReadIndex(ctx) }); err != nil {
		return err
	}

	// Reading a file delays its collection, so each document is looked up in the current state.
	for h := range j.conf.Meta.State().HuntsAfter("") {
		err := j.addDocument(ctx, j.conf.Meta.State(), &h)
		if err != nil && !errors.Is(err, engine.ErrDocumentLost) { // addDocuments will show whether it is needed
			return err
		}
	}
	return nil
}

// addDocuments adds the documents of the archive's controller state that the archive does not have yet.
func (j *job) addDocuments(ctx context.Context, st *controller.State) error {
	for h := range st.HuntsAfter("") {
		j.referenced[h.Hash] = true
		err := j.addDocument(ctx, st, &h)
		if errors.Is(err, engine.ErrDocumentLost) {
			err = j.addLostDocument(h.ID, st.FileOf(&h))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// addDocument adds the document of a hunt in st.
func (j *job) addDocument(ctx context.Context, st *controller.State, h *catalog.Hunt) error {
	if j.added[h.Hash] || !st.Referenced(h.Hash) || j.reuse(h.Hash, st.FileOf(h).Size) || ctx.Err() != nil {
		return ctx.Err()
	}

	var content []byte
	var err error
	_ = delay.Retry(ctx, whileUnavailable, func() error {
		if content, err = j.conf.Blobs.Documents.Read(ctx, st, h); errors.Is(err, engine.ErrDocumentLost) {
			return nil
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("back up the document of hunt %s: %w", h.ID, err)
	}

	j.added[h.Hash] = true
	section := format.Section{Kind: format.File, Hash: h.Hash, Size: int64(len(content))}
	return j.out.Add(section, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

// addLostDocument marks a document as missing, so that one lost hunt does not prevent the backup of all others.
func (j *job) addLostDocument(hunt fsm.HuntID, file catalog.File) error {
	if !j.conf.Meta.State().Referenced(file.Hash) {
		return fsm.Errorf(fsm.Conflict,
			"hunt %s was changed during the backup, and its earlier document has been deleted since; try again", hunt)
	}

	j.added[file.Hash] = true
	j.entry.Lost++
	if j.entry.Lost <= maxLostLogged {
		j.conf.Log.Error("the document of a hunt is lost, and the backup lacks it", "backup", j.entry.ID, "hunt", hunt)
	}
	return j.out.Add(format.Section{Kind: format.MissingFile, Hash: file.Hash, Size: file.Size}, nil)
}
