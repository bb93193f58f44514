package main

import (
	"fmt"

	"cairn/httpapi/systemtest/chart"
)

// draw returns the picture of the results.
func (p *scale) draw() []byte {
	linear := chart.Curve{Color: chart.Gray, Dashes: "2 5"}
	many := chart.Curve{Color: chart.Blue}
	one := chart.Curve{Color: chart.Orange, Dashes: "6 4"}

	var picture chart.Picture
	picture.Legend(chart.Width-400, linear, "linear")
	picture.Legend(chart.Width-290, many, partitioned)
	picture.Legend(chart.Width-150, one, onePartition)

	titles := map[string]string{
		realPlay:     "Real play, on sockets",
		plainGuesses: "Wrong guesses over HTTP",
		districtsDay: "A district's day, on sockets",
	}
	for _, name := range p.loads {
		ideal := linear
		for _, nodes := range p.sizes {
			ideal.X = append(ideal.X, float64(nodes))
			ideal.Y = append(ideal.Y, p.smallest[partitioned+name]*float64(nodes)/float64(p.sizes[0]))
		}
		curves := p.appendCurve([]chart.Curve{ideal}, one, name, onePartition)
		picture.Panel(titles[name], p.sizes, "nodes", p.appendCurve(curves, many, name, partitioned))
	}

	return picture.SVG("Capacity as the cluster grows",
		fmt.Sprintf("Guesses a second at saturation. Each node had a quota of %.0f %% of one core.", 100*p.share))
}

// appendCurve fills c with the throughput of a load and a kind of cluster, and appends it unless it is empty.
func (p *scale) appendCurve(curves []chart.Curve, c chart.Curve, name, cluster string) []chart.Curve {
	for _, r := range p.results.records() {
		if r["load"] == name && r["cluster"] == cluster {
			c.X = append(c.X, number(r["nodes"]))
			c.Y = append(c.Y, number(r["per_s"]))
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
