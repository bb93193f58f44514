//go:build full

package e2e

import (
	"archive/zip"
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"flag"
	"fmt"
	"image"
	"image/jpeg"
	"image/png"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"cairn/cluster/clustertest"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
	"cairn/httpapi/rest"
)

const (
	fixturesDir = moduleRoot + "/testdata/compat"
)

var fixturesVersion = flag.String("fixtures", "", "the version whose fixtures TestMakeFixtures writes")

// fixture is the content of fixture.json. Released fixtures never change, so fields are only added.
type fixture struct {
	Key        string         `json:"key"` // of the data directory
	AdminToken string         `json:"admin_token"`
	TeamToken  string         `json:"team_token"` // of team red in the hunt log-open
	JoinCode   string         `json:"join_code"`  // likewise
	Responses  map[string]any `json:"responses"`  // by path
	BackupKey  string         `json:"backup_key"` // the age identity of backups.zip
}

// TestMakeFixtures is "make fixtures".
func TestMakeFixtures(t *testing.T) {
	if *fixturesVersion == "" {
		t.Skip("runs in make fixtures")
	}
	if strings.Contains(*fixturesVersion, "-") {
		t.Fatalf("%s is not a release: set the version in httpapi/cli/version.go first", *fixturesVersion)
	}
	to := filepath.Join(fixturesDir, *fixturesVersion)
	if _, err := os.Stat(to); err == nil {
		t.Fatalf("%s exists, and fixtures are never regenerated", to)
	}
	dir := makeFixture(t)
	openFixture(t, dir)
	if !t.Failed() {
		failOn(t, os.CopyFS(to, os.DirFS(dir)))
	}
}

// makeFixture writes the fixtures of this tree, and returns their directory. It plays the script twice. A
// restore in between turns the hunts named "snapshot" into snapshots; the "log" hunts remain in the logs.
// The former are spread over the partitions, and the latter are small, and most of them end up unloaded.
func makeFixture(t *testing.T) string {
	dir := t.TempDir()
	f := fixture{Key: rand.Text() + rand.Text(), Responses: map[string]any{}}
	provider, flags := startProvider(t)
	flags = append(flags, exactly(2)...)
	c := start(t, 1, append(flags, "--replicas=5")...)
	reads := c.playScript(moduleRoot, "snapshot")
	c.signInStaff(provider, "snapshot")
	first := filepath.Join(t.TempDir(), "first.backup")
	c.download("POST", "/v1/cluster/backups", "{}", first)
	c.KillAll()

	keyFlag := f.keyFlag(t)
	destination := t.TempDir()
	identity, recipient := ageKey(t)
	f.BackupKey = string(noError(os.ReadFile(identity))(t))
	flags = append(flags, keyFlag, smallHunts, "--replicas=3", "--unload-after=1s",
		"--backup-to", destination, "--backup-every=1s", "--backup-keep=3", "--backup-recipient", recipient)
	c = startRestored(t, 1, []string{first, keyFlag}, flags...)
	reads = append(reads, c.playScript(moduleRoot, "log")...)
	c.signInStaff(provider, "log")
	c.mustSend("DELETE", "/v1/hunts/snapshot-page", "")
	c.mustCLI("backup", "restore-hunt", first, "snapshot-page")
	red := c.mustSend("POST", "/v1/hunts/log-open/teams", `{"id": "red", "name": "Red"}`)
	f.AdminToken = c.AdminToken()
	f.TeamToken = firstString(red, "token")
	f.JoinCode = firstString(c.mustSend("GET", "/v1/hunts/log-open/teams/red", ""), "join_code")
	c.mustSend("POST", "/v1/hunts/log-open/join", `{"code": "`+f.JoinCode+`"}`)
	for _, path := range reads {
		f.Responses[path] = c.response(strongRead(path))
		if hunt, ok := f.Responses[path].(map[string]any); ok {
			delete(hunt, "url") // it is not stored, but follows --public-url, which sign-in needs
		}
	}
	c.download("GET", "/v1/hunts/log/export?results=true", "", filepath.Join(dir, "hunt.zip"))
	c.awaitUnloading(c.createIdleHunt("log-idle"))
	c.mustSend("GET", "/v1/hunts/log-open/teams/red", "") // loads it again
	c.download("POST", "/v1/cluster/backups", "{}", filepath.Join(dir, "cluster.backup"))
	c.awaitBackup("token", "create", "--role", "organizer", "--all-hunts")
	c.KillAll()

	failOn(t, os.RemoveAll(filepath.Join(c.Data(0), "ballast"))) // it only reserves space
	failOn(t, os.RemoveAll(filepath.Join(c.Data(0), "inodes")))  // likewise
	for name, content := range map[string][]byte{
		"data.zip":     zipDirectory(t, c.Data(0)),
		"backups.zip":  zipDirectory(t, destination),
		"fixture.json": noError(json.MarshalIndent(f, "", " "))(t),
		"formats.txt":  noError(os.ReadFile(moduleRoot + "/testdata/golden/formats.txt"))(t),
	} {
		failOn(t, os.WriteFile(filepath.Join(dir, name), content, 0o644))
	}
	checkCoverage(t, noError(clustertest.PartitionLogs(c.Data(0), f.Key))(t))
	f.checkDocuments(t)
	return dir
}

func zipDirectory(t *testing.T, dir string) []byte {
	var data bytes.Buffer
	z := zip.NewWriter(&data)
	failOn(t, z.AddFS(os.DirFS(dir)))
	failOn(t, z.Close())
	return data.Bytes()
}

// createIdleHunt creates a hunt with the team red, and returns that team's name, which no other team has.
func (c *cluster) createIdleHunt(id string) (teamName string) {
	teamName = "The team of " + id
	c.mustSend("POST", "/v1/hunts", `{"id": "`+id+`", "clues": [{"id": "gate", "answers": ["iron"]}]}`)
	c.mustSend("POST", "/v1/hunts/"+id+"/teams", `{"id": "red", "name": "`+teamName+`"}`)
	return teamName
}

// awaitUnloading waits for the state file of a team's hunt. The hunts that were used before that hunt have been idle
// for even longer.
func (c *cluster) awaitUnloading(teamName string) {
	eventually(c.t, settleWithin, "an idle hunt has a state file", func() error {
		files, _ := filepath.Glob(filepath.Join(c.Data(0), "blobs", "*"))
		for _, path := range files {
			if content, _ := os.ReadFile(path); bytes.Contains(content, []byte(teamName)) {
				return nil
			}
		}
		return fmt.Errorf("none of %d files has its team", len(files))
	})
}

// strongRead makes a request bypass the caches. A default read may count the solves of a second ago.
func strongRead(path string) string { return withConsistency(path, rest.Strong) }

var pathParameter = regexp.MustCompile(`\{\w+\}`)

// withConsistency adds the parameter consistency to a read, if its operation has that.
func withConsistency(target string, level rest.Consistency) string {
	path, _, hasQuery := strings.Cut(target, "?")
	for _, op := range rest.Operations() {
		takesIt := slices.ContainsFunc(op.Params, func(p rest.Param) bool { return p.Name == "consistency" })
		if !takesIt || !regexp.MustCompile("^"+pathParameter.ReplaceAllString(op.Path, "[^/]+")+"$").MatchString(path) {
			continue
		}
		if hasQuery {
			return target + "&consistency=" + string(level)
		}
		return target + "?consistency=" + string(level)
	}
	return target
}

func (f *fixture) keyFlag(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "key")
	failOn(t, os.WriteFile(path, []byte(f.Key), 0o600))
	return "--key-file=" + path
}

// webm is the least that passes for a video.
const webm = "\x1a\x45\xdf\xa3\x80\x83\x81\x01\xa3\x85frame"

// randomJPEG returns a photo that differs from all others.
func randomJPEG(t *testing.T) string {
	noise := image.NewGray(image.Rect(0, 0, 320, 240))
	rand.Read(noise.Pix)
	var photo bytes.Buffer
	failOn(t, jpeg.Encode(&photo, noise, nil))
	return photo.String()
}

var scriptLine = regexp.MustCompile(`^(\w+) ([HT]?)(\S*) ?(.*?)(?: ?> (\w+))?$`)

// playScript runs the fixture.txtar of the module at root with a hunt's id, and returns the paths to record.
func (c *cluster) playScript(root, id string) (reads []string) {
	return c.playFile(root+"/httpapi/systemtest/e2e/testdata/fixture.txtar", id)
}

// playFile is playScript for any file of that format.
func (c *cluster) playFile(path, id string) (reads []string) {
	var photo bytes.Buffer
	failOn(c.t, png.Encode(&photo, image.NewGray(image.Rect(0, 0, 1, 1))))
	values := map[string]string{"ID": id, "PNG": photo.String(), "WEBM": webm}
	values["OLD_ARCHIVE"] = string(noError(os.ReadFile(fixturesDir + "/1.2.0-timed/edited.zip"))(c.t))
	for _, file := range noError(txtar.ParseFile(path))(c.t).Files {
		values[file.Name] = strings.ReplaceAll(string(file.Data), "$ID", id)
	}
	lookup := func(name string) string {
		if name == "JPEG" {
			return randomJPEG(c.t)
		}
		return values[name]
	}
	prefixes := map[string]string{"H": "/hunts/" + id, "T": "/hunts/" + id + "/teams/red"}
	for line := range strings.Lines(values["script"]) {
		m := scriptLine.FindStringSubmatch(strings.TrimSpace(line))
		method := m[1]
		path := "/v1" + prefixes[m[2]] + os.Expand(m[3], lookup)
		body := os.Expand(m[4], lookup)
		switch name := m[5]; {
		case method == "AWAIT":
			c.awaitText(path, body)
		case method == "MISS":
			_, resp := c.trySend(0, "POST", path, body)
			if code := firstString(resp, "code"); code != "poor_fix" && code != "not_there" {
				c.t.Fatalf("POST %s: %s", path, resp)
			}
		case method == "LATE":
			if _, resp := c.trySend(0, "POST", path, body); !strings.Contains(resp, `"late":true`) {
				c.t.Fatalf("POST %s: %s", path, resp)
			}
		case method == "GET" && name == "":
			reads = append(reads, path)
		default:
			values[name] = c.mustSend(method, path, body)
			if json.Valid([]byte(values[name])) {
				field := "id"
				if name == "INVITATION" || name == "CONTACT" {
					field = strings.ToLower(name)
				}
				values[name] = firstString(values[name], field)
			}
		}
	}
	return reads
}

// checkCoverage fails unless the entries have every command of the game, set every field of the rules,
// and produce every kind of event, with the fields that feature levels have added.
func checkCoverage(t *testing.T, logs [][][]byte) {
	kinds := map[partition.Kind]bool{}
	fields := map[string]bool{}
	var records []partition.Record
	for _, entries := range logs {
		m := partition.New(func(state []byte) (partition.Hunt, error) {
			h, err := game.NewHunt(state)
			return foldRecorder{h, &records}, err
		})
		var first partition.Batch
		first.Add(0, partition.Init(0, fsm.SplitSlots(1)[0], 1))
		noError(m.Apply(first.Bytes()))(t)
		for _, entry := range entries {
			results := noError(m.Apply(entry))(t)
			for i, c := range noError(partition.Decode(entry))(t) {
				if results[i].Err == nil {
					kinds[c.Command.Kind] = true
				}
				if c.Command.Kind == partition.KindInstallHunt {
					var in partition.Installation
					failOn(t, wire.Unmarshal(c.Command.Body, &in))
					markFields(reflect.ValueOf(noError(rules.Decode(in.Rules))(t)), fields)
				}
			}
		}
	}
	missing := game.Unused(kinds, records, func(event any) { markAddedFields(reflect.ValueOf(event), fields) })
	if !kinds[partition.KindUnload] || !kinds[partition.KindLoad] {
		missing = append(missing, "the unloading of a hunt")
	}
	fields["Hunt.Rewind"] = true // only a clock that was wrong causes one
	for name, set := range fields {
		if !set {
			missing = append(missing, name)
		}
	}
	if len(missing) > 0 {
		t.Errorf("testdata/fixture.txtar does not use %v", missing)
	}
}

// checkDocuments fails unless the recorded hunts set every field of a document that a feature level has added.
func (f *fixture) checkDocuments(t *testing.T) {
	fields := map[string]bool{}
	for _, response := range f.Responses {
		if hunt, _ := response.(map[string]any); hunt["document"] != nil {
			stored := noError(json.Marshal(hunt["document"]))(t)
			markAddedFields(reflect.ValueOf(noError(document.ParseStored(stored))(t)), fields)
		}
	}
	for name, set := range fields {
		if !set {
			t.Errorf("testdata/fixture.txtar records no hunt with %s", name)
		}
	}
}

// markAddedFields is markFields for the fields with a feature level, and those within them.
func markAddedFields(v reflect.Value, set map[string]bool) {
	switch v.Kind() {
	case reflect.Pointer:
		markAddedFields(v.Elem(), set)
	case reflect.Slice:
		for _, element := range v.Seq2() {
			markAddedFields(element, set)
		}
	case reflect.Struct:
		for f, value := range v.Fields() {
			if f.Tag.Get("level") != "" {
				name := v.Type().Name() + "." + f.Name
				set[name] = set[name] || !value.IsZero()
				markFields(value, set)
			} else if f.IsExported() {
				markAddedFields(value, set)
			}
		}
	}
}

// markFields records for each field within v whether it is set anywhere.
func markFields(v reflect.Value, set map[string]bool) {
	switch v.Kind() {
	case reflect.Pointer:
		markFields(v.Elem(), set)
	case reflect.Slice, reflect.Map:
		for _, element := range v.Seq2() {
			markFields(element, set)
		}
	case reflect.Struct:
		for f, value := range v.Fields() {
			name := v.Type().Name() + "." + f.Name
			set[name] = set[name] || !value.IsZero() || f.Tag.Get("cbor") == "-"
			if !value.IsZero() {
				markFields(value, set)
			}
		}
	}
}

// foldRecorder collects the records that a hunt folds.
type foldRecorder struct {
	partition.Hunt
	records *[]partition.Record
}

func (r foldRecorder) Fold(now fsm.Time, team fsm.TeamID, j *partition.Journal) error {
	*r.records = append(*r.records, j.At(j.Len()-1))
	return r.Hunt.Fold(now, team, j)
}

// trySend sends the admin's request to a node.
func (c *cluster) trySend(node int, method, path, body string) (int, string) {
	c.t.Helper()
	status, _, resp := c.send(node, method, path, c.AdminToken(), strings.NewReader(body),
		"Idempotency-Key", rand.Text(), "If-Match", "*")
	return status, string(resp)
}

// mustSend is trySend for a request to the first node that must succeed.
func (c *cluster) mustSend(method, path, body string) string {
	c.t.Helper()
	status, resp := c.trySend(0, method, path, body)
	if status/100 != 2 {
		c.t.Fatalf("%s %s: %d %s", method, path, status, resp)
	}
	return resp
}

// awaitText waits until the response to a GET contains a text.
func (c *cluster) awaitText(path, text string) {
	c.t.Helper()
	eventually(c.t, settleWithin, path+" has "+text, func() error {
		if status, resp := c.trySend(0, "GET", path, ""); !strings.Contains(resp, text) {
			return fmt.Errorf("%d %s", status, resp)
		}
		return nil
	})
}

func (c *cluster) download(method, path, body, to string) {
	c.t.Helper()
	failOn(c.t, os.WriteFile(to, []byte(c.mustSend(method, path, body)), 0o644))
}

// response returns a decoded response, or the hash of one that is not JSON.
func (c *cluster) response(path string) (v any) {
	c.t.Helper()
	if strings.Contains(path, "/media/") { // the fixtures up to 2.1.0 have a parameter that a download never had
		path = strings.TrimSuffix(path, "?team=red")
	}
	body := []byte(c.mustSend("GET", path, ""))
	if json.Unmarshal(body, &v) != nil {
		return fmt.Sprintf("%x", sha256.Sum256(body))
	}
	return v
}

// firstString returns the first string field of a name in a JSON text, or "".
func firstString(text, name string) string {
	_, after, _ := strings.Cut(text, `"`+name+`":"`)
	value, _, _ := strings.Cut(after, `"`)
	return value
}
