package handlers

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const sprint = `"starts_at":"@0m","ranking":["points","elapsed"],"finish_clue":"home","place_requires":"finish",
	"clock":{"limit":"60m","late_penalty":{"points":2,"per":"1m"}},"categories":[{"id":"local"}],
	"prizes":[{"id":"mug","clue":"a","count":5}],
	"clues":[{"id":"a","title":"Oak","points":100,"answers":["x"]},{"id":"home","answers":["x"]}]`

var sprintPlaces = []string{"1 red 100 10m0s", "2 blue 100 20m0s", "3 green 100"}

// withSprint runs test on a hunt with sprintPlaces. Team idle has not played, and team tester is a test team.
func withSprint(t *testing.T, test func(t *testing.T, h *timedHunt)) {
	withTimedHunt(t, sprint, func(t *testing.T, h *timedHunt) {
		h.add("red", "blue", "green", `idle,"starts_at":"@50m"`, `tester,"kind":"test","starts_at":"@0m"`)
		h.at("4m").solve("a", "blue")
		h.at("5m").solve("a", "red", "green", "tester")
		h.at("10m").solve("home", "red")
		h.at("20m").solve("home", "blue")
		test(t, h.at("30m"))
	})
}

func editedSprint(old, replacement string) string {
	return testDocument(strings.Replace(sprint, old, replacement, 1))
}

// wantQuestion requires that a change needs a confirmation, and returns its effect.
func (h *timedHunt) wantQuestion(a response) *rest.ResultsChange {
	h.t.Helper()
	var p rest.Problem
	if !a.needsConfirmation() {
		h.t.Fatalf("the change needs no confirmation: %d %s", a.status, a.body)
	}
	a.decode(h.t, &p)
	return p.Results
}

func (h *timedHunt) auditLog() []rest.AuditRecord {
	var log rest.AuditLog
	h.must(h.t, &log, "GET", "/v1/audit?hunt=h", apitest.Organizer, "")
	return log.Records
}

// newPlaces returns the places after a change, in the form of the function places.
func newPlaces(effect *rest.ResultsChange) []string {
	var rows []rest.Row
	for _, c := range effect.Places {
		p := c.After
		rows = append(rows, rest.Row{Team: c.Team, Rank: p.Rank, Status: p.Status, Score: p.Score, Elapsed: p.Elapsed})
	}
	return places(rows)
}

func TestChangeOfResultsNeedsConfirmation(t *testing.T) {
	for name, tt := range map[string]struct{ method, path, body, want string }{
		"points": {
			"PUT", "", editedSprint(`"points":100`, `"points":50`), "1 red 50 10m0s, 2 blue 50 20m0s, 3 green 50",
		},
		"a bonus": {
			"PUT", "", editedSprint(`"points":100`, `"points":100,"first_solves":[7]`),
			"1 blue 107 20m0s, 2 red 100 10m0s",
		},
		"an end before a solve": {
			"PUT", "", editedSprint(`"ranking"`, `"ends_at":"@15m","ranking"`),
			"not_finished blue 100, not_finished green 100",
		},
		"the hunt's start": {"PUT", "", editedSprint("@0m", "@1m"), "1 red 100 9m0s, 2 blue 100 19m0s"},
		"a past pause":     {"POST", "/pauses", `{"from":"@12m","until":"@15m"}`, "2 blue 100 17m0s"},
		"a team's start":   {"PATCH", "/teams/blue", `{"starts_at":"@15m"}`, "1 blue 100 5m0s, 2 red 100 10m0s"},
		"a time limit":     {"PATCH", "/teams/blue", `{"time_limit":"15m"}`, "2 green 100, 3 blue 90 20m0s"},
		"a division":       {"PATCH", "/teams/blue", `{"division":"kids"}`, "2 blue 100 20m0s"},
		"a category":       {"PATCH", "/teams/blue", `{"categories":["local"]}`, "2 blue 100 20m0s"},
		"a guest":          {"PATCH", "/teams/blue", `{"kind":"guest"}`, "2 green 100, guest blue 100 20m0s"},
		"a test team":      {"PATCH", "/teams/blue", `{"kind":"test"}`, "2 green 100, test blue 0"},
		"a start and a status": {
			"PATCH", "/teams/blue", `{"starts_at":"@1m","status":"hidden"}`, "2 green 100, hidden blue 100 19m0s",
		},
	} {
		t.Run(name, func(t *testing.T) {
			withSprint(t, func(t *testing.T, h *timedHunt) {
				h.organize("POST", "/freeze", `{"at":"@1m"}`) // it hides nothing from the comparison
				records := len(h.auditLog())

				effect := h.wantQuestion(h.try(tt.method, tt.path, tt.body))
				shown := newPlaces(effect)
				if strings.Join(shown, ", ") != tt.want || effect.Teams != len(shown) || effect.Unknown {
					t.Errorf("the effect is %q in %+v, want %s", shown, effect, tt.want)
				}
				h.wantRows(apitest.Organizer, "", sprintPlaces...)

				h.at("31m").wantStatus(200, h.try(tt.method, tt.path+"?confirm=true", tt.body), "")
				if log := h.auditLog(); len(log) != records+1 || !strings.HasSuffix(log[0].Detail, ", confirmed") {
					t.Errorf("the audit log had %d records, and is %+v", records, log)
				}
				var board rest.Leaderboard
				h.get(&board, "/leaderboard?consistency=strong", apitest.Organizer)
				for _, place := range shown {
					excluded := strings.HasPrefix(place, "test") || strings.HasPrefix(place, "hidden")
					if !excluded && !slices.Contains(places(board.Leaderboard), place) {
						t.Errorf("the leaderboard %q lacks %s", places(board.Leaderboard), place)
					}
				}

				h.wantStatus(200, h.try(tt.method, tt.path, tt.body), "") // a repetition changes nothing more
			})
		})
	}
}

func TestChangeWithoutEffectIsApplied(t *testing.T) {
	withSprint(t, func(_ *testing.T, h *timedHunt) {
		for _, change := range [][3]string{
			{"PUT", "", editedSprint(`"ranking"`, `"ends_at":"@2h","ranking"`)},
			{"PUT", "", editedSprint(`"clues":[`, `"clues":[{"id":"new","points":5,"answers":["x"]},`)},
			{"POST", "/pauses", `{"from":"@25m","until":"@28m"}`},
			{"PATCH", "/teams/red", `{"time_limit":"30m"}`},
			{"PATCH", "/teams/idle", `{"starts_at":"@40m","division":"kids","kind":"guest"}`},
			{"PATCH", "/teams/tester", `{"starts_at":"@1m"}`},
			{"POST", "/teams:shift", `{"by":"-30m"}`},
		} {
			h.wantStatus(200, h.try(change[0], change[1], change[2]), "")
			h.wantRows(apitest.Organizer, "", sprintPlaces...)
		}
		h.wantStatus(400, h.try("PATCH", "/teams/red?confirm=yes", `{"name":"Red"}`), "true or false")
	})
}

func TestIndirectChangesNeedConfirmation(t *testing.T) {
	withSprint(t, func(_ *testing.T, h *timedHunt) {
		h.wantQuestion(h.try("PATCH", "/teams/blue", `{"starts_at":"@90m"}`)) // after its finish

		// A hidden team can return without a question.
		h.wantStatus(200, h.try("PATCH", "/teams/red", `{"status":"hidden"}`), "")
		h.wantQuestion(h.try("PATCH", "/teams/red", `{"starts_at":"@1m"}`))

		// On a node that has not seen a pause yet, its removal looks like no change.
		earlier := h.cluster.Metadata().State()
		h.organize("POST", "/pauses", `{"from":"@12m","until":"@15m"}`)
		h.cluster.Lag(earlier)
		h.wantQuestion(h.try("DELETE", "/pauses?from=@12m&until=@15m", ""))
		h.cluster.Lag(earlier)
		h.wantText(h.try("PATCH", "/teams/blue", `{"starts_at":"@1m"}`), "changes_results", `"elapsed":"16m0s"`)

		// The steepness of a curve is in the document, and not in the rules.
		const curve = `"points":100,"scoring":{"minimum":10,"decay":%d}`
		h.organize("PUT", "", editedSprint(`"points":100`, fmt.Sprintf(curve, 5)))
		h.wantQuestion(h.try("PUT", "", editedSprint(`"points":100`, fmt.Sprintf(curve, 2))))

		// Closing takes green's rank, and any other state gives it back.
		h.wantStatus(200, h.try("POST", "/state", `{"state":"closed"}`), "")
		for _, state := range []string{"open", "paused", "draft"} {
			h.wantQuestion(h.try("POST", "/state", `{"state":"`+state+`"}`))
		}
	})
}

func TestRejectedEditCanBeConfirmedAndRetried(t *testing.T) {
	withSprint(t, func(t *testing.T, h *timedHunt) {
		etag := h.try("GET", "", "").header.Get("ETag")
		edited := withTimes(strings.Replace(editedSprint(`"count":5`, `"count":4`), "100", "50", 1))
		put := func(query, document string) response {
			return h.do(t, "PUT", "/v1/hunts/h"+query, apitest.Organizer, document, "If-Match", etag)
		}

		h.wantQuestion(put("", edited))
		if h.cluster.Calls("FencePrize") != 0 {
			t.Error("the rejected edit has suspended a prize")
		}
		h.wantStatus(200, put("?confirm=true", edited), `"version":2`)
		h.wantStatus(200, put("", edited), `"version":2`)
		h.wantStatus(412, put("", withTimes(testDocument(sprint))), "")
	})
}

func TestEditThatTakesAPrizeAsksForNoConfirmation(t *testing.T) {
	withSprint(t, func(t *testing.T, h *timedHunt) {
		edited := strings.Replace(editedSprint(`"count":5`, `"count":1`), "100", "50", 1)
		h.wantStatus(409, h.try("PUT", "", edited), "giveaway mug has been won")
	})
}

func TestExemptChangesReadNoResults(t *testing.T) {
	withSprint(t, func(t *testing.T, h *timedHunt) {
		h.cluster.Fault = func(op string) error {
			if op == "Read" || op == "Scatter" {
				return fsm.Errorf(fsm.Unavailable, "no quorum")
			}
			return nil
		}

		if effect := h.wantQuestion(h.try("PUT", "", editedSprint("100", "50"))); !effect.Unknown {
			t.Errorf("the effect is %+v", effect)
		}
		for _, change := range [][3]string{
			{"PUT", "", editedSprint("Oak", "The old oak by the gate")},
			{"PATCH", "/teams/red", `{"name":"Foxes","meta":{},"status":"disqualified","reason":"r"}`},
			{"POST", "/state", `{"state":"paused"}`},
			{"POST", "/state", `{"state":"open"}`},
			{"POST", "/freeze", `{}`},
			{"POST", "/reveal", ""},
			{"POST", "/state", `{"state":"closed"}`},
			{"PUT", "?confirm=true", editedSprint("100", "50")},
		} {
			h.wantStatus(200, h.try(change[0], change[1], change[2]), "")
		}
	})
}

// A team solves a dynamic clue before every read of the partitions, which changes all scores each time.
func TestPlayDuringAComparisonIsNoChange(t *testing.T) {
	const ctf = `"clues":[{"id":"a","points":500,"scoring":{"minimum":1,"decay":30},"first_solves":[9],"answers":["x"]}]`
	withTimedHunt(t, ctf, func(t *testing.T, h *timedHunt) {
		var waiting []string
		for i := range 30 {
			waiting = append(waiting, fmt.Sprint("t", i))
		}
		h.add(waiting...)
		playing := false
		h.cluster.Fault = func(op string) error {
			if op == "Scatter" && !playing {
				playing = true
				h.adjust(waiting[0], `"kind":"solve","clue":"a"`)
				waiting, playing = waiting[1:], false
			}
			return nil
		}

		h.wantStatus(200, h.try("PUT", "", testDocument(ctf+`,"ends_at":"@2h"`)), "")
		h.wantText(h.try("POST", "/results/preview", `{"claimed_times":true}`), `"total_places":0`)

		h.cluster.Fault = nil
		h.solve("a", waiting...)
		effect := h.wantQuestion(h.try("PUT", "", testDocument(strings.Replace(ctf, "500", "900", 1))))
		if effect.Teams != 30 || len(effect.Places) != 20 {
			t.Errorf("%d teams change, and %d are shown", effect.Teams, len(effect.Places))
		}
	})
}

// unconfirmedWrites lists, by their reason, the operations that write and are not rest.Operation.Confirmable.
var unconfirmedWrites = map[string]string{
	"it is play, or adds teams and their play": `importTeams joinTeam submitGuess importSubmissions
		importResults askQuestion setPageState confirmPack`,
	"it is meant to change a result": `undoAdjustment acceptPhoto rejectInboxItem reopenInboxItem
		decideInboxItems
		answerQuestion decideLatePlay acceptClaimedTimes deleteTeam resetTeam resetHunt repairHuntTime recoverPartitions
		withdrawPhoto`,
	"it creates or removes a whole hunt": `createHunt createRun createCopy importArchive restoreHunt deleteHunt
		trashHunt untrashHunt deleteOwner`,
	"it stores nothing": `validateHunt rehearseHunt rescheduleHunt tryGuess previewClue importHunt readRoster
		previewResults findRun findHunt`,
	"it changes texts, files, or what is shown": `sendNotice uploadMedia deleteMedia hidePhoto unhidePhoto
		freezeHunt revealHunt eraseHunt claimInboxItem releaseInboxItem createWebhook deleteWebhook`,
	"it concerns prizes": `redeemPrizeTicket unredeemPrizeTicket collectPrize uncollectPrize givePrize approveHeldWins
		revokePrize resumePrize`,
	"it concerns access": `inviteColleague revokeColleague acceptInvitation attachInvitation inviteOwner updateOwner
		transferHunt replaceJoinCode rotateTeamToken signIn signOut startSignIn finishSignIn createToken revokeToken
		createJudge revokeJudge createDisplay revokeDisplay takeOverWebhook`,
	"it concerns the cluster": `createBackup drainNode undrainNode decommissionNode removeNode transferLeadership
		acceptBackupDestination
		splitPartition finalizeUpgrade checkConsistency rotateKeys repairFile updateDefaultQuota updateSite setBudget`,
}

func TestEveryWriteIsConfirmableOrExempt(t *testing.T) {
	exempt := map[string]bool{}
	for _, ids := range unconfirmedWrites {
		for id := range strings.FieldsSeq(ids) {
			exempt[id] = true
		}
	}

	for _, op := range rest.Operations() {
		if op.Method != "GET" && !op.Move && op.Confirmable == exempt[op.ID] {
			t.Errorf("%s must either be compared with the results and be Confirmable, or be in unconfirmedWrites",
				op.ID)
		}
		delete(exempt, op.ID)
	}
	if len(exempt) > 0 {
		t.Errorf("these operations do not exist: %v", exempt)
	}
}

// wantWarning requires that a change needs a confirmation because of a warning with a text.
func (h *timedHunt) wantWarning(a response, text string) *rest.ResultsChange {
	h.t.Helper()
	effect := h.wantQuestion(a)
	if !effect.Warning || !strings.Contains(a.body, text) {
		h.t.Errorf("no warning says %q: %s", text, a.body)
	}
	return effect
}

func TestErasureByAnEditNeedsConfirmation(t *testing.T) {
	withSprint(t, func(t *testing.T, h *timedHunt) {
		retain := func(period string) string {
			return editedSprint(`"ranking"`, `"privacy":{"retain":"`+period+`"},"ranking"`)
		}
		h.setState("closed")
		h.at("50h")
		h.wantWarning(h.try("PUT", "", retain("1d")), "erased at once")
		h.wantStatus(200, h.try("PUT", "", retain("90d")), "")
		h.wantStatus(200, h.try("PUT", "", retain("3d")), "")

		// One confirmation covers both consequences, so both are shown.
		both := strings.Replace(retain("1d"), `"points":100`, `"points":50`, 1)
		if effect := h.wantWarning(h.try("PUT", "", both), "erased at once"); effect.Teams != 3 {
			t.Errorf("the effect is %+v", effect)
		}
		h.wantStatus(200, h.try("PUT", "?confirm=true", both), "")
	})
}

func TestDeletingAClueAsksWhilePhonesAreSilent(t *testing.T) {
	const kept = `"offline":"all","clues":[{"id":"a","answers":["x"]}`
	withTimedHunt(t, kept+`,{"id":"b","answers":["x"]}]`, func(_ *testing.T, h *timedHunt) {
		h.add("red")
		h.at("1m").play("red", "/reports", `{"phone":"a"}`)
		h.at("10m").wantWarning(h.try("PUT", "", testDocument(kept+"]")), "deleted clue")

		h.play("red", "/reports", `{"phone":"a"}`)
		h.wantStatus(200, h.try("PUT", "", testDocument(kept+"]")), "")
	})
}

func TestReopeningAsksAboutLatePlay(t *testing.T) {
	withTimedHunt(t, offlineRace("all", "arrival"), func(_ *testing.T, h *timedHunt) {
		h.add("red")
		phone := h.at("1m").disconnect("red", "a")
		h.at("10m").setState("closed")
		h.at("11m").wantStatus(200, h.try("POST", "/state", `{"state":"open"}`), "")

		h.at("12m").setState("closed")
		h.at("20m")
		phone.guess("gate", "x", "@5m", `"late":true`)
		h.wantWarning(h.try("POST", "/state", `{"state":"open"}`), "late play")
	})
}

func TestClosingNamesTheTeamsWithoutAPlace(t *testing.T) {
	withSprint(t, func(_ *testing.T, h *timedHunt) {
		h.wantStatus(200, h.try("POST", "/state", `{"state":"closed"}`), "have no place now (teams: 2)")
	})
}

// wantConsequences requires that a change needs a confirmation for exactly these consequences, such as "clues 2".
func (h *timedHunt) wantConsequences(a response, want ...string) *rest.ResultsChange {
	h.t.Helper()
	effect := h.wantWarning(a, "")
	var got []string
	for _, c := range effect.Consequences {
		got = append(got, strings.TrimSuffix(fmt.Sprint(c.Kind, " ", c.Teams, " ", c.Answers), " 0"))
	}
	if !slices.Equal(got, want) {
		h.t.Errorf("the consequences are %q, not %q: %s", got, want, a.body)
	}
	return effect
}

func (h *timedHunt) tryEdit(fields string) response { return h.try("PUT", "", testDocument(fields)) }

const twoQuestions = `"clues":[{"id":"a","points":1,"answers":["x"]},{"id":"b","points":1,"answers":["x"]}`

func TestChangedGradesNeedConfirmation(t *testing.T) {
	const lesson = `"occasion":"lesson","verdicts":"at_once","ranking":["points","last_score"],` // as in other hunts
	const third = `,{"id":"c","points":2,"answers":["x"]}]`
	withTimedHunt(t, lesson+twoQuestions+"]", func(t *testing.T, h *timedHunt) {
		h.add("red", "absent")
		h.at("1m").solve("a", "red")
		h.setState("closed")

		red := h.wantConsequences(h.tryEdit(lesson+twoQuestions+third), "grades 1").Places[0]
		if *red.Before.Percent != 50 || *red.After.Percent != 25 {
			t.Errorf("the grade goes from %d to %d", *red.Before.Percent, *red.After.Percent)
		}

		// Other hunts have no grades.
		h.wantStatus(200, h.tryEdit(twoQuestions+"]"), "")
		h.wantStatus(200, h.tryEdit(twoQuestions+third), "")
	})
}

func TestLostCluesNeedConfirmation(t *testing.T) {
	const (
		long = `"rounds":[{"id":"long"},{"id":"short"}],"clues":[{"id":"a","round":"long","answers":["x"]},
			{"id":"b","round":"long","answers":["x"]},{"id":"c","round":"short","answers":["x"]}]`
		courses = `,"divisions":[{"id":"long","rounds":["long"]},{"id":"short","rounds":["short"]}]`
	)
	withTimedHunt(t, long, func(_ *testing.T, h *timedHunt) {
		h.add("red", "blue", `tester,"kind":"test"`)
		h.at("1m").solve("a", "red")
		h.at("10m").wantConsequences(h.tryEdit(long+courses), "clues 2", "division 2")
		h.wantConsequences(h.tryEdit(long+`,"divisions":[{"id":"all"}]`), "division 2")
		h.wantConsequences(h.tryEdit(long+`,"ends_at":"@5m"`), "clues 2")
		h.wantConsequences(h.try("POST", "/state", `{"state":"draft"}`), "clues 2")
		h.wantConsequences(h.try("PATCH", "/teams/blue", `{"starts_at":"@0m","time_limit":"1m"}`), "clues 1")

		// Organizers often pause for such an edit.
		h.setState("paused")
		h.wantConsequences(h.tryEdit(long+courses), "clues 2", "division 2")
		h.setState("open")

		// These close a clue or the hunt on purpose.
		h.wantStatus(200, h.tryEdit(strings.Replace(long, `"id":"b"`, `"id":"b","closes_at":"@5m"`, 1)), "")
		h.wantStatus(200, h.tryEdit(long+`,"ends_at":"@10m"`), "")

		// The warning of the response must not promise that teams keep their clues.
		h.wantStatus(200, h.tryEdit(long), "")
		gated := strings.Replace(long, `"id":"b"`, `"id":"b","unlock":"a"`, 1)
		h.wantStatus(200, h.try("PUT", "?confirm=true", testDocument(gated+courses)), "keeps only the clues")
	})
}

func TestWorthlessAnswersNeedConfirmation(t *testing.T) {
	const open = `"clues":[{"id":"a","points":10,"answers":[{"kind":"open"}]},{"id":"b","answers":[{"kind":"open"}]}`
	withTimedHunt(t, open+"]", func(_ *testing.T, h *timedHunt) {
		h.add("red", "blue")
		h.at("5m").play("red", "/submissions", `{"clue":"a","answer":"ours"}`)
		h.at("10m").play("blue", "/submissions", `{"clue":"a","answer":"ours"}`)
		h.play("blue", "/submissions", `{"clue":"b","answer":"ours"}`)
		h.at("20m").setState("closed")

		const onlyB = `"clues":[{"id":"b","answers":[{"kind":"open"}]}]`
		h.wantConsequences(h.tryEdit(open+`],"ends_at":"@7m"`), "waiting_answers 1 2")
		h.wantConsequences(h.tryEdit(strings.Replace(open, ":10", ":0", 1)+"]"), "waiting_answers 2 2")
		h.wantConsequences(h.tryEdit(onlyB+`,"revoked_clues":["a"]`), "waiting_answers 2 2")
		h.wantConsequences(h.try("PATCH", "/teams/red", `{"kind":"test"}`), "waiting_answers 1 1")

		h.wantStatus(200, h.tryEdit(open+`],"ends_at":"@15m"`), "")
		h.wantStatus(200, h.tryEdit(onlyB), "")
	})
}

func TestAnswerThatKeepsABonusIsNotWorthless(t *testing.T) {
	const open = `"clues":[{"id":"a","points":10,"first_solves":[5],"answers":[{"kind":"open"}]}]`
	withTimedHunt(t, open, func(_ *testing.T, h *timedHunt) {
		h.add("red")
		h.at("5m").play("red", "/submissions", `{"clue":"a","answer":"ours"}`)
		h.wantStatus(200, h.tryEdit(strings.Replace(open, ":10", ":0", 1)), "")
	})
}

func TestReopeningAfterSolutionsNeedsConfirmation(t *testing.T) {
	const shown = `"show_answers":true,`
	withTimedHunt(t, twoQuestions+"]", func(_ *testing.T, h *timedHunt) {
		h.add("red", "ill")
		h.at("1m").solve("a", "red")
		h.setState("closed")
		h.wantStatus(200, h.try("POST", "/state", `{"state":"open"}`), "")

		h.wantStatus(200, h.tryEdit(shown+twoQuestions+"]"), "")
		h.setState("closed")
		for _, state := range []string{"open", "paused", "draft"} {
			reopened := h.try("POST", "/state", `{"state":"`+state+`"}`)
			h.wantConsequences(reopened, "solutions 2")
			h.wantWarning(reopened, "new run")
		}
	})

	// A team that is out of attempts has read the solution.
	attempts := func(n int) string {
		return fmt.Sprintf(`%s"solutions":"on_solve","attempts":{"limit":%d,"then":"continue"},%s]`,
			shown, n, twoQuestions)
	}
	withTimedHunt(t, attempts(1), func(_ *testing.T, h *timedHunt) {
		h.add("red", "blue")
		h.at("1m").play("red", "/submissions", `{"clue":"a","answer":"no"}`)
		h.wantConsequences(h.tryEdit(attempts(2)), "solutions 1")
	})
}
