package cli

import (
	"crypto/sha256"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"cairn/httpapi"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/internal/apitest"
)

// importedHunt is the hunt q on a node of its own.
type importedHunt struct {
	*testing.T
	addr string
}

// newImportedHunt creates the hunt from a sheet. edits are pairs of texts to replace once in its hunt file.
func newImportedHunt(t *testing.T, sheet string, edits ...string) importedHunt {
	node := httptest.NewServer(httpapi.New(httpapi.Config{Cluster: apitest.New()}))
	t.Cleanup(node.Close)
	h := importedHunt{t, node.URL}

	file := h.run(0, "hunt import "+h.file(sheet), "")
	for i := 0; i < len(edits); i += 2 {
		file = strings.Replace(file, edits[i], edits[i+1], 1)
	}
	h.run(0, "hunt create -f "+written(t, "q.yaml", file), "")
	return h
}

func (h importedHunt) file(sheet string) string { return written(h.T, "q.csv", sheet) }

// run returns the stdout of a command. want is a regular expression for stdout and stderr.
func (h importedHunt) run(wantCode int, args, want string) string {
	h.Helper()
	code, out, errs := runCairn(h.T, h.addr, strings.Fields(args)...)
	if code != wantCode || !regexp.MustCompile("(?s)"+want).MatchString(out+errs) {
		h.Fatalf("%s: exit code %d, want %d and %s:\n%s%s", args, code, wantCode, want, out, errs)
	}
	return out
}

// guess sends a guess for the clue whose task begins with a text.
func (h importedHunt) guess(team, task, answer string) {
	h.Helper()
	hunt := h.run(0, "api getHunt -f hunt=q", task)
	id := regexp.MustCompile(`"id":"([^"]+)","prompt":"` + task).FindStringSubmatch(hunt)[1]
	h.run(0, "submit q "+id+" "+answer+" --team "+team, "")
}

func (h importedHunt) wantScore(team, score string) {
	h.Helper()
	h.run(0, "api getTeam -f hunt=q -f team="+team, `"score":`+score+`\b`)
}

const (
	quizHeader = "question,answer\n"
	skyRow     = "What color is the sky?,blue\n"
	snowRow    = "What falls in winter?,snow\n"
	petRow     = "Which pet purrs?,cat\n"
)

func TestMarkedRowsAreConfirmedBeforeOpening(t *testing.T) {
	const list = "1. Which is a fish?\na) Cod\nb) Cow\n2. Capital of Peru?\nAnswer: Lima\n"
	h := newImportedHunt(t, list)
	h.run(0, "hunt import -o json "+h.file(list), `"state": ?"draft".*cairn hunt confirm`)
	h.run(command.ExitRejected, "hunt open q", `row-\w+ "Which is a fish.*cairn hunt confirm`)

	h.run(0, "hunt confirm q", "Confirmed 0 clues; 1 left.*Which is a fish.*No answer was found")
	h.run(command.ExitNotFound, "hunt confirm q typo", "no clue typo")
	h.run(0, "hunt confirm q --all", "Confirmed 1 clue; 0 left")
	h.run(0, "hunt open q", `^Hunt q is open\.\n$`)

	// An import into the open hunt adds a marked row only with a confirmation.
	into := "hunt import --into q " + h.file(list+"3. Capital of Chad?\n")
	h.run(command.ExitRejected, into, "Capital of Chad.*--force")
	h.run(0, into+" --force", "added.*open")

	// Without the mark, staff are meant to award the clue.
	newImportedHunt(t, list, "review: no_answer", "").run(0, "hunt open q", `^Hunt q is open\.\n$`)
	newImportedHunt(t, strings.Replace(list, "Cod", "Cod *", 1)).run(0, "api getHunt -f hunt=q", `"state":"open"`)
}

func TestImportIntoChangesOnlyWhatTheSheetHas(t *testing.T) {
	const sheet = quizHeader + skyRow + snowRow + petRow
	h := newImportedHunt(t, sheet, "points: 10", "points: 30", "id: q\n", "id: q\nends_at: 2130-01-01T00:00:00Z\n")
	h.run(0, "team add q red", "")
	h.guess("red", "What color", "blue")

	corrected := h.file(strings.Replace(sheet, "sky", "sky today", 1))
	h.run(0, "hunt import --into q "+corrected, `^changed [^\n]*prompt[^\n]*\nHunt q is now version 2`)
	h.run(0, "hunt import --into q "+corrected, "changes nothing")
	h.run(0, "api getHunt -f hunt=q", `"ends_at":"2130-`)
	h.wantScore("red", "30")

	// Points in the sheet do apply, and need a confirmation.
	points := h.file("question,answer,points\nWhat color is the sky today?,blue,5\n")
	h.run(command.ExitRejected, "hunt import --into q --missing keep "+points, "30 to 5.*--yes")
	h.wantScore("red", "30")
	h.run(0, "hunt import --into q --missing keep --yes "+points, "")
	h.wantScore("red", "5")
}

func TestImportIntoWithChosenColumns(t *testing.T) {
	h := newImportedHunt(t, quizHeader+skyRow+snowRow)
	h.run(0, "team add q red", "")
	h.guess("red", "What color", "blue")
	command := "hunt import --yes --into q " + h.file("Kysymys,Vastaus\n"+skyRow+snowRow+petRow)

	h.run(1, command, "row 1: Kysymys.*nothing was imported; add --columns.*--header-row")
	h.run(0, command+" --columns A=prompt,B=answer --header-row 1", `^added [^\n]*\nHunt q is now version 2`)
	h.wantScore("red", "10")
}

func TestImportIntoAsksAboutARewordedOption(t *testing.T) {
	const start = "question,option 1,option 2,correct\nWhere is Ohio?,"
	for changed, score := range map[string]string{"same": "10", "new": "0"} {
		h := newImportedHunt(t, start+"Canada,USA,2\n")
		h.run(0, "team add q red", "")
		h.run(0, "team add q slow", "")
		h.guess("red", "Where", "b")

		command := "hunt import --into q --yes " + h.file(start+"United States,Canada,1\n")
		h.run(4, command, `"United States" mean the same as "USA"`)
		h.run(0, command+" --changed "+changed, "is now version")
		h.guess("slow", "Where", "b") // its phone still shows the first version
		h.run(0, "hunt rejudge q --revoke", "")
		h.wantScore("red", score)
		h.wantScore("slow", score)

		// The answer does not apply to the next edit.
		h.run(0, "hunt import --into q --changed new --yes "+h.file(start+"Mexico,Canada,1\n"), "is now version")
		h.run(0, "hunt submissions q", `red[^\n]*(USA|United States)`)
	}
}

func TestRejudgeKeepsAnswersOfAReorderedQuiz(t *testing.T) {
	const (
		header = "question,option 1,option 2,correct,time limit\n"
		peru   = "Capital of Peru?,Lima,Cusco,1,\n"
		sky    = "Color of the sky?,,,blue,\n"
		norway = "Capital of Norway?,Bergen,Oslo,"
	)
	h := newImportedHunt(t, header+norway+"1,\n"+peru+sky+"Which pet purrs?,Cat,Dog,1,30\n")
	h.run(0, "api getHunt -f hunt=q", `"order":"fixed"`)
	for team, option := range map[string]string{"red": "b", "blue": "a"} {
		h.run(0, "team add q "+team, "")
		h.guess(team, "Capital of Norway", option)
		h.guess(team, "Capital of Peru", "a")
		h.guess(team, "Color", "blue")
	}

	corrected := header + "How many legs has a spider?,Six,Eight,2,\n" + sky + peru + norway + "2,\n"
	h.run(0, "hunt import --into q --missing remove-clues --yes "+h.file(corrected), "is now version")
	h.run(0, "hunt rejudge q --revoke", "")

	// A quiz with a time limit has 1,000 points for each question.
	h.wantScore("red", "3000")
	h.wantScore("blue", "2000")
}

func TestImportIntoKeepsTheChosenOption(t *testing.T) {
	const start = "id,question,option 1,option 2,option 3,correct\nq2,Capital of Peru?,Lima,Cusco,Ica,1\n"
	h := newImportedHunt(t, start+"q1,Capital of Norway?,Bergen,Oslo,Bodo,2\n")
	for team, option := range map[string]string{"red": "b", "blue": "a"} {
		h.run(0, "team add q "+team, "")
		h.guess(team, "Capital of Norway", option)
	}

	for _, row := range []string{
		"q1,Capital of Norway?,Oslo,Bergen,Bodo,1",     // moved
		"norway,Capital of Norway?,Bodo,Oslo,Narvik,2", // renamed, and without Bergen
		"", // deleted
		"q1,Capital of Norway?,Bodo,Bergen,Oslo,3", // restored
	} {
		h.run(0, "hunt import --into q --missing remove-clues "+h.file(start+row), "is now version")
		h.run(0, "hunt rejudge q --revoke", "")

		h.run(0, "hunt submissions q", `red[^\n]*Oslo`)
		h.run(0, "hunt submissions q", `blue[^\n]*Bergen`)
		h.wantScore("red", "10")
		h.wantScore("blue", "0")
	}
}

func TestRestoredRowPaysOnce(t *testing.T) {
	for name, apply := range map[string]func(h importedHunt, file string){
		"into": func(h importedHunt, file string) { h.run(0, "hunt import --into q --missing remove-clues "+file, "") },
		"update": func(h importedHunt, file string) {
			h.run(0, "hunt update -f "+written(h.T, "q.yaml", h.run(0, "hunt import "+file, "")), "")
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newImportedHunt(t, quizHeader+skyRow+snowRow)
			h.run(0, "team add q red", "")
			h.guess("red", "What color", "blue")

			apply(h, h.file(quizHeader+snowRow))
			apply(h, h.file(quizHeader+skyRow+snowRow+petRow))
			h.guess("red", "What color", "blue")

			h.wantScore("red", "10")
		})
	}
}

func TestUpdateAsksBeforeRemovingLaterWork(t *testing.T) {
	h := newImportedHunt(t, quizHeader+skyRow)
	update := func(fields string) string { return "hunt update -f " + written(t, "q.yaml", "{id: q, "+fields+"}") }
	const old = "clues: [{id: gate, prompt: Gate, answers: [tide]}]"
	h.run(0, update(old), "")

	h.run(0, "hunt rejudge q --clue gate --accept ebb", "")
	h.run(command.ExitRejected, update(old)+" --yes", `the answer "ebb" of clue gate.*--force`)
	h.run(0, "api getHunt -f hunt=q", "ebb")
	h.run(0, update(old)+" --force", "is now version")

	h.run(0, update("languages: [en, de], title: {en: Bay, de: Bucht}, "+
		"clues: [{id: gate, prompt: {en: Gate, de: Tor}, answers: [tide], hints: [{id: h, text: Wet}]}]"), "")
	h.run(command.ExitRejected, update(old), "translations of the hunt, hints of clue gate, translations of clue gate")

	// A corrected answer is no omission.
	h.run(0, update(old)+" --force", "")
	h.run(0, update(strings.Replace(old, "tide", "tides", 1)), "is now version")
}

func TestImportIntoUploadsAttachments(t *testing.T) {
	h := newImportedHunt(t, quizHeader+skyRow)
	dir := filepath.Dir(h.file("question,answer,files\nWhat color is the sky?,blue,notes.md\n"))
	if err := os.WriteFile(filepath.Join(dir, "notes.md"), []byte("Look up."), 0o600); err != nil {
		t.Fatal(err)
	}

	h.run(0, "hunt import --into q "+dir, `files from "" to "notes.md".*Uploaded 1 file`)
	h.run(0, "hunt import --into q "+dir, "changes nothing")
}

func TestRosterFindsRenamedAndAddedTeams(t *testing.T) {
	h := newImportedHunt(t, quizHeader+skyRow)
	h.run(0, "team import q "+h.file("Name\nRude Name\n"), "created")
	h.run(0, "team add q owls --name Owls", "")

	// The hash must not change, or a list would not find its teams after an upgrade.
	sum := sha256.Sum256([]byte("q/rude-name"))
	h.run(0, fmt.Sprintf("api updateTeam -f hunt=q -f team=t-%x -f name=Walkers", sum[:8]), "")
	h.run(0, "team import q "+h.file("Name\nRude Name\nOwls\nLate\n"),
		`Walkers\t\S+\texists.*owls\tOwls\t\texists.*Late\t\S+\tcreated`)
}

func TestRosterAsksAboutAnotherClass(t *testing.T) {
	h := newImportedHunt(t, quizHeader+skyRow)
	list := func(rows string) string { return h.file("Name,Class\n" + rows) }
	h.run(0, "team import q "+h.file("Id,Name,Class\ncy,Cy Moor,M21\nbo,Bo Reed,M21\n"), "")
	h.guess("cy", "What color", "blue")

	moved := list("Cy Moor,M35\nBo Reed,M21\n")
	h.run(command.ExitRejected, "team import q "+moved, `Has Cy Moor changed division from M21 to M35\?`)
	h.run(command.ExitRejected, "team import --changed same q "+moved, "changes the results")
	h.run(0, "team import --yes q "+moved, `cy\tCy Moor\t\S+\texists\tM35`)
	h.run(0, "team import q "+moved, `cy\tCy Moor\t\S+\texists\tM35`)

	// In the list of a further class, the same name is more likely another person.
	further := list("Bo Reed,M50\nEd Lake,M50\n")
	h.run(command.ExitRejected, "team import --yes q "+further, "--changed new")
	h.run(0, "team import --changed new q "+further, `t-\w{16}\tBo Reed\t\S+\tcreated`)
}
