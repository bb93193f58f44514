package importer

import (
	"context"
	"errors"
	"strings"
	"testing"
)

func TestAttributesAreLimitedBeforeDecoding(t *testing.T) {
	many := strings.Repeat(" a", maxTag)
	for text, allowed := range map[string]bool{
		`<a><b c=">"` + many + `/></a>`:          false,
		`<a b="` + many + `" c='` + many + `'/>`: true,
		`<a>` + many + `<!--` + many + `--></a>`: true,
		`<a><![CDATA[<b` + many + `>]]><c/></a>`: true,
	} {
		if _, err := newBuilder(t.Context(), nil, Options{}).decodeXML(text); (err == nil) != allowed {
			t.Errorf("%.30s: got %v", text, err)
		}
	}
}

func TestDecodingXMLEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := newBuilder(ctx, nil, Options{}).decodeXML("<a/>"); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
