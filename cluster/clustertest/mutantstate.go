package clustertest

// stateMutants are the mutants of the streams that keep a phone's copy current, and of the notices in it.
var stateMutants = []Mutant{
	{
		"state-stale-read", "a phone that reconnects gets the state of its node's replica",
		[]Change{{
			"cluster/hunt/teams/read.go", "		scope.Now = s.meta.Now()\n		tails, _, err := ",
			`		scope.Now = s.meta.Now()
		if mutant.On("state-stale-read") {
			c = engine.Stale
		}
		tails, _, err := `,
		}},
	},
	{
		"state-no-timer", "a timed unlock is not sent",
		[]Change{{
			"cluster/hunt/live/state.go", "	if shown.NextChange != 0 {",
			"	if shown.NextChange != 0 && !mutant.On(\"state-no-timer\") {",
		}},
	},
	{
		"state-old-values", "a phone keeps the values that a failed read fell back to",
		[]Change{{
			"cluster/hunt/standings/values.go", "	fallback.Outdated = true\n",
			"	fallback.Outdated = !mutant.On(\"state-old-values\")\n",
		}},
	},
	{
		"state-keeps-clues", "a phone keeps a clue that is locked again",
		[]Change{{
			"cluster/hunt/live/state.go", "; reordered {\n",
			"; reordered && !(mutant.On(\"state-keeps-clues\") && old != nil && len(s.clues) < len(old.clues)) {\n",
		}},
	},
	{
		"state-live-values", "the values of clues ignore the freeze",
		[]Change{{
			"cluster/hunt/standings/values.go", "	cutoff := session.Visibility().Cutoff\n",
			`	cutoff := session.Visibility().Cutoff
	if mutant.On("state-live-values") {
		cutoff = 0
	}
`,
		}},
	},
	{
		"notice-repeated", "a partition stores the retry of a notice again",
		[]Change{{
			"fsm/partition/notice.go", "\tcase i >= 0:\n",
			"\tcase i >= 0 && !mutant.On(\"notice-repeated\"):\n",
		}},
	},
	{
		"notice-split-drops", "a split leaves the notices behind when the home slot moves",
		[]Change{{
			"fsm/partition/split.go", "\t\tif h.layout.Home >= at {\n",
			"\t\tif h.layout.Home >= at && !mutant.On(\"notice-split-drops\") {\n",
		}},
	},
	{
		"notice-no-gap", "a node does not read the notices when its subscription begins",
		[]Change{{
			"cluster/hunt/live/dispatch.go", "	case topic.Home:\n",
			"	case topic.Home && mutant.On(\"notice-no-gap\"):\n	case topic.Home:\n",
		}},
	},
	{
		"notice-taken-back", "a node that lacks a phone's notices removes them",
		[]Change{{
			"cluster/hunt/live/home.go", "|| confirmed {",
			"|| confirmed || mutant.On(\"notice-taken-back\") {",
		}},
	},
}
