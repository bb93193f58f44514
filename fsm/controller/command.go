package controller

import (
	"bytes"
	"fmt"
	"reflect"

	"cairn/fsm/audit"
	"cairn/fsm/wire"
)

// Limits. A command that exceeds one is rejected with the same result on every replica. A limit
// never makes an entry undecodable, because an undecodable entry stops the whole cluster.
const (
	MaxEntry      = 256 << 10 // bytes per log entry
	MaxMembers    = 1024      // including members that left; the earliest to leave is evicted first
	MaxPartitions = 4096
	MaxReplicas   = 64        // per partition target
	MaxHunts      = 1_000_000 // in the catalog, excluding deleted hunts; see huntLimit
	MaxDeleted    = 10_000    // deleted hunts not yet confirmed by every partition
	MaxDocument   = 16 << 20  // bytes per hunt document, deflated
	MaxDocuments  = 1 << 30   // total bytes of referenced documents
	MaxChunk      = 200 << 10 // bytes per document chunk
	MaxUploads    = 16        // unreferenced documents, complete or partial; see evictUpload
	MaxTokens     = 10_000
	MaxAddress    = 255     // bytes in an address or in a node's name, zone or version
	MaxName       = 64      // bytes in a node, token or cluster ID
	MaxReason     = 1_000   // bytes in the reason for a state change
	MaxSecret     = 4 << 10 // bytes in the CA certificate, and in the sealed secrets
)

// Command is a change of the state. Each log entry holds one.
type Command interface {
	apply(*tx) Result
}

// commandKind describes a type of Command.
type commandKind struct {
	command Command // a nil pointer of the type

	// retrySafe declares that applying the command a second time cannot undo a change that was made in between.
	// For example, TrashHunt names the hunt's version, but SetBudget would bring back a budget that an admin has
	// since replaced. TestRetryUndoesNothing checks each declaration.
	retrySafe bool
}

// RetrySafe reports whether a node may propose c again after an attempt whose outcome is unknown.
func RetrySafe(c Command) bool {
	if a, ok := c.(*Audited); ok && a.Command == nil {
		return true // an act is recorded once
	}
	return commands[numberOf(Unwrap(c))].retrySafe
}

// commands gives each command its number in the log. A number is never changed or reused.
var commands = [...]commandKind{
	1:  {command: (*Bootstrap)(nil)},
	2:  {command: (*AddMember)(nil)},
	3:  {command: (*RemoveMember)(nil), retrySafe: true},
	4:  {command: (*RenewMember)(nil)},
	5:  {command: (*NodeDown)(nil)},
	6:  {command: (*SetTargets)(nil), retrySafe: true},
	7:  {command: (*MarkBootstrapped)(nil), retrySafe: true},
	8:  {command: (*PutChunk)(nil), retrySafe: true},
	9:  {command: (*CreateHunt)(nil)},
	10: {command: (*PutHunt)(nil), retrySafe: true},
	11: {command: (*SetHuntState)(nil)},
	12: {command: (*DeleteHunt)(nil), retrySafe: true},
	13: {command: (*ForgetDeleted)(nil), retrySafe: true},
	14: {command: (*CreateToken)(nil)},
	15: {command: (*RevokeToken)(nil)},
	16: {command: (*RegisterSnapshots)(nil)},
	17: {command: (*SetFeatureLevel)(nil), retrySafe: true},
	18: {command: (*NodeUp)(nil)},
	19: {command: (*SetAdminState)(nil)},
	20: {command: (*Recover)(nil), retrySafe: true},
	21: {command: (*Resume)(nil)},
	22: {command: (*Recreate)(nil), retrySafe: true},
	23: {command: (*MarkRecreated)(nil), retrySafe: true},
	24: {command: (*ReuseReplicas)(nil), retrySafe: true},
	25: {command: (*AddNotice)(nil), retrySafe: true},
	26: {command: (*AddWebhook)(nil)},
	27: {command: (*RemoveWebhook)(nil)},
	28: {command: (*SetWebhookProgress)(nil)},
	29: {command: (*SetFreeze)(nil), retrySafe: true},
	30: {command: (*RecordBackup)(nil), retrySafe: true},
	31: {command: (*RecordBackupFailure)(nil)},
	32: {command: (*BeginRotation)(nil), retrySafe: true},
	33: {command: (*SetKeys)(nil), retrySafe: true},
	34: {command: (*AdmitMember)(nil)},
	35: {command: (*PublishSplit)(nil), retrySafe: true},
	36: {command: (*FinishSplit)(nil), retrySafe: true},
	37: {command: (*RestorePartition)(nil), retrySafe: true},
	38: {command: (*RewindHunt)(nil), retrySafe: true},
	39: {command: (*SetBudget)(nil)},
	40: {command: (*CreateSession)(nil)},
	41: {command: (*RenewSession)(nil)},
	42: {command: (*RevokeSession)(nil), retrySafe: true},
	43: {command: (*RecordUpgradeWait)(nil)},
	44: {command: (*SpreadHunt)(nil), retrySafe: true},
	45: {command: (*EditPauses)(nil)},
	46: {command: (*AcceptInvitation)(nil), retrySafe: true},
	47: {command: (*SignIn)(nil)},
	80: {command: (*AdvanceHunt)(nil)},
	81: {command: (*RestoreHunt)(nil)},

	110: {command: (*SetReplicas)(nil)},
	150: {command: (*UpdateOwner)(nil)},
	151: {command: (*DeleteOwner)(nil)},
	152: {command: (*TransferHunt)(nil)},
	153: {command: (*SetDefaultQuota)(nil)},
	154: {command: (*RecordStorage)(nil)},
	165: {command: (*TrashHunt)(nil), retrySafe: true},
	185: {command: (*SetListings)(nil)},
	205: {command: (*SetSite)(nil)},
}

// logEntry is the stored form of a command.
type logEntry struct {
	Command uint8      `cbor:"1,keyasint,omitempty"` // its number; 0 if there is only an act
	Fields  []byte     `cbor:"2,keyasint,omitempty"` // the command in the tagged encoding
	Act     *audit.Act `cbor:"3,keyasint,omitempty"` // see Audited
}

// Encode returns the log entry for a command. Callers should not propose more than MaxEntry bytes;
// Apply rejects such an entry.
func Encode(c Command) []byte {
	var e logEntry
	if a, ok := c.(*Audited); ok {
		e.Act = &a.Act
		c = a.Command
	}
	if c != nil {
		e.Command = numberOf(c)
		e.Fields = wire.Marshal(c)
	}
	return wire.Marshal(&e)
}

func numberOf(c Command) uint8 {
	for number, known := range commands {
		if reflect.TypeOf(known.command) == reflect.TypeOf(c) {
			return uint8(number)
		}
	}
	panic(fmt.Sprintf("controller: %T has no number", c))
}

// Decode is the inverse of Encode and accepts only its encoding. The command does not alias entry.
// An error means that the entry is corrupt or was written by a newer build.
func Decode(entry []byte) (Command, error) {
	if len(entry) > MaxEntry {
		return nil, fmt.Errorf("decode controller entry: %w: %d bytes, over the limit of %d",
			wire.ErrMalformed, len(entry), MaxEntry)
	}

	var e logEntry
	if err := unmarshalCanonical(entry, &e); err != nil {
		return nil, fmt.Errorf("decode controller entry: %w", err)
	}

	// An act without a command, such as a download.
	if e.Act != nil && e.Command == 0 && e.Fields == nil {
		return &Audited{Act: *e.Act}, nil
	}

	if int(e.Command) >= len(commands) || commands[e.Command].command == nil {
		return nil, fmt.Errorf("%w: controller command %d is unknown to this build: upgrade this node",
			wire.ErrMalformed, e.Command)
	}
	c := reflect.New(reflect.TypeOf(commands[e.Command].command).Elem()).Interface().(Command)
	if err := unmarshalCanonical(e.Fields, c); err != nil {
		return nil, fmt.Errorf("decode controller command: %w", err)
	}

	if e.Act != nil {
		return &Audited{Act: *e.Act, Command: c}, nil
	}
	return c, nil
}

// unmarshalCanonical accepts only the bytes that wire.Marshal writes for the decoded value.
func unmarshalCanonical(data []byte, v any) error {
	if err := wire.UnmarshalStrict(data, v); err != nil {
		return err
	}
	if !bytes.Equal(wire.Marshal(v), data) {
		return fmt.Errorf("%w: %T is not in its canonical encoding", wire.ErrMalformed, v)
	}
	return nil
}
