package controller

import (
	"cmp"
	"maps"
	"slices"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
)

func (w *model) doHunt(c Command) fsm.Kind {
	switch c := c.(type) {
	case *catalog.CreateHunt:
		return w.create(c)
	case *catalog.PutHunt:
		return w.put(c)
	case *catalog.SetHuntState:
		h, ok := w.Hunts[c.Hunt]
		switch {
		case c.State == "ajar":
			return fsm.Invalid
		case !ok:
			return fsm.NotFound
		case h.State != c.State || (c.Reason != "" && c.Reason != h.Reason) || (c.Opened != 0 && c.Opened != h.Opened):
			if h.State == "draft" && c.State != "draft" {
				h.Opened = c.Now
			}
			h.Opened = cmp.Or(c.Opened, h.Opened)
			if h.State != c.State && (c.State == "open" || h.State == "open") {
				h.Transitioned = c.Now
			}
			h.State, h.Reason, h.Pauses = c.State, c.Reason, modelPauses(h.Pauses, c.State, c.Now)
			h.Version++
		}
		w.answer(h)
	case *catalog.SetFreeze:
		h, ok := w.Hunts[c.Hunt.ID]
		switch {
		case !ok || h.Incarnation != c.Hunt.Incarnation:
			return fsm.NotFound
		case h.Version != c.IfVersion:
			return fsm.PreconditionFailed
		case h.Freeze != c.Freeze:
			h.Freeze = c.Freeze
			h.Version++
		}
		w.answer(h)
	case *catalog.EditPauses:
		return w.editPauses(c)
	case *catalog.RewindHunt:
		return w.rewind(c)
	case *catalog.DeleteHunt:
		return w.deleteHunt(c)
	case *catalog.AddWebhook:
		return w.addWebhook(c.Webhook)
	case *catalog.RemoveWebhook:
		return w.changeWebhook(c.ID, func(catalog.Webhook) { delete(w.Webhooks, c.ID) })
	case *catalog.SetWebhookProgress:
		return w.changeWebhook(c.ID, func(old catalog.Webhook) {
			old.Progress = c.Progress
			w.Webhooks[c.ID] = old
		})
	case *catalog.ForgetDeleted:
		delete(w.Deleted, c.Incarnation)
	}
	return fine
}

// editPauses relies on fsm.Pauses, which has a model of its own.
func (w *model) editPauses(c *catalog.EditPauses) fsm.Kind {
	h, ok := w.Hunts[c.Hunt.ID]
	switch {
	case c.Pause.From <= 0 || c.Pause.From >= c.Pause.Until || c.Pause.Until > c.Now:
		return fsm.Invalid
	case !ok || h.Incarnation != c.Hunt.Incarnation:
		return fsm.NotFound
	}
	pauses := h.Pauses.With(c.Pause)
	if c.Remove {
		pauses = h.Pauses.Without(c.Pause)
	}
	if !slices.Equal(pauses, h.Pauses) {
		h.Pauses = pauses
		h.Version++
	}
	w.answer(h)
	return fine
}

// rewind handles a command with one move.
func (w *model) rewind(c *catalog.RewindHunt) fsm.Kind {
	h, ok := w.Hunts[c.Hunt.ID]
	m := c.Moves[0]
	switch {
	case !ok || h.Incarnation != c.Hunt.Incarnation:
		return fsm.NotFound
	case h.Version != c.IfVersion:
		return fsm.PreconditionFailed
	case m.To <= 0 || m.To > m.From:
		return fsm.Invalid
	}
	move := func(t fsm.Time) fsm.Time {
		if t <= m.To || t == fsm.Never {
			return t
		}
		return m.To + max(t-m.From, 0)
	}
	h.Created = move(h.Created)
	h.Opened = move(h.Opened)
	h.Transitioned = move(h.Transitioned)
	h.Pauses = slices.Clone(h.Pauses)
	for i, p := range h.Pauses {
		h.Pauses[i] = fsm.Pause{From: move(p.From), Until: move(p.Until)}
	}
	h.Rewind = fsm.Rewind{Number: h.Rewind.Number + 1, Moves: c.Moves}
	h.Version++
	w.answer(h)
	return fine
}

// answer stores a hunt and sets it as the result.
func (w *model) answer(h catalog.Hunt) {
	w.Hunts[h.ID] = h
	w.Hunt = &h
}

// documents returns the hashes of the hunts' documents.
func (w *model) documents() map[[32]byte]bool {
	hashes := map[[32]byte]bool{}
	for _, h := range w.Hunts {
		hashes[h.Hash] = true
	}
	return hashes
}

func (w *model) create(c *catalog.CreateHunt) fsm.Kind {
	if c.State == "ajar" {
		return fsm.Invalid
	}
	if h, ok := w.Hunts[c.Hunt]; ok {
		if h.Hash != c.Hash {
			return fsm.Conflict
		}
		w.answer(h)
		return fine
	}
	if c.File.Stored == 0 && !w.documents()[c.Hash] {
		return fsm.Unavailable
	}
	slots, home := w.home()
	w.answer(catalog.Hunt{
		ID: c.Hunt, Incarnation: w.Life, Version: 1, Document: 1, State: c.State, Hash: c.Hash, Created: c.Now,
		Transitioned: c.Now, Opened: c.Now,
		Pauses: modelPauses(nil, c.State, c.Now), Creator: c.Creator, Budget: catalog.DefaultBudget,
		Layout: fsm.Layout{Home: home, Small: !c.Spread}, FirstSlots: slots,
	})
	w.Life++
	w.Created = true
	return fine
}

// home returns the slots of the next hunt's partition, and its home slot. The hunt has no creator and no Homes.
func (w *model) home() (fsm.Range, fsm.Slot) {
	const goldenRatio = 0x9e3779b9
	slots := w.Table[fsm.PartitionID(int(w.Life)%len(w.Table))].Range
	return slots, slots.First + fsm.Slot(uint64(w.Life)*goldenRatio%(1<<32)*uint64(slots.Width())/(1<<32))
}

func (w *model) put(c *catalog.PutHunt) fsm.Kind {
	h, ok := w.Hunts[c.Hunt]
	if !ok {
		return fsm.NotFound
	}
	if c.IfVersion > 0 && h.Document == c.IfVersion+1 && h.Hash == c.Hash {
		w.answer(h)
		return fine
	}
	if h.Version != c.IfVersion {
		return fsm.PreconditionFailed
	}
	if c.File.Stored == 0 && !w.documents()[c.Hash] {
		return fsm.Unavailable
	}
	h.Version++
	h.Document, h.Hash = h.Version, c.Hash
	w.answer(h)
	return fine
}

func (w *model) deleteHunt(c *catalog.DeleteHunt) fsm.Kind {
	h, ok := w.Hunts[c.Hunt]
	if c.Incarnation != 0 && (!ok || h.Incarnation != c.Incarnation) {
		if c.Incarnation >= w.Life {
			return fsm.NotFound
		}
		if gone, ok := w.Deleted[c.Incarnation]; ok {
			w.Hunt = &gone
		}
		return fine
	}
	if !ok {
		return fsm.NotFound
	}
	was := h
	w.Hunt = &was
	delete(w.Hunts, c.Hunt)
	maps.DeleteFunc(w.Webhooks, func(_ string, hook catalog.Webhook) bool { return hook.Hunt == h.Incarnation })
	for id, token := range w.Tokens {
		if token.Hunt == c.Hunt {
			delete(w.Tokens, id)
		}
	}
	h.Transitioned = c.Now
	w.Deleted[h.Incarnation] = h
	return fine
}

// modelPauses returns a hunt's pauses after its state is set.
func modelPauses(before fsm.Pauses, state string, now fsm.Time) fsm.Pauses {
	var last fsm.Pause
	if len(before) > 0 {
		last = before[len(before)-1]
	}
	after := append(fsm.Pauses(nil), before...)
	switch {
	case state == "paused" && last.Until != fsm.Never:
		after = append(after, fsm.Pause{From: max(now, last.Until), Until: fsm.Never})
	case state == "open" && last.Until == fsm.Never:
		after[len(after)-1].Until = max(now, last.From)
	}
	return after
}

func (w *model) addWebhook(hook catalog.Webhook) fsm.Kind {
	for _, h := range w.Hunts {
		if h.Incarnation == hook.Hunt {
			if _, exists := w.Webhooks[hook.ID]; !exists {
				w.Webhooks[hook.ID], w.Created = hook, true
			}
			return fine
		}
	}
	return fsm.NotFound
}

func (w *model) changeWebhook(id string, change func(catalog.Webhook)) fsm.Kind {
	old, ok := w.Webhooks[id]
	if !ok {
		return fsm.NotFound
	}
	change(old)
	return fine
}

func webhooksOf(s *State) map[string]catalog.Webhook {
	all := map[string]catalog.Webhook{}
	for _, hook := range s.Webhooks() {
		all[hook.ID] = hook
	}
	return all
}
