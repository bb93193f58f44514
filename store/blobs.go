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
// called at most once. corrupt is called for each file that is found to be corrupt. Neither store
// uses the ballast.
func (d *Dir) OpenBlobs(cacheSize int64, corrupt func(blob.Hash, error)) (durable, cache *blob.Store, err error) {
	conf := blob.Config{
		Path:       filepath.Join(d.path, blobsDir),
		FS:         d.opts.FS,
		CheckSpace: d.CheckUploadSpace,
		Corrupt:    corrupt,
	}
	if durable, err = blob.Open(conf); err != nil {
		return nil, nil, err
	}

	conf.Path = filepath.Join(d.path, blobCacheDir)
	conf.CacheSize = cacheSize
	// Downloads pass through the cache, so it must keep working with less free space. It then keeps few files.
	conf.CheckSpace = func() error { return d.checkBlobSpace(d.headroom()) }
	conf.LowOnSpace = func() bool { return d.Space() != SpaceOK }
	cache, err = blob.Open(conf)
	return durable, cache, err
}

// CheckUploadSpace returns a disk-full error if there is too little space for new files; see SpaceLow.
func (d *Dir) CheckUploadSpace() error { return d.checkBlobSpace(lowHeadrooms * d.headroom()) }

func (d *Dir) checkBlobSpace(least uint64) error {
	free, err := d.Free()
	if err != nil || free >= least {
		return err
	}
	return fmt.Errorf("the remaining %d MiB of disk space are reserved for logs and snapshots: %w",
		free>>20, syscall.ENOSPC)
}
