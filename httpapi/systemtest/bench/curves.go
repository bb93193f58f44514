package main

import (
	"fmt"
	"runtime"

	"cairn/httpapi/systemtest/bench/district"
	"cairn/httpapi/systemtest/chart"
)

// draw returns the picture of the results.
func (p *scale) draw() []byte {
	linear := chart.Curve{Color: chart.Gray, Dashes: "2 5"}
	for _, nodes := range p.sizes {
		linear.X = append(linear.X, float64(nodes))
		linear.Y = append(linear.Y, float64(nodes)/replicas)
	}
	many := chart.Curve{Color: chart.Blue}
	one := chart.Curve{Color: chart.Orange, Dashes: "6 4"}

	var picture chart.Picture
	picture.Legend(chart.Width-400, linear, "linear")
	picture.Legend(chart.Width-290, many, partitioned)
	picture.Legend(chart.Width-150, one, onePartition)

	for _, panel := range []struct {
		column, title string
		curves        []chart.Curve
	}{
		{"times", "Capacity against three nodes, computed from CPU", []chart.Curve{linear}},
		{"busiest_msg", "Messages per second of the busiest node, measured", nil},
	} {
		curves := p.appendCurve(panel.curves, one, onePartition, panel.column)
		curves = p.appendCurve(curves, many, partitioned, panel.column)
		picture.Panel(panel.title, p.sizes, "nodes", curves)
	}

	phones := district.UnitPhones * p.units
	return picture.SVG("Capacity as the cluster grows",
		fmt.Sprintf("A district's day with %d phones for each node. CPU and messages are net of idle.", phones),
		fmt.Sprintf("All nodes shared %d cores, so no cluster was driven to its capacity.", runtime.NumCPU()))
}

// appendCurve fills c with a column of a cluster's results, and appends it unless it is empty.
func (p *scale) appendCurve(curves []chart.Curve, c chart.Curve, cluster, column string) []chart.Curve {
	for _, r := range p.results.records() {
		// A node that rejects requests uses little CPU, which would look like a high capacity.
		if r["cluster"] == cluster && r[column] != nil && number(r["failed"]) == 0 {
			c.X = append(c.X, number(r["nodes"]))
			c.Y = append(c.Y, max(0, number(r[column])))
		}
	}
	if c.X == nil {
		return curves
	}
	return append(curves, c)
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
