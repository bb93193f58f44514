package store

import (
	"fmt"
	"path/filepath"
	"syscall"

	"cairn/store/blob"
)

const (
	blobsDir     = "blobs"
	blobCacheDir = "cache"
)

// OpenBlobs opens the directory's durable blob store, and a cache of cacheSize bytes. It must be
// called at most once. corrupt is called for each file that is found to be corrupt.
func (d *Dir) OpenBlobs(cacheSize int64, corrupt func(blob.Hash, error)) (durable, cache *blob.Store, err error) {
	conf := blob.Config{Path: filepath.Join(d.path, blobsDir), FS: d.disk, CheckSpace: d.checkBlobSpace, Corrupt: corrupt}
	if durable, err = blob.Open(conf); err != nil {
		return nil, nil, err
	}
	conf.Path, conf.CacheSize = filepath.Join(d.path, blobCacheDir), cacheSize
	cache, err = blob.Open(conf)
	return durable, cache, err
}

func (d *Dir) checkBlobSpace() error {
	free, err := d.Free()
	if err != nil || free >= lowHeadrooms*d.headroom() {
		return err
	}
	return fmt.Errorf("the remaining %d MiB of disk space are reserved for logs and snapshots: %w", free>>20, syscall.ENOSPC)
}
