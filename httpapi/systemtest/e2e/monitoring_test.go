//go:build full && linux

package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"filippo.io/age"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// TestPromtool runs promtool on a node's metrics, and on the exported rules and their tests.
func TestPromtool(t *testing.T) {
	promtool := need(t, "promtool")
	parallel(t)
	c := start(t, 1)
	_, header, metrics := c.get(0, "/metrics")
	if ct := header.Get("Content-Type"); !strings.HasPrefix(ct, "text/plain") {
		t.Errorf("the metrics come as %q", ct)
	}
	dir := c.exportDashboards()
	for _, args := range [][]string{
		{"check", "metrics"}, {"check", "rules", "cairn-rules.yml"}, {"test", "rules", "cairn-rules-test.yml"},
	} {
		cmd := exec.CommandContext(t.Context(), promtool, args...)
		cmd.Dir, cmd.Stdin = dir, bytes.NewReader(metrics)
		out, err := cmd.CombinedOutput()
		if err != nil || (args[1] == "metrics" && len(out) > 0) {
			t.Errorf("promtool %s: %v\n%s", strings.Join(args, " "), err, out)
		}
	}
}

// TestMetricsPort checks that --metrics removes /metrics from the client port.
func TestMetricsPort(t *testing.T) {
	parallel(t)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr := l.Addr().String()
	l.Close() // release the port for the node
	c := start(t, 1, "--metrics", addr)
	if status, _, _ := c.get(0, "/metrics"); status != http.StatusNotFound {
		t.Errorf("clients get %d", status)
	}
	resp, err := c.http.Get("http://" + addr + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil || !bytes.Contains(body, []byte("cairn_submissions_total")) {
		t.Errorf("%s: %v, %.200s", addr, err, body)
	}
}

// exportDashboards exports the dashboard and rules into a new directory.
func (c *cluster) exportDashboards() string {
	c.t.Helper()
	dir := filepath.Join(c.t.TempDir(), "monitoring")
	c.mustCLI("dashboards", "export", "--dir", dir)
	return dir
}

// TestPrometheus scrapes a cluster with a real Prometheus and the exported rules. It must see all
// nodes, count the submissions, evaluate every dashboard query, and raise no alert until a node is
// killed.
func TestPrometheus(t *testing.T) {
	need(t, "prometheus")
	parallel(t)
	key, err := age.GenerateHybridIdentity()
	failOn(t, err)
	c := start(t, 3, "--backup-to", t.TempDir(), "--backup-every=5s", "--backup-recipient", key.Recipient().String())
	dir := c.exportDashboards()
	p := scrape(c, dir)
	eventually(t, scrapedWithin, "all nodes are scraped", func() error { return p.is(`sum(up{job="cairn"})`, "3") })
	eventually(t, scrapedWithin, "every verdict is known at 0", func() error { return p.is(`sum(cairn_submissions_total)`, "0") })

	// The panel of leader changes needs one after the first scrape; the initial balancing may be over by then.
	for _, node := range []string{c.Name(0), c.Name(1)} {
		eventually(t, electWithin, "a leadership transfer", func() error {
			_, err := client.Call(t.Context(), c.admin(), rest.TransferLeadership,
				rest.PartitionPath{Partition: 0}, rest.NewLeader{To: node})
			return err
		})
	}
	sent := c.playForPrometheus()
	c.mustCLI("backup", "create", filepath.Join(dir, "backup")) // for its panels
	for verdict, n := range sent {
		expr := fmt.Sprintf("sum(cairn_submissions_total{verdict=%q})", verdict)
		eventually(t, scrapedWithin, "what was submitted is counted", func() error { return p.is(expr, fmt.Sprint(n)) })
	}
	eventually(t, scrapedWithin, "it is counted at all", func() error { return p.is(`sum(cairn_submissions_total)`, fmt.Sprint(sum(sent))) })
	eventually(t, scrapedWithin, "the rules record", func() error { return p.records(dir) })
	eventually(t, scrapedWithin, "every partition is led", func() error {
		return p.is("max(cairn_partitions) - sum(cairn:partitions_led:sum)", "0")
	})
	stopReading := c.keepHuntBusy()
	p.checkResponds(dir)
	stopReading()
	eventually(t, scrapedWithin, "nothing alerts", func() error { return p.quiet() })

	victim := c.controller(false)
	c.Kill(victim)
	down := []string{"CairnNodeDown", "CairnMemberDown", "CairnNoRedundancy"}
	eventually(t, scrapedWithin, "the node that was killed alerts", func() error {
		states, err := p.alerts()
		for _, name := range down {
			if states[name] == "" && err == nil { // pending is enough, because the rules keep their real delays
				err = fmt.Errorf("alerts: %v", states)
			}
		}
		return err
	})
	eventually(t, scrapedWithin, "the elections are counted", func() error { return p.is(`sum(increase(cairn_raft_elections_total[10m])) > bool 0`, "1") })
	gone := strings.TrimPrefix(c.URLs()[victim], "http://")
	if err := p.is(fmt.Sprintf(`count(ALERTS{alertname="CairnNodeDown",instance=%q,severity="warning"})`, gone), "1"); err != nil {
		t.Error(err)
	}
	eventually(t, electWithin, "nothing else alerts, for the others lead", func() error { return p.quiet(down...) })
	c.restart(victim)
	c.settle()
	eventually(t, scrapedWithin, "nothing alerts any more", func() error { return p.quiet() })
}

// playForPrometheus submits through all nodes and returns the counts by verdict.
func (c *cluster) playForPrometheus() map[string]int {
	c.t.Helper()
	doc := quiz("watched", 3)
	teams, tokens := c.open(doc, 12)
	verdicts := map[string]int{}
	for n, team := range teams {
		for k, answer := range []string{"wrong", "wrong", right, right} {
			cl := c.at((n+k)%c.Nodes(), tokens[team])
			in := rest.NewSubmission{Clue: fsm.ClueID(fmt.Sprintf("c%d", 1+n%3)), Answer: answer}
			eventually(c.t, electWithin, "a verdict", func() error {
				s, err := client.Call(c.t.Context(), cl, rest.SubmitGuess,
					rest.TeamPath{Hunt: doc.id(), Team: team}, in, client.WithKey(fmt.Sprintf("k%d", k)))
				if err == nil {
					verdicts[s.Verdict]++
				}
				return err
			})
		}
	}
	if len(verdicts) != 4 {
		c.t.Fatalf("verdicts: %v", verdicts)
	}
	return verdicts
}

// keepHuntBusy reads a team of an owner's hunt again and again, for the panels of the busiest hunts and owners.
func (c *cluster) keepHuntBusy() (stop func()) {
	doc := quiz("busy", 1)
	teams, tokens := c.open(doc, 1)
	phone := c.at(0, tokens[teams[0]])

	creator, err := client.Call(c.t.Context(), c.admin(), rest.CreateToken, nil,
		rest.NewToken{Role: "creator", Name: "Ada"})
	if err != nil {
		c.t.Fatal(err)
	}
	c.mustCLI("api", "transferHunt", "-f", "hunt="+string(doc.id()), "-f", "owner="+creator.Owner)

	ctx, cancel := context.WithCancel(c.t.Context())
	var reading sync.WaitGroup
	reading.Go(func() {
		for delay.Sleep(ctx, 25*time.Millisecond) {
			// A read that fails only lowers the rate.
			_, _ = client.Call(ctx, phone, rest.GetTeam, rest.TeamParams{Hunt: doc.id(), Team: teams[0]}, nil)
		}
	})
	c.t.Cleanup(reading.Wait)
	return cancel
}

func sum(counts map[string]int) (n int) {
	for _, c := range counts {
		n += c
	}
	return n
}

var recordLine = regexp.MustCompile(`(?m)^ *- record: (\S+)$`)

// records returns an error if an exported recording rule has no value.
func (p *prom) records(dir string) error {
	text, err := os.ReadFile(filepath.Join(dir, "cairn-rules.yml"))
	if err != nil {
		return err
	}
	names := recordLine.FindAllSubmatch(text, -1)
	if len(names) < 5 {
		return fmt.Errorf("only %d recording rules", len(names))
	}
	for _, m := range names {
		if got, err := p.query(string(m[1])); err != nil || len(got) == 0 {
			return fmt.Errorf("%s has no value: %w", m[1], err)
		}
	}
	return nil
}

// mayBeEmpty lists the panels that can be empty in a healthy cluster.
var mayBeEmpty = []string{"Changes of leaders", "HTTP errors", "Time of a snapshot"}

// checkResponds runs every dashboard query, with Grafana's variables substituted. Each must be
// valid and return data.
func (p *prom) checkResponds(dir string) {
	p.t.Helper()
	raw, err := os.ReadFile(filepath.Join(dir, "cairn-dashboard.json"))
	if err != nil {
		p.t.Fatal(err)
	}
	var d struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	if err := json.Unmarshal(raw, &d); err != nil {
		p.t.Fatal(err)
	}
	fill := strings.NewReplacer("$job", "cairn", "$instance", ".+", "$__rate_interval", "1m")
	asked := 0
	for _, panel := range d.Panels {
		for _, target := range panel.Targets {
			expr := fill.Replace(target.Expr)
			eventually(p.t, scrapedWithin, "a response for "+panel.Title, func() error {
				got, err := p.query(expr)
				if err == nil && len(got) == 0 && !slices.Contains(mayBeEmpty, panel.Title) {
					err = fmt.Errorf("%s has none", expr)
				}
				return err
			})
			asked++
		}
	}
	if asked < 40 {
		p.t.Errorf("the dashboard has only %d queries", asked)
	}
}
