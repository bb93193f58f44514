package show

import "reflect"

// Select returns changes that replace the sections for whose index changed returns true. In changes, a nil section
// is one that stays as it is, so an empty one is not nil.
func (s *Sections) Select(changed func(i int) bool) (changes Sections) {
	from := reflect.ValueOf(s).Elem()
	to := reflect.ValueOf(&changes).Elem()
	for i := range from.NumField() {
		switch section := from.Field(i); {
		case !changed(i):
		case section.IsNil():
			to.Field(i).Set(reflect.MakeSlice(section.Type(), 0, 0))
		default:
			to.Field(i).Set(section)
		}
	}
	return changes
}

// Replace applies a result of Select. A section that becomes empty becomes nil.
func (s *Sections) Replace(changes Sections) {
	from := reflect.ValueOf(changes)
	to := reflect.ValueOf(s).Elem()
	for i := range from.NumField() {
		switch section := from.Field(i); {
		case section.IsNil():
		case section.Len() == 0:
			to.Field(i).SetZero()
		default:
			to.Field(i).Set(section)
		}
	}
}
