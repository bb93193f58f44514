package main

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/plotutil"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
	"gonum.org/v1/plot/vg/vgsvg"
)

const panelWidth, panelHeight = 9 * vg.Inch, 3 * vg.Inch

// chart selects the columns of a table to plot.
type chart struct {
	x      string     // a numeric column gives line charts, a text column bar charts
	series string     // if set, each distinct value of this column gets its own lines
	panels [][]string // the columns of each panel, top to bottom; bar charts use the first

	draw func(*table) []byte // if set, it returns the SVG, and the other fields are unused
}

// plot draws the table's chart into an SVG file.
func (t *table) plot(path string) error {
	if t.chart.draw != nil {
		return os.WriteFile(path, t.chart.draw(t), 0o644)
	}
	var panels [][]*plot.Plot
	for _, columns := range t.chart.panels {
		p := plot.New()
		p.Title.Text = strings.Join(columns, ", ")
		p.X.Label.Text = t.chart.x
		p.Legend.Top = true
		p.Legend.Left = true
		p.Add(plotter.NewGrid())
		add := t.addLines
		if _, text := t.records()[0][t.chart.x].(string); text {
			add = t.addBars
		}
		if err := add(p, columns); err != nil {
			return fmt.Errorf("plot %v: %w", columns, err)
		}
		p.Y.Min = 0
		p.Y.Max = 1.3 * p.Y.Max // room for the legend
		panels = append(panels, []*plot.Plot{p})
	}
	canvas := vgsvg.New(panelWidth, panelHeight*vg.Length(len(panels)))
	tiles := plot.Align(panels, draw.Tiles{Rows: len(panels), Cols: 1, PadY: vg.Centimeter / 2}, draw.New(canvas))
	for i, row := range panels {
		row[0].Draw(tiles[i][0])
	}
	var svg bytes.Buffer
	if _, err := canvas.WriteTo(&svg); err != nil {
		return err
	}
	return os.WriteFile(path, svg.Bytes(), 0o644)
}

func (t *table) addLines(p *plot.Plot, columns []string) error {
	var names []string
	lines := map[string]plotter.XYs{}
	for _, record := range t.records() {
		for _, column := range columns {
			name := column
			if t.chart.series != "" {
				name = fmt.Sprintf("%v: %s", record[t.chart.series], column)
			}
			if !slices.Contains(names, name) {
				names = append(names, name)
			}
			lines[name] = append(lines[name], plotter.XY{X: number(record[t.chart.x]), Y: number(record[column])})
		}
	}
	var args []any
	for _, name := range names {
		args = append(args, name, lines[name])
	}
	return plotutil.AddLinePoints(p, args...)
}

func (t *table) addBars(p *plot.Plot, columns []string) error {
	var names []string
	var values plotter.Values
	for _, record := range t.records() {
		names = append(names, fmt.Sprint(record[t.chart.x]))
		values = append(values, number(record[columns[0]]))
	}
	bars, err := plotter.NewBarChart(values, vg.Centimeter)
	if err != nil {
		return err
	}
	bars.Color = plotutil.Color(2)
	p.Add(bars)
	p.NominalX(names...)
	return nil
}

// number returns the value of a numeric cell, and 0 for any other.
func number(cell any) float64 {
	switch v := cell.(type) {
	case float64:
		return v
	case int:
		return float64(v)
	case int64:
		return float64(v)
	}
	return 0
}
