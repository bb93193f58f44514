package httpapi

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"io"
	"net/http"
	"strconv"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/media"
	"cairn/cluster/hunt/offline"
	"cairn/cluster/hunt/show"
	"cairn/fsm/partition"
	"cairn/httpapi/rest"
)

var offlineRoutes = []route{
	bindWriter(rest.GetPack, getPack),
	bind(rest.GetCheckpoint, getCheckpoint),
	bindWriter(rest.DownloadPackFile, downloadPackFile),
	bind(rest.ConfirmPack, confirmPack),
}

// packTimeout is the time for sending a pack, which cannot resume. The player app waits as long.
const packTimeout = 3 * time.Minute

func getPack(c *call, _ rest.TeamPath, _ rest.None) error {
	has := func(id string) bool { return notModified(c.R.Header.Get("If-None-Match"), `"`+id+`"`) }
	p, err := c.game.Offline.Pack(c.Ctx, c.session, has)
	if err != nil {
		return err
	}

	c.W.Header().Set("ETag", `"`+p.ID+`"`)
	if has(p.ID) {
		c.W.WriteHeader(http.StatusNotModified)
		return nil
	}
	return writePack(c, p)
}

// writePack responds with a rest.Pack. Its data is encoded while it is sent, because a JSON encoder would hold two
// more copies of it.
func writePack(c *call, p *offline.Pack) error {
	files := show.List(p.Files, func(f **offline.File) rest.PackFile {
		return rest.PackFile{Name: (*f).Name, Size: (*f).Size}
	})
	// The envelope is the response with empty data, which is inserted at the offset at.
	envelope := append(appendJSON(nil, rest.Pack{ID: p.ID, Files: files}), '\n')
	const dataField = `"data":"`
	at := bytes.Index(envelope, []byte(dataField)) + len(dataField)
	data := p.Data
	if err := c.ReserveResponse(cap(envelope) + cap(data)); err != nil {
		return err
	}

	c.unload()
	c.Extend(packTimeout)
	h := c.W.Header()
	h.Set("Content-Type", "application/json")
	h.Set("Content-Length", strconv.Itoa(len(envelope)+base64.StdEncoding.EncodedLen(len(data))))

	// Both writers keep their first error, and Flush returns it.
	out := bufio.NewWriterSize(c.W, admission.SmallBytes)
	encoder := base64.NewEncoder(base64.StdEncoding, out)
	_, _ = out.Write(envelope[:at])
	_, _ = encoder.Write(data)
	_ = encoder.Close()
	_, _ = out.Write(envelope[at:])
	return out.Flush()
}

func getCheckpoint(c *call, _ rest.TeamPath, _ rest.None) (*rest.Checkpoint, error) {
	// The proof of contact is stamped before the read, so that the checkpoint has every change up to that time,
	// such as a reset.
	contact, err := c.game.Play.Contact(c.session)
	if err != nil {
		return nil, err
	}
	cp, err := c.game.Offline.Checkpoint(c.Ctx, c.session)
	if err != nil {
		return nil, err
	}
	return &rest.Checkpoint{Pack: cp.Pack, Data: base64.StdEncoding.EncodeToString(cp.Data), Contact: contact}, nil
}

func downloadPackFile(c *call, p rest.PackFilePath, _ rest.None) error {
	f, err := c.game.Offline.FindFile(c.Ctx, c.session, p.File)
	if err != nil {
		return err
	}
	// The response has neither the type nor the name of the plaintext. An owner keeps it out of the browser's
	// cache, where it would be a second copy.
	shown := &media.File{Blob: partition.Blob{Team: p.Team, Size: f.Size}}
	return c.serveContent(f.Name, shown, func() (io.ReadSeekCloser, error) {
		plain, err := c.openFile(&media.File{Blob: f.Blob()})
		if err != nil {
			return nil, err
		}
		return f.Encrypt(plain), nil
	})
}

func confirmPack(c *call, _ rest.TeamPath, in rest.PackReceipt) (*rest.None, error) {
	return nil, c.game.Offline.Confirm(c.Ctx, c.session, in.Pack)
}
