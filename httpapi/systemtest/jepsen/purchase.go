package jepsen

import (
	"slices"

	"cairn/fsm"
	"cairn/fsm/game"
)

// vaults are the quiz's last clues, which cost one key each and are never answered. A team starts with one key,
// and the free clue gives a second key. The team's clients thus compete for two keys with four vaults to buy.
var vaults = [...]fsm.ClueID{"vault-1", "vault-2", "vault-3", "vault-4"}

// purchase is the model's record of a bought vault.
type purchase struct {
	key      string // the idempotency key of the request; empty if the team has not bought the vault
	response Effect
}

// addKeys adds the vaults and their keys to the quiz.
func addKeys[Object ~map[string]any](doc Object, list []Object) {
	list[free]["gives_keys"] = 1
	for _, id := range vaults {
		list = append(list, Object{"id": id, "key_cost": 1, "answers": []string{right}})
	}
	doc["keys"] = Object{"start": 1}
	doc["clues"] = list
}

// balance returns the keys that the team can spend.
func (s teamState) balance() int64 {
	keys := 1 + s.grantedKeys - int64(len(s.bought()))
	if s.clues[free].solved {
		keys++
	}
	return keys
}

// bought returns the vaults as a read shows them.
func (s teamState) bought() (list []ClueState) {
	for i, p := range s.purchases {
		if p.key != "" {
			list = append(list, ClueState{ID: vaults[i]})
		}
	}
	return list
}

func (s teamState) buy(r *Request) (teamState, Effect, string) {
	p := &s.purchases[slices.Index(vaults[:], r.Clue)] // s is a copy
	switch keys := s.balance(); {
	case p.key == r.Key: // a retry
	case p.key != "": // bought by another request, so it is not charged again
		return s, Effect{Keys: keys}, ""
	case keys < 1:
		return s, Effect{}, game.NotEnoughKeys.String()
	default:
		*p = purchase{r.Key, Effect{Cost: 1, Keys: keys - 1}}
	}
	return s, p.response, ""
}
