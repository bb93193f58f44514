package command

import (
	"bytes"
	"context"
	"net/http"
	"reflect"
	"slices"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func isList(op *rest.Operation) bool {
	return op.Method == http.MethodGet && op.Out != nil && slices.ContainsFunc(op.Params, func(p rest.Param) bool {
		return p.Name == "page_token"
	})
}

// List reads up to limit rows of a list, or all if limit is 0. It returns the last page with the rows
// of all pages, so NextPageToken is set if more may follow.
func List[Params, Out any](
	ctx context.Context, c *client.Client, e rest.Endpoint[Params, rest.None, Out], params Params, limit int,
) (*Out, error) {
	out := new(Out)
	if err := readList(ctx, c, e.Operation, params, limit, out, nil); err != nil {
		return nil, err
	}
	return out, nil
}

// readList does the work of List. params is the endpoint's Params, and out points to its Out.
//
// Unless part is nil, a long list is not collected. part is then called for each rest.MaxPage rows that further rows
// follow, while out has these rows. Only the remaining rows are left in out.
func readList(
	ctx context.Context, c *client.Client, op *rest.Operation, params any, limit int, out any,
	part func(rows int) error,
) error {
	query := reflect.New(reflect.TypeOf(params)).Elem() // a copy whose fields can be set
	query.Set(reflect.ValueOf(params))
	size := query.FieldByName("PageSize")
	token := query.FieldByName("PageToken")

	page := reflect.ValueOf(out).Elem()
	field := rowsField(op.Out)
	pageRows := page.FieldByIndex(field.Index)
	rows := reflect.MakeSlice(field.Type, 0, 0)
	status := term.StatusOf(ctx)
	defer status.Clear()
	for read := 0; ; {
		size.SetInt(rest.MaxPage)
		if limit > 0 {
			size.SetInt(int64(min(rest.MaxPage, limit-read)))
		}
		page.SetZero() // decoding would keep the previous page's token if this page has none
		if err := c.Do(ctx, op, query.Interface(), nil, out); err != nil {
			return err
		}
		read += pageRows.Len()
		rows = reflect.AppendSlice(rows, pageRows)
		next := page.FieldByName("NextPageToken").String()

		if part != nil && rows.Len() > rest.MaxPage {
			pageRows.Set(rows.Slice(0, rest.MaxPage))
			if err := part(rest.MaxPage); err != nil {
				return err
			}
			rows = rows.Slice(0, reflect.Copy(rows, rows.Slice(rest.MaxPage, rows.Len())))
		}

		if next == "" || (limit > 0 && read >= limit) {
			pageRows.Set(rows)
			page.FieldByName("NextPageToken").SetString(next)
			return nil
		}
		if next == token.String() {
			return fsm.Errorf(fsm.Internal, "pagination does not advance: the server repeated a page token")
		}
		token.SetString(next)
		if part == nil {
			status.Update(func(int) string { return "Read " + term.Count(read, "row") })
		}
	}
}

// rowsField returns the field of a page that holds its rows: the first slice of structs.
func rowsField(page reflect.Type) reflect.StructField {
	for f := range page.Fields() {
		if f.Type.Kind() == reflect.Slice && f.Type.Elem().Kind() == reflect.Struct {
			return f
		}
	}
	panic("command: " + page.Name() + " has no rows")
}

// stream does the work of Call.Stream. out points to the endpoint's Out, which table and footer read.
func (c *Builder) stream(
	ctx context.Context, params, out any, table func() *term.Table, footer func(p *term.Page, more bool),
) error {
	screen := term.NewScreen(c.app.Stdout, c.app.Getenv)
	var whole term.LongTable
	defer whole.Close()
	token := reflect.ValueOf(out).Elem().FieldByName("NextPageToken")
	status := c.app.StatusLine()
	defer status.Clear()

	read := 0
	err := readList(ctx, c.Client, c.op, params, c.Limit, out, func(rows int) error {
		first := read == 0
		read += rows

		// JSON on a terminal shows the progress by itself.
		if !c.app.WantsJSON() || !screen.TTY {
			status.Update(func(int) string { return "Read " + term.Count(read, "row") })
		}
		if c.app.WantsJSON() {
			token.SetZero()
			return c.app.printJSONPart(out, first, false)
		}
		return whole.Add(table())
	})
	if err != nil {
		return err
	}

	more := !token.IsZero()
	token.SetZero() // no flag takes it
	status.Clear()
	if c.app.WantsJSON() {
		return c.app.printJSONPart(out, read == 0, true)
	}
	if err := whole.Print(screen, table()); err != nil {
		return err
	}
	text := term.NewPage(screen)
	footer(text, more)
	return text.Flush()
}

// printJSONPart prints a part of a list, so that all parts together are what PrintJSON prints for the whole list. The
// rows must be the first list of page, and only the part of an empty list may have none.
func (a *App) printJSONPart(page any, first, last bool) error {
	var encoded bytes.Buffer
	if err := writeJSON(&encoded, page); err != nil {
		return err
	}

	// A string has no line break, and the rows are indented further than their list.
	text := encoded.Bytes()
	if !last {
		text = append(text[:bytes.Index(text, []byte("\n  ]"))], ',')
	}
	if !first {
		text = text[bytes.Index(text, []byte("[\n"))+1:]
	}
	_, err := a.Stdout.Write(text)
	return err
}
