package server

import (
	"errors"
	"fmt"

	"cairn/store/blob/s3"
)

// maxPhotoQuota is in GiB.
const maxPhotoQuota = 1 << 20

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
