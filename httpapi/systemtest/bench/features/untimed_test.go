package features

// untimed lists the operations and commands that no scenario times, separated by commas, under the reason.
var untimed = map[string]string{
	"trivial: it reads or changes one small record, whatever the size of the hunt and the cluster": `
		getHuntSchema, getOpenAPI, checkLiveness, checkReadiness, listTemplates, whoAmI, signIn, signOut,
		getIdentityProvider, getSite, updateSite, getDefaultQuota, updateDefaultQuota, updateOwner, inviteOwner,
		acceptInvitation, attachInvitation, inviteColleague, revokeColleague, createJudge, revokeJudge, createDisplay,
		revokeDisplay, revokeToken, createWebhook, deleteWebhook, takeOverWebhook, replaceJoinCode,
		getCluePage, setPageState, previewPage, confirmPack, claimInboxItem, releaseInboxItem, hidePhoto, unhidePhoto,
		deleteMedia, getHuntTime, acceptBackupDestination, finalizeUpgrade, undrainNode, resumePrize,
		cairn ready, cairn undrain, cairn backup accept, cairn operator finalize, cairn owner quota, cairn token create,
		cairn token revoke, cairn hunt budget, cairn media delete, cairn prize resume`,

	"trivial: it reads a list that has at most a few hundred short rows": `
		listColleagues, listJudges, listDisplays, listWebhooks, listQuestions, listBackups, listNodes, listPartitions,
		listSnapshots, getRouting, getKeys, getClusterHistory,
		cairn backup list, cairn nodes, cairn partitions, cairn operator keys, cairn operator raft list-peers,
		cairn debug log`,

	"trivial: it has no input, so it takes as long as cairn version": `
		cairn help, cairn completion bash, cairn completion fish, cairn completion powershell, cairn completion zsh,
		cairn dashboards export, cairn hunt init`,

	"it does the work of a step that is timed, or undoes that work": `
		rejectInboxItem, undoAdjustment, decideLatePlay, uncollectPrize, redeemPrizeTicket, unredeemPrizeTicket,
		approveHeldWins, downloadPackFile, getBrandPicture, restoreHunt, drainNode, decommissionNode, rotateKeys,
		transferLeadership,
		cairn api, cairn serve, cairn join, cairn hunt trash, cairn hunt untrash, cairn team undo, cairn owner delete,
		cairn partitions split, cairn operator transfer, cairn operator raft transfer`,

	"it lasts until the client ends it; the benchmarks crowd and scale measure the streams": `
		openSocket, streamEvents, cairn demo`,

	"it waits for another system": `searchAddresses, startSignIn, finishSignIn`,

	"it needs a lost node, a lost file or a wrong clock": `
		removeNode, recoverPartitions, repairFile, repairHuntTime,
		cairn remove, cairn partitions recover, cairn operator raft recover, cairn backup repair, cairn hunt repair-time`,
}
