package load

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"net"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/httpapi/cli/demo/play"
)

// Limits of a plan.
const (
	maxRate    = 1e6 // requests per second
	maxClients = 10_000
)

// Hunt is a hunt under load.
type Hunt struct {
	ID    fsm.HuntID
	Teams []play.Team
}

// Plan describes a load: when submissions are sent, and by how many clients. Each client has teams of its own, and
// submits for them in turn, so a team's requests never overlap.
type Plan struct {
	Addrs  []string                                // base URLs; clients are spread over them, and switch after an error
	Leader func(fsm.HuntID, fsm.TeamID) string     // base URL for a team's requests; nil means any node
	Dial   func(hostPort string) (net.Conn, error) // nil means TCP
	// Balancer, if set, sends a team's requests to the node that its responses name. Clients then keep one connection.
	Balancer *Balancer
	Hunts    []Hunt
	Clue     fsm.ClueID // the clue to answer incorrectly, in every hunt
	// Clients limits the requests in flight, and the Clients of every phase. In an open loop each
	// client has its own schedule, and sends late if it is still waiting for a response.
	Clients int
	Phases  []Phase
	// Polite makes clients honor Retry-After by skipping the requests that are due before then. It
	// also adds jitter to their schedule.
	Polite bool
	// DrainTimeout is how long after the last phase overdue requests are still sent. The rest
	// count as errors. Zero means no limit.
	DrainTimeout time.Duration
	Run          string // prefix of the idempotency keys; unique per run
	// Probe makes each client request /livez when it connects. The start then waits until the nodes
	// have accepted every connection, however long that takes, and they do not close it as unused.
	Probe bool
	// RetryFor is how long a client repeats a request whose outcome is unknown, as a phone does: with the same
	// idempotency key, through the next node. Zero counts the request as an error at once.
	RetryFor time.Duration
	// OnAccept, if set, is called concurrently with the idempotency key of each accepted submission.
	OnAccept func(hunt fsm.HuntID, team fsm.TeamID, key string)
	// OnStart, if set, is called when the load starts, after the clients have connected.
	OnStart func()

	retryRejected bool // RetryFor also applies to rejections
}

// Phase is an interval with a constant load.
type Phase struct {
	For time.Duration
	// Rate is the number of requests scheduled per second, in an open loop. A phase without Rate
	// and Clients is a pause.
	Rate float64
	// Clients is the number of clients in a closed loop. It applies if Rate is 0.
	Clients int
}

// validate returns an error if the plan exceeds a limit, or has too few teams for its clients.
func (p *Plan) validate() error {
	for _, phase := range p.Phases {
		switch {
		case phase.For <= 0:
			return errors.New("the duration must be positive")
		case math.IsNaN(phase.Rate) || phase.Rate < 0 || phase.Rate > maxRate:
			return fmt.Errorf("the rate must be 0 to %.0f a second", maxRate)
		case phase.Clients < 0 || phase.Clients > maxClients:
			return fmt.Errorf("at most %d clients are supported", maxClients)
		}
	}

	teams := 0
	for _, h := range p.Hunts {
		if len(h.Teams) == 0 {
			return fmt.Errorf("hunt %s has no teams", h.ID)
		}
		teams += len(h.Teams)
	}
	if p.Clients < 1 || teams < p.Clients {
		return fmt.Errorf("%d teams cannot keep %d connections busy", teams, p.Clients)
	}
	return nil
}

// huntTeam is a team with the hunt that it plays.
type huntTeam struct {
	hunt fsm.HuntID
	team *play.Team
}

// teams lists the teams of all hunts. If leaders are known, teams are grouped by leader, so that each client
// needs few connections.
func (p *Plan) teams() []huntTeam {
	var all []huntTeam
	for _, hunt := range p.Hunts {
		for i := range hunt.Teams {
			all = append(all, huntTeam{hunt.ID, &hunt.Teams[i]})
		}
	}
	if p.Leader != nil {
		slices.SortStableFunc(all, func(a, b huntTeam) int {
			return cmp.Compare(p.Leader(a.hunt, a.team.ID), p.Leader(b.hunt, b.team.ID))
		})
	}
	return all
}

// due returns the number of requests scheduled in the phase.
func (p *Phase) due() int64 {
	return int64(math.Ceil(p.Rate * p.For.Seconds()))
}

// at returns the time of request j without jitter, from the start of the phase.
func (p *Phase) at(j int64) time.Duration {
	return time.Duration(float64(j) / p.Rate * float64(time.Second))
}

// when returns the scheduled time of request j, from the start of the phase. For polite clients it
// adds jitter of up to a quarter of a client's period, within the phase. Without jitter, clients
// that were rejected together would stay synchronized and cause periodic bursts.
func (p *Plan) when(phase *Phase, j int64) time.Duration {
	at := phase.at(j)
	if !p.Polite {
		return at
	}
	most := int64(min(phase.at(int64(p.Clients))/2, at, phase.For-at)) / 2
	return at + time.Duration(rand.Int64N(2*most+1)-most)
}
