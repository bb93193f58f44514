package features

import (
	"slices"

	"cairn/httpapi/rest"
)

// The scenarios in this file are an operator's.

var manyHunts = Scenario{
	Name: "hunts", Input: "100 small hunts, 20 owners and 20 tokens",
	generate: func(in *Input, size int) {
		in.number("hunt", "h%d", 100*size)
		in.number("name", "Teacher %d", 20*size)
		in.values["clues"] = []string{string(encode(textClues(10, nil)))}
	},
	Steps: []Step{
		api(rest.CreateHunt).each("hunt").body(`{"id": "$hunt", "title": "Hunt $i", "clues": $clues}`).needed(),
		api(rest.CreateToken).each("name").body(`{"role": "creator", "name": "$name"}`).keep("owner", "owner"),
		api(rest.ListHunts, "page_size=1000"),
		api(rest.ListHunts, "search=absent"),
		api(rest.ListOwners),
		api(rest.ListTokens),
		api(rest.ListAuditRecords, "page_size=1000"),
		api(rest.ListLostFiles),
		api(rest.GetMetrics),
		cli("hunt list"),
		cli("token list"),
		cli("audit --limit 0"),
		cli("version"),
		act("restart", restartNode),

		api(rest.TransferHunt).each("owner").body(`{"owner": "$owner"}`).needed(),
		api(rest.GetOwner),
		api(rest.TrashHunt).each("hunt").needed(),
		api(rest.ListTrash),
		cli("hunt list-trash"),
		api(rest.DeleteOwner).each("owner"),
	},
}

var membership = Scenario{
	Name: "cluster", Input: "1,000 teams with four guesses each, to which two nodes are added",
	generate: func(in *Input, size int) {
		in.hunt(object{"clues": textClues(20, nil)})
		teams := in.teams(1000*size, nil)
		for clue := range 4 {
			for _, team := range teams {
				in.guess(team, clue, answerOf(clue))
			}
		}
	},
	Steps: slices.Concat(addPlay, []Step{
		api(rest.CreateBackup),
		cli("backup create saved.backup").needed(),
		cli("backup inspect saved.backup"),
		cli("backup verify saved.backup"),
		cli("backup restore saved.backup --data restored --undo-deletions"),
		api(rest.DeleteHunt).needed(),
		cli("backup restore-hunt saved.backup h").needed(),

		act("restart", restartNode),
		act("two nodes join", joinTwoNodes),
		api(rest.GetCluster),
		api(rest.CheckConsistency).body("{}"),
		cli("operator check-consistency"),
		cli("status"),
		cli("debug bundle"),
		api(rest.SplitPartition, "partition=0").body(`{"at": 1000}`),
		cli("drain --node n3"),
		cli("operator rotate-keys"),
		cli("leave --node n3 --yes"),
	}),
}
