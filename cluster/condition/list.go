package condition

// Advice that several conditions share.
const (
	diskAdvice = "Enlarge the disk, or take a backup and then delete old hunts. Never delete files in a data " +
		"directory."
	certificateAdvice = "Replace the files of --tls-cert and --tls-key. With --acme-domain, see the node's log."
	lostHuntAdvice    = "Keep the hunt. Its personal data cannot be erased meanwhile."
)

// Nodes and quorums.
var (
	ControllerUnreachable = declare("controller_unreachable", SeverityCritical, "CairnControllerWithoutLeader",
		"The cluster has no leader",
		"Start the nodes that are down, on their data directories, or restore the network to them. Service then "+
			"resumes and nothing is lost. Do not restart the nodes that run. Only if the data of the others is "+
			`permanently lost, see "cairn operator raft recover --help".`)
	QuorumLost = declare("quorum_lost", SeverityCritical, "CairnPartitionsWithoutLeader", "Some teams cannot play",
		`Start the nodes that are down. Only if their data is permanently lost, see "cairn partitions recover `+
			`--help".`)
	NodeDown = declare("node_down", SeverityWarning, "CairnMemberDown", "A node is down",
		"Start or replace the nodes that are down.")
	NoRedundancy = declare("no_redundancy", SeverityWarning, "CairnNoRedundancy", "One failure can stop the cluster",
		"Stop no node now.")
	ReplicasUnmet = declare("replicas_unmet", SeverityWarning, "CairnReplicasUnmet",
		"The number of replicas is not as configured",
		"Give all nodes the same --replicas, and run at least that many.")
	ForeignCluster = declare("foreign_cluster", SeverityWarning, "CairnForeignCluster", "There is a second cluster",
		"Delete nothing.")
	UpgradePending = declare("upgrade_pending", SeverityInfo, "CairnUpgradePending", "An upgrade is not finalized",
		"Until then its new features are unavailable, and nodes can be rolled back.")
	LimitNear = declare("limit_near", SeverityWarning, "CairnLimitNear", "The cluster is near a limit",
		"All organizers share this limit.")
)

// A node's machine.
var (
	ReadOnly = declare("read_only", SeverityCritical, "CairnDiskFull", "Guesses are not accepted",
		"Reads and deletions still work, but idle hunts cannot be opened or erased.")
	DiskFull = declare("disk_full", SeverityCritical, "CairnDiskFull", "A disk is full",
		diskAdvice)
	DiskLow = declare("disk_low", SeverityCritical, "CairnDiskFull", "A disk is nearly full",
		diskAdvice)
	DiskFilling = declare("disk_filling", SeverityWarning, "CairnDiskFilling", "A disk has little space left",
		diskAdvice)
	MemoryLow = declare("memory_low", SeverityWarning, "CairnMemoryLow", "Memory is low",
		"Add memory, or add nodes.")
	NoSpareCPU = declare("no_spare_cpu", SeverityWarning, "CairnNoSpareCPU", "There is no CPU to spare",
		"Add nodes, or give the nodes more cores.")
	ClockOff = declare("clock_off", SeverityWarning, "CairnClockOff", "The nodes’ clocks differ",
		"Check the time synchronization.")
	ClockBehind = declare("clock_behind", SeverityWarning, "CairnClockBehind", "The server’s clock is behind",
		"Set the clock. Until then, privacy.retain and the trash delete nothing of the hunts that are used.")
	NodeCertificateExpiring = declare("node_certificate_expiring", SeverityWarning, "CairnNodeCertificateExpiring",
		"A node has not renewed its certificate", "Its log says why. A restart issues a new certificate.")
)

// The port for players.
var (
	CertificateExpired = declare("certificate_expired", SeverityCritical, "CairnCertificateExpired",
		"The TLS certificate has expired", certificateAdvice)
	CertificateExpiring = declare("certificate_expiring", SeverityWarning, "CairnCertificateExpiring",
		"The TLS certificate expires soon", certificateAdvice)
	CertificateFailing = declare("certificate_failing", SeverityWarning, "CairnCertificateFailing",
		"The TLS certificate cannot be renewed", "The node's log has the reason.")
	ClientsTurnedAway = declare("clients_turned_away", SeverityCritical, "CairnClientsTurnedAway",
		"A node is at its connection limit", "Add nodes, or raise --connections and the limit of open files.")
	HostReplaced = declare("host_replaced", SeverityWarning, "CairnHostReplaced", "A proxy hides this server’s address",
		"Set --public-url to the address that players open, or make the proxy pass the header on.")
)

// Stored data.
var (
	WritesLost = declare("writes_lost", SeverityCritical, "CairnWritesLost", "Saved changes were lost",
		"Phones send their lost play again. Ask the organizers to check the results, to repeat their last changes, "+
			"and to resume their giveaways.")
	ReplicasDiverged = declare("replicas_diverged", SeverityCritical, "CairnReplicasDiverged", "Replicas differ",
		`Run "cairn operator check-consistency" again, and drain the node that it names.`)
	OldImage = declare("old_image", SeverityWarning, "CairnOldImage", "A node was started from an old disk image",
		"It did not vote with that data, and gets new replicas from the other nodes.")
	CorruptReplica = declare("corrupt_replica", SeverityWarning, "CairnCorruptReplica", "Data is corrupt",
		`They are rebuilt if their partitions have a quorum. Otherwise keep the data directory, and see "cairn `+
			`partitions recover --help".`)
	Quarantine = declare("quarantine", SeverityWarning, "CairnQuarantine", "A node keeps files in quarantine",
		"Its files may be the last copy of lost writes, so move them to where you keep backups.")
	CopyingDocuments = declare("copying_documents", SeverityInfo, "CairnCopyingDocuments",
		"Hunt files are being copied", "Wait for that before you stop another node.")
	MediaMissing = declare("media_missing", SeverityWarning, "CairnMediaMissing", "Uploaded files have too few copies",
		"Check the node's disk space, and its connection to the other nodes.")
	StoreFailing = declare("store_failing", SeverityWarning, "CairnStoreFailing", "External storage is failing",
		"Check the service and the credentials.")
	MediaSettingsDiffer = declare("media_settings_differ", SeverityWarning, "CairnSettingsDiffer",
		"The nodes keep uploaded files in different places", "Give all nodes the same --media.")
	StoreSlow = declare("store_slow", SeverityWarning, "CairnStoreSlow", "External storage is slow",
		"Check the link to the store, and its load.")
	StoreKeepsVersions = declare("store_keeps_versions", SeverityWarning, "CairnStoreKeepsVersions",
		"External storage keeps erased data",
		"For media, allow listing and deleting versions. For backups, add a lifecycle rule that expires them.")
)

// Single hunts.
var (
	HuntDocumentLost = declare("hunt_document_lost", SeverityCritical, "CairnHuntDataLost", "A hunt file is lost",
		lostHuntAdvice)
	HuntStateLost = declare("hunt_state_lost", SeverityCritical, "CairnHuntDataLost",
		"A hunt’s stored play cannot be read", lostHuntAdvice)
	HuntQuarantined = declare("hunt_quarantined", SeverityCritical, "CairnHuntQuarantined", "A hunt has met a bug",
		"Pause the hunt, because its clocks run on. If this lasts, run a corrected version.")
	HuntTimeAhead = declare("hunt_time_ahead", SeverityCritical, "CairnHuntTimeAhead",
		"A hunt’s time is ahead of the clock", "Check the clock first.")
	ErasureOverdue = declare("erasure_overdue", SeverityWarning, "CairnErasureOverdue", "Erasure is overdue",
		"Cairn erases it once it has run for an hour past the date; shorter runs add up. If the clock is wrong, "+
			"set it now.")
	WebhookFailing = declare("webhook_failing", SeverityWarning, "CairnWebhookFailing", "A webhook is failing",
		"Its events are kept. Repair the receiver, or delete the webhook.")
)

// Backups.
var (
	BackupAbsent = declare("backup_absent", SeverityWarning, "CairnBackupAbsent", "Backups are not scheduled",
		`Set --backup-to on every node, or take one in the console or with "cairn backup create".`)
	BackupLocal = declare("backup_local", SeverityWarning, "CairnBackupLocal", "Backups share the server’s disk",
		`Set --backup-to, or take a backup in the console or with "cairn backup create", and keep it elsewhere.`)
	BackupFormer = declare("backup_former", SeverityWarning, "CairnBackupFormer", "A former destination has backups",
		`Delete them once you no longer need them, or run "cairn backup accept" to keep them.`)
	BackupUnencrypted = declare("backup_unencrypted", SeverityWarning, "CairnBackupUnencrypted",
		"Backups are not encrypted", "Set --backup-recipient.")
	BackupSettingsDiffer = declare("backup_settings_differ", SeverityWarning, "CairnSettingsDiffer",
		"The nodes’ backup settings differ", "Give all nodes the same settings, because the leader's apply.")
	BackupUnshared = declare("backup_unshared", SeverityWarning, "CairnBackupUnshared",
		"The nodes do not share their backups", "Use a shared file system or a bucket.")
	BackupFailed = declare("backup_failed", SeverityWarning, "CairnBackupFailing", "Backups are failing",
		"The earlier backups are kept.")
	BackupOverdue = declare("backup_overdue", SeverityWarning, "CairnBackupTooOld", "A backup is overdue",
		"Unless backups fail, check that every node has --backup-to: only the controller's leader takes backups.")
	BackupIncomplete = declare("backup_incomplete", SeverityWarning, "CairnBackupIncomplete",
		"The last backup lacks files", "Start the nodes that are down, check --media, or upload the files again.")
	BackupDamaged = declare("backup_damaged", SeverityWarning, "CairnBackupDamaged", "Stored backups are damaged",
		"Check the storage, and that nothing else deletes from it.")
	BackupBehind = declare("backup_behind", SeverityWarning, "CairnBackupMismatch", "Backups have disappeared",
		`Make sure that this is the right storage, and then run "cairn backup accept".`)
	BackupAhead = declare("backup_ahead", SeverityWarning, "CairnBackupMismatch",
		"The backups are newer than this server’s data",
		`A clone needs another --backup-to. Only if this server has the right data, run "cairn backup accept".`)
	BackupForked = declare("backup_forked", SeverityWarning, "CairnBackupMismatch",
		"Another server writes to the same backups",
		`Stop the wrong server or change its --backup-to, and then run "cairn backup accept" on the right server.`)
	BackupForeign = declare("backup_foreign", SeverityWarning, "CairnBackupForeign",
		"The destination has another server’s backups",
		"If this cluster should have their hunts, stop it and restore them.")
	BackupRestored = declare("backup_restored", SeverityWarning, "CairnBackupRestored",
		"This server was restored from a backup",
		"Repeat those acts, and resume the giveaways. This warning ends after a day.")
)
