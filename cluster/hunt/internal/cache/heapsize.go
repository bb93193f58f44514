package cache

import "reflect"

// HeapSize returns the bytes of the heap that are reachable from some values, which must not change meanwhile. It does
// not see what closures have captured.
//
// The size of a document says little about this. For example, the three bytes \pL in a regular expression compile to a
// table of five kilobytes.
func HeapSize(values ...any) int {
	w := heapWalk{seen: map[allocation]bool{}}
	for _, v := range values {
		w.visit(reflect.ValueOf(v))
	}
	return w.bytes
}

type heapWalk struct {
	bytes int
	seen  map[allocation]bool
}

// allocation includes the size, because a struct and its first field have the same address.
type allocation struct {
	address uintptr
	size    int
}

// visit counts what v refers to. The caller has counted v itself.
func (w *heapWalk) visit(v reflect.Value) {
	switch v.Kind() {
	case reflect.String:
		w.count(v, v.Len())
	case reflect.Pointer:
		if !v.IsNil() && w.count(v, int(v.Type().Elem().Size())) {
			w.visit(v.Elem())
		}
	case reflect.Interface:
		if !v.IsNil() {
			w.bytes += int(v.Elem().Type().Size())
			w.visit(v.Elem())
		}
	case reflect.Struct:
		for i := range v.NumField() {
			w.visit(v.Field(i))
		}
	case reflect.Array:
		w.visitElements(v)
	case reflect.Slice:
		if w.count(v, v.Cap()*int(v.Type().Elem().Size())) {
			w.visitElements(v)
		}
	case reflect.Map:
		w.visitMap(v)
	}
}

func (w *heapWalk) visitElements(v reflect.Value) {
	if isNumber := v.Type().Elem().Kind() <= reflect.Complex128; isNumber {
		return
	}
	for i := range v.Len() {
		w.visit(v.Index(i))
	}
}

func (w *heapWalk) visitMap(v reflect.Value) {
	// A map has groups of eight slots, each with a control byte, and is 7/16 full after it has grown.
	const header = 48
	slots := max(8, v.Len()*16/7)
	slotSize := int(v.Type().Key().Size()+v.Type().Elem().Size()) + 1
	if v.IsNil() || !w.count(v, header+slots*slotSize) {
		return
	}

	for entry := v.MapRange(); entry.Next(); {
		w.visit(entry.Key())
		w.visit(entry.Value())
	}
}

// count adds the allocation that v refers to, and reports whether it is new.
func (w *heapWalk) count(v reflect.Value, size int) bool {
	// Remembering a short string or slice would take as much memory as it has, so each reference to it counts.
	const short = 128
	if size > short || v.Kind() == reflect.Pointer || v.Kind() == reflect.Map {
		key := allocation{v.Pointer(), size}
		if w.seen[key] {
			return false
		}
		w.seen[key] = true
	}

	// The allocator rounds up to a size class, by about an eighth at most.
	w.bytes += (size + size/8 + 7) &^ 7
	return true
}
