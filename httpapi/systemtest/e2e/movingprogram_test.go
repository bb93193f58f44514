//go:build full

package e2e

import (
	"archive/zip"
	"crypto/rand"
	"crypto/sha256"
	"encoding/csv"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cairn/cluster/clustertest"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/systemtest/doctest"
)

var movingHunts = flag.Int("moving-hunts", 10, "the number of small hunts that TestUpgradeFrom1x moves besides")

// movingURL is the public address of both versions.
const movingURL = "https://hunt.example.org"

// move is a server of version 1.2.0, and the cluster that replaces it. Both keep running, so that they can be compared.
type move struct {
	t          *testing.T
	old, newer *cluster
	dir        string // the operator's working directory
}

// TestUpgradeFrom1x plays on the program of version 1.2.0, and runs the commands of "Moving from 1.x" in
// docs/operate/operations.md. It then checks the table of that section.
func TestUpgradeFrom1x(t *testing.T) {
	if !longForm {
		t.Skip("builds another version; runs in make test-upgrade")
	}
	for _, tool := range []string{"jq", "chromium", "pdftoppm", "zbarimg"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("SKIPPED: %s is not installed; run make deps", tool)
		}
	}
	m := startMove(t)
	printed := m.scanSheets("trail")
	token := firstString(m.old.mustSend("POST", "/v1/hunts/trail/teams/red/token", ""), "token")

	commands := movingCommands(t)
	exported := m.run(commands[0])
	imported := m.run(commands[1])
	m.run(commands[1]) // as after a failure
	t.Logf("the export printed:\n%s\nthe import printed:\n%s", exported, imported)

	hunts := m.old.ids("/v1/hunts", "hunts")
	if moved := m.newer.ids("/v1/hunts", "hunts"); !slices.Equal(moved, hunts) || len(hunts) < *movingHunts {
		t.Fatalf("the hunts %v have become %v", hunts, moved)
	}
	for _, hunt := range hunts {
		m.compareHunt("/v1/hunts/" + hunt)
	}

	if state := firstString(m.newer.mustSend("GET", "/v1/hunts/banned", ""), "state"); state != "paused" {
		t.Errorf("the hunt of a suspended owner is %s", state)
	}

	wantLines(t, exported,
		"yard-2: is a later run; its printed sheets will lead to yard",
		"trail: not moved: colleagues (1)",
		"trail: not moved: displays (1)",
		"trail: not moved: notices (1)",
		"old: not moved: webhooks (1)",
		"old: not moved: its storage budget of 256 MiB",
		"old-trashed: not moved: it is in the trash",
	)
	wantLines(t, imported,
		`ctf: the rank of the prize "ticket" was dropped`,
		`old-podium: the prize "pin" for each division or category was dropped`,
		"trail: no team can win a giveaway until you resume it",
		"with 0 failures. All teams need new cards.",
	)
	m.wantLosses(token)
	m.playWithSheets(printed)
	m.wantVouchers()
	m.acceptOwners()
	m.wantRunsUnlinked()
	m.importAsCreator()
	m.wantDifferenceReported(commands[1])
}

// startMove starts both versions, and plays on the old one. The script of its own fixtures uses every rule, command
// and event that it has.
func startMove(t *testing.T) *move {
	tree := t.TempDir()
	program := noError(clustertest.Version120.Build(t.Context(), moduleRoot, tree))(t)
	flags := []string{"--public-url", movingURL}
	m := &move{t: t, dir: t.TempDir()}
	m.old = launchWith(t, local.Config{Binary: program, Dir: t.TempDir(), Nodes: 1, Flags: flags})
	m.newer = launchWith(t, local.Config{Binary: binary, Dir: t.TempDir(), Nodes: 3, Flags: flags})

	docs := noError(filepath.Abs(moduleRoot + "/docs"))(t)
	for name, target := range map[string]string{"cairn-1.2.0": program, "cairn": binary, "docs": docs} {
		failOn(t, os.Symlink(target, filepath.Join(m.dir, name)))
	}

	m.old.playScript(tree, "old")
	m.old.playFile("testdata/moving.txtar", "")
	for i := range *movingHunts {
		m.old.createIdleHunt(fmt.Sprint("small-", i))
	}
	return m
}

// movingCommands returns the document's commands for the export and for the import.
func movingCommands(t *testing.T) (commands []string) {
	const path = "docs/operate/operations.md"
	for _, block := range doctest.Parse(path, noError(os.ReadFile(moduleRoot+"/"+path))(t)).Blocks {
		if strings.Contains(block.Text, "move-from-1x.sh") {
			commands = append(commands, block.Text)
		}
	}
	if len(commands) != 2 {
		t.Fatalf("%s has the commands %q", path, commands)
	}
	return commands
}

func (m *move) try(command string) (string, error) {
	cmd := exec.CommandContext(m.t.Context(), "bash", "-ec", command)
	cmd.Dir = m.dir
	cmd.Env = append(cleanEnv(),
		"OLD_ADDR="+m.old.URLs()[0], "OLD_TOKEN="+m.old.AdminToken(),
		"NEW_ADDR="+m.newer.URLs()[0], "NEW_TOKEN="+m.newer.AdminToken())
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// run runs a shell command of the operator, which must succeed.
func (m *move) run(command string) string {
	m.t.Helper()
	out, err := m.try(command)
	if err != nil {
		m.t.Fatalf("%s: %v\n%s", command, err, out)
	}
	return out
}

func wantLines(t *testing.T, output string, lines ...string) {
	t.Helper()
	for _, line := range lines {
		if !doctest.Prints(output, line) {
			t.Errorf("%q is not in:\n%s", line, output)
		}
	}
}

// ids returns the ids in a list that fits on one page.
func (c *cluster) ids(path, field string) (ids []string) {
	c.t.Helper()
	list, _ := c.response(path + "?page_size=1000").(map[string]any)[field].([]any)
	for _, element := range list {
		ids = append(ids, element.(map[string]any)["id"].(string))
	}
	return ids
}

// compareHunt compares what organizers and teams can read of a hunt: downloads byte for byte, and JSON by the fields
// that version 1.2.0 has.
func (m *move) compareHunt(hunt string) {
	for _, format := range []string{"csv", "report", "clues"} {
		path := hunt + "/results?format=" + format
		got, want := m.newer.mustSend("GET", path, ""), m.old.mustSend("GET", path, "")
		if path == "/v1/hunts/old-class/results?format=report" { // version 2 counts a solve after a near miss as later
			want = strings.Replace(want, ",first,partial,", ",later,partial,", 1)
		}
		if strings.HasPrefix(hunt, "/v1/hunts/old-course") && format == "report" { // red had solved a deleted clue
			want = strings.NewReplacer(
				",home,near (", ",home,deleted_points,near (",
				"long,blue,,0,0,", "long,blue,,0,0,0,",
				"Red,0,0,0,,long,red,,0,0,", "Red,33,0,0,,long,red,,0,0,0,",
			).Replace(want)
		}
		if got != want {
			m.t.Errorf("%s is\n%s\nand was\n%s", path, got, want)
		}
	}

	got, want := m.newer.hashZip(hunt+"/photos.zip?all=true"), m.old.hashZip(hunt+"/photos.zip?all=true")
	if !maps.Equal(got, want) || (hunt == "/v1/hunts/trail" && len(want) != 3) {
		m.t.Errorf("the photos of %s are %v, and were %v", hunt, got, want)
	}
	for name, hash := range m.old.hashZip(hunt + "/export") {
		id, isMedia := strings.CutPrefix(strings.TrimSuffix(name, filepath.Ext(name)), "media/")
		if isMedia && m.newer.response(hunt+"/media/"+id) != hash {
			m.t.Errorf("the file %s of %s has changed", name, hunt)
		}
	}

	paths := []string{"", "/leaderboard?include=all", "/leaderboard?view=public", "/stats", "/gallery", "/inbox"}
	for _, team := range m.old.ids(hunt+"/teams", "teams") {
		paths = append(paths, "/teams/"+team, "/teams/"+team+"/clues")
		m.compareTimeline(hunt + "/teams/" + team + "/timeline")
	}
	ignored := slices.Concat(changedInAll, changedIn[filepath.Base(hunt)])
	for _, path := range paths {
		path = hunt + path
		if err := compareJSON(path+" ", m.newer.response(path), m.old.response(path), ignored); err != nil {
			m.t.Error(err)
		}
	}
}

// changedInAll are the fields that may differ after the move. Version 2 has made some of them with its own keys, and
// the others are in the document's table.
var changedInAll = []string{
	"version", "mine", "logo_url", "cover_url",
	"join_code", "ticket", "pack", "owner", "series", "run", "stopped_at",
}

// changedIn has further fields by hunt: its owner is suspended, its prizes were by rank, an edit or a rejudge has
// unlocked its clues, or it had the registration code of another hunt.
var changedIn = map[string][]string{
	"banned":      {"state"},
	"ctf":         {"prizes"},
	"old-podium":  {"prizes"},
	"old-class":   {"prizes", "one_prize_per_team"},
	"old-class-2": {"prizes", "one_prize_per_team"},
	"old":         {"unlocked_at"},
	"old-copy":    {"unlocked_at", "registration_code"},
	"old-course":  {"unlocked_at"},
}

// compareTimeline allows for the entries that follow an import: it confirms each prize, and data expires again.
func (m *move) compareTimeline(path string) {
	events := func(c *cluster) []any {
		return c.response(path + "?page_size=1000").(map[string]any)["events"].([]any)
	}
	got, want := events(m.newer), events(m.old)
	for len(got) > len(want) {
		kind := got[len(got)-1].(map[string]any)["type"].(string)
		if !strings.HasPrefix(kind, "prize_") && kind != "expired" {
			break
		}
		got = got[:len(got)-1]
	}

	// An archive records an expiry only by its effects: the erased data, and the new token.
	for _, event := range want {
		if event := event.(map[string]any); event["type"] == "expired" {
			event["type"] = "token_rotated"
		}
	}
	if err := compareJSON(path, got, want, nil); err != nil {
		m.t.Error(err)
	}
}

// hashZip returns the hash of each file in a download, by name.
func (c *cluster) hashZip(path string) map[string]string {
	body := c.mustSend("GET", path, "")
	files := noError(zip.NewReader(strings.NewReader(body), int64(len(body))))(c.t)
	hashes := map[string]string{}
	for _, f := range files.File {
		hashes[f.Name] = fmt.Sprintf("%x", sha256.Sum256(noError(fs.ReadFile(files, f.Name))(c.t)))
	}
	return hashes
}

// printedLinks are the links in the QR codes of a hunt's sheets.
type printedLinks struct{ stations, cards, posters []*url.URL }

// scanSheets prints a hunt's sheets with version 1.2.0 and a browser, and decodes the pictures of their pages.
func (m *move) scanSheets(hunt string) (printed printedLinks) {
	m.run(fmt.Sprintf(`CAIRN_ADDR=$OLD_ADDR CAIRN_TOKEN=$OLD_TOKEN ./cairn-1.2.0 hunt print %s -f sheets.html
		chromium --headless --no-sandbox --disable-gpu --disable-background-networking --user-data-dir=browser \
			--print-to-pdf=sheets.pdf sheets.html
		pdftoppm -r 150 -gray -f 2 sheets.pdf page # the first page is a checklist`, hunt))
	links := m.run("zbarimg --quiet --nodbus --raw -Sdisable -Sqrcode.enable page-*; rm page-*")

	for link := range strings.FieldsSeq(links) {
		u := noError(url.Parse(link))(m.t)
		switch start, _, _ := strings.Cut(link, "#"); strings.TrimPrefix(start, movingURL+"/h/"+hunt) {
		case "/c":
			printed.stations = append(printed.stations, u)
		case "/join":
			printed.cards = append(printed.cards, u)
		case "":
			printed.posters = append(printed.posters, u)
		default:
			m.t.Fatalf("a sheet of %s leads to %s", hunt, link)
		}
	}
	return printed
}

// wantAsPlayer sends a player's request to the new version, checks the response, and returns it.
func (m *move) wantAsPlayer(token, path, body string, wantStatus int, wantText string) string {
	m.t.Helper()
	status, _, resp := m.newer.send(0, "POST", path, token, strings.NewReader(body), "Idempotency-Key", rand.Text())
	if status != wantStatus || !strings.Contains(string(resp), wantText) {
		m.t.Errorf("POST %s %s: %d %s, want %d and %q", path, body, status, resp, wantStatus, wantText)
	}
	return string(resp)
}

// playWithSheets checks that old cards are rejected, and that a new card works with the old sheets.
func (m *move) playWithSheets(printed printedLinks) {
	if len(printed.stations) != 2 || len(printed.cards) == 0 || len(printed.posters) != 1 {
		m.t.Fatalf("scanned %v", printed)
	}
	const hunt = "/v1/hunts/trail"
	for _, card := range printed.cards {
		m.wantAsPlayer("", hunt+"/join", `{"code": "`+card.Fragment+`"}`, http.StatusNotFound, "ask the organizers")
	}

	code := firstString(m.newer.mustSend("GET", hunt+"/teams/red", ""), "join_code")
	token := firstString(m.wantAsPlayer("", hunt+"/join", `{"code": "`+code+`"}`, http.StatusOK, `"red"`), "token")
	for _, sheet := range printed.stations {
		m.newer.wantResponse(0, "GET", sheet.Path, "", http.StatusOK, "")
		m.wantAsPlayer(token, hunt+"/teams/red/submissions", `{"answer": "`+sheet.Fragment+`"}`,
			http.StatusOK, `"verdict":"correct"`)
	}

	// A poster of version 1.2.0 has the registration code in letters only.
	registration := fmt.Sprintf(`{"name": "Late", "division": "juniors", "registration_code": %q}`,
		firstString(m.old.mustSend("GET", hunt, ""), "registration_code"))
	m.wantAsPlayer("", hunt+"/teams", registration, http.StatusCreated, "join_code")
}

// wantLosses checks the things that the export has listed as not moved. token is an old token of a team.
func (m *move) wantLosses(token string) {
	m.wantAsPlayer(token, "/v1/hunts/trail/teams/red/submissions", `{"answer": "x"}`, http.StatusUnauthorized, "token")
	for _, path := range []string{"trail/colleagues", "trail/displays", "trail/notices", "old/webhooks"} {
		m.newer.wantResponse(0, "GET", "/v1/hunts/"+path, "", http.StatusOK, `"`+filepath.Base(path)+`":[]`)
	}
	m.newer.wantResponse(0, "GET", "/v1/hunts/old/budget", "", http.StatusOK, `"bytes":67108864`)
	m.newer.wantResponse(0, "GET", "/v1/hunts/old-trashed", "", http.StatusNotFound, "")

	expiry := func(c *cluster) string {
		return firstString(c.mustSend("GET", "/v1/hunts/trail/retention", ""), "first_at")
	}
	if before, after := expiry(m.old), expiry(m.newer); before == "" || after <= before {
		m.t.Errorf("personal data was to expire at %q, and now expires at %q", before, after)
	}
}

// wantVouchers checks that winners have kept their codes, and that the next winner gets the next code.
func (m *move) wantVouchers() {
	codes := func(c *cluster, prize string) map[string]string {
		byTeam := map[string]string{}
		for _, winner := range c.response(prize + "/winners").(map[string]any)["winners"].([]any) {
			winner := winner.(map[string]any)
			byTeam[winner["team"].(string)], _ = winner["code"].(string)
		}
		return byTeam
	}
	const ride, ticket = "/v1/hunts/trail/prizes/ride", "/v1/hunts/ctf/prizes/ticket"
	for _, prize := range []string{ride, ticket} {
		eventually(m.t, settleWithin, "the winners are imported", func() error {
			if got, want := codes(m.newer, prize), codes(m.old, prize); len(want) != 2 || !maps.Equal(got, want) {
				return fmt.Errorf("the winners of %s are %v, and were %v", prize, got, want)
			}
			return nil
		})
	}

	m.newer.mustSend("POST", "/v1/hunts/trail/teams/slow/submissions", `{"clue": "gate", "answer": "iron"}`)
	m.newer.wantResponse(0, "GET", "/v1/hunts/trail/prizes", "", http.StatusOK, `"suspended":true`)
	m.newer.mustCLI("prize", "resume", "trail", "ride", "--skip", "0")
	eventually(m.t, settleWithin, "the next team wins", func() error {
		if code := codes(m.newer, ride)["slow"]; code != "RIDE-3" {
			return errors.New("its code is " + code)
		}
		return nil
	})
}

// wantRunsUnlinked checks that the sheets of a later run lead to the first run, and to a new run of that.
func (m *move) wantRunsUnlinked() {
	const find = "/v1/hunts/yard/runs:find"
	m.old.mustSend("POST", "/v1/hunts/yard-2/state", `{"state": "open"}`)
	m.old.wantResponse(0, "POST", find, "{}", http.StatusOK, `"yard-2"`)
	m.newer.mustSend("POST", "/v1/hunts/yard-2/state?confirm=true", `{"state": "open"}`)
	if _, found := m.newer.trySend(0, "POST", find, "{}"); strings.Contains(found, "yard-2") {
		m.t.Errorf("the runs are still linked: %s", found)
	}

	// The owner has kept a quota that is below its number of hunts.
	m.newer.wantResponse(0, "POST", "/v1/hunts/yard/runs", "{}", http.StatusConflict, "budget_exceeded")
	owner := firstString(m.newer.mustSend("GET", "/v1/hunts/yard", ""), "owner")
	m.newer.mustSend("PATCH", "/v1/owners/"+owner, `{"quota": {"hunts": 7}}`)

	run := firstString(m.newer.mustSend("POST", "/v1/hunts/yard/runs", "{}"), "id")
	m.newer.mustSend("POST", "/v1/hunts/"+run+"/state", `{"state": "open"}`)
	m.newer.mustSend("POST", "/v1/hunts/"+run+"/teams", `{"id": "red", "name": "Class 7c"}`)
	m.newer.wantResponse(0, "POST", find, "{}", http.StatusOK, `"`+run+`"`)
	m.newer.wantResponse(0, "POST", "/v1/hunts/"+run+"/teams/red/submissions",
		`{"answer": "`+m.scanSheets("yard").stations[0].Fragment+`"}`, http.StatusOK, `"verdict":"correct"`)
}

// acceptOwners checks the owners that the script has created, and signs in as the owner of the trail.
func (m *move) acceptOwners() {
	var token string
	file := noError(os.ReadFile(filepath.Join(m.dir, "moving/invitations.csv")))(m.t)
	rows := noError(csv.NewReader(strings.NewReader(string(file))).ReadAll())(m.t)
	if owners := m.newer.ids("/v1/owners", "owners"); len(rows) != 3 || len(owners) != 3 {
		m.t.Fatalf("the owners are %v, with the invitations\n%s", owners, file)
	}

	for _, row := range rows {
		name, id, link := row[0], row[1], row[2]
		was := m.old.response("/v1/owners?q=" + url.QueryEscape(name)).(map[string]any)["owners"].([]any)[0]
		was = m.old.response("/v1/owners/" + was.(map[string]any)["id"].(string))
		ignored := []string{"id", "created_at", "suspended_at", "last_active_at", "use", "tokens", "hunts"}
		failOn(m.t, compareJSON(name, m.newer.response("/v1/owners/"+id), was, ignored))

		if name == "Ms. Rivera" {
			_, secret, _ := strings.Cut(noError(url.Parse(link))(m.t).Fragment, "=")
			body := fmt.Sprintf(`{"invitation": %q, "nonce": %q}`, secret, rand.Text())
			token = firstString(m.wantAsPlayer("", "/v1/invitations:accept", body, http.StatusOK, ""), "token")
		}
	}

	// The owner reaches its own hunts only, and the hunt of the suspended owner stays hidden.
	for _, read := range []struct {
		token, path string
		allowed     bool
	}{{token, "trail/teams", true}, {token, "yard-2/teams", true}, {token, "ctf/teams", false}, {"", "banned", false}} {
		status, _, resp := m.newer.send(0, "GET", "/v1/hunts/"+read.path, read.token, nil)
		if (status == http.StatusOK) != read.allowed {
			m.t.Errorf("GET %s: %d %s", read.path, status, resp)
		}
	}
}

// importAsCreator imports an archive without the script, so that the import itself has to say what is lost.
func (m *move) importAsCreator() {
	token := firstString(m.newer.mustSend("POST", "/v1/tokens", `{"role": "creator", "name": "Bo"}`), "token")
	out := m.run(`export CAIRN_ADDR=$NEW_ADDR CAIRN_TOKEN=` + token + ` archive=moving/hunts/trail/archive.zip
		hunt=$(./cairn hunt create -f $archive | cut -d ' ' -f 3)
		./cairn replay $hunt $archive`)
	wantLines(m.t, out,
		"lacks the hunt's owner, colleagues, judges, screens, webhooks, announcements and other runs",
		"the printed sheets lead to trail, but the hunt's id is now trail-...",
		"the teams have new join codes",
		"giveaway ride has no codes",
		"no team can win a giveaway until you resume it",
	)
}

// wantDifferenceReported repeats the import for one hunt whose results have changed since.
func (m *move) wantDifferenceReported(command string) {
	m.newer.mustSend("POST", "/v1/hunts/ctf/teams/green/adjustments",
		`{"kind": "points", "value": 1, "reason": "Test"}`)
	m.run("mv moving/hunts all; mkdir moving/hunts; mv all/ctf moving/hunts; rm moving/owners/*")
	out, err := m.try(command)
	if err == nil {
		m.t.Error("the import has not failed")
	}
	wantLines(m.t, out, "ctf: > ...green...", "ctf: FAILED: compare_results")
}
