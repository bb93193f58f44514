package jepsen

import (
	"html/template"
	"io"
	"slices"
	"time"
)

// Sizes of a timeline, in pixels.
const (
	timelineWidth = 1400
	barsHeight    = 160
	laneHeight    = 18
	laneGap       = 4
	timelineBars  = 280 // number of time buckets
)

// timeline is the input of the page template.
type timeline struct {
	Title         string
	Summary       Summary
	Width, Height int
	Bars          []bar
	Lanes         []faultBox
	Marks         []mark
	Findings      []string
	Peak          int
}

// bar counts the outcomes of the calls that ended in one time bucket.
type bar struct{ X, W, OK, None, Unknown, OKTop, NoneTop, UnknownTop int }

// faultBox is the box of one fault.
type faultBox struct {
	X, Y, W int
	Text    string
	Seconds float64
}

// mark is a label on the time axis.
type mark struct {
	X    int
	Text string
}

// WriteTimeline renders a run as an HTML page: a histogram of outcomes over time, the faults, and
// the findings.
func WriteTimeline(w io.Writer, title string, ops []Op, results []CheckResult) error {
	end := time.Duration(1)
	for i := range ops {
		end = max(end, ops[i].Return)
	}
	x := func(t time.Duration) int { return int(int64(t) * timelineWidth / int64(end)) }

	t := timeline{Title: title, Summary: Summarize(ops), Width: timelineWidth, Findings: Findings(results)}
	t.Bars, t.Peak = bars(ops, end)
	for i := range ops {
		if op := &ops[i]; op.Kind == Fault {
			t.Lanes = append(t.Lanes, faultBox{
				X:       x(op.Call),
				Y:       barsHeight + 20 + len(t.Lanes)*(laneHeight+laneGap),
				W:       max(2, x(op.Return)-x(op.Call)),
				Text:    op.Text,
				Seconds: (op.Return - op.Call).Seconds(),
			})
		}
	}
	for i := range 11 {
		at := end * time.Duration(i) / 10
		t.Marks = append(t.Marks, mark{x(at), at.Round(100 * time.Millisecond).String()})
	}

	t.Height = barsHeight + 30 + len(t.Lanes)*(laneHeight+laneGap)
	return page.Execute(w, t)
}

// bars buckets calls by their return time. peak is the size of the largest bucket.
func bars(ops []Op, end time.Duration) (out []bar, peak int) {
	out = make([]bar, timelineBars)
	for i := range ops {
		op := &ops[i]
		if slices.Contains([]Kind{Fault, ReadTable, History, FinalBoard, FinalFile, Hashes}, op.Kind) ||
			op.Backup != "" {
			continue
		}

		b := &out[min(int(int64(op.Return)*timelineBars/int64(end)), timelineBars-1)]
		switch op.Outcome {
		case NotApplied:
			b.None++
		case Unknown, Unexpected:
			b.Unknown++
		default:
			b.OK++
		}
		peak = max(peak, b.OK+b.None+b.Unknown)
	}

	// The counts become heights in pixels, and are stacked from the bottom.
	for i := range out {
		b := &out[i]
		b.X = i * timelineWidth / timelineBars
		b.W = timelineWidth/timelineBars - 1
		b.OK = b.OK * barsHeight / max(peak, 1)
		b.None = b.None * barsHeight / max(peak, 1)
		b.Unknown = b.Unknown * barsHeight / max(peak, 1)
		b.OKTop = barsHeight - b.OK
		b.NoneTop = b.OKTop - b.None
		b.UnknownTop = b.NoneTop - b.Unknown
	}
	return out, peak
}

//nolint:lll // HTML
var page = template.Must(template.New("timeline").Parse(`<!doctype html>
<meta charset="utf-8"><title>{{.Title}}</title>
<style>body{font:14px sans-serif;margin:20px} text{font-size:11px} .ok{fill:#3a7} .none{fill:#bbb} .unknown{fill:#d33} .fault{fill:#e8a33d;opacity:.6}
.key span{padding:0 8px;margin-right:8px;color:#fff} li{margin:4px 0}</style>
<h1>{{.Title}}</h1>
<p>{{.Summary.Ops}} operations, {{.Summary.Acked}} submissions acknowledged, {{.Summary.Unknown}} unknown, {{.Summary.NotApplied}} not applied, {{.Summary.Rejected}} rejected by the rules, {{.Summary.Faults}} faults.</p>
<p class="key"><span style="background:#3a7">completed</span><span style="background:#bbb">not applied</span><span style="background:#d33">unknown</span><span style="background:#e8a33d">fault</span> highest bar: {{.Peak}} calls</p>
<svg width="{{.Width}}" height="{{.Height}}" role="img">
{{range .Lanes}}<rect class="fault" x="{{.X}}" y="0" width="{{.W}}" height="{{$.Height}}" style="opacity:.12"/>
{{end}}{{range .Bars}}<rect class="ok" x="{{.X}}" y="{{.OKTop}}" width="{{.W}}" height="{{.OK}}"/><rect class="none" x="{{.X}}" y="{{.NoneTop}}" width="{{.W}}" height="{{.None}}"/><rect class="unknown" x="{{.X}}" y="{{.UnknownTop}}" width="{{.W}}" height="{{.Unknown}}"/>
{{end}}{{range .Marks}}<text x="{{.X}}" y="175">{{.Text}}</text>
{{end}}{{range .Lanes}}<rect class="fault" x="{{.X}}" y="{{.Y}}" width="{{.W}}" height="18"/><text x="{{.X}}" y="{{.Y}}" dx="3" dy="13">{{.Text}} ({{printf "%.1f" .Seconds}} s)</text>
{{end}}</svg>
{{if .Findings}}<h2>Findings</h2><ol>{{range .Findings}}<li>{{.}}</li>{{end}}</ol>{{else}}<p>No findings.</p>{{end}}
`))
