// Package call sends the game's commands and queries to partitions.
//
// The engine carries both as bytes, because it knows nothing of the game. The functions here encode a command of
// package game or a query of package view, pass it to the engine, and decode the result into its type.
// They authorize nothing.
package call

import (
	"context"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// Propose commits a command and decodes its result. replayed is true if an earlier command with the same idempotency
// key has produced the result. After OutcomeUnknown the command may or may not have been applied.
func Propose[T any](
	ctx context.Context, e engine.Engine, class admission.Class, cmd game.Command,
) (result *T, replayed bool, err error) {
	result = new(T)
	if replayed, err = ProposeInto(ctx, e, class, cmd, result); err != nil {
		return nil, false, err
	}
	return result, replayed, nil
}

// ProposeInto is Propose for the zero value that result points to.
func ProposeInto(
	ctx context.Context, e engine.Engine, class admission.Class, cmd game.Command, result any,
) (replayed bool, err error) {
	res, err := e.Propose(ctx, Encode(class, cmd))
	if err != nil {
		return false, err
	}
	return res.Replayed, decode(res.Body, result)
}

// Encode returns a command as the engine takes it.
func Encode(class admission.Class, cmd game.Command) *partition.Command {
	encoded := game.Encode(cmd)
	encoded.Class = uint8(class)
	return encoded
}

// Result returns the value or the error of a result of engine.Engine.ProposeAll.
func Result[T any](res *partition.Result) (*T, error) {
	if res.Err != nil {
		return nil, res.Err
	}

	result := new(T)
	if err := decode(res.Body, result); err != nil {
		return nil, err
	}
	return result, nil
}

// decode reports a failure as OutcomeUnknown, because the command was applied although the caller has no result.
func decode(body []byte, result any) error {
	if err := game.DecodeResultInto(body, result); err != nil {
		return fsm.Errorf(fsm.OutcomeUnknown, "cannot decode the leader's response: %v", err)
	}
	return nil
}

// Unconfirmed reports whether a request failed without a definite result, so that it should be retried.
func Unconfirmed(err error) bool {
	if err == nil {
		return false
	}
	k := fsm.KindOf(err)
	return k == fsm.Unavailable || k == fsm.OutcomeUnknown || k == fsm.Overloaded
}
