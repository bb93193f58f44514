package server

import (
	"context"
	"fmt"
	"time"

	"cairn/cluster"
	"cairn/cluster/backup"
	"cairn/store"
	"cairn/store/blob/s3"
)

// probeTimeout bounds the check of the external stores at the first start.
const probeTimeout = 30 * time.Second

// externalStores are the places outside the data directory to which a node writes.
type externalStores struct {
	objects cluster.ObjectStore // nil without --media
	backups backup.Schedule     // To is nil without --backup-to
	all     []cluster.ExternalStore
}

// openStores requires the stores to work only at a node's first start, when a failure is probably a
// wrong setting. Later it is probably an outage, which must not keep the node down or delay it.
func openStores(ctx context.Context, conf Config) (externalStores, error) {
	var s externalStores
	if conf.Media.URL != "" {
		conf.Media.EraseVersions = true
		bucket, err := s3.New(conf.Media)
		if err != nil {
			return s, fmt.Errorf("--media: %w", err)
		}
		s.objects = bucket
		s.all = append(s.all, cluster.ExternalStore{
			Use: cluster.StoreMedia, URL: bucket.URL(), Check: bucket.Check, Retention: bucket.Retention,
		})
	}

	b := conf.Backups
	s.backups = backup.Schedule{
		Every:       b.Every,
		Keep:        b.Keep,
		Recipients:  b.publicKeys(),
		Declined:    b.To == NoBackups,
		Unencrypted: b.unencrypted() || conf.Desktop != nil, // its backups are exactly as private as its data
	}
	if _, isBucket := b.bucket(); isBucket {
		s.backups.OpenBucket = func(url string) (backup.Destination, error) {
			former := b
			former.To = url
			return former.destination()
		}
	}
	if b.scheduled() {
		to, err := b.destination()
		if err != nil {
			return s, fmt.Errorf("--backup-to: %w", err)
		}
		s.backups.To = to

		// Old versions of backups are not erased, because they may be the operator's protection against ransomware.
		external := cluster.ExternalStore{Use: cluster.StoreBackups, URL: to.URL(), Check: to.Check}
		if bucket, ok := to.(*s3.Store); ok {
			external.Retention = bucket.Retention
		}
		s.all = append(s.all, external)
	}

	if !store.Empty(conf.Data) {
		return s, nil
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	for _, external := range s.all {
		if err := external.Check(ctx); err != nil {
			return s, fmt.Errorf("the store for %s: %w", external.Use, err)
		}
	}
	if conf.KeyFile != "" {
		return s, s.backups.CheckEncryption(ctx)
	}
	return s, nil
}
