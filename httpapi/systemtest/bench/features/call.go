package features

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// requestTimeout is the longest that a node allows, so that a slow row has a figure also on a busy machine.
	requestTimeout = time.Minute
	// giveUp limits the retries of a request. For example, a node rejects requests for a pack while it prepares it.
	giveUp = 3 * time.Minute
)

// object is a JSON object.
type object = map[string]any

// readOperations learns from the node's OpenAPI document which operations and parameters the build has.
func (s *Session) readOperations(ctx context.Context) error {
	body, err := s.send(ctx, rest.GetOpenAPI.Operation, "", client.Request{})
	if err != nil {
		return err
	}
	var document struct {
		Paths map[string]map[string]struct {
			OperationID string
			Parameters  []struct{ Name string }
		}
	}
	if err := json.Unmarshal(body, &document); err != nil {
		return fmt.Errorf("read the OpenAPI document: %w", err)
	}

	s.parameters = map[string][]string{}
	for _, methods := range document.Paths {
		for _, op := range methods {
			var names []string
			for _, p := range op.Parameters {
				names = append(names, p.Name)
			}
			s.parameters[op.OperationID] = names
		}
	}
	return nil
}

// call sends the repetition i of a step, with a request for each page. It returns the values that the step keeps.
func (s *Session) call(ctx context.Context, step Step, i int) (map[string][]string, error) {
	req, err := s.request(step, i)
	if err != nil {
		return nil, err
	}

	if step.op.Batch {
		return nil, s.sendBatch(ctx, step.op, req)
	}

	kept := map[string][]string{}
	for {
		body, err := s.send(ctx, step.op, s.expand(step.token, i), req)
		switch {
		case err != nil:
			return nil, err
		case step.file != "":
			return nil, os.WriteFile(filepath.Join(s.dir, step.file), body, 0o600)
		}

		if len(step.kept) > 0 {
			var response any
			if err := json.Unmarshal(body, &response); err != nil {
				return nil, err
			}
			for name, path := range step.kept {
				kept[name] = append(kept[name], stringsAt(response, path)...)
			}
		}

		token := nextPageToken(body)
		if token == "" || step.onePage {
			return kept, nil
		}
		if err := setPageToken(&req, step.op, token); err != nil {
			return nil, err
		}
	}
}

// request returns the first request of the repetition i of a step.
func (s *Session) request(step Step, i int) (client.Request, error) {
	req := client.Request{Params: map[string]string{}, Header: http.Header{}}
	if slices.Contains(step.op.Headers, "If-Match") {
		req.Header.Set("If-Match", "*")
	}

	known, supported := s.parameters[step.op.ID]
	if !supported {
		return req, ErrUnsupported
	}
	for _, p := range step.op.Params {
		if p.InPath {
			req.Params[p.Name] = s.expand("$"+p.Name, i)
		}
	}

	query, err := url.ParseQuery(step.params)
	if err != nil {
		return req, err
	}
	for name := range query {
		// An older build that does not ask for a confirmation needs none.
		if slices.Contains(known, name) {
			req.Params[name] = s.expand(query.Get(name), i)
		} else if name != rest.ConfirmParam {
			return req, ErrUnsupported
		}
	}

	content := s.expand(step.content, i)
	if file, isFile := strings.CutPrefix(content, "@"); isFile {
		req.Body, err = os.ReadFile(filepath.Join(s.dir, file))
	} else if content != "" {
		req.Body = []byte(content)
	}
	if step.op.TakesFile {
		req.File = io.NewSectionReader(bytes.NewReader(req.Body), 0, int64(len(req.Body)))
		req.Body = nil
	}
	return req, err
}

// send returns the body of a successful response. Without a token, it sends the admin's.
func (s *Session) send(ctx context.Context, op *rest.Operation, token string, req client.Request) ([]byte, error) {
	c, err := client.New(s.cluster.RunningURLs(), cmp.Or(token, s.cluster.AdminToken()))
	if err != nil {
		return nil, err
	}
	c.HTTP = http.DefaultClient // so that all requests share their connections
	c.Timeout = requestTimeout
	c.GiveUp = giveUp

	var body []byte
	err = c.Send(ctx, op, req, func(response client.Response) (err error) {
		body, err = io.ReadAll(response.Body)
		return err
	})
	return body, err
}

// sendBatch repeats a batch while a line fails for a transient reason, as when the node is loading a large hunt.
func (s *Session) sendBatch(ctx context.Context, op *rest.Operation, req client.Request) error {
	for began := time.Now(); ; {
		results, err := s.send(ctx, op, "", req)
		if err != nil {
			return err
		}
		err = firstLineError(results)
		mayRetry := err != nil && fsm.KindOf(err).Info().Transient && time.Since(began) < giveUp
		if !mayRetry || !delay.Sleep(ctx, time.Second) {
			return err
		}
	}
}

// firstLineError returns the error of the first line of a batch that has failed.
func firstLineError(results []byte) error {
	for line := range bytes.Lines(results) {
		if !bytes.Contains(line, []byte(`"error":{`)) {
			continue
		}
		var result struct{ Error rest.Problem }
		if err := json.Unmarshal(line, &result); err != nil {
			return err
		}
		return client.ProblemError(&result.Error)
	}
	return nil
}

// nextPageToken returns the token that continues a list or a long change, or "" if the response is the last.
func nextPageToken(body []byte) string {
	page := struct {
		Token string `json:"next_page_token"`
		More  bool   `json:"has_more"` // only the hunt's timeline has it, and a token on its last page
	}{More: true}
	if json.Unmarshal(body, &page) != nil || !page.More { // the response may be a file
		return ""
	}
	return page.Token
}

// setPageToken makes a request continue at a token, which a read takes in its query and a change in its body.
func setPageToken(req *client.Request, op *rest.Operation, token string) (err error) {
	if op.Method == http.MethodGet {
		req.Params["page_token"] = token
		return nil
	}

	var body object
	if err := json.Unmarshal(req.Body, &body); err != nil {
		return err
	}
	body["page_token"] = token
	req.Body, err = json.Marshal(body)
	return err
}

// stringsAt returns the strings at a path of field names in a JSON value. It descends into each element of an array.
func stringsAt(value any, path string) (found []string) {
	switch v := value.(type) {
	case string:
		return []string{v}
	case []any:
		for _, element := range v {
			found = append(found, stringsAt(element, path)...)
		}
	case object:
		field, below, _ := strings.Cut(path, ".")
		return stringsAt(v[field], below)
	}
	return found
}
