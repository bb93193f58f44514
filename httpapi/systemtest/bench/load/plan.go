package load

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Op is a kind of request.
type Op int

// Kinds of requests.
const (
	Submit    Op = iota // POST .../submissions, a wrong answer
	Clues               // GET .../teams/{team}/clues
	Board               // GET .../leaderboard, the first page
	TeamState           // GET .../teams/{team}
	kinds
)

var opNames = [kinds]string{"submit", "clues", "board", "team"}

func (o Op) String() string { return opNames[o] }

// Mix holds the weight of each kind of request. The zero Mix means submissions only.
type Mix [kinds]int

// maxWeight limits the sum of the weights.
const maxWeight = 1_000_000

// ParseMix parses a list such as "submit=80,clues=10,board=9,team=1". Omitted kinds have weight 0.
func ParseMix(text string) (Mix, error) {
	var m Mix
	var seen [kinds]bool
	for _, part := range strings.Split(text, ",") {
		name, n, _ := strings.Cut(strings.TrimSpace(part), "=")
		op := slices.Index(opNames[:], name)
		if op < 0 {
			return Mix{}, fmt.Errorf("%q is not one of %s", name, strings.Join(opNames[:], ", "))
		}
		parts, err := strconv.Atoi(n)
		if err != nil || parts < 0 || parts > maxWeight/int(kinds) {
			return Mix{}, fmt.Errorf("%q is not a weight from 0 to %d", n, maxWeight/int(kinds))
		}
		if seen[op] {
			return Mix{}, fmt.Errorf("%s is named twice", name)
		}
		m[op] = parts
		seen[op] = true
	}
	if m.total() == 0 {
		return Mix{}, errors.New("all weights are 0")
	}
	return m, nil
}

func (m Mix) total() int {
	n := 0
	for _, parts := range m {
		n += parts
	}
	return n
}

// at maps i in [0, total) to a kind of request.
func (m Mix) at(i int) Op {
	for op, parts := range m {
		i -= parts
		if i < 0 {
			return Op(op)
		}
	}
	return Submit
}

// Phase is an interval with a constant load. Phases with the same name are reported together.
type Phase struct {
	Name string
	For  time.Duration
	// Rate is the number of requests scheduled per second, in an open loop. A phase without Rate
	// and Clients is a pause.
	Rate float64
	// Clients is the number of clients in a closed loop. It applies if Rate is 0.
	Clients int
}

// Limits of a plan.
const (
	maxRate    = 1e6
	maxFor     = 24 * time.Hour // of all phases together
	maxSpans   = 1000           // phases
	maxPhases  = 64             // distinct phase names
	maxClients = 10_000
)

var phaseName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,23}$`)

// ParsePhases parses a list such as "warm:10s@500, peak:5s@64c". Each item is a name, a duration,
// and either a rate or a number of clients.
func ParsePhases(text string) ([]Phase, error) {
	var phases []Phase
	for _, part := range strings.Split(text, ",") {
		name, rest, _ := strings.Cut(strings.TrimSpace(part), ":")
		duration, much, ok := strings.Cut(rest, "@")
		if !ok {
			return nil, fmt.Errorf("%q is not NAME:TIME@RATE or NAME:TIME@CLIENTSc", part)
		}
		p := Phase{Name: name}
		var err error
		if p.For, err = time.ParseDuration(duration); err != nil {
			return nil, fmt.Errorf("phase %s: %q is not a duration such as 10s", name, duration)
		}
		if clients, closed := strings.CutSuffix(much, "c"); closed {
			if p.Clients, err = strconv.Atoi(clients); err != nil || p.Clients < 1 {
				return nil, fmt.Errorf("phase %s: %q is not a number of clients", name, much)
			}
		} else if p.Rate, err = strconv.ParseFloat(much, 64); err != nil {
			return nil, fmt.Errorf("phase %s: %q is not a rate", name, much)
		}
		phases = append(phases, p)
	}
	return phases, CheckPhases(phases)
}

// Bursts expands a specification such as "5x/1s/10s" into phases that last for duration: the given
// rate, with five times that rate for 1 s of every 10 s.
func Bursts(text string, rate float64, duration time.Duration) ([]Phase, error) {
	parts := strings.Split(text, "/")
	if len(parts) != 3 || !strings.HasSuffix(parts[0], "x") {
		return nil, fmt.Errorf("%q is not of the form 5x/1s/10s", text)
	}
	times, err := strconv.ParseFloat(strings.TrimSuffix(parts[0], "x"), 64)
	burst, err2 := time.ParseDuration(parts[1])
	every, err3 := time.ParseDuration(parts[2])
	if err := errors.Join(err, err2, err3); err != nil {
		return nil, err
	}
	if burst <= 0 || every <= burst || duration <= 0 || duration/every > maxSpans {
		return nil, fmt.Errorf("%q: a burst must be shorter than its period, and there can be at most %d phases",
			text, maxSpans)
	}
	var phases []Phase
	for left := duration; left > 0; {
		calm := min(every-burst, left)
		phases = append(phases, Phase{Name: "calm", For: calm, Rate: rate})
		left -= calm
		if left > 0 {
			phases = append(phases, Phase{Name: "burst", For: min(burst, left), Rate: times * rate})
			left -= min(burst, left)
		}
	}
	return phases, CheckPhases(phases)
}

// CheckPhases returns an error if the phases exceed a limit.
func CheckPhases(phases []Phase) error {
	names := map[string]bool{}
	var all time.Duration
	for _, p := range phases {
		names[p.Name] = true
		switch {
		case !phaseName.MatchString(p.Name):
			return fmt.Errorf("%q is not a valid phase name: use up to 24 letters, digits and . _ -", p.Name)
		case p.For <= 0 || p.For > maxFor:
			return fmt.Errorf("phase %s: %v is not between 0 and %v", p.Name, p.For, maxFor)
		case math.IsNaN(p.Rate) || p.Rate < 0 || p.Rate > maxRate:
			return fmt.Errorf("phase %s: the rate must be 0 to %.0f a second", p.Name, maxRate)
		case p.Clients < 0 || p.Clients > maxClients:
			return fmt.Errorf("phase %s: at most %d clients are supported", p.Name, maxClients)
		}
		all += p.For
		if all > maxFor {
			return fmt.Errorf("the phases take more than %v", maxFor)
		}
	}
	if len(phases) == 0 || len(phases) > maxSpans || len(names) > maxPhases {
		return fmt.Errorf("%d phases with %d names; there must be 1 to %d, with at most %d names",
			len(phases), len(names), maxSpans, maxPhases)
	}
	return nil
}

// due returns the number of requests scheduled in the phase.
func (p *Phase) due() int64 {
	return int64(math.Ceil(p.Rate * p.For.Seconds()))
}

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
