package admission

import "container/list"

// fairQueue is a tree of round-robin queues whose leaves are waiters. A waiter is filed
// under a path, such as tenant, hunt and team, and each level takes turns among its
// children. The zero value is an empty queue.
type fairQueue[W any] struct {
	size     int       // waiters in this subtree
	turns    list.List // of *fairQueue[W], next turn first; no child is empty
	children map[string]*fairQueue[W]

	parent  *fairQueue[W]
	key     string        // in parent.children
	element *list.Element // in parent.turns
	waiter  W             // set in leaves only
}

// push adds w under path and returns its leaf.
func (q *fairQueue[W]) push(w W, path ...string) *fairQueue[W] {
	q.size++
	if len(path) == 0 {
		return q.attach(&fairQueue[W]{size: 1, waiter: w})
	}
	child := q.children[path[0]]
	if child == nil {
		if q.children == nil {
			q.children = map[string]*fairQueue[W]{}
		}
		child = q.attach(&fairQueue[W]{key: path[0]})
		q.children[child.key] = child
	}
	return child.push(w, path[1:]...)
}

func (q *fairQueue[W]) attach(child *fairQueue[W]) *fairQueue[W] {
	child.parent = q
	child.element = q.turns.PushBack(child)
	return child
}

// next returns the waiter whose turn it is and advances the turn at every level. It
// does not remove the waiter. The queue must not be empty.
func (q *fairQueue[W]) next() W {
	for q.turns.Len() > 0 {
		front := q.turns.Front()
		q.turns.MoveToBack(front)
		q = front.Value.(*fairQueue[W])
	}
	return q.waiter
}

// victim returns the newest waiter of the largest child at every level. The queue must
// not be empty.
func (q *fairQueue[W]) victim() W {
	for q.turns.Len() > 0 {
		largest := q.turns.Back().Value.(*fairQueue[W])
		// The scan ends early if all children hold one waiter each.
		for e := q.turns.Front(); e != nil && q.size > q.turns.Len(); e = e.Next() {
			if child := e.Value.(*fairQueue[W]); child.size > largest.size {
				largest = child
			}
		}
		q = largest
	}
	return q.waiter
}

// remove takes the leaf q out of its tree, with every ancestor that becomes empty.
func (q *fairQueue[W]) remove() {
	for ; q != nil; q = q.parent {
		q.size--
		if q.size == 0 && q.parent != nil {
			q.parent.turns.Remove(q.element)
			delete(q.parent.children, q.key)
		}
	}
}
