package clustertest

// timelineMutants are the mutants of a hunt's timeline, one for each property of jepsen.Warehouse.
var timelineMutants = []Mutant{
	{
		"timeline-skips-team", "a page that ends within a team's events is continued with the next team",
		[]Change{{
			"fsm/game/query_events.go", "	if read >= last {\n",
			"	if read >= last || next.Seq != 0 && mutant.On(\"timeline-skips-team\") {\n",
		}},
	},
	{
		"timeline-quiet-edit", "the timeline does not report that an edit has changed the scores",
		[]Change{{
			"cluster/hunt/timeline/page.go", "	w.Uvarint(version)\n",
			"	if !mutant.On(\"timeline-quiet-edit\") {\n		w.Uvarint(version)\n	}\n",
		}},
	},
}
