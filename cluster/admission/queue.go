package admission

import "container/list"

// fairQueue is a tree of round-robin queues whose leaves are waiters. A waiter is filed
// under a path, such as tenant, hunt and team, and each level rotates among its
// children. The zero value is an empty queue.
type fairQueue[W any] struct {
	size     int       // waiters in this subtree
	order    list.List // of *fairQueue[W], the next one first; no child is empty
	children map[string]*fairQueue[W]

	parent  *fairQueue[W]
	key     string        // in parent.children
	element *list.Element // in parent.order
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
	child.element = q.order.PushBack(child)
	return child
}

// next returns the next waiter, and rotates the children at every level. It
// does not remove the waiter. The queue must not be empty.
func (q *fairQueue[W]) next() W {
	for q.order.Len() > 0 {
		front := q.order.Front()
		q.order.MoveToBack(front)
		q = front.Value.(*fairQueue[W])
	}
	return q.waiter
}

// nextExcept is next for the waiters that are not filed under path. It returns false if there are none. A nil path
// excludes nothing.
func (q *fairQueue[W]) nextExcept(path []string) (w W, found bool) {
	// At most one child lies on the path, so one of the first two has a waiter if any does.
	for range min(q.order.Len(), 2) {
		front := q.order.Front()
		q.order.MoveToBack(front)
		child := front.Value.(*fairQueue[W])

		if path == nil || child.key != path[0] {
			return child.next(), true
		}
		if len(path) > 1 {
			if w, found = child.nextExcept(path[1:]); found {
				return w, true
			}
		}
	}
	return w, false
}

// victim returns the newest waiter of the largest child at every level. The queue must
// not be empty.
func (q *fairQueue[W]) victim() W {
	for q.order.Len() > 0 {
		largest := q.order.Back().Value.(*fairQueue[W])
		// The scan ends early if all children hold one waiter each.
		for e := q.order.Front(); e != nil && q.size > q.order.Len(); e = e.Next() {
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
			q.parent.order.Remove(q.element)
			delete(q.parent.children, q.key)
		}
	}
}
