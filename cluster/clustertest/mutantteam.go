package clustertest

// teamMutants are the mutants of the shift of starts, which is one request but a command for each team.
var teamMutants = []Mutant{
	{
		"shift-new-key", "each attempt of a shift moves the starts again",
		[]Change{{
			"cluster/hunt/teams/shift.go", "	moved := 0\n",
			`	moved := 0
	if mutant.On("shift-new-key") {
		key += fmt.Sprint(time.Now().UnixNano())
	}
`,
		}},
	},
	{
		"shift-partial", "a shift is acknowledged although the commands of some teams have failed",
		[]Change{{
			"cluster/hunt/teams/shift.go", "		if err == nil && *changed {\n",
			"		if err != nil && mutant.On(\"shift-partial\") {\n			continue\n		}\n		if err == nil && *changed {\n",
		}},
	},
}
