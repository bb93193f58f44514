package clustertest

// loadMutants are the mutants of placement by load.
var loadMutants = []Mutant{
	{
		"load-ignores-room", "a hot partition is split although all nodes are equally busy",
		[]Change{{
			"cluster/internal/placement/split.go", "p.Utilization > minImbalance*v.Idlest\n",
			"p.Utilization > minImbalance*v.Idlest || mutant.On(\"load-ignores-room\")\n",
		}},
	},
	{
		"load-parts-stay", "the parts of a hot partition stay on its nodes until their steady rates have risen",
		[]Change{{
			"cluster/internal/replica/split.go", "			parent.machine.rate.Sustain()\n",
			"			if !mutant.On(\"load-parts-stay\") {\n				parent.machine.rate.Sustain()\n			}\n",
		}},
	},
}
