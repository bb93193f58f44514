package handlers

import (
	"bytes"
	"context"
	"image"
	"image/jpeg"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"cairn/httpapi/internal/apitest"
)

// noisyPhoto returns a JPEG that compresses as badly as a photo does.
func noisyPhoto(t *testing.T, seed byte) string {
	pixels := image.NewYCbCr(image.Rect(0, 0, 400, 300), image.YCbCrSubsampleRatio420)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(pixels.Y)
	var out bytes.Buffer
	if err := jpeg.Encode(&out, pixels, nil); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func (h *testHunt) wantThumbnail(photo string) {
	a := h.do(h.t, "GET", "/v1/hunts/h/media/"+mediaID(photo)+"?thumbnail=true", apitest.Organizer, "")
	if config, err := jpeg.DecodeConfig(strings.NewReader(a.body)); err != nil || config.Width != 384 {
		h.t.Errorf("got the status %d with a width of %d: %v", a.status, config.Width, err)
	}
}

func TestThumbnailIsDrawnAtUploadAndNeverAgain(t *testing.T) {
	withRally(t, func(t *testing.T, h *testHunt) {
		photo := noisyPhoto(t, 1)
		h.post(nil, "/media", h.tokens["red"], photo)
		opened := h.cluster.Calls("OpenBlob")

		for range 3 {
			h.wantThumbnail(photo)
			time.Sleep(time.Hour)
			h.cluster.Game().Media.Maintain(t.Context())
		}
		if n := h.cluster.Calls("OpenBlob") - opened; n != 0 {
			t.Errorf("the photo was read %d times", n)
		}
	})
}

func TestBusyNodeSendsThumbnailsLateAndAcceptsPhotos(t *testing.T) {
	withRally(t, func(t *testing.T, h *testHunt) {
		h.post(nil, "/media", h.tokens["red"], photo(1)) // it reads the hunt's usage, which would wait too
		var requests sync.WaitGroup
		requests.Go(func() {
			hunts := h.cluster.Game().Cache
			_ = hunts.WithLease(t.Context(), hunts.Holder("h").Tenant, func(context.Context) error {
				time.Sleep(10 * time.Second)
				return nil
			})
		})
		time.Sleep(time.Millisecond)

		large, began := noisyPhoto(t, 1), time.Now()
		h.post(nil, "/media", h.tokens["red"], large)
		if waited := time.Since(began); waited > time.Second {
			t.Errorf("the upload has waited for %v of simulated time", waited)
		}
		for range 36 {
			requests.Go(func() { h.wantThumbnail(large) })
		}
		requests.Wait()
	})
}
