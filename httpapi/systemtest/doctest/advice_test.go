package doctest

import (
	"go/scanner"
	gotoken "go/token"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// destructiveAdvice matches an instruction to delete or empty a directory.
var destructiveAdvice = regexp.MustCompile(`(?i)\b((delete|remove|wipe|erase|empty) (the|its|this|that|their|all|every)` +
	`|use an empty) (data )?director(y|ies)|directory can be emptied`)

// TestNoAdviceToDeleteData searches all messages and documents. A node cannot know that its directory
// is not the last copy, so the advice is always to keep it and use a new one.
func TestNoAdviceToDeleteData(t *testing.T) {
	repository := os.DirFS("../../..")
	err := fs.WalkDir(repository, ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.Name() == "node_modules" {
			return fs.SkipDir
		}
		isSource := strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go")
		if !isSource && !strings.HasSuffix(path, ".md") && !strings.HasSuffix(path, ".yml") {
			return nil
		}
		content, err := fs.ReadFile(repository, path)
		text := string(content)
		if isSource {
			text = stringLiterals(content)
		}
		if advice := destructiveAdvice.FindString(strings.Join(strings.Fields(text), " ")); advice != "" {
			t.Errorf("%s says %q", path, advice)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// deletionAdvice matches an instruction to delete something, and captures what follows the verb.
var deletionAdvice = regexp.MustCompile(`(?:[.:!"*-] ?Delete|(?:[,;]|\b(?:then|and|or|so|you)) delete) (.{1,60})`)

// followedAdvice has the start of each object of deletionAdvice, and the test that deletes it and loses no live data.
// The test is empty if the words advise no deletion of anything that Cairn reads.
var followedAdvice = map[string]string{
	"only these from the":      "TestAdviceAboutAnotherHistory",
	"the backups and the":      "TestAdviceAfterARestore",
	"them once it is replaced": "TestAdviceAfterARestore",
	"them once you no longer":  "TestFormerBucket",
	"them. The warning ends":   "TestFormerBucket",
	"its backups, or dismiss":  "TestFormerBucket",
	"them once you are sure":   "TestRepair",
	"`files/acme`":             "TestACMEReplacement",
	"the second line":          "TestKeyFile",
	"a node's data only after": "TestRoutineWork",
	"that pod's volume claim":  "TestRoutineWork",
	"its claim and its pod":    "TestReplaceEveryDisk",
	"the volume claims":        "TestRestoreAfterTotalLoss",
	"old hunts":                "TestRestoreHunt", // each of these four after a backup
	"a finished hunt":          "TestRestoreHunt",
	"the hunt. The hunt, its":  "TestRestoreHunt",
	"the hunt in the cluster":  "TestRestoreHunt",
	"them yourself when":       "TestMovingKeepsOldBackups",
	"the webhook":              "TestWebhooksSurviveFailover",

	"nothing": "", "other files. Do not": "", "manual ones yourself": "", "it there. Keep your own copy": "",
	"their last block": "", "the bucket too, unless": "", "the backups. To avoid": "", "in that bucket": "",
	"there. It takes": "", "An admin does": "", "the rest. Without": "", "the people who": "", "an owner with": "",
}

// TestDeletionAdviceIsFollowed fails for new advice to an operator to delete something, until a test follows it.
func TestDeletionAdviceIsFollowed(t *testing.T) {
	repository := os.DirFS(Root)
	read := func(patterns ...string) map[string][]byte {
		files := map[string][]byte{}
		for _, pattern := range patterns {
			paths, _ := fs.Glob(repository, pattern)
			if len(paths) == 0 {
				t.Errorf("no file matches %s", pattern)
			}
			for _, path := range paths {
				content, err := fs.ReadFile(repository, path)
				if err != nil {
					t.Fatal(err)
				}
				files[path] = content
			}
		}
		return files
	}

	tests := ""
	for path, content := range read("docs/operate/*", "docs/deploy/*", "docs/organize/online.md", "cluster/*.go",
		"cluster/admin/*.go", "cluster/backup/*.go", "cluster/condition/*.go", "cluster/clustertest/*/*_test.go",
		"httpapi/server/*.go", "httpapi/cli/*.go", "httpapi/cli/internal/operator/*.go",
		"httpapi/cli/internal/desktop/*.go", "httpapi/internal/dashboards/*.yml", "httpapi/systemtest/e2e/*_test.go") {
		text := string(content)
		if strings.HasSuffix(path, "_test.go") {
			tests += text
			continue
		} else if strings.HasSuffix(path, ".go") {
			text = stringLiterals(content)
		}

		for _, m := range deletionAdvice.FindAllStringSubmatch(strings.Join(strings.Fields(text), " "), -1) {
			known := func(start string) bool { return strings.HasPrefix(m[1], start) }
			if !slices.ContainsFunc(slices.Collect(maps.Keys(followedAdvice)), known) {
				t.Errorf("%s says %q: have a test follow that, and add it to followedAdvice", path, m[0])
			}
		}
	}

	for advice, test := range followedAdvice {
		if test != "" && !strings.Contains(tests, "func "+test+"(") {
			t.Errorf("%q is followed by %s, which does not exist", advice, test)
		}
	}
}

// stringLiterals returns the strings of a Go file, each in double quotes. Strings that + joins count as one, because a
// long message is divided at any word.
func stringLiterals(source []byte) string {
	var s scanner.Scanner
	s.Init(gotoken.NewFileSet().AddFile("", -1, len(source)), source, nil, 0)
	var all strings.Builder
	for previous := gotoken.ILLEGAL; previous != gotoken.EOF; {
		_, kind, literal := s.Scan()
		if kind == gotoken.STRING {
			if previous != gotoken.ADD {
				all.WriteString(`" "`)
			}
			all.WriteString(literal[1 : len(literal)-1])
		}
		previous = kind
	}
	return all.String()
}

func TestAdviceIsFoundInDividedStrings(t *testing.T) {
	for _, source := range []string{`"Stop it, and then " + "delete the log."`, "f(`Delete the log.`)"} {
		if text := stringLiterals([]byte(source)); !deletionAdvice.MatchString(text) {
			t.Errorf("no advice in %s", text)
		}
	}
}
