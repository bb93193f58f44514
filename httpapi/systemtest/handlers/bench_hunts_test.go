package handlers

import (
	"fmt"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
)

// BenchmarkStoreHunt measures the creation of a hunt, and an edit of its title. The workers run in this process.
func BenchmarkStoreHunt(b *testing.B) {
	for _, size := range []int{10, 2000} {
		clues := make([]string, size)
		for i := range clues {
			clues[i] = fmt.Sprintf(`{"id": "c%d", "title": "Stop %[1]d", "prompt": "What is on *door* %[1]d?",
				"points": 10, "answers": ["lantern %[1]d"], "hints": [{"id": "h", "text": "Look up."}]}`, i)
		}
		hunt := func(id, edit int) string {
			return fmt.Sprintf(`{"id": "h%d", "title": "Edit %d", "clues": [%s]}`, id, edit, strings.Join(clues, ","))
		}

		b.Run(fmt.Sprint("create/", size), func(b *testing.B) {
			s := newServer(b)
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				s.must(b, nil, "POST", "/v1/hunts", apitest.Admin, hunt(i, 0))
			}
		})
		b.Run(fmt.Sprint("edit/", size), func(b *testing.B) {
			s := newServer(b)
			version := s.must(b, nil, "POST", "/v1/hunts", apitest.Admin, hunt(0, 0)).header.Get("ETag")
			b.ReportAllocs()
			for i := 1; b.Loop(); i++ {
				edited := s.must(b, nil, "PUT", "/v1/hunts/h0", apitest.Admin, hunt(0, i), "If-Match", version)
				version = edited.header.Get("ETag")
			}
		})
	}
}
