package main

import (
	"cmp"
	"fmt"
	"math"
	"slices"
)

// slowMS is the baseline's CPU time from which a row counts toward the mean speed-up.
const slowMS = 500

// featureRow has the measurements of a step, in the order of the sizes.
type featureRow struct {
	name              string
	baseline, current []stepUsage
}

func (r *featureRow) add(isBaseline bool, used stepUsage) {
	if isBaseline {
		r.baseline = append(r.baseline, used)
	} else {
		r.current = append(r.current, used)
	}
}

// usualAndLarge returns the first and the last measurement. A single measurement counts as the large one.
func usualAndLarge(measured []stepUsage) (usual, large stepUsage) {
	padded := append([]stepUsage{unknownUsage, unknownUsage}, measured...)
	return padded[len(padded)-2], padded[len(padded)-1]
}

// featureTable lists the rows with the most CPU time first. Its last row is the mean speed-up of the slow rows.
func featureTable(rows []*featureRow) *table {
	slices.SortStableFunc(rows, func(a, b *featureRow) int {
		_, largeA := usualAndLarge(a.current)
		_, largeB := usualAndLarge(b.current)
		return cmp.Compare(-largeA.cpuMS, -largeB.cpuMS) // NaN comes first
	})

	t := newTable("usual_cpu_ms", "cpu_ms", "growth", "MiB", "wall_ms",
		"baseline_cpu_ms", "baseline_growth", "baseline_MiB", "speedup", "row")
	t.labelLast = true
	var logSpeedups []float64
	for _, row := range rows {
		usual, large := usualAndLarge(row.current)
		oldUsual, oldLarge := usualAndLarge(row.baseline)
		speedup := oldLarge.cpuMS / large.cpuMS
		t.add(usual.cpuMS, large.cpuMS, large.cpuMS/usual.cpuMS, large.memoryMiB, large.wallMS,
			oldLarge.cpuMS, oldLarge.cpuMS/oldUsual.cpuMS, oldLarge.memoryMiB, speedup, row.name)
		if oldLarge.cpuMS > slowMS && !math.IsNaN(speedup) {
			logSpeedups = append(logSpeedups, math.Log(speedup))
		}
	}

	if len(logSpeedups) > 0 {
		name := fmt.Sprintf("geometric mean of the %d rows over %d ms in the baseline", len(logSpeedups), slowMS)
		t.add(nil, nil, nil, nil, nil, nil, nil, nil, math.Exp(mean(logSpeedups)), name)
	}
	return t
}
