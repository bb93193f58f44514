package hunt

import (
	"context"
	"encoding/hex"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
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
		w := newQuery(querySubmitted, in.Hunt)
		w.String(string(in.Team))
		w.U32(in.Generation)
		w.String(in.Key)
		retry, _, err := fetch(s.teamReader(ctx, in.Hunt, in.Team, engine.Default), w.B, (*wire.Reader).Bool)
		if retry || err != nil {
			return err
		}
	}
	return invalid("media", "is not the id of a picture that this team has uploaded; upload the picture first")
}

func evalSubmitted(m game.Reader, h fsm.HuntRef, r *wire.Reader, w *wire.Writer) error {
	e := partition.Envelope{
		Hunt: h.ID, Incarnation: h.Incarnation, Team: readTeamID(r), Generation: r.U32(), Key: r.String(len(r.B)),
	}
	retry, err := m.IsRetry(&game.Submit{Envelope: e})
	w.Bool(retry)
	return err
}

// blobs returns an owner's reference to a file, or an empty list.
func (s *Store) blobs(ctx context.Context, h fsm.HuntRef, owner fsm.TeamID, hash MediaHash) ([]partition.Blob, error) {
	w := newQuery(queryBlob, h)
	w.String(string(owner))
	w.Bytes(hash[:])
	list, _, err := fetch(s.teamReader(ctx, h, owner, engine.Default), w.B, readBlobs)
	return list, err
}

func evalBlob(m game.Reader, h fsm.HuntRef, r *wire.Reader, w *wire.Writer) error {
	owner := readTeamID(r)
	hash := partition.ReadHash(r)
	if b, ok := m.Machine().Blob(h, owner, hash); ok {
		b.Append(w)
	}
	return m.Machine().CheckOwner(h.ID, owner)
}

// readBlobs reads references to the end of a response.
func readBlobs(r *wire.Reader) (list []partition.Blob) {
	for len(r.B) > 0 && r.Err() == nil {
		list = append(list, partition.ReadBlob(r))
	}
	return list
}
