// Package command sends the game's commands to partitions, and decodes their results.
package command

import (
	"context"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// Propose commits a command and decodes its result.
func Propose[T any](
	ctx context.Context, e engine.Engine, class admission.Class, cmd game.Command,
) (result *T, replayed bool, err error) {
	res, err := e.Propose(ctx, Encode(class, cmd))
	if err == nil {
		result, err = Result[T](&res)
	}
	return result, err == nil && res.Replayed, err
}

// Encode returns a command as the engine takes it.
func Encode(class admission.Class, cmd game.Command) *partition.Command {
	encoded := game.Encode(cmd)
	encoded.Class = uint8(class)
	return encoded
}

// Result returns the value or the error of a command's result.
func Result[T any](res *partition.Result) (*T, error) {
	if res.Err != nil {
		return nil, res.Err
	}
	result, err := game.DecodeResult[T](res.Body)
	if err != nil {
		return nil, fsm.Errorf(fsm.OutcomeUnknown, "cannot decode the leader's response: %v", err)
	}
	return result, nil
}

// Unconfirmed reports whether a request failed without a definite result, so that it should be retried.
func Unconfirmed(err error) bool {
	if err == nil {
		return false
	}
	k := fsm.KindOf(err)
	return k == fsm.Unavailable || k == fsm.OutcomeUnknown || k == fsm.Overloaded
}
