//go:build full

package e2e

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// goodLines and goodLinesLong are the numbers of valid lines around an invalid one.
const goodLines, goodLinesLong = 20_000, 200_000 // the latter nearly fills a batch

// TestBadLines sends invalid lines among many valid ones, and a stream that ends in the middle of
// a line.
func TestBadLines(t *testing.T) {
	parallel(t)
	c := start(t, form(1, 3), "--partitions", "4")
	doc := quiz("lines", 1)
	c.open(doc, 200)
	n := form(goodLines, goodLinesLong)
	bad := n / 2
	body, w := io.Pipe()
	go func() {
		out := bufio.NewWriter(w)
		for i := range n {
			if i == bad {
				out.WriteString("{\"key\":\"broken\n")
			}
			fmt.Fprintf(out, "{\"key\":\"k%d\",\"team\":\"t%d\",\"clue\":\"c1\",\"answer\":\"guess %d\"}\n",
				i, i%200+1, i)
		}
		w.CloseWithError(out.Flush())
	}()
	judged := n - streamed(t, c, doc.id(), body, n+1, bad)
	c.wantCounts(doc.id(), judged)

	cutOffStream(t, c)
	c.wantCounts(doc.id(), judged+cutLines)
}

// cutLines is the number of complete lines before the truncated one.
const cutLines = 10

// cutOffStream ends a stream in the middle of a line. The complete lines must count, and the last
// line of the response must report the truncated one.
func cutOffStream(t *testing.T, c *cluster) {
	t.Helper()
	var cut bytes.Buffer
	for i := range cutLines {
		fmt.Fprintf(&cut, "{\"key\":\"cut%d\",\"team\":\"t1\",\"clue\":\"c1\",\"answer\":\"cut %d\"}\n", i, i)
	}
	cut.WriteString(`{"key":"half","team":"t1","clue":"c1","ans`)
	resp := sendPart(t, c, "/v1/hunts/lines/submissions:batch",
		fmt.Sprintf("Transfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n", cut.Len(), &cut))
	defer resp.Body.Close()
	answers, err := io.ReadAll(resp.Body)
	lines := strings.Split(strings.TrimSpace(string(answers)), "\n")
	if err != nil || len(lines) != cutLines+1 || strings.Count(string(answers), `"verdict":"incorrect"`) != cutLines || !strings.Contains(lines[cutLines], "truncated") {
		t.Errorf("response to a stream truncated in line %d (%v):\n%s", cutLines+1, err, answers)
	}
}

// streamed sends a body to submissions:batch and checks the result of every line: the bad line is
// invalid, and every other is accepted or rejected as overloaded. It returns the number of
// rejections.
func streamed(t *testing.T, c *cluster, hunt fsm.HuntID, body io.Reader, lines, bad int) (rejected int) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost,
		c.URLs()[0]+"/v1/hunts/"+string(hunt)+"/submissions:batch", body)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+c.AdminToken())
	resp, err := c.http.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	n := 0
	for s := bufio.NewScanner(resp.Body); s.Scan(); n++ {
		var r rest.BatchResult
		if err := json.Unmarshal(s.Bytes(), &r); err != nil {
			t.Fatalf("result %d is %s: %v", n, s.Bytes(), err)
		}
		key := n
		if n > bad {
			key--
		}
		switch {
		case n == bad:
			if r.Error == nil || r.Error.Code != "invalid" {
				t.Errorf("result of the invalid line: %s", s.Bytes())
			}
		case r.LineKey != fmt.Sprintf("k%d", key):
			t.Fatalf("result %d is %s, which belongs to another line", n, s.Bytes())
		case r.Error != nil && r.Error.Code == "overloaded":
			rejected++
		case r.Error != nil || r.Verdict != "incorrect":
			t.Fatalf("result of a valid line: %s", s.Bytes())
		}
	}
	if n != lines || rejected > lines/2 {
		t.Errorf("%d lines have %d results, of which %d are rejections", lines, n, rejected)
	}
	return rejected
}

// TestRequestAfterStream checks that the end of a stream does not affect the next request on the
// same connection.
func TestRequestAfterStream(t *testing.T) {
	parallel(t)
	const times = 300
	c := start(t, 1, "--partitions", "1")
	doc := quiz("stream", 1)
	c.open(doc, 1)
	one := &http.Client{Transport: &http.Transport{MaxConnsPerHost: 1}}
	defer one.CloseIdleConnections()
	cl := &client.Client{Addrs: c.URLs(), Token: c.AdminToken(), HTTP: one, Attempts: 1}
	line := []rest.BatchLine{{Key: "key", Team: "t1", Clue: "c1", Answer: right}}
	failed := 0
	for range times {
		if _, err := cl.SubmitBatch(t.Context(), doc.id(), line,
			func(int, rest.BatchResult) error { return nil }); err != nil {
			t.Fatal(err)
		}
		if _, err := client.Call(t.Context(), cl, rest.GetTeam,
			rest.TeamParams{Hunt: doc.id(), Team: "t1"}, nil); err != nil {
			t.Log(err)
			failed++
		}
	}
	if failed > 0 {
		t.Errorf("%d of %d requests failed after a stream on their connection", failed, times)
	}
}
