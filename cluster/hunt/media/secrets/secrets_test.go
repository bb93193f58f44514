package secrets

import (
	"errors"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"
)

var (
	random = strings.Repeat("9f", 32)
	token  = "cairn_a_" + random
)

func TestSecretContent(t *testing.T) {
	for content, want := range map[string]error{
		"export CAIRN_TOKEN=" + token:                      errToken,
		strings.Repeat(" ", blockSize-10) + token:          errToken,
		"CAIRN_SECRET=" + random:                           errToken,
		"-----BEGIN EC PRIVATE KEY-----\r\n" + random:      errPrivateKey,
		`"-----BEGIN PRIVATE KEY-----\n` + random:          errPrivateKey,
		"AGE-SECRET-KEY-1" + strings.ToUpper(random):       errPrivateKey,
		random[:42] + "A=\n":                               errKey,
		"https://example.org/h/a/join#AAAA-BBBB-CCCC":      errJoinCodes,
		"cairn backup 1\n":                                 errBackup,
		"id: a\nclues:\n  # one\n  - answers: [x]":         errHunt,
		`{"id":"a","clues":[{"answers":["x"]}]}`:           errHunt,
		"id: a\nstations:\n  - {id: oak, code: 7KQ4-M9XD}": errHunt,

		`{"stations":[{"id":1,"code":"ZRH"}]}`:  nil,
		"-----BEGIN PUBLIC KEY-----\n" + random: nil,
		"-----BEGIN PRIVATE KEY-----\x00":       nil,
		"Tokens start with cairn_a_.":           nil,
		strings.Repeat("text", blockSize/2):     nil,
	} {
		var out strings.Builder
		err := Copy(&out, strings.NewReader(content))
		if !errors.Is(err, want) || (err == nil && out.String() != content) {
			t.Errorf("%.50q: got %v, want %v", content, err, want)
		}
	}
}

func TestSecretPaths(t *testing.T) {
	file := func(content string, mode fs.FileMode) *fstest.MapFile {
		return &fstest.MapFile{Data: []byte(content), Mode: mode}
	}
	dir := fstest.MapFS{
		".git/config": file("text", 0o644),
		"n1/VERSION":  file("2\ncairn f1\x00", 0o600),
		"n1/logs/1":   file("text", 0o600),
		"app/VERSION": file("2\n", 0o644),
		"app/config":  file("../.git/config", fs.ModeSymlink),
		"logs":        file("n1/logs", fs.ModeSymlink),
		"version":     file("app/VERSION", fs.ModeSymlink),
		"secret":      file(random+"\n", 0o644),
		"cluster.txt": file(random+"\n", 0o600),
		"hash.txt":    file(random+"\n", 0o644),
		"secret.txt":  file("Meet at the oak.", 0o600),
	}
	for name, want := range map[string]error{
		".git/config": errHidden, "app/config": errHidden,
		"n1/logs/1": errData, "logs/1": errData,
		"secret": errKey, "cluster.txt": errKey,
		"version": nil, "hash.txt": nil, "secret.txt": nil,
	} {
		if err := CheckFile(dir, name); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", name, err, want)
		}
	}
}
