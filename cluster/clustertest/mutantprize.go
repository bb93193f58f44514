package clustertest

// prizeMutants are the mutants of the protocol in cluster/hunt/prizes/DESIGN.md.
var prizeMutants = []Mutant{
	{
		"prize-overrun", "all teams of a claim win if anything is left",
		[]Change{{
			"fsm/game/rule_prize_decide.go", "if len(e.winners) == int(l.Left(p)) {",
			`if len(e.winners) == int(l.Left(p)) && (l.Left(p) == 0 || !mutant.On("prize-overrun")) {`,
		}},
	},
	{
		"prize-early-win", "a win is reported before the team's partition has recorded it",
		[]Change{{
			"cluster/hunt/prizes/settle.go", "	outcomes := map[view.Claimant]view.TeamPrize{}\n",
			`	outcomes := map[view.Claimant]view.TeamPrize{}
	if mutant.On("prize-early-win") {
		for _, w := range l.Winners {
			outcomes[w.Claimant] = view.TeamPrize{ID: ledger.prize, State: view.PrizeWon, Number: w.Number}
		}
		decisions = decisions[len(l.Winners):]
	}
`,
		}},
	},
	{
		"prize-reset-forgets", "a reset discards a team's wins",
		[]Change{{
			"fsm/game/rule_prize_team.go", "return e != nil && e.number == 0\n",
			"return e != nil && (e.number == 0 || mutant.On(\"prize-reset-forgets\"))\n",
		}},
	},
	{
		"prize-stays-gone", "a partition still considers a prize gone after its count was raised",
		[]Change{{
			"fsm/game/core_hunt.go", "if h.gone.Version != version {",
			`if h.gone.Version != version && !mutant.On("prize-stays-gone") {`,
		}},
	},
	{
		"prize-no-fence", "a prize that was taken back is available under the version in which it was gone",
		[]Change{{
			"fsm/game/rule_prize_decide.go", "freesUnit && l.Left(p) == 0 {",
			`freesUnit && l.Left(p) == 0 && !mutant.On("prize-no-fence") {`,
		}},
	},
	{
		"prize-no-sweep", "only the request of a solve claims its prize",
		[]Change{{
			"cluster/hunt/prizes/maintain.go", "if work.Ready > 0 {",
			`if work.Ready > 0 && !mutant.On("prize-no-sweep") {`,
		}},
	},
	{
		"prize-timeout-misses", "a claim that fails is reported as missed",
		[]Change{{
			"cluster/hunt/prizes/settle.go", "			prizes[i] = outcome\n",
			`			prizes[i] = outcome
		} else if mutant.On("prize-timeout-misses") {
			prizes[i].State = view.PrizeMissed
`,
		}},
	},
	{
		"prize-not-suspended", "a restored cluster awards prizes before they are resumed",
		[]Change{{
			"fsm/game/rule_prize_decide.go", "suspended := l.Resumed < h.Rules.Recovered\n",
			"suspended := l.Resumed < h.Rules.Recovered && !mutant.On(\"prize-not-suspended\")\n",
		}},
	},
	{
		"prize-unjudged", "a solve wins before a judge has accepted it",
		[]Change{{
			"fsm/game/internal/state/prize.go", "case unjudged != nil:",
			`case unjudged != nil && !mutant.On("prize-unjudged"):`,
		}},
	},
	{
		"prize-no-turns", "a later solve overtakes a submission that waits for a judge",
		[]Change{{
			"fsm/game/rule_prize_decide.go", "mustWait := reserved > 0 &&",
			`mustWait := !mutant.On("prize-no-turns") && reserved > 0 &&`,
		}},
	},
	{
		"prize-gift-overrun", "staff can give a prize of which none is left",
		[]Change{{
			"fsm/game/rule_prize_decide.go", "case l.Left(p) == 0:",
			`case l.Left(p) == 0 && !mutant.On("prize-gift-overrun"):`,
		}},
	},
	{
		"prize-no-reconcile", "a restored ledger ignores the wins that only teams have recorded",
		[]Change{{
			"fsm/game/rule_prize_decide.go", "if merged != old {", `if merged != old && !mutant.On("prize-no-reconcile") {`,
		}},
	},
}
