package controller

import (
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
)

// These aliases serve the packages that still use the former names.
type AdminState = table.AdminState

const Alive = table.Alive

type Backup = table.Backup
type BackupFailure = table.BackupFailure
type BackupPartition = table.BackupPartition
type Backups = table.Backups
type BeginRotation = table.BeginRotation
type ClusterHeader = table.ClusterHeader

const Complete = table.Complete
const DefaultReplicas = table.DefaultReplicas

type DesiredReplica = table.DesiredReplica

const Distributing = table.Distributing
const Down = table.Down
const Draining = table.Draining

type Envelope = table.Envelope

const FinalizeAfter = table.FinalizeAfter

type FinishSplit = table.FinishSplit
type Generation = table.Generation

var InitialKeys = table.InitialKeys

type Keys = table.Keys

const Leaving = table.Leaving
const Left = table.Left

type MarkBootstrapped = table.MarkBootstrapped
type MarkRecreated = table.MarkRecreated

const MaxAddress = table.MaxAddress
const MaxBackupText = table.MaxBackupText
const MaxBackups = table.MaxBackups
const MaxEnvelope = table.MaxEnvelope
const MaxMembers = table.MaxMembers
const MaxName = table.MaxName
const MaxPartitions = table.MaxPartitions
const MaxReplicas = table.MaxReplicas
const MaxSecret = table.MaxSecret
const MaxSkip = table.MaxSkip

type Member = table.Member
type MemberState = table.MemberState
type NodeDown = table.NodeDown
type NodeUp = table.NodeUp
type Origin = table.Origin
type Partition = table.Partition
type Phase = table.Phase
type PublishSplit = table.PublishSplit
type RecordBackup = table.RecordBackup
type RecordBackupFailure = table.RecordBackupFailure
type RecordUpgradeWait = table.RecordUpgradeWait
type Recover = table.Recover
type Recovery = table.Recovery
type Recreate = table.Recreate
type Recreation = table.Recreation
type RegisterSnapshots = table.RegisterSnapshots
type RemoveMember = table.RemoveMember
type RenewMember = table.RenewMember

var ReplacedName = table.ReplacedName

type RestorePartition = table.RestorePartition
type Resume = table.Resume
type ReuseReplicas = table.ReuseReplicas
type ReusedReplica = table.ReusedReplica
type Seed = table.Seed

const Serving = table.Serving

type SetAdminState = table.SetAdminState
type SetFeatureLevel = table.SetFeatureLevel
type SetKeys = table.SetKeys
type SetReplicas = table.SetReplicas
type SetTargets = table.SetTargets
type Settings = table.Settings
type Snapshot = table.Snapshot

const Switching = table.Switching

type Table = table.Table
type TargetChange = table.TargetChange
type TargetReplica = table.TargetReplica
type Upgrade = table.Upgrade

var ValidBackupText = table.ValidBackupText
var ValidReplicas = table.ValidReplicas

type AcceptInvitation = catalog.AcceptInvitation

const AccountLevel = catalog.AccountLevel

var AccountToken = catalog.AccountToken

type AddNotice = catalog.AddNotice
type AddWebhook = catalog.AddWebhook
type AdvanceHunt = catalog.AdvanceHunt
type Catalog = catalog.Catalog
type Content = catalog.Content
type CreateHunt = catalog.CreateHunt
type CreateSession = catalog.CreateSession
type CreateToken = catalog.CreateToken

const DefaultBudget = catalog.DefaultBudget

var DefaultQuota = catalog.DefaultQuota
var Delegated = catalog.Delegated

type DeleteHunt = catalog.DeleteHunt
type DeleteOwner = catalog.DeleteOwner
type EditPauses = catalog.EditPauses

var ErrHuntExists = catalog.ErrHuntExists
var ErrQuota = catalog.ErrQuota

type ForgetDeleted = catalog.ForgetDeleted
type Freeze = catalog.Freeze
type Header = catalog.Header
type Hunt = catalog.Hunt
type HuntListing = catalog.HuntListing
type HuntStorage = catalog.HuntStorage

var InMemory = catalog.InMemory

type Keeper = catalog.Keeper
type Listing = catalog.Listing

const ListingLevel = catalog.ListingLevel
const MaxAccounts = catalog.MaxAccounts
const MaxBudget = catalog.MaxBudget
const MaxChunk = catalog.MaxChunk
const MaxCreatedHunts = catalog.MaxCreatedHunts
const MaxDelegated = catalog.MaxDelegated
const MaxDeleted = catalog.MaxDeleted
const MaxDocument = catalog.MaxDocument
const MaxDocuments = catalog.MaxDocuments
const MaxHomes = catalog.MaxHomes
const MaxHuntWebhooks = catalog.MaxHuntWebhooks
const MaxHunts = catalog.MaxHunts
const MaxHuntsAtLevel2 = catalog.MaxHuntsAtLevel2
const MaxInvitedOrganizers = catalog.MaxInvitedOrganizers
const MaxNotice = catalog.MaxNotice
const MaxNoticeBytes = catalog.MaxNoticeBytes
const MaxNotices = catalog.MaxNotices
const MaxOwnedWebhooks = catalog.MaxOwnedWebhooks
const MaxOwnerWebhooks = catalog.MaxOwnerWebhooks
const MaxOwners = catalog.MaxOwners
const MaxQuota = catalog.MaxQuota
const MaxRate = catalog.MaxRate
const MaxReason = catalog.MaxReason
const MaxSessions = catalog.MaxSessions
const MaxTokenName = catalog.MaxTokenName
const MaxTokens = catalog.MaxTokens
const MaxUploads = catalog.MaxUploads
const MaxWebhookConfig = catalog.MaxWebhookConfig
const MaxWebhookProgress = catalog.MaxWebhookProgress
const MaxWebhooks = catalog.MaxWebhooks
const MinBudget = catalog.MinBudget

var NewStorage = catalog.NewStorage

type Notice = catalog.Notice

const Off = catalog.Off
const On = catalog.On

type Owner = catalog.Owner

var OwnerTenant = catalog.OwnerTenant

type OwnerUse = catalog.OwnerUse
type PutChunk = catalog.PutChunk
type PutHunt = catalog.PutHunt
type Quota = catalog.Quota
type RecordStorage = catalog.RecordStorage
type RemoveWebhook = catalog.RemoveWebhook
type RenewSession = catalog.RenewSession

const ReservePercent = catalog.ReservePercent

type RestoreHunt = catalog.RestoreHunt
type RevokeSession = catalog.RevokeSession
type RevokeToken = catalog.RevokeToken
type RewindHunt = catalog.RewindHunt

const RoleCreator = catalog.RoleCreator

type Run = catalog.Run
type Session = catalog.Session
type SetBudget = catalog.SetBudget
type SetDefaultQuota = catalog.SetDefaultQuota
type SetFreeze = catalog.SetFreeze
type SetHuntState = catalog.SetHuntState
type SetListings = catalog.SetListings
type SetSite = catalog.SetSite
type SetWebhookProgress = catalog.SetWebhookProgress
type SignIn = catalog.SignIn
type Site = catalog.Site
type SpreadHunt = catalog.SpreadHunt
type Storage = catalog.Storage
type Switch = catalog.Switch

type Token = catalog.Token
type TransferHunt = catalog.TransferHunt
type TrashHunt = catalog.TrashHunt

const TrashPeriod = catalog.TrashPeriod
const Unset = catalog.Unset

type UpdateOwner = catalog.UpdateOwner
type Use = catalog.Use
type Webhook = catalog.Webhook
