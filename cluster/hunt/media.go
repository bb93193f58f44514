package hunt

import (
	"context"
	"encoding/hex"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/query"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// MediaHash is the SHA-256 of an uploaded file. Its hex form is the file's id.
type MediaHash = [32]byte

// parseMediaID returns false if id is not 64 lowercase hex digits.
func parseMediaID(id string) (hash MediaHash, ok bool) {
	if !document.IsMediaID(id) {
		return hash, false
	}
	_, err := hex.Decode(hash[:], []byte(id))
	return hash, err == nil
}

// checkPicture returns Invalid unless a submission names a picture that its team has uploaded. The
// upload is then durable. A retry needs none, because the picture may have been erased since.
func (s *Store) checkPicture(ctx context.Context, in *Submission) error {
	if hash, ok := parseMediaID(in.Media); ok && in.Team != "" {
		if found, err := s.blobs(ctx, in.Hunt, in.Team, hash); len(found) > 0 || err != nil {
			return err
		}
		retry, _, err := query.Team(ctx, s.engine, view.Scope{Hunt: in.Hunt}, in.Team, engine.Default,
			view.WasSubmitted{Team: in.Team, Generation: in.Generation, Key: in.Key})
		if retry || err != nil {
			return err
		}
	}
	return invalid("media", "is not the id of a picture that this team has uploaded; upload the picture first")
}

// blobs returns an owner's reference to a file, or an empty list.
func (s *Store) blobs(ctx context.Context, h fsm.HuntRef, owner fsm.TeamID, hash MediaHash) ([]partition.Blob, error) {
	list, _, err := query.Team(ctx, s.engine, view.Scope{Hunt: h}, owner, engine.Default,
		view.GetBlob{Owner: owner, Hash: hash})
	return list, err
}
