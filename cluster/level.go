package cluster

import (
	"cairn/fsm/controller"
)

// raiseLevel has the controller's leader raise the cluster's feature level to what
// every member speaks: with the restart of the last node of an upgrade, by itself.
// From then on no node can go back to the release before: not while one is down, which
// may be about to.
func (n *Node) raiseLevel(st *controller.State) {
	level := uint32(controller.FeatureLevel)
	for _, m := range st.Members() {
		switch m.State {
		case controller.Left:
		case controller.Down: // perhaps to get its old program back
			return
		default:
			level = min(level, m.Level)
		}
	}
	if level <= st.Level() {
		return
	}
	if _, res, err := n.meta.ProposeLocal(&controller.SetFeatureLevel{Level: level}); err != nil || res.Err != nil {
		n.log.Warn("raising the feature level failed; trying again", "level", level, "err", err, "refused", res.Err)
		return
	}
	n.log.Info("every member speaks it: the feature level has risen", "level", level, "from", st.Level())
}
