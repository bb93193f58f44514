package document

import (
	"fmt"
	"strings"
	"testing"
)

func TestPrizeWarningWithRegistrationCode(t *testing.T) {
	d := &Document{Registration: RegistrationOpen, RegistrationCode: "code", Prizes: []Prize{{Count: 1}}}
	var w Problems
	d.warnPrizes(&w)
	if !strings.Contains(fmt.Sprint(w), "one person") {
		t.Errorf("the warnings are %v", w)
	}
}
