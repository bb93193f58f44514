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
	// A shortRound is over before the machine is another one. Admission needs a longRound to settle
	// under a rush.
	shortRound = time.Second
	longRound  = 15 * time.Second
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

Then, on nodes with the usual limit for a team, come rushes of 15 seconds each: a team that floods
them, and hunts that want half and twice what the cluster can do. ITS RATE is what these get.

TIMES compares the quiet players' p99 with what it is without a disturbance, TIMES EVENLY with
what it is beside as much traffic of many. In brackets is where that lies with a confidence of
90 %, from ten turns on. If that is wide the machine was restless: take more turns. A request
that was not accepted counts as if it had taken as long as its round.`,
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
	cmd.Flags().IntVar(&rushes, "rushes", 3, "`N` turns of rushes, two minutes each")
	cmd.Flags().StringVar(&plot, "plot", "", "also draw it into this SVG `FILE`")
	return cmd
}

// fairness has other players disturb quiet ones: on one cluster without rate limits, which would leave little
// of a busy team, and on another with that of teams, which is what stands between a flood and the others.
func (a *app) fairness(ctx context.Context, turns, rushes int) (*fairnessReport, error) {
	r := &fairnessReport{}
	plan := missionPlan{nodes: fewNodes, lasts: min(time.Duration(turns)*shortRound, longRound)}
	err := a.deployOurs(ctx, plan, func(m *deployment) error {
		r.Capacity, r.Quiet = m.can, max(calmShare*m.can, calmClients)
		m.plan.lasts = shortRound
		return m.busy(ctx, r, turns)
	})
	if err != nil || rushes == 0 {
		return r, err
	}
	limited := ours
	limited.flags = func(n int) []string { return append(ours.flags(n), "--team-rate", strconv.Itoa(DefaultTeamRate)) }
	plan.lasts = longRound
	return r, a.deploy(ctx, plan, limited, func(m *deployment) error {
		m.can = r.Capacity
		return m.rushed(ctx, r, rushes)
	})
}

// busy disturbs quiet players with a hot team and a hot hunt for which there is room.
func (m *deployment) busy(ctx context.Context, r *fairnessReport, turns int) error {
	quiet, err := m.even(ctx, missionHunts, r.Quiet, calmClients)
	if err != nil {
		return err
	}
	hot := hotTeam(quiet, takeTeams(&quiet, 2*hammers))
	crowd, err := m.hotHunt(ctx, fmt.Sprintf("%d times their traffic", crowdTimes), crowdTimes*r.Quiet)
	if err != nil {
		return err
	}
	r.Troubles, err = m.notice(ctx, quiet, turns, slices.Concat(hot, crowd)...)
	return err
}

// rushed disturbs quiet players with a team and with hunts that want much of what there is, or more.
func (m *deployment) rushed(ctx context.Context, r *fairnessReport, turns int) error {
	quiet, err := m.even(ctx, missionHunts, r.Quiet, missionClients)
	if err != nil {
		return err
	}
	flood := []disturbance{floodingTeam(quiet, takeTeams(&quiet, 1))}
	half, err := m.hotHunt(ctx, "half of what there is", m.can/2)
	if err != nil {
		return err
	}
	twice, err := m.hotHunt(ctx, "twice what there is", 2*m.can)
	if err != nil {
		return err
	}
	rows, err := m.notice(ctx, quiet, turns, slices.Concat(flood, half, twice)...)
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
		traffic(fmt.Sprintf("%d busy teams", hammers), true, func(int) load.Config { return of(teams[hammers:]) }),
		traffic("a team as busy as they", false, func(turn int) load.Config {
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
	return traffic(fmt.Sprintf("a team with %s clients", thousands(missionMany)), false, func(int) load.Config { return conf })
}

// hotHunt is so many submissions a second from many new hunts, and from a single one.
func (m *deployment) hotHunt(ctx context.Context, name string, rate float64) ([]disturbance, error) {
	var both []disturbance
	for _, hunts := range []int{crowdHunts, 1} {
		conf, err := m.even(ctx, hunts, rate, m.clients(rate))
		if err != nil {
			return nil, err
		}
		both = append(both, traffic(fmt.Sprintf("%s, hunts: %d", name, hunts), hunts > 1, func(int) load.Config { return conf }))
	}
	return both, nil
}

// traffic is a load as a disturbance.
func traffic(name string, even bool, of func(turn int) load.Config) disturbance {
	return disturbance{name, even, func(ctx context.Context, _ <-chan struct{}, turn int) (float64, error) {
		conf := of(turn)
		if !conf.Again {
			conf.Run = fmt.Sprint(conf.Run, "-", turn)
		}
		r, err := load.Single(ctx, conf)
		if err != nil {
			return 0, err
		}
		return r.PerSecond(), nil
	}}
}
