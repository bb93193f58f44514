package operator

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/condition"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func statusCommand(a *command.App) *cobra.Command {
	var watch bool
	cmd := &cobra.Command{
		Use:     "status",
		Short:   "Show the cluster's status",
		GroupID: command.GroupCluster,
		Long: `Show the cluster's size, its problems, its nodes, and the hunts and owners that are
busiest now. -o json prints the body of GET /v1/cluster.

The command exits 1 if a warning is critical, such as a partition without a quorum or an
expired certificate. Other warnings do not change the exit code, and --watch keeps running.

If the controller has no quorum, the command shows the responding node's local view,
suggests what to do, and exits 5. So do "cairn nodes" and "cairn partitions".`,
		Example: `  cairn status
  cairn status --watch --addr http://10.0.0.1:8080,http://10.0.0.2:8080
  cairn status -o json`,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, _ []string) error {
			var critical error
			err := showStatus(ctx, a, c, watch, func(s *client.Status) command.View {
				critical = criticalError(s)
				return command.View{
					Body: s.Cluster, Text: func(p *term.Page) { statusText(p, s.Cluster, s.Partitions.Partitions) },
				}
			})
			if err != nil || watch {
				return err
			}
			return critical
		}),
	}

	command.WatchFlag(cmd, &watch)
	return a.Online(cmd)
}

// criticalError names the critical conditions in s. It returns nil if there are none.
func criticalError(s *client.Status) error {
	codes := map[string]bool{}
	for _, w := range s.Cluster.Warnings {
		if conditionOf(w).Severity == condition.SeverityCritical {
			codes[w.Code] = true
		}
	}

	if len(codes) == 0 {
		return nil
	}
	return fmt.Errorf("the cluster's state is critical: %s", strings.Join(slices.Sorted(maps.Keys(codes)), ", "))
}

func conditionOf(w rest.ClusterWarning) condition.Condition {
	return condition.Lookup(w.Code, condition.Severity(w.Severity))
}

func nodesCommand(a *command.App) *cobra.Command {
	var watch bool
	cmd := &cobra.Command{
		Use:     "nodes",
		Short:   "List the nodes",
		GroupID: command.GroupCluster,
		Long: `List the nodes. A node is marked "slow" while its disk, CPU, link or clock prevents it from
leading partitions. The log of the controller's leader gives the reason. FREE is the space
on its data directory's disk.`,
		Example: "  cairn nodes\n  cairn nodes --watch",
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, _ []string) error {
			return showStatus(ctx, a, c, watch, func(s *client.Status) command.View {
				return command.View{
					Body: rest.Nodes{Nodes: s.Cluster.Nodes, Local: s.Cluster.Local},
					Text: func(p *term.Page) { nodesText(p, s.Cluster.Nodes) },
				}
			})
		}),
	}

	command.WatchFlag(cmd, &watch)
	return a.Online(cmd)
}

func partitionsCommand(a *command.App) *cobra.Command {
	var watch bool
	cmd := &cobra.Command{
		Use:     "partitions",
		Short:   "List the partitions and their replicas",
		GroupID: command.GroupCluster,
		Long: `List the partitions, in order of their slots. REPLICAS is the group's current
configuration; TARGET shows the desired one, if it differs.
"*" marks the leader, "~" a non-voter, "!" a replica that is not caught up, with the entry it has applied.
SIZE is that of the teams' state, without uploaded files.

States: "ok"; "splitting" while a split is due or in progress; "rebalancing" while
replicas are added or moved; "repairing" while a lost replica is replaced, or one catches up;
"degraded" while a replica's node is down and no other node has been assigned in its place;
"quorum_lost" while most voters are down, and the partition is unavailable.`,
		Example: "  cairn partitions\n  cairn partitions --watch",
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, _ []string) error {
			return showStatus(ctx, a, c, watch, func(s *client.Status) command.View {
				return command.View{
					Body: s.Partitions,
					Text: func(p *term.Page) {
						p.Table(partitionTable(s.Partitions.Partitions, names(s.Cluster.Nodes)))
					},
				}
			})
		}),
	}

	command.WatchFlag(cmd, &watch)
	cmd.AddCommand(splitCommand(a), recoverCommand(a))
	return a.Online(cmd)
}

// showStatus shows the cluster's state as render formats it. A local view is shown too, but
// followed by an error, or under --watch preceded by the error's text.
func showStatus(
	ctx context.Context, a *command.App, c *client.Client, watch bool, render func(*client.Status) command.View,
) error {
	var problem error
	err := a.Show(ctx, watch, func(ctx context.Context) (command.View, error) {
		s, err := c.Status(ctx)
		if err != nil {
			return command.View{}, err
		}

		v := render(s)
		local := localViewError(s)
		if !watch || local == nil {
			problem = local
			return v, nil
		}
		return command.View{Body: v.Body, Text: func(p *term.Page) {
			p.Printf("%v\n\n", local)
			v.Text(p)
		}}, nil
	})
	if err != nil {
		return err
	}
	return problem
}

// ErrLocalView is wrapped by the errors of localViewError, which include their own advice.
var ErrLocalView = errors.New("this is the view of one node and may be out of date")

// localViewError explains why s is a local view and what to do. It returns nil for other views.
func localViewError(s *client.Status) error {
	l := s.Local()
	if l == nil {
		return nil
	}

	self := nameOf(names(s.Cluster.Nodes), l.Node)
	if !l.QuorumLost {
		return fmt.Errorf(
			"%w; %w.\nAn election may be under way. If this lasts, check the network between the nodes, and their logs",
			fsm.Errorf(fsm.Unavailable, "%s reaches %d of %d controller voters, but no leader responds",
				self, l.Reachable, l.Voters), ErrLocalView,
		)
	}

	var missing []string
	for _, n := range s.Cluster.Nodes {
		if n.State == "unreachable" {
			missing = append(missing, n.Name)
		}
	}
	return fmt.Errorf("%w; %w.\nUnreachable: %s.\n%s",
		fsm.Errorf(fsm.Unavailable, "the quorum is lost: %s reaches %d of %d controller voters and needs %d",
			self, l.Reachable, l.Voters, l.Voters/2+1),
		ErrLocalView, term.OrDash(strings.Join(missing, ", ")), QuorumAdvice)
}

// QuorumAdvice says what to do when the controller has no quorum.
var QuorumAdvice = sentenceLines(condition.ControllerUnreachable.Advice)

func sentenceLines(text string) string { return strings.ReplaceAll(term.Printable(text), ". ", ".\n") }

// minReplicas is the number of replicas that tolerates one failure, and the default.
const minReplicas = 3

func statusText(p *term.Page, c *rest.Cluster, parts []rest.Partition) {
	alive := 0
	members := 0
	for _, n := range c.Nodes {
		if n.State != "left" {
			members++
		}
		if isRunning(n) {
			alive++
		}
	}
	states := map[string]int{}
	leaderless := 0
	for _, part := range parts {
		states[part.State]++
		if part.Leader == "" {
			leaderless++
		}
	}

	p.Printf("cluster     %s, version %s, feature level %d\n", c.ID, c.Version, c.FeatureLevel)
	p.Printf("nodes       %d of %d alive", alive, members)
	if members == 1 {
		p.Printf(", no redundancy")
	}
	p.Printf("\npartitions  %d of %d ok", states["ok"], c.Partitions)
	for _, state := range []string{"splitting", "rebalancing", "repairing", "degraded", "quorum_lost"} {
		if n := states[state]; n > 0 {
			p.Printf(", %d %s", n, state)
		}
	}
	if leaderless > 0 {
		p.Printf(", %d without a leader", leaderless)
	}

	controller := "no leader known"
	if c.Local != nil && c.Local.QuorumLost {
		controller = fmt.Sprintf("quorum lost (%d of %d voters reachable)", c.Local.Reachable, c.Local.Voters)
	} else if leader := names(c.Nodes)[c.ControllerLeader]; leader != "" {
		controller = "led by " + leader
	}
	p.Printf("\ncontroller  %s, table version %d\n", controller, c.TableVersion)
	if c.Replicas > minReplicas {
		p.Printf("replicas    %d per partition; %s can fail now\n", c.Replicas, term.Count(c.FailureTolerance, "node"))
	}
	p.Printf("hunts       %d\n", c.Hunts)
	storageText(p, c)

	for _, w := range c.Warnings {
		if w.Code == condition.ControllerUnreachable.Code {
			continue // localViewError reports it
		}
		severity := string(conditionOf(w).Severity)
		p.Printf("%s: %s\n", term.Printable(strings.ToUpper(severity[:1])+severity[1:]), sentenceLines(w.Message))
		p.Printf("(%s)\n\n", term.Printable(strings.TrimSuffix(w.Code+", see "+w.Runbook, ", see ")))
	}
	nodesText(p, c.Nodes)
	busiestText(p, "BUSIEST HUNTS", c.BusiestHunts, names(c.Nodes))
	busiestText(p, "BUSIEST OWNERS", c.BusiestOwners, names(c.Nodes))
}

// busiestText lists hunts or owners with their load, unless there are none.
func busiestText(p *term.Page, title string, list []rest.BusyEntry, name map[fsm.NodeID]string) {
	if len(list) == 0 {
		return
	}

	t := term.NewTable(title, ">OPERATIONS/S", "METRIC LABEL", "NODES")
	for _, e := range list {
		var nodes []string
		for _, id := range e.Nodes {
			nodes = append(nodes, nameOf(name, id))
		}
		slices.Sort(nodes)

		label := e.ID
		if e.Name != "" {
			label = e.Name + " (" + e.ID + ")"
		}
		t.Add(term.Printable(label), strconv.Itoa(e.Rate), e.MetricLabel, strings.Join(nodes, " "))
	}
	p.Printf("\n")
	p.Table(t)
}

// storageText prints the log time, the external stores and the last backup.
func storageText(p *term.Page, c *rest.Cluster) {
	if c.LogTime != nil {
		p.Printf("log time    %s\n", timeWithAge(*c.LogTime, c.Time))
	}
	if !slices.ContainsFunc(c.Stores, func(s rest.ExternalStore) bool { return s.Use == "media" }) {
		p.Printf("media       on the nodes' disks\n")
	}
	for _, s := range c.Stores {
		state := s.State
		if state == "ok" { // the check writes very little, so backups or uploads can still fail
			state = "reachable"
		}
		p.Printf("%-11s %s, %s\n", s.Use, term.Printable(s.URL), state)
	}
	p.Printf("last backup %s\n\n", lastBackupText(c))
}

// timeWithAge formats a time and its distance from now.
func timeWithAge(t, now fsm.Time) string {
	const day = 24 * time.Hour
	text := t.Std().Format(time.RFC3339)
	age := now.Std().Sub(t.Std()).Round(time.Second)
	switch {
	case age < 0:
		return fmt.Sprintf("%s (%v AHEAD of the clock)", text, -age)
	case age >= 2*day:
		return fmt.Sprintf("%s (%d days ago)", text, age/day)
	}
	return fmt.Sprintf("%s (%v ago)", text, age)
}

// nodesText lists the members. Former members accumulate, so they are only counted.
func nodesText(p *term.Page, nodes []rest.Node) {
	members := slices.DeleteFunc(slices.Clone(nodes), func(n rest.Node) bool { return n.State == "left" })
	p.Table(nodeTable(members))
	if left := len(nodes) - len(members); left > 0 {
		p.Printf("\nNot listed: %s that left; -o json has all.\n", term.Count(left, "node"))
	}
}

func nodeTable(nodes []rest.Node) *term.Table {
	t := term.NewTable("NAME", "STATE", "ZONE", "CONTROLLER", ">LEADING", ">REPLICAS", ">QUEUE", ">CPU",
		">FREE", ">HEARD",
		"=HTTP", "=ADDRESS", "VERSION", "ID")
	for _, n := range nodes {
		leading := "-"
		replicas := "-"
		queue := "-"
		cpu := "-"
		heard := "-"
		if l := n.Load; l != nil {
			leading = strconv.Itoa(l.Leading)
			replicas = strconv.Itoa(l.Replicas)
			heard = (time.Duration(l.AgeMS) * time.Millisecond).Round(100*time.Millisecond).String() + " ago"
		}
		if l := n.Load; l != nil && isRunning(n) {
			queue = strconv.Itoa(l.QueueDepth)
			cpu = fmt.Sprintf("%.0f %%", l.CPU*100)
		}

		state := n.State
		free := "-"
		if n.Disk != nil {
			free = term.ByteSize(int64(n.Disk.FreeBytes))
		}
		if n.Disk != nil && n.Disk.State != "ok" {
			state += ", disk " + n.Disk.State
		} else if n.Slow {
			state += ", slow"
		}

		t.Add(n.Name, state, term.OrDash(n.Zone), n.Controller, leading, replicas, queue, cpu, free, heard, n.HTTP,
			n.Address, n.Version, n.ID)
	}
	return t
}

func partitionTable(parts []rest.Partition, name map[fsm.NodeID]string) *term.Table {
	t := term.NewTable(">ID", "SLOTS", ">TEAMS", ">SIZE", ">EPOCH", "STATE", "LEADER", "REPLICAS", ">APPLIED", "TARGET")
	for _, p := range parts {
		current := map[fsm.NodeID]bool{}
		var replicas []string
		var applied uint64
		for _, r := range p.Replicas {
			current[r.Node] = true
			mark := ""
			if r.Node == p.Leader {
				mark += "*"
			}
			if r.Role == "non_voter" {
				mark += "~"
			}
			if !r.CaughtUp {
				mark += fmt.Sprintf("!(%d)", r.Applied)
			}
			replicas = append(replicas, nameOf(name, r.Node)+mark)
			applied = max(applied, r.Applied)
		}

		var target []string
		differs := len(p.Target) != len(p.Replicas)
		for _, n := range p.Target {
			target = append(target, nameOf(name, n))
			differs = differs || !current[n]
		}
		desired := ""
		if differs {
			desired = strings.Join(target, " ")
		}

		teams := "-"
		size := "-"
		if p.Leader != "" {
			teams = term.Thousands(p.Teams)
			size = term.ByteSize(p.Bytes)
		}
		t.Add(strconv.Itoa(int(p.ID)), fmt.Sprintf("%d-%d", p.Slots[0], p.Slots[1]), teams, size,
			strconv.FormatUint(p.Epoch, 10), p.State, term.OrDash(nameOf(name, p.Leader)), strings.Join(replicas, " "),
			strconv.FormatUint(applied, 10), desired)
	}
	return t
}

// names maps node ids to names.
func names(nodes []rest.Node) map[fsm.NodeID]string {
	m := make(map[fsm.NodeID]string, len(nodes))
	for _, n := range nodes {
		m[n.ID] = n.Name
	}
	return m
}

func nameOf(names map[fsm.NodeID]string, id fsm.NodeID) string {
	if n := names[id]; n != "" {
		return n
	}
	return string(id)
}

// withNames completes a command whose output shows nodes by name.
func withNames[Params, In, Out any](
	c *command.Call[Params, In, Out], handle func(*Out, map[fsm.NodeID]string) error,
) *cobra.Command {
	return c.Handle(func(out *Out) error {
		name, err := fetchNames(c.Cmd.Context(), c.Cmd.Client)
		if err != nil {
			return err
		}
		return handle(out, name)
	})
}

func fetchNames(ctx context.Context, c *client.Client) (map[fsm.NodeID]string, error) {
	nodes, err := client.Call(ctx, c, rest.ListNodes, rest.Read{}, nil)
	if err != nil {
		return nil, err
	}
	return names(nodes.Nodes), nil
}
