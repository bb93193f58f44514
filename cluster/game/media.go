package game

import (
	"context"
	"encoding/hex"

	"cairn/cluster/engine"
	"cairn/cluster/hunt"
	"cairn/fsm"
	fsmgame "cairn/fsm/game"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// MediaHash is the SHA-256 of an uploaded file. Its hex form is the file's id.
type MediaHash = [32]byte

// parseMediaID returns false if id is not 64 lowercase hex digits.
func parseMediaID(id string) (hash MediaHash, ok bool) {
	if !hunt.IsMediaID(id) {
		return hash, false
	}
	_, err := hex.Decode(hash[:], []byte(id))
	return hash, err == nil
}

// CheckPicture returns Invalid unless id names a picture that the team has uploaded. The upload is
// then durable.
func (s *Store) CheckPicture(ctx context.Context, h fsm.HuntRef, team fsm.TeamID, id string) error {
	if hash, ok := parseMediaID(id); ok && team != "" {
		if found, err := s.blobs(ctx, h, team, hash); len(found) > 0 || err != nil {
			return err
		}
	}
	return invalid("media", "is not the id of a picture that this team has uploaded; upload the picture first")
}

// blobs returns an owner's reference to a file, or an empty list.
func (s *Store) blobs(ctx context.Context, h fsm.HuntRef, owner fsm.TeamID, hash MediaHash) ([]partition.Blob, error) {
	w := newQuery(queryBlob, h)
	w.String(string(owner))
	w.Bytes(hash[:])
	list, _, err := fetch(s.teamReader(ctx, h, owner, engine.Default), w.B, readBlobs)
	return list, err
}

func evalBlob(m fsmgame.Reader, h fsm.HuntRef, r *wire.Reader, w *wire.Writer) error {
	owner, hash := readTeamID(r), partition.ReadHash(r)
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
