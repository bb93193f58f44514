package document

import (
	"cmp"
	"slices"
)

// Category is a list of teams with ranks of its own, such as an age class or a class whose runners have forked courses.
type Category struct {
	// Teams are assigned to it by this id.
	ID string `field:"id,required" as:"id"`
	// The default is the id.
	Title string `field:"title" as:"title" use:"service"`
}

// DisplayTitle is the title, or the id of a category without one.
func (c *Category) DisplayTitle() string { return cmp.Or(c.Title, c.ID) }

// Category returns the category with the given id, or nil.
func (d *Document) Category(id string) *Category {
	if i := slices.IndexFunc(d.Categories, func(c Category) bool { return c.ID == id }); i >= 0 {
		return &d.Categories[i]
	}
	return nil
}

func (d *Document) categories() (ids []string) {
	for _, c := range d.Categories {
		ids = append(ids, c.ID)
	}
	slices.Sort(ids)
	return ids
}
