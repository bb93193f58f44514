package build

import (
	"time"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm/game/rules"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/schema"
)

var (
	secondsPattern = lazyregexp.New(`(?i)^(\d{1,4})(?:\.0+)? ?(?:s|se[ckg]\pL*\.?|秒)?$`)
	// underAnHour matches a duration such as 0:01:30. With more hours, it may be a time of day.
	underAnHour = lazyregexp.New(`^0?0:([0-5]\d):([0-5]\d)$`)
)

// Seconds reads the time limit of a question, such as "20", "20 sec" or "0:00:20". It returns 0 for anything else.
func Seconds(cell string) time.Duration {
	if m := underAnHour.FindStringSubmatch(cell); m != nil {
		return time.Duration(60*decode.Digits(m[1])+decode.Digits(m[2])) * time.Second
	}

	m := secondsPattern.FindStringSubmatch(cell)
	if m == nil {
		return 0
	}
	return time.Duration(decode.Digits(m[1])) * time.Second
}

func (c *Clue) readTimeLimit(r FieldSet) {
	text := r.One(schema.TimeLimit)
	if c.timeLimit = Seconds(text); c.timeLimit == 0 && text != "" {
		c.Lost("the time limit %s was left out, because it is not a number of seconds", decode.Quote(text))
	}
}

// readingTime passes before the points of a question begin to fall. The question opens when the one before it is
// answered, and the team then still looks at its verdict.
const readingTime = 5 * time.Second

// applyTimeLimits lets the points of a question fall to half during its time limit, as they do in Kahoot. The time
// counts from when a clue opens, so with all of them open at once, every limit would pass during the first question.
func (b *Builder) applyTimeLimits() {
	for _, c := range b.Clues {
		decay := rules.TimeDecay{After: readingTime, Over: c.timeLimit, To: max(c.Points, 0) / 2}
		switch {
		case c.timeLimit == 0:
		case b.Options.ForMerge: // the hunt decides whether points fall
			c.TimeDecay = &decay
		case !b.Doc.Ordered:
			b.Notes.Add(decode.WholeSource,
				"the time limits were left out, because they need clues that open one after another")
		default:
			c.TimeDecay = &decay
			b.Notes.Add(decode.WholeSource,
				"during its time limit, the points of a question fall to half; teams can still answer later")
		}
	}
}
