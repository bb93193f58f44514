package organize

import (
	"context"
	"crypto/rand"
	"slices"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// Decision accepts or rejects an item.
type Decision struct {
	Item    string
	Command game.Decide // as for Inbox.Decide
}

// CheckDecisions returns the error that Decide would return for any of the decisions, and changes nothing. Otherwise it
// returns the decisions that the caller has not made yet. It needs permission.Judge and a fresh session.
func (s *Inbox) CheckDecisions(
	ctx context.Context, session *access.Session, decisions []Decision,
) (missing []Decision, _ error) {
	if err := session.Require(permission.Judge); err != nil {
		return nil, err
	}

	var plans []game.PreviewTeam
	named := map[string]bool{}
	for _, d := range decisions {
		if named[d.Item] {
			return nil, input.Invalid("decisions", "%s is listed twice", d.Item)
		}
		named[d.Item] = true

		cmd := d.Command
		if err := completeDecision(session, "", d.Item, &cmd); err != nil {
			return nil, err
		}
		item, err := s.Get(ctx, session, d.Item)
		if err != nil {
			return nil, err
		}
		if !item.hasDecision(&cmd) {
			missing = append(missing, d)
			plans = append(plans, game.PreviewTeam{Team: cmd.Team, Commands: []game.PlannedCommand{game.Plan(&cmd)}})
		}
	}
	return missing, standings.TryCommands(ctx, s.engine, session.Hunt(), plans)
}

// hasDecision reports whether the caller has accepted or rejected the item as cmd would.
func (item *InboxItem) hasDecision(cmd *game.Decide) bool {
	state := view.ItemRejected
	if cmd.Action == game.ActionAccept {
		state = view.ItemAccepted
	}
	givesPart := cmd.Points != 0 || cmd.NoPoints
	samePoints := item.Credit.Points == cmd.Points && (item.Credit.OutOf != 0) == givesPart
	return item.Mine && item.State == state && item.Reply == cmd.Text && item.Bonus == cmd.Bonus && samePoints
}

// AcceptWaiting accepts a team's photos with the given files, if they wait for a judge. A photo that is shared at once
// does not wait, and stays open so that staff can reject it. It needs permission.Judge.
func (s *Inbox) AcceptWaiting(ctx context.Context, session *access.Session, team fsm.TeamID, files []string) error {
	if len(files) == 0 {
		return nil
	}
	items, err := s.Gallery(ctx, session, view.ListGallery{Team: team, Limit: view.MaxPage})
	if err != nil {
		return err
	}

	for _, item := range items {
		sharedAtOnce := session.Hunt().Document.Photos.AtOnce && item.Counted
		if item.State != view.ItemOpen || sharedAtOnce || item.Media == "" || !slices.Contains(files, item.Media) {
			continue
		}
		accept := game.Decide{Action: game.ActionAccept}
		if _, err := s.Decide(ctx, session, rand.Text(), item.ID(), accept); err != nil {
			return err
		}
	}
	return nil
}
