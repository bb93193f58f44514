package command

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// TestListShapes checks what List assumes of the types of every list.
func TestListShapes(t *testing.T) {
	for _, op := range rest.Operations() {
		if !isList(op) {
			continue
		}
		_, hasSize := op.Params[0].Struct.FieldByName("PageSize")
		_, hasToken := op.Params[0].Struct.FieldByName("PageToken")
		_, hasNext := op.Out.FieldByName("NextPageToken")
		if !hasSize || !hasToken || !hasNext || !rowsField(op.Out).IsExported() {
			t.Errorf("%s lacks a field for paging", op.ID)
		}
	}
}

func TestList(t *testing.T) {
	pages := map[string]string{
		"":      `{"hunts":[{"id":"a"}],"next_page_token":"empty"}`,
		"empty": `{"hunts":[],"next_page_token":"b"}`,
		"b":     `{"hunts":[{"id":"b"}],"next_page_token":"c"}`,
		"c":     `{"hunts":[{"id":"c"}]}`,
		"loop":  `{"hunts":[],"next_page_token":"loop"}`,
	}
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, pages[r.FormValue("page_token")])
	}))
	defer node.Close()
	c := &client.Client{Addrs: []string{node.URL}}
	for limit, want := range map[int]int{0: 3, 2: 2, 9: 3} {
		list, err := List(t.Context(), c, rest.ListHunts, rest.HuntsParams{}, limit)
		if err != nil || len(list.Hunts) != want || list.Hunts[0].ID != "a" ||
			(list.NextPageToken != "") != (want < 3) {
			t.Errorf("limit %d: %+v, %v", limit, list, err)
		}
	}
	if _, err := List(t.Context(), c, rest.ListHunts, rest.HuntsParams{PageToken: "loop"}, 0); err == nil {
		t.Error("a repeated page token is not an error")
	}
}
