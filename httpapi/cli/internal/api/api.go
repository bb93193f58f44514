// Package api implements "cairn api", which calls any operation of the REST API by its id in the OpenAPI
// document. All that it knows about an operation comes from [rest.Operations], so a new endpoint needs no code here.
package api

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// options are the command's flags.
type options struct {
	rawFields   []string // NAME=STRING
	typedFields []string // NAME=JSON or NAME=@FILE
	input       string
	headers     []string
	key         string
	include     bool
}

// Command returns the command "api".
func Command(a *command.App) *cobra.Command {
	var opts options
	cmd := &cobra.Command{
		Use:     "api [OPERATION]",
		Short:   "Call any operation of the REST API, or list them",
		GroupID: command.GroupTools,
		Long: `Send one request to the REST API, and print the body of the response, also after an error.
OPERATION is an id in the OpenAPI document. Without it, the operations are listed.
"cairn api OPERATION --help" shows the parameters and body fields of one.

-f and -F set a path parameter, a query parameter or a field of the JSON body, whichever has
that name. -f sends a string. -F reads JSON, such as 3, true or ["a"], unless the field is a
string. --input supplies the whole body instead: JSON, a hunt in YAML, the lines of a batch,
or a file to upload.

Failover, retries, idempotency keys and exit codes are those of the other commands. A list
returns one page; pass its next_page_token as page_token for the next.`,
		Example: `  cairn api getTeam -f hunt=lighthouse -f team=owls
  cairn api adjustTeam -f hunt=lighthouse -f team=owls -f kind=points -F value=5 -f reason='Best costume'
  cairn api createHunt --input hunt.yaml
  cairn api exportHunt -f hunt=lighthouse > lighthouse.zip`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 { // the message omits the argument, which may be a secret
				return command.Usagef("give one operation, and each of its parameters as -f NAME=VALUE")
			}
			return nil
		},
		Annotations:       map[string]string{command.PrintsErrorBody: ""},
		ValidArgsFunction: completeOperation,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			if len(args) == 0 {
				return listOperations(a)
			}
			return run(ctx, a, c, args[0], opts)
		}),
	}

	f := cmd.Flags()
	f.StringArrayVarP(&opts.rawFields, "raw-field", "f", nil, "set a parameter or body field `NAME=STRING`")
	f.StringArrayVarP(&opts.typedFields, "field", "F", nil,
		"set a parameter or body field `NAME=VALUE` of any type; @FILE or @- reads the value")
	f.StringVar(&opts.input, "input", "", "send this `FILE` as the body; - is standard input")
	f.StringArrayVarP(&opts.headers, "header", "H", nil, "add the request header `NAME:VALUE`")
	f.StringVar(&opts.key, "key", "", command.RetryKeyUsage)
	f.BoolVarP(&opts.include, "include", "i", false, "print the response's status and headers before its body")
	command.YesFlag(cmd)

	cmd.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		if cmd.Flags().NArg() == 0 {
			cmd.Root().HelpFunc()(cmd, args)
		} else if err := describeOperation(a, cmd.Flags().Arg(0)); err != nil {
			fmt.Fprintf(a.Stderr, "cairn: %v\n", err)
		}
	})
	return a.Online(cmd)
}

// run sends a request to the operation with the given id, and prints the response.
func run(ctx context.Context, a *command.App, c *client.Client, id string, opts options) error {
	op, err := findOperation(id)
	if err != nil {
		return err
	}
	if opensSocket(op) {
		return command.Usagef("%s opens a WebSocket, which needs a WebSocket client; %s and %s work here",
			op.ID, rest.AwaitChanges.ID, rest.StreamEvents.ID)
	}
	toTerminal := term.IsTerminal(a.Stdout)
	if toTerminal && returnsBinary(op) {
		return command.Usagef("%s returns binary data; redirect standard output to a file", op.ID)
	}

	req, err := newRequest(a, op, opts)
	if err != nil {
		return err
	}
	if opts.input != "" {
		closeInput, err := setInput(a, op, opts.input, &req)
		if err != nil {
			return err
		}
		defer closeInput()
	}
	if timeout, err := time.ParseDuration(req.Header.Get("Cairn-Timeout")); err == nil {
		c.Timeout = timeout // otherwise the client would stop waiting before the node does
	}

	if _, decided := req.Params[rest.ConfirmParam]; decided {
		c.Confirming = nil // -f confirm=false asks only for the server's response
	}

	err = c.Send(ctx, op, req, func(resp client.Response) error {
		if opts.include {
			printHead(a.Stdout, resp)
		}
		if toTerminal {
			return printForTerminal(a.Stdout, resp)
		}
		_, err := io.Copy(a.Stdout, resp.Body)
		return err
	})
	if op.Media == "text/event-stream" && ctx.Err() != nil {
		return nil // Ctrl-C is the usual way to end a stream
	}
	return err
}

func opensSocket(op *rest.Operation) bool { return op.Statuses[0] == http.StatusSwitchingProtocols }

func returnsBinary(op *rest.Operation) bool {
	return op.Media != "" && !strings.HasPrefix(op.Media, "text/") && op.Media != "application/json"
}

// printHead prints the status and the headers of a response, and an empty line.
func printHead(w io.Writer, resp client.Response) {
	fmt.Fprintf(w, "HTTP %d %s\n", resp.Status, http.StatusText(resp.Status))
	for _, name := range slices.Sorted(maps.Keys(resp.Header)) {
		for _, value := range resp.Header[name] {
			fmt.Fprintln(w, term.Printable(name+": "+value))
		}
	}
	fmt.Fprintln(w)
}

// printForTerminal prints a body line by line, with JSON indented.
func printForTerminal(w io.Writer, resp client.Response) error {
	body := resp.Body
	mediaType, _, _ := strings.Cut(resp.Header.Get("Content-Type"), ";")
	if mediaType == "application/json" || strings.HasSuffix(mediaType, "+json") {
		data, err := io.ReadAll(body)
		if err != nil {
			return err
		}
		var indented bytes.Buffer
		if json.Indent(&indented, data, "", "  ") == nil {
			data = indented.Bytes()
		}
		body = bytes.NewReader(data)
	}

	lines := bufio.NewScanner(body)
	lines.Buffer(nil, rest.MaxHuntBody)
	for lines.Scan() {
		if _, err := fmt.Fprintln(w, lines.Text()); err != nil {
			return err
		}
	}
	return lines.Err()
}
