package apitest

import (
	"fmt"
	"os"

	"cairn/httpapi/rest"
)

// SampleValues has the values of the names in sample requests, and of the parameters in paths, for the hunt of one
// test. For example, "open_clue" may be "gate".
type SampleValues map[string]string

// Body returns the body of an operation's sample request. The error says what is missing.
func (v SampleValues) Body(op *rest.Operation) (string, error) {
	if err := CheckSample(op); err != nil {
		return "", err
	}

	var err error
	body := os.Expand(op.Sample, func(name string) string {
		value, known := v[name]
		if !known {
			err = errNoValue(op, name)
		}
		return value
	})
	return body, err
}

// Params returns the parameters of an operation's sample request, which are those that it requires.
func (v SampleValues) Params(op *rest.Operation) (map[string]string, error) {
	params := map[string]string{}
	for _, p := range op.Params {
		if !p.InPath && !p.Required {
			continue
		}
		value, known := v[p.Name]
		if !known {
			return nil, errNoValue(op, p.Name)
		}
		params[p.Name] = value
	}
	return params, nil
}

func errNoValue(op *rest.Operation, name string) error {
	return fmt.Errorf("the sample request of %s needs %q: add it to this test's apitest.SampleValues", op.ID, name)
}

// CheckSample returns an error if an operation requires a body and has no sample, or has a sample but takes no body.
func CheckSample(op *rest.Operation) error {
	switch {
	case op.In != nil && !op.OptionalBody && op.Sample == "":
		return fmt.Errorf("%s requires a body: add a typical one as Sample to its declaration in httpapi/rest", op.ID)
	case op.In == nil && op.Sample != "":
		return fmt.Errorf("%s takes no body: remove the Sample from its declaration in httpapi/rest", op.ID)
	}
	return nil
}
