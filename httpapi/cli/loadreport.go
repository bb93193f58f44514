package cli

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"cairn/httpapi/cli/load"
)

// loadReport is the result of "bench load", in the format of -o json.
type loadReport struct {
	Seed     uint64      `json:"seed"`
	Clients  int         `json:"clients"`
	Schedule []loadSpan  `json:"schedule"`
	Phases   []loadPhase `json:"phases"` // in order of first appearance
	Series   loadSeries  `json:"series"`
	// Mean number of cores used by the generator and by all nodes. Omitted if unknown.
	GeneratorCores *float64 `json:"generator_cores,omitempty"`
	ClusterCores   *float64 `json:"cluster_cores,omitempty"`
}

// loadSpan is a planned phase.
type loadSpan struct {
	Phase   string  `json:"phase"`
	From    float64 `json:"from_seconds"`
	Seconds float64 `json:"seconds"`
	Rate    float64 `json:"rate,omitempty"`    // requests per second, in an open loop
	Clients int     `json:"clients,omitempty"` // in a closed loop
}

// loadPhase holds the results of the requests scheduled in all phases with the same name.
type loadPhase struct {
	Phase   string  `json:"phase"`
	Seconds float64 `json:"seconds"`
	loadRow
	Requests []loadRow `json:"requests"` // by kind
}

// loadRow holds the results of one kind of request.
type loadRow struct {
	Request     string           `json:"request"` // "all", or a kind
	Offered     int64            `json:"offered"`
	Accepted    int64            `json:"accepted"`
	Rejected    int64            `json:"rejected"`           // with status 429 or 503
	Deferred    int64            `json:"deferred,omitempty"` // not sent because of Retry-After
	Failed      int64            `json:"failed"`
	Errors      map[string]int64 `json:"errors"`
	OfferedRate float64          `json:"offered_per_second"`
	// AcceptedRate counts responses received during the phase, regardless of when the requests
	// were scheduled.
	AcceptedRate float64 `json:"accepted_per_second"`
	// Latencies of accepted requests, from their scheduled time; 0 if there are none.
	P50  float64 `json:"p50_ms"`
	P90  float64 `json:"p90_ms"`
	P99  float64 `json:"p99_ms"`
	P999 float64 `json:"p999_ms"`
	Max  float64 `json:"max_ms"`
}

// loadSeries is a time series. A request counts as offered in the step in which it was scheduled,
// and as accepted, rejected or failed in the step of its response.
type loadSeries struct {
	Step   float64     `json:"step_seconds"`
	Points []loadPoint `json:"points"`
}

// loadPoint holds the totals of one step.
type loadPoint struct {
	At       float64 `json:"at_seconds"` // start of the step
	Offered  int64   `json:"offered"`
	Accepted int64   `json:"accepted"`
	Rejected int64   `json:"rejected"`
	Deferred int64   `json:"deferred,omitempty"`
	Errors   int64   `json:"errors"`
	P50      float64 `json:"p50_ms"` // of accepted requests scheduled in this step
	P99      float64 `json:"p99_ms"`
	InFlight int64   `json:"in_flight"` // scheduled but unanswered at the end of the step
}

func inMillis(d time.Duration) float64 { return float64(d.Microseconds()) / 1e3 }

// msAt is the percentile of a histogram of microseconds, in milliseconds.
func msAt(h *hdrhistogram.Histogram, percentile float64) float64 {
	return float64(h.ValueAtQuantile(percentile)) / 1e3
}

func loadRowOf(what string, t *load.Tally, duration time.Duration) loadRow {
	return loadRow{
		Request: what, Offered: t.Offered(), Accepted: t.Accepted, Rejected: t.Rejected, Deferred: t.Deferred,
		Failed: t.Failed(), Errors: t.Errors,
		OfferedRate: float64(t.Offered()) / duration.Seconds(), AcceptedRate: float64(t.Completed) / duration.Seconds(),
		P50: msAt(t.Latency, 50), P90: msAt(t.Latency, 90), P99: msAt(t.Latency, 99), P999: msAt(t.Latency, 99.9),
		Max: float64(t.Latency.Max()) / 1e3,
	}
}

func reportOf(plan load.Plan, r *load.Report, used *meter) *loadReport {
	out := &loadReport{Seed: plan.Seed, Clients: plan.Clients, Series: loadSeries{Step: r.Step.Seconds()}}
	var from time.Duration
	for _, p := range plan.Phases {
		s := loadSpan{Phase: p.Name, From: from.Seconds(), Seconds: p.For.Seconds(), Rate: p.Rate}
		if p.Rate == 0 {
			s.Clients = p.Clients
		}
		out.Schedule = append(out.Schedule, s)
		from += p.For
	}
	for _, p := range r.Phases {
		phase := loadPhase{
			Phase: p.Name, Seconds: p.For.Seconds(), loadRow: loadRowOf("all", p.All(), p.For), Requests: []loadRow{},
		}
		for op, t := range p.Ops {
			if t != nil {
				phase.Requests = append(phase.Requests, loadRowOf(load.Op(op).String(), t, p.For))
			}
		}
		out.Phases = append(out.Phases, phase)
	}
	for _, p := range r.Series {
		out.Series.Points = append(out.Series.Points, loadPoint{
			At: p.At.Seconds(), Offered: p.Offered, Accepted: p.Accepted, Rejected: p.Rejected, Deferred: p.Deferred,
			Errors: p.Errors,
			P50:    inMillis(p.P50), P99: inMillis(p.P99), InFlight: p.InFlight,
		})
	}
	out.GeneratorCores, out.ClusterCores = used.cores(r.Elapsed)
	return out
}

// reportLoad prints the report. It returns an error if any request failed, because the figures are
// then misleading.
func reportLoad(a *app, r *loadReport) error {
	var failed int64
	err := a.emit(view{r, func(p *page) {
		p.table(loadTable(r))
		if r.GeneratorCores != nil {
			p.printf("The generator used %.2f cores", *r.GeneratorCores)
			if r.ClusterCores != nil {
				p.printf(", and the nodes %.2f", *r.ClusterCores)
			}
			p.WriteString(".\n")
		}
	}})
	for _, phase := range r.Phases {
		for _, row := range phase.Requests {
			for _, text := range slices.Sorted(maps.Keys(row.Errors)) {
				fmt.Fprintf(a.Stderr, "%s, %s: %d times: %s\n",
					phase.Phase, row.Request, row.Errors[text], printable(text))
			}
		}
		failed += phase.Failed
	}
	if err == nil && failed > 0 {
		err = fmt.Errorf("%d requests failed", failed)
	}
	return err
}

// loadTable has one row per phase, followed by one per kind of request if there are several.
func loadTable(r *loadReport) *table {
	t := newTable("PHASE", ">TIME", "REQUEST", ">OFFERED", ">OFFERED/S", ">ACCEPTED/S", ">REJECTED", ">DEFERRED",
		">ERRORS", ">P50", ">P90", ">P99", ">P99.9", ">MAX")
	for _, p := range r.Phases {
		rows := []loadRow{p.loadRow}
		if len(p.Requests) > 1 {
			rows = append(rows, p.Requests...)
		} else if len(p.Requests) == 1 {
			rows = p.Requests
		}
		name := p.Phase
		duration := strconv.FormatFloat(p.Seconds, 'g', 4, 64) + " s"
		for _, row := range rows {
			t.add(name, duration, row.Request, thousands(int(row.Offered)), thousands(int(row.OfferedRate)),
				thousands(int(row.AcceptedRate)),
				thousands(int(row.Rejected)), thousands(int(row.Deferred)), thousands(int(row.Failed)), millis(row.P50),
				millis(row.P90), millis(row.P99), millis(row.P999), millis(row.Max))
			name = ""
			duration = ""
		}
	}
	return t
}

// meter measures the CPU time of the generator (this process) and of the nodes.
type meter struct {
	nodes         []int
	self, nodeCPU time.Duration
	known         bool
}

func newMeter(nodes []int) *meter {
	m := &meter{nodes: nodes}
	m.self, m.nodeCPU, m.known = m.read()
	return m
}

func (m *meter) read() (self, nodeCPU time.Duration, ok bool) {
	self, err := load.CPU([]int{os.Getpid()})
	nodeCPU, err2 := load.CPU(m.nodes)
	return self, nodeCPU, err == nil && err2 == nil
}

// cores returns the mean number of cores used since the meter was created.
func (m *meter) cores(duration time.Duration) (self, nodeCPU *float64) {
	mine, nodes, ok := m.read()
	if !ok || !m.known || duration <= 0 {
		return nil, nil
	}
	of := func(d time.Duration) *float64 {
		v := d.Seconds() / duration.Seconds()
		return &v
	}
	self = of(mine - m.self)
	if len(m.nodes) > 0 {
		nodeCPU = of(nodes - m.nodeCPU)
	}
	return self, nodeCPU
}

func millis(ms float64) string { return micros(int64(ms * 1e3)) }
