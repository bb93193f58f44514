//go:build full

package sheets_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestPrintedCodes prints the page with a browser, and scans the PDF.
func TestPrintedCodes(t *testing.T) {
	want := []string{
		app + "#register=daffodil", app + "/c#7K2M-Q9XD", app + "/c#B", app + "/c#T%C3%BCr%20%231%20&%2050%25",
	}
	for i := range 7 {
		want = append(want, fmt.Sprintf("%s/join#ABCD-EFGH-000%d", app, i))
	}
	for _, paper := range []string{"A4", "letter"} {
		t.Run(paper, func(t *testing.T) {
			dir := t.TempDir()
			html, pdf := filepath.Join(dir, "sheets.html"), filepath.Join(dir, "sheets.pdf")
			page := strings.Replace(render(t, sample(t)), "@page {", "@page { size: "+paper+";", 1)
			if err := os.WriteFile(html, []byte(page), 0o600); err != nil {
				t.Fatal(err)
			}
			args := []string{
				"--headless", "--disable-gpu", "--disable-background-networking", "--no-pdf-header-footer",
				"--user-data-dir=" + dir,
			}
			if os.Geteuid() == 0 {
				args = append(args, "--no-sandbox")
			}
			run(t, "chromium", append(args, "--print-to-pdf="+pdf, html)...)
			run(t, "pdftoppm", "-r", "150", "-gray", pdf, filepath.Join(dir, "page"))
			pages, _ := filepath.Glob(filepath.Join(dir, "page-*"))
			if len(pages) != 7 {
				t.Fatalf("%d pages, want a checklist, 3 stations, a poster and 2 pages of cards", len(pages))
			}
			if got := scan(t, pages[1:]...); !slices.Equal(got, want) {
				t.Errorf("scanned %q, want %q", got, want)
			}
		})
	}
}
