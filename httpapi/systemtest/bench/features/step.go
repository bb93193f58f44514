// Package features describes what "bench features" times: each operation of the API and each command, in scenarios
// whose input has a usual size or a multiple of it. The package performs the steps, and its caller measures them.
//
// A new operation or command needs a step in a scenario, or an entry in untimed_test.go.
package features

import (
	"context"
	"maps"
	"strings"

	"cairn/httpapi/rest"
)

// Scenario is a sequence of steps on a new node.
type Scenario struct {
	Name  string
	Input string // what grows, at the usual size
	Steps []Step

	generate func(in *Input, size int)
}

// Step is an operation, a command or an action of the cluster, and becomes a row of the results.
//
// In its texts, $i is the number of the repetition, and any other $name is a value of the Input or of an earlier step.
// A name can have several values, which the repetitions take in turn.
type Step struct {
	Name string
	// Needed means that later steps depend on this step, so that it runs even if its row is not selected.
	Needed bool

	op      *rest.Operation
	params  string // a query, which can also set parameters of the path; those default to $name
	content string // the request's body, or @FILE; the default is the operation's sample
	command string // arguments of cairn, separated by spaces
	action  func(context.Context, *Session) error

	token    string            // the default is the admin's token
	over     string            // the step is repeated for each value of this name
	parallel bool              // all repetitions are sent at once
	onePage  bool              // the default is to follow next_page_token to the end
	file     string            // receives the response
	kept     map[string]string // the paths of the response's fields that become values, by the values' names
}

// api returns a step that calls an endpoint. params are written as in a URL.
func api[Params, In, Out any](endpoint rest.Endpoint[Params, In, Out], params ...string) Step {
	return Step{
		Name:    strings.Join(append([]string{endpoint.ID}, params...), " "),
		op:      endpoint.Operation,
		params:  strings.Join(params, "&"),
		content: endpoint.Sample,
	}
}

// cli returns a step that runs a command in the directory of the scenario's files.
func cli(command string) Step { return Step{Name: "cairn " + command, command: command} }

// act returns a step that does something to the nodes.
func act(name string, action func(context.Context, *Session) error) Step {
	return Step{Name: name, action: action, Needed: true}
}

// note adds a remark to the name of the row.
func (s Step) note(remark string) Step {
	s.Name += " (" + remark + ")"
	return s
}

func (s Step) needed() Step {
	s.Needed = true
	return s
}

func (s Step) body(content string) Step {
	s.content = content
	return s
}

// asTeam sends each repetition with its value of $token.
func (s Step) asTeam() Step {
	s.token = "$token"
	return s
}

// each repeats the step for each value of a name.
func (s Step) each(name string) Step {
	s.over = name
	return s.note("each " + name)
}

func (s Step) atOnce() Step {
	s.parallel = true
	return s
}

func (s Step) firstPage() Step {
	s.onePage = true
	return s.note("one page")
}

func (s Step) save(file string) Step {
	s.file = file
	return s.needed()
}

// keep makes the strings at a path of the responses the values of a name. For example, "inbox.id" selects the id of
// each element of the array inbox.
func (s Step) keep(name, path string) Step {
	kept := map[string]string{name: path}
	maps.Copy(kept, s.kept)
	s.kept = kept
	return s.needed()
}
