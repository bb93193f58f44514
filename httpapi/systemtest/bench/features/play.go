package features

import (
	"fmt"
	"slices"

	"cairn/httpapi/rest"
)

// Scenarios are all scenarios. Those in this file differ in the shape of their play.
var Scenarios = []Scenario{
	ordered, contest, lesson, route, offline, longGame, trail, prizes,
	photos, cards, roster, imports, manyHunts, membership,
}

// These steps create the hunt h from the files of the input.
var (
	createHunt = []Step{
		api(rest.CreateHunt).body("@hunt.json").needed(),
		api(rest.SetBudget).body(`{"bytes": 4294967296}`).needed(),
	}
	addTeams = slices.Concat(createHunt, []Step{api(rest.ImportTeams).body("@teams.ndjson").needed()})
	addPlay  = slices.Concat(addTeams, []Step{api(rest.ImportSubmissions).body("@guesses.ndjson").needed()})
)

// watchPlay are the reads of a console.
var watchPlay = []Step{
	api(rest.GetLeaderboard).firstPage(),
	api(rest.GetLeaderboardHistory),
	api(rest.GetStats),
	api(rest.GetProgress),
	api(rest.GetReport),
	api(rest.GetReport).note("repeated"),
	api(rest.ListWrongAnswers),
	api(rest.ListHuntSubmissions).firstPage(),
	api(rest.ListHuntSubmissions, "answer=absent"),
	api(rest.ListTeams, "page_size=1000"),
	api(rest.GetResults, "format=csv"),
	api(rest.GetResults, "format=report"),
}

// resetPlay discards the play of all teams.
var resetPlay = []Step{
	api(rest.SetHuntState, "confirm=true").body(`{"state": "draft"}`).needed(),
	api(rest.ResetHunt),
}

var ordered = Scenario{
	Name: "ordered", Input: "1,000 teams that make 20 guesses each, in the order of their ids",
	generate: func(in *Input, size int) {
		in.hunt(object{"clues": textClues(20, nil)})
		teams := in.teams(1000*size, nil)
		for clue := range 10 {
			for _, team := range teams {
				in.guess(team, clue, in.wrongAnswer())
			}
			for _, team := range teams {
				in.guess(team, clue, answerOf(clue))
			}
		}
	},
	Steps: slices.Concat(addPlay, watchPlay, []Step{
		api(rest.GetHunt),
		api(rest.GetScreen),
		api(rest.GetBudget),
		api(rest.GetRetention),
		api(rest.GetTeam, "rank=true"),
		api(rest.ListTeams, "search=absent"),
		api(rest.GetLeaderboard, "paginate=true", "page_size=1000"),
		api(rest.GetLeaderboard, "format=csv"),
		api(rest.GetCTFtimeFeed),
		api(rest.ListHuntSubmissions, "page_size=1000"),
		api(rest.ListHuntSubmissions, "clue=c19"),
		api(rest.GetHuntTimeline, "page_size=1000"),
		api(rest.GetResults, "format=clues"),
		api(rest.GetResults, "format=iof"),
		api(rest.GetResults, "format=report", "type=xlsx"),
		cli("hunt show h"),
		cli("hunt retention h"),
		cli("leaderboard h --limit 0"),
		cli("hunt submissions h --limit 0"),
		cli("hunt submissions h --answer absent"),
		cli("hunt results h"),
		cli("events h --once"),

		api(rest.ReplaceHunt).body("@edit1.json"),
		api(rest.PreviewResults).body(`{"rejudge": {"clue": "c0", "accept": "guess 7"}}`),
		api(rest.RejudgeHunt, "confirm=true").body(`{"clue": "c0", "accept": "guess 7"}`),
		cli("hunt rejudge h --dry-run"),
		api(rest.AdjustTeam, "confirm=true"),
		api(rest.UpdateTeam, "confirm=true").body(`{"status": "disqualified", "reason": "Took a taxi"}`),

		api(rest.ExportHunt, "results=true").save("archive.zip"),
		cli("hunt export h --results -f -"),
		api(rest.ImportArchive, "results=true", "id=copy").body("@archive.zip"),
	}, resetPlay),
}

var contest = Scenario{
	Name: "contest", Input: "500 teams in divisions that make 10 guesses each, in random order, at falling values",
	generate: func(in *Input, size int) {
		const clues, divisions = 50, 20
		group := func(i int) object { return object{"id": fmt.Sprint("g", i)} }
		in.hunt(object{
			"divisions": list(divisions, group), "categories": list(5, group),
			"ranking": []string{"points", "solve_time"},
			"clues": textClues(clues, func(i int, clue object) {
				clue["points"] = 500
				clue["scoring"] = object{"minimum": 50, "decay": 100 * size}
				clue["first_solves"] = []int{30, 20, 10}
				clue["answers"] = []any{answerOf(i), object{"kind": "per_team", "template": "flag{%s}"}}
			}),
		})
		teams := in.teams(500*size, func(i int, team object) {
			team["division"] = fmt.Sprint("g", i%divisions)
			team["categories"] = []string{fmt.Sprint("g", i%5)}
		})
		for _, turn := range in.rng.Perm(10 * len(teams)) {
			team, move := turn/10, turn%10
			clue := (team*7 + move/2*3) % clues
			in.guess(teams[team], clue, []string{in.wrongAnswer(), answerOf(clue)}[move%2])
		}
	},
	Steps: slices.Concat(addTeams, []Step{cli("replay h guesses.ndjson").needed()}, watchPlay, []Step{
		api(rest.GetLeaderboard, "division=g3", "paginate=true", "page_size=1000"),
		api(rest.GetResults, "category=g1"),
		api(rest.ListSharedAnswers),
		api(rest.ListClues),
		cli("leaderboard h --history"),
		cli("hunt results h -f results.xlsx"),

		api(rest.FreezeHunt).body("{}"),
		api(rest.GetLeaderboard, "view=public").firstPage(),
		api(rest.RevealHunt),
		api(rest.AddPause, "confirm=true"),
		api(rest.RemovePause, "from=2020-05-01T14:10:00Z", "until=2020-05-01T14:15:00Z", "confirm=true"),
		cli("hunt add-pause h 2020-05-02T14:10:00Z 2020-05-02T14:25:00Z --yes").needed(),
		cli("hunt remove-pause h 2020-05-02T14:10:00Z 2020-05-02T14:25:00Z --yes"),
		cli("hunt pause h --yes"),
		cli("hunt open h --yes"),
		cli("hunt rejudge h --revoke --yes"),
		cli("team adjust h t000001 points 5 --reason costume --yes"),
		cli("team update h t000001 --division g2 --yes"),
		api(rest.ResetTeam),
		api(rest.DeleteTeam),
		cli("team delete h t000002 --yes"),

		cli("hunt export h --results -f archive.zip").needed(),
		cli("hunt create -f archive.zip --id copy").needed(),
		cli("replay copy archive.zip"),
		api(rest.CreateRun).body(`{"id": "run"}`).needed(),
		api(rest.ImportResults, "hunt=run").body("@archive.zip"),
		api(rest.EraseHunt).body(`{"nicknames": true, "positions": true}`),
		cli("hunt erase h --questions --yes"),
		cli("hunt close h --yes"),
		cli("hunt draft h --yes"),
		cli("hunt reset h --yes"),
		cli("hunt delete h --yes"),
	}),
}

var lesson = Scenario{
	Name: "lesson", Input: "200 clues, of which each of 1,000 teams answers five",
	generate: func(in *Input, size int) {
		clues := 200 * size
		in.hunt(object{
			"occasion": "lesson", "order": "any", "languages": []string{"en", "de"}, "clues": textClues(clues, nil),
		})
		teams := in.teams(1000, nil)
		for move := range 5 {
			for i, team := range teams {
				clue := (i*13 + move) % clues
				in.guess(team, clue, answerOf(clue))
			}
		}
		in.values["open_clue"] = []string{clueID(0)}
		in.values["answer"] = []string{answerOf(0)}
	},
	Steps: slices.Concat(addPlay, watchPlay, []Step{
		api(rest.GetHunt),
		api(rest.ListClues),
		api(rest.AwaitChanges),
		api(rest.GetResults, "format=clues"),
		cli("hunt results h --format report"),
		cli("hunt show h --settings"),

		api(rest.ValidateHunt),
		api(rest.RehearseHunt),
		api(rest.PreviewClue),
		api(rest.TryGuess),
		api(rest.RescheduleHunt).body(`{"document": $document, "assumed_start": "$now", "starts_at": "2040-05-01T10:00:00Z"}`),
		cli("hunt validate -f hunt.json"),
		cli("hunt rehearse -f hunt.json"),
		cli("hunt try -f hunt.json c0 guess"),

		api(rest.ReplaceHunt).body("@edit1.json"),
		cli("hunt update -f edit2.json"),
		api(rest.ExportTexts),
		api(rest.ImportTexts),
		api(rest.RejudgeHunt, "confirm=true").body("{}"),
		api(rest.CreateRun).body("{}"),
		api(rest.CreateCopy).body("{}"),
		api(rest.ExportHunt),
	}, resetPlay),
}

var route = Scenario{
	Name: "route", Input: "a spread route of 50 stops, with 100 teams",
	generate: func(in *Input, size int) {
		in.hunt(object{
			"rounds": []object{{"id": "walk", "order": "spread"}},
			"clues": textClues(50*size, func(_ int, clue object) {
				clue["round"] = "walk"
				clue["skip"] = object{"cost": 1}
			}),
		})
		in.teams(100, func(i int, team object) { team["position"] = i + 1 })
	},
	Steps: slices.Concat(addTeams, []Step{
		api(rest.RehearseHunt),
		cli("hunt rehearse -f hunt.json"),
		api(rest.ListClues).each("team").keep("open_clue", "clues.id"),
		api(rest.SubmitGuess).each("team").body(`{"clue": "$open_clue", "answer": "guess"}`),
		api(rest.TakeHint).each("team").body(`{"clue": "$open_clue", "hint": "hint"}`),
		api(rest.SkipClue).each("team").body(`{"clue": "$open_clue"}`),
		api(rest.GetProgress),
		api(rest.ReplaceHunt).body("@edit1.json"),
	}),
}

var offline = Scenario{
	Name: "offline", Input: "10 codes in a sealed pack, and 50 teams that send queued guesses",
	generate: func(in *Input, size int) {
		clues := textClues(10*size, func(i int, clue object) {
			clue["answers"] = []any{object{"kind": "code"}}
			if i > 0 {
				clue["unlock"] = clueID(i - 1)
			}
		})
		clues = append(clues, object{"id": "text", "answers": []string{"yes"}})
		in.hunt(object{"offline": "sealed", "clues": clues})
		in.teams(50*size, nil)
	},
	Steps: slices.Concat(addTeams, []Step{
		api(rest.GetPack).note("first").needed(),
		api(rest.GetPack, "team=t000001"),
		api(rest.GetCheckpoint),
		api(rest.ReportPhone).each("team"),
		api(rest.SubmitGuess).each("team").body(`{"clue": "text", "answer": "yes", "claimed_at": "$now", "phone": "f3Jq8xZb"}`).
			needed(),
		api(rest.GetLatePlay),
		cli("hunt late-play h"),
		api(rest.PreviewResults).body(`{"claimed_times": true}`),
		api(rest.AcceptClaimedTimes),
		cli("hunt accept-late h --dry-run"),
		cli("hunt dismiss-late h"),
		api(rest.PrintStations),
		act("restart", restartNode),
		api(rest.GetPack).note("after a restart"),
	}),
}

var longGame = Scenario{
	Name: "long", Input: "one team with 300 guesses, 50 notices, and questions of 10 teams",
	generate: func(in *Input, size int) {
		in.hunt(object{"attempts": object{"cooldown": "none"}, "clues": textClues(20, nil)})
		in.teams(10*size, nil)
		in.number("guess", "guess %d", 300*size)
		in.number("notice", "Notice %d", 50*size)
	},
	Steps: slices.Concat(addTeams, []Step{
		api(rest.SubmitGuess, "team=t000000").each("guess").body(`{"clue": "c0", "answer": "$guess"}`).needed(),
		cli("submit h c1 guess --team t000000"),
		api(rest.SendNotice).each("notice").body(`{"text": "$notice"}`).needed(),
		api(rest.ListNotices),
		api(rest.ListTeamSubmissions, "page_size=1000"),
		api(rest.GetTimeline, "page_size=1000"),
		api(rest.AwaitChanges),
		api(rest.RejudgeHunt, "confirm=true").body(`{"clue": "c0", "accept": "guess 7"}`),
		api(rest.AskQuestion).each("team").keep("item", "id"),
		api(rest.ListInbox),
		api(rest.GetInboxItem),
		api(rest.AnswerQuestion).each("item"),
	}),
}

var trail = Scenario{
	Name: "trail", Input: "100 teams that register, join and start",
	generate: func(in *Input, size int) {
		in.hunt(object{
			"registration": "open", "registration_code": "trail-code-2040", "max_teams": 1_000_000,
			"clock": object{"start": "team"}, "keys": object{"start": 1},
			"clues": textClues(10, func(i int, clue object) { clue["key_cost"] = i % 2 }),
		})
		in.number("name", "Family %d", 100*size)
	},
	Steps: slices.Concat(createHunt, []Step{
		api(rest.CreateTeam).each("name").body(`{"name": "$name", "check_name": true}`).
			keep("team", "team.id").keep("join_code", "team.join_code").keep("token", "token"),
		api(rest.JoinTeam).each("team"),
		api(rest.StartClock).each("team").asTeam().body("{}").needed(),
		api(rest.BuyClue).each("team").asTeam().body(`{"clue": "c1"}`),
		api(rest.FindRun).body(`{"join_code": "$join_code"}`),
		api(rest.FindHunt),
		api(rest.GetVisits),
		cli("team add h late"),
	}),
}

var prizes = Scenario{
	Name: "prizes", Input: "10,000 prize codes and 100 winners",
	generate: func(in *Input, size int) {
		codes := list(10_000*size, func(int) string { return fmt.Sprintf("%012X", in.rng.Uint64()>>16) })
		in.hunt(object{"clues": textClues(5, nil), "prizes": []object{
			{"id": "coffee", "title": "A coffee", "clue": clueID(0), "codes": codes},
			{"id": "dinner", "title": "A dinner", "count": 3},
		}})
		in.teams(100*size, nil)
		in.values["prize"] = []string{"coffee"}
		in.values["answer"] = []string{answerOf(0)}
	},
	Steps: slices.Concat(addTeams, []Step{
		api(rest.SubmitGuess).each("team").body(`{"clue": "c0", "answer": "$answer"}`).needed(),
		api(rest.ListPrizes),
		api(rest.ListPrizeWinners, "page_size=1000"),
		api(rest.ExportPrizeWinners, "type=xlsx"),
		cli("prize winners h coffee"),
		api(rest.ListPrizeCandidates),
		api(rest.ListHeldWins),
		api(rest.GivePrize, "prize=dinner"),
		api(rest.CollectPrize),
		api(rest.RevokePrize, "team=t000001"),
		api(rest.ReplaceHunt).body("@edit1.json"),
	}),
}
