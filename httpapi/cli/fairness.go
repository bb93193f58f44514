package cli

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"cairn/httpapi/cli/load"
	"cairn/httpapi/cli/play"
)

const (
	// fewNodes are those of the cluster to which others come. The more nodes share this
	// machine's cores, the more any traffic keeps them from each other: what is fair
	// could not be told from that.
	fewNodes = 3
	// calmShare is what part of its capacity quiet players ask for, over calmClients connections: ten
	// times that is no load yet.
	calmShare   = 0.005
	calmClients = 6
	// A hot team uses hammers connections for hammerRate submissions a second. After hammerTurns another
	// one goes on: a team may make no more than 10,000.
	hammers     = 64
	hammerRate  = 400
	hammerTurns = 16
	// crowdTimes is what another hunt asks for, as a multiple of theirs. Spread evenly, it
	// comes from as many hunts as if each were like one of theirs.
	crowdTimes = 9
	crowdHunts = crowdTimes * missionHunts
	// crowdWaits is how long a crowd's answers may take before it has too few clients to keep its rate.
	crowdWaits = 100 * time.Millisecond
	// A shortRound is over before the machine is another one. A longRound is for a rush, and comes after
	// admission is done settling.
	shortRound = time.Second
	longRound  = 5 * time.Second
	settling   = 4 * time.Second
	// capacityFor is how long it takes to find out what the cluster can do.
	capacityFor = 15 * time.Second
	// maxTurns is what the teams that hammer are enough for.
	maxTurns = 500
)

// fairnessReport is what "bench fairness" shows.
type fairnessReport struct {
	Capacity float64      `json:"capacity_per_second"`
	Quiet    float64      `json:"quiet_per_second"`
	Troubles []troubleRow `json:"troubles"`
}

func (a *app) benchFairness() *cobra.Command {
	var turns, rushes int
	var plot string
	cmd := &cobra.Command{
		Use:   "fairness",
		Short: "Measure what quiet players notice of a hot team and a hot hunt",
		Long: `Starts three nodes on this machine, without rate limits. Quiet players of four hunts are
disturbed by a team that hammers, and by a hunt with nine times their traffic: for a second each,
again and again, in random order. Both also come spread evenly over many teams or hunts.

Then, on nodes with the usual limit for a team, come rushes: a team that floods them, and hunts
that want half and twice what the cluster can do; the last also where --hunt-rate keeps it to
nine times their traffic. Of each rush five seconds are measured, after its first four.
ITS RATE and ITS P50 are what these get.

TIMES compares the quiet players' p99 with what it is without a disturbance, TIMES EVENLY with
what it is beside as much traffic of many, TIMES APART with what it is while the same hunt runs
on another cluster of this machine, where it makes way for nobody. In brackets is where that lies
with a confidence of 90 %, from ten turns on. If that is wide the machine was restless: take
more turns. A request that was not accepted counts as if it had taken as long as its round.`,
		Example: "  cairn bench fairness --plot fairness.svg\n  cairn bench fairness --turns 20 --rushes 0",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if turns < 1 || turns > maxTurns || rushes < 0 || rushes > maxTurns {
				return usagef("--turns must be 1 to %d, --rushes 0 to %[1]d", maxTurns)
			}
			r, err := a.fairness(cmd.Context(), turns, rushes)
			if err != nil {
				return err
			}
			err = a.emit(answer{r, func(pg *page) {
				pg.printf("The cluster can do %s submissions a second; quiet players make %s.\n", thousands(int(r.Capacity)), thousands(int(r.Quiet)))
				pg.table(troubleTable(r.Troubles))
			}})
			if err != nil || plot == "" {
				return err
			}
			return os.WriteFile(plot, []byte(fairnessPlot(r.Troubles)), 0o644)
		},
	}
	cmd.Flags().IntVar(&turns, "turns", 120, "`N` turns of a hot team and a hot hunt, six seconds each")
	cmd.Flags().IntVar(&rushes, "rushes", 10, "`N` turns of rushes, two minutes each")
	cmd.Flags().StringVar(&plot, "plot", "", "also draw it into this SVG `FILE`")
	return cmd
}

// fairness has other players disturb quiet ones: on a cluster without rate limits, which would leave little
// of a busy team; on one with that of teams, as it comes; and on one with a limit for hunts too.
func (a *app) fairness(ctx context.Context, turns, rushes int) (*fairnessReport, error) {
	r := &fairnessReport{}
	plan := missionPlan{nodes: fewNodes, lasts: min(time.Duration(turns)*shortRound, capacityFor)}
	err := a.deployOurs(ctx, plan, func(m *deployment) error {
		r.Capacity, r.Quiet = m.can, max(calmShare*m.can, calmClients)
		m.plan.lasts = shortRound
		return m.busy(ctx, r, turns)
	})
	if err != nil || rushes == 0 {
		return r, err
	}
	plan.lasts = longRound
	deploy := func(huntRate int, do func(*deployment) error) error {
		limited := ours
		limited.flags = func(n int) []string {
			return append(ours.flags(n), "--team-rate", strconv.Itoa(DefaultTeamRate), "--hunt-rate", strconv.Itoa(huntRate))
		}
		return a.deploy(ctx, plan, limited, func(m *deployment) error {
			m.can = r.Capacity
			return do(m)
		})
	}
	err = deploy(0, func(m *deployment) error {
		if err := m.flooded(ctx, r, rushes); err != nil {
			return err
		}
		return deploy(0, func(other *deployment) error { return m.rushed(ctx, other, r, rushes) })
	})
	if err != nil {
		return r, err
	}
	rate := int(crowdTimes * r.Quiet / fewNodes)
	return r, deploy(rate, func(m *deployment) error {
		return deploy(rate, func(other *deployment) error { return m.capped(ctx, other, r, rushes, rate) })
	})
}

// busy disturbs quiet players with a hot team and a hot hunt for which there is room.
func (m *deployment) busy(ctx context.Context, r *fairnessReport, turns int) error {
	quiet, err := m.even(ctx, missionHunts, r.Quiet, calmClients)
	if err != nil {
		return err
	}
	hot := hotTeam(quiet, takeTeams(&quiet, 2*hammers))
	crowd, err := m.hotHunt(ctx, fmt.Sprintf("%d times their traffic", crowdTimes), crowdTimes*r.Quiet, quiet.Warmup)
	if err != nil {
		return err
	}
	return m.report(ctx, r, quiet, turns, slices.Concat(hot, crowd)...)
}

// flooded disturbs quiet players with a team of one of their hunts that wants all there is.
func (m *deployment) flooded(ctx context.Context, r *fairnessReport, turns int) error {
	quiet, err := m.even(ctx, missionHunts, r.Quiet, missionClients)
	if err != nil {
		return err
	}
	quiet.Warmup = settling
	flood := floodingTeam(quiet, takeTeams(&quiet, 1))
	return m.report(ctx, r, quiet, turns, flood)
}

// rushed disturbs quiet players with hunts that want much of what there is, or more: here, and on another cluster.
func (m *deployment) rushed(ctx context.Context, other *deployment, r *fairnessReport, turns int) error {
	quiet, err := m.even(ctx, missionHunts, r.Quiet, missionClients)
	if err != nil {
		return err
	}
	quiet.Warmup = settling
	var all []disturbance
	for _, rush := range []struct {
		name  string
		times float64
	}{{"half of what there is", 0.5}, {"twice what there is", 2}} {
		there, err := other.crowd(ctx, rush.name+", on another cluster", elsewhere, 1, rush.times*m.can, settling)
		if err != nil {
			return err
		}
		here, err := m.hotHunt(ctx, rush.name, rush.times*m.can, settling)
		if err != nil {
			return err
		}
		all = append(append(all, there), here...)
	}
	return m.report(ctx, r, quiet, turns, all...)
}

// capped disturbs quiet players with a hunt that wants more than there is, and gets rate a second from each node.
func (m *deployment) capped(ctx context.Context, other *deployment, r *fairnessReport, turns, rate int) error {
	quiet, err := m.even(ctx, missionHunts, r.Quiet, missionClients)
	if err != nil {
		return err
	}
	quiet.Warmup = settling
	name := fmt.Sprintf("twice, --hunt-rate %d", rate)
	there, err := other.crowd(ctx, name+", on another cluster", elsewhere, 1, 2*m.can, settling)
	if err != nil {
		return err
	}
	here, err := m.crowd(ctx, name, itself, 1, 2*m.can, settling)
	if err != nil {
		return err
	}
	return m.report(ctx, r, quiet, turns, there, here)
}

// report adds what quiet players notice of disturbances.
func (m *deployment) report(ctx context.Context, r *fairnessReport, quiet load.Config, turns int, all ...disturbance) error {
	rows, err := m.notice(ctx, quiet, turns, all...)
	r.Troubles = append(r.Troubles, rows...)
	return err
}

// takeTeams takes so many teams of its first hunt out of a load.
func takeTeams(conf *load.Config, n int) (taken []play.Team) {
	hunt := &conf.Hunts[0]
	taken, hunt.Teams = hunt.Teams[:n], hunt.Teams[n:]
	return taken
}

// hotTeam is the same traffic from many teams of the quiet players' first hunt, which shows what a busier
// machine does to them, and from a single one. It needs two teams for each of hammers.
func hotTeam(quiet load.Config, teams []play.Team) []disturbance {
	of := func(teams []play.Team) load.Config {
		conf := quiet
		conf.Rate, conf.Concurrency = hammerRate, hammers
		conf.Hunts = []load.Hunt{{ID: quiet.Hunts[0].ID, Teams: teams}}
		return conf
	}
	return []disturbance{
		traffic(fmt.Sprintf("%d busy teams", hammers), evenly, func(int) load.Config { return of(teams[hammers:]) }),
		traffic("a team as busy as they", itself, func(turn int) load.Config {
			return of(slices.Repeat([]play.Team{teams[turn/hammerTurns]}, hammers))
		}),
	}
}

// floodingTeam is a team of the quiet players' first hunt whose clients ask again as soon as they are answered,
// whatever they are told. It repeats its answers, or it would soon have made all that a team may.
func floodingTeam(quiet load.Config, team []play.Team) disturbance {
	conf := quiet
	conf.Rate, conf.Concurrency, conf.Polite, conf.Again = 0, missionMany, false, true
	conf.Hunts = []load.Hunt{{ID: quiet.Hunts[0].ID, Teams: slices.Repeat(team, missionMany)}}
	return traffic(fmt.Sprintf("a team with %s clients", thousands(missionMany)), itself, func(int) load.Config { return conf })
}

// hotHunt is so many submissions a second from many new hunts, and from a single one.
func (m *deployment) hotHunt(ctx context.Context, name string, rate float64, warmup time.Duration) ([]disturbance, error) {
	many, err := m.crowd(ctx, fmt.Sprintf("%s, hunts: %d", name, crowdHunts), evenly, crowdHunts, rate, warmup)
	if err != nil {
		return nil, err
	}
	one, err := m.crowd(ctx, name+", hunts: 1", itself, 1, rate, warmup)
	return []disturbance{many, one}, err
}

// crowd is so many submissions a second from so many new hunts. Its warm-up is that of the quiet players.
func (m *deployment) crowd(ctx context.Context, name string, like likeness, hunts int, rate float64, warmup time.Duration) (disturbance, error) {
	conf, err := m.even(ctx, hunts, rate, max(m.clients(rate), min(int(rate*crowdWaits.Seconds()), missionMany)))
	conf.Warmup = warmup
	return traffic(name, like, func(int) load.Config { return conf }), err
}

// traffic is a load as a disturbance.
func traffic(name string, like likeness, of func(turn int) load.Config) disturbance {
	return disturbance{name, like, func(ctx context.Context, _ <-chan struct{}, turn int) (*load.Result, error) {
		conf := of(turn)
		if !conf.Again {
			conf.Run = fmt.Sprint(conf.Run, "-", turn)
		}
		return load.Single(ctx, conf)
	}}
}
