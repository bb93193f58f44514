//go:build full

package e2e

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// TestCorruptSingleNode corrupts one byte in the log of a single node. The partition has no other
// replica, so its data must be kept. The node must serve its other partition, and an unsafe
// recovery must salvage everything except the corrupt entry.
func TestCorruptSingleNode(t *testing.T) {
	parallel(t)
	c := start(t, 1, "--partitions", "2")
	doc := quiz("alone", 1)
	teams, tokens := c.open(doc, 16)
	answer := func(team fsm.TeamID, i int) rest.NewSubmission {
		return rest.NewSubmission{Clue: "c1", Answer: fmt.Sprintf("needle %s %d", team, i)}
	}
	const each = 5
	for i := range each {
		for _, team := range teams {
			_, err := client.Call(t.Context(), c.at(0, tokens[team]), rest.SubmitGuess,
				rest.TeamPath{Hunt: doc.id(), Team: team}, answer(team, i), client.WithKey(fmt.Sprint(i)))
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	c.Kill(0)
	flipText(t, filepath.Join(c.Data(0), "logs"), fmt.Sprintf("needle %s 2", teams[0]))
	for range 2 { // as a supervisor would restart it
		c.restart(0)
		c.Kill(0)
	}
	c.restart(0)
	eventually(t, settleWithin, "the partition can go on from its damaged copy", func() error {
		out := c.cli("partitions", "recover")
		if out.code != 0 || !strings.Contains(out.stdout, "damaged") {
			return fmt.Errorf("exit %d %s%s", out.code, out.stdout, out.stderr)
		}
		return nil
	})
	eventually(t, settleWithin, "the node serves the other partition", func() error {
		_, err := c.at(0, "").Ready(t.Context())
		return err
	})
	t.Logf("recovery output:\n%s", c.cli("partitions", "recover").stdout)
	c.mustCLI("partitions", "recover", "--accept-loss")
	gone := 0
	for i := range each {
		for _, team := range teams {
			s, err := client.Call(t.Context(), c.at(0, tokens[team]), rest.SubmitGuess,
				rest.TeamPath{Hunt: doc.id(), Team: team}, answer(team, i), client.WithKey(fmt.Sprint(i)))
			switch {
			case err != nil:
				t.Errorf("answer %d of %s: %v", i, team, err)
			case !s.Replayed:
				gone++
			}
		}
	}
	if gone != 1 {
		t.Errorf("%d of %d submissions were lost, want only the corrupt one", gone, each*len(teams))
	}
	c.settle()
}

// flipText corrupts one byte of the given text in a file of dir.
func flipText(t *testing.T, dir, text string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.log"))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range files {
		b, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if at := bytes.Index(b, []byte(text)); at >= 0 {
			b[at] ^= 1
			if err := os.WriteFile(name, b, 0o600); err != nil {
				t.Fatal(err)
			}
			return
		}
	}
	t.Fatalf("%q is in none of %d files", text, len(files))
}
