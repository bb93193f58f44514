package build

import (
	"context"

	"cairn/cluster/hunt/document"
	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/internal/authoring/merge"
	"cairn/httpapi/rest"
)

// Options are the settings of an import.
type Options struct {
	// Name is the source's file name. It names the hunt if the content has no title.
	Name string
	// Course selects one course of IOF course data by name. Empty selects all.
	Course string
	// Choices are the answers to what a table leaves open.
	Choices schema.Choices
	// ForMerge means that the result goes to Result.MergeInto, so the hunt has its order and its settings already.
	ForMerge bool
	// IntoLesson means that the hunt is a lesson.
	IntoLesson bool

	// Occasion is the hunt's occasion, which selects its defaults. It may be empty.
	Occasion string

	// The remaining options apply only to lists and tables.

	// Making is Riddles, Quiz, Photos or Walk. If it is empty, Occasion or else the rows decide.
	Making string
	// Order is FixedOrder or FreeOrder. If it is empty, see Builder.order.
	Order string
	// Language is the code of the answers' language. If it is empty, it is decided from the rows.
	Language string
	// Young accepts an answer with a typo, instead of asking for its correction.
	Young bool
	// Kind is one of Kinds. Unless it is empty, it replaces the kind of every row.
	Kind string
	// Points replace the points of every row, unless they are 0.
	Points int
	// DefaultPoints are the points of a row that states none. If they are 0, the other rows decide.
	DefaultPoints int
}

// Result is an imported hunt.
type Result struct {
	Format   string             // text, rows, gpx, kml, geojson, iof, csv, xlsx, ctfcli or ctfd
	Document *document.Document // valid; it refers to Files by their Path
	Files    []File
	Notes    []rest.ImportNote
	Courses  []string            // the choices for Options.Course, if there are several
	Columns  []rest.ImportColumn // of a table, except those that are empty
	Table    *rest.ImportTable   // nil unless the source is a table

	// Lists and tables also have these.
	Making string
	Title  string            // the heading of a list
	Intro  string            // the plain text above its first row
	Rows   []rest.ImportRow  // one for each clue
	Lines  []rest.ImportLine // one for each line of a list

	// SourceLines has the text of each of Lines.
	SourceLines []string

	origins []merge.Origin
}

// MergeInto is merge.Into for a result with Options.ForMerge, whose document names its files by their media ids.
func (r *Result) MergeInto(ctx context.Context, stored []byte, answers merge.Answers) (*merge.Result, error) {
	source := merge.Source{
		Document:  r.Document,
		Origins:   r.origins,
		Unordered: r.Format == "ctfcli" || r.Format == "ctfd",
	}
	merged, err := merge.Into(ctx, stored, source, answers)
	if err != nil {
		return nil, err
	}
	for i := range r.Rows {
		r.Rows[i].Clue = merged.IDs[i]
	}
	return merged, nil
}
