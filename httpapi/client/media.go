package client

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"time"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// A transfer may take minTransferTime, plus a second for each minTransferRate bytes.
const (
	minTransferTime = time.Minute
	minTransferRate = 16 << 10
	maxMedia        = 512 << 20 // bytes of the largest file
)

func transferTimeout(size int64) time.Duration {
	return minTransferTime + time.Duration(size/minTransferRate)*time.Second
}

// HasMedia reports whether a hunt has a file that is visible to the token.
func (c *Client) HasMedia(ctx context.Context, hunt fsm.HuntID, id string) (bool, error) {
	k := newCall(rest.DownloadMedia.Operation, rest.DownloadMediaParams{Hunt: hunt, Media: id}, nil)
	k.method = http.MethodHead
	r, err := c.do(ctx, k)
	if r.status == http.StatusNotFound {
		return false, nil
	}
	return err == nil, err
}

// DownloadMedia writes a file to w and verifies it against its id, or against its Repr-Digest if it varies by team.
// After a lost connection it resumes where it stopped.
// After an error, w may have received part of the file, or wrong bytes.
func (c *Client) DownloadMedia(ctx context.Context, hunt fsm.HuntID, id string, w io.Writer) error {
	sum := sha256.New()
	k := newCall(rest.DownloadMedia.Operation, rest.DownloadMediaParams{Hunt: hunt, Media: id}, nil)
	k.download = &download{w: io.MultiWriter(w, sum)}
	_, err := c.do(ctx, k)

	if k.download.digest == "sha-256=:"+base64.StdEncoding.EncodeToString(sum.Sum(nil))+":" {
		return err
	}
	if got := hex.EncodeToString(sum.Sum(nil)); err == nil && got != id {
		return fmt.Errorf("client: the downloaded file has the SHA-256 %s, not %s", got, id)
	}
	return err
}

// download is the destination of a response body, across attempts.
type download struct {
	w        io.Writer
	received int64
	err      error  // of w
	digest   string // the Repr-Digest of the last response
	// generated is set if another attempt may get other bytes, so that the download cannot be resumed.
	generated bool
}

func (d *download) Write(p []byte) (n int, _ error) {
	n, d.err = d.w.Write(p)
	d.received += int64(n)
	return n, d.err
}

// receive copies the part of a successful response that earlier attempts have not delivered.
func (d *download) receive(addr string, resp *http.Response) (err error) {
	d.digest = resp.Header.Get("Repr-Digest")
	if resp.StatusCode != http.StatusPartialContent { // a proxy may ignore Range
		_, err = io.CopyN(io.Discard, resp.Body, d.received)
	}
	if err == nil {
		_, err = io.Copy(d, resp.Body)
	}

	readFailed := err != nil && d.err == nil
	switch {
	case !readFailed:
		return err
	case d.generated && d.received > 0:
		// This error is not retried: another attempt would append the end of a different file.
		return fmt.Errorf("client: the response from %s was interrupted; try again: %w", addr, err)
	}
	return unreachable(addr, err)
}

// attemptTimeout returns how long one attempt may take.
func (c *Client) attemptTimeout(k *call) time.Duration {
	switch {
	case k.file != nil && k.patient:
		return transferTimeout(k.file.Size()) + rest.MaxStepwise
	case k.patient:
		return rest.MaxStepwise + grace
	case k.file != nil:
		return transferTimeout(k.file.Size())
	case k.download != nil, k.stream != nil:
		return transferTimeout(maxMedia)
	case k.longPoll:
		return maxSilence
	}
	return c.timeoutOf(k) + grace
}

// expectFrom is the size from which an upload waits for "100 Continue", so that a rejection
// arrives before the body is sent.
const expectFrom = 256 << 10

func (k *call) setTransferHeaders(req *http.Request) {
	if k.file != nil {
		req.ContentLength = k.file.Size()
		req.Header.Set("Content-Type", "application/octet-stream")
		if req.ContentLength >= expectFrom {
			req.Header.Set("Expect", "100-continue")
		}
	}
	if k.download != nil && k.download.received > 0 {
		req.Header.Set("Range", fmt.Sprintf("bytes=%d-", k.download.received))
	}
}
