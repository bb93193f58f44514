package handlers

import (
	"slices"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

func TestEndpointsHaveSamples(t *testing.T) {
	for _, op := range rest.Operations() {
		if err := apitest.CheckSample(op); err != nil {
			t.Error(err)
		}
	}
}

// operationAt returns the operation that serves a request, or nil if the OpenAPI document has none.
func operationAt(method, target string) *rest.Operation {
	documented := theContract().find(method, target)
	if documented == nil {
		return nil
	}
	all := rest.Operations()
	if i := slices.IndexFunc(all, func(op *rest.Operation) bool { return op.ID == documented.ID }); i >= 0 {
		return all[i]
	}
	return nil
}

func sampleBody(t testing.TB, values apitest.SampleValues, op *rest.Operation) string {
	t.Helper()
	body, err := values.Body(op)
	if err != nil {
		t.Fatal(err)
	}
	return body
}
