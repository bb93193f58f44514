package clustertest

// layoutMutants are the mutants of small hunts, of their spreading, and of what follows a hunt across nodes.
var layoutMutants = []Mutant{
	{
		"spread-home-read", "the home partition answers a read of a whole hunt although that has spread",
		[]Change{{
			"cluster/internal/replica/serve.go", "installed && !layout.Final().Small\n",
			"installed && !layout.Final().Small && !mutant.On(\"spread-home-read\")\n",
		}},
	},
	{
		"spread-home-write", "the home partition accepts any new team after the hunt has spread",
		[]Change{{
			"fsm/partition/machine.go", "	case len(c.Team) > fsm.MaxID || ",
			`	case len(c.Team) > fsm.MaxID ||
		!(mutant.On("spread-home-write") && m.info.Range.Contains(h.layout.Home)) && `,
		}, {
			"fsm/partition/machine.go", "	case h.awaitsSpread(c):\n",
			"	case h.awaitsSpread(c) && !mutant.On(\"spread-home-write\"):\n",
		}},
	},
	{
		"split-by-hash", "a split moves pinned teams by their hashes",
		[]Change{{
			"fsm/partition/split.go", "{ return h.slotOf(id, team) >= at })\n", `{
			if mutant.On("split-by-hash") {
				return fsm.SlotOf(id, team) >= at
			}
			return h.slotOf(id, team) >= at
		})
`,
		}},
	},
	{
		"split-leaves-small", "the child does not get the small hunts of its slots",
		[]Change{{
			"fsm/partition/split.go", "			child.keepSmall(id, h)\n",
			`			if !mutant.On("split-leaves-small") {
				child.keepSmall(id, h)
			}
`,
		}},
	},
	{
		"snapshot-no-layout", "a snapshot omits the layouts of hunts",
		[]Change{{
			"fsm/partition/snapshot.go", "	fh.layout = h.layout\n", `	fh.layout = h.layout
		if mutant.On("snapshot-no-layout") {
			fh.layout = fsm.Layout{}
		}
`,
		}},
	},
	{
		"snapshot-no-pins", "a snapshot omits the pinned hashes",
		[]Change{{
			"fsm/partition/snapshot.go", "	fh.layout = h.layout\n", `	fh.layout = h.layout
		if mutant.On("snapshot-no-pins") {
			fh.layout.Pinned = nil
		}
`,
		}},
	},
	{
		"age-of-one-hop", "a node caches an aggregator's result as if it were new",
		[]Change{{
			"cluster/hunt/internal/cache/recent.go", "	f.Began = f.Began.Add(-age)\n",
			"	if !mutant.On(\"age-of-one-hop\") {\n		f.Began = f.Began.Add(-age)\n	}\n",
		}},
	},
	{
		"no-gap-on-failover", "a subscription reports no gap when it opens a session with a new leader",
		[]Change{{
			"cluster/internal/replica/subscription.go", "		removed := takeTopics(src.removed)\n",
			`		removed := takeTopics(src.removed)
		for _, t := range added {
			if src.topics[t] && mutant.On("no-gap-on-failover") {
				unreported.Store([3]any{s, src.group, t}, true)
			}
		}
`,
		}, {
			"cluster/internal/replica/subscription.go", "engine.Changes{Gaps: added}",
			"engine.Changes{Gaps: src.reported(added)}",
		}, {
			"cluster/internal/replica/subscription.go", "type topicSet ", `var unreported sync.Map

func (src *source) reported(topics []engine.Topic) []engine.Topic {
	return slices.DeleteFunc(slices.Clone(topics), func(t engine.Topic) bool {
		_, omit := unreported.LoadAndDelete([3]any{src.sub, src.group, t})
		return omit
	})
}

type topicSet `,
		}},
	},
	{
		"no-gap-on-move", "a subscription reports no gap for a topic that has moved to another partition",
		[]Change{{ // it uses the changes of no-gap-on-failover
			"cluster/internal/replica/subscription.go", "			s.assign(st, t)\n",
			`			for _, id := range partitionsOf(st, t) {
				if src := s.sources[id]; (src == nil || !src.topics[t]) && mutant.On("no-gap-on-move") {
					unreported.Store([3]any{s, rpc.GroupOf(id), t}, true)
				}
			}
			s.assign(st, t)
`,
		}},
	},
}
