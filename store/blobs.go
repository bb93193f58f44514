package store

import (
	"fmt"
	"path/filepath"
	"syscall"

	"github.com/dustin/go-humanize"

	"cairn/store/blob"
)

const (
	blobsDir     = "blobs"
	blobCacheDir = "cache"
	documentsDir = "documents"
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

// OpenDocuments is OpenBlobs for the durable store of the hunts' documents. It accepts files with less free space,
// because an organizer must still be able to correct a clue when photos are rejected.
func (d *Dir) OpenDocuments(corrupt func(blob.Hash, error)) (*blob.Store, error) {
	return blob.Open(blob.Config{
		Path:       filepath.Join(d.path, documentsDir),
		FS:         d.opts.FS,
		CheckSpace: func() error { return d.checkBlobSpace(d.headroom()) },
		Corrupt:    corrupt,
	})
}

// CheckUploadSpace returns a disk-full error if there is too little space for new files; see SpaceLow.
func (d *Dir) CheckUploadSpace() error { return d.checkBlobSpace(lowHeadrooms * d.headroom()) }

func (d *Dir) checkBlobSpace(least uint64) error {
	free, err := d.Free()
	if err != nil || free >= least {
		return err
	}
	return fmt.Errorf("the remaining %s of disk space are reserved for logs and snapshots: %w",
		humanize.IBytes(free), syscall.ENOSPC)
}
