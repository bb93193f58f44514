package server

import (
	"context"
	"errors"
	"fmt"
	"time"

	"cairn/cluster/blobs"
	"cairn/store/blob/s3"
)

const (
	// probeTimeout bounds the check of the object store at startup.
	probeTimeout = 30 * time.Second
	// maxPhotoQuota is in GiB.
	maxPhotoQuota = 1 << 20
)

// ValidateMedia checks Media and PhotoQuota without accessing the network.
func (c Config) ValidateMedia() error {
	switch {
	case c.PhotoQuota < 0 || c.PhotoQuota > maxPhotoQuota:
		return fmt.Errorf("--photo-quota must be 1 to %d GiB", maxPhotoQuota)
	case c.Media == s3.Config{}:
		return nil
	case c.Media.URL == "":
		return errors.New("--media-endpoint and --media-region need --media s3://BUCKET")
	}
	if err := c.Media.Validate(); err != nil {
		return fmt.Errorf("--media: %w", err)
	}
	return nil
}

// openObjectStore returns nil if no object store is configured.
func openObjectStore(ctx context.Context, conf Config) (blobs.ObjectStore, error) {
	if conf.Media.URL == "" {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	objects, err := s3.Open(ctx, conf.Media)
	if err != nil {
		return nil, fmt.Errorf("--media: %w", err)
	}
	return objects, nil
}
