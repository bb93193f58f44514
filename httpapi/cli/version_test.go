package cli

import (
	"runtime/debug"
	"testing"
)

func TestBuildVersion(t *testing.T) {
	for _, tt := range []struct{ module, modified, suffix string }{
		{"(devel)", "", ""}, // sources without a repository
		{"v" + release, "false", ""},
		{"v" + release + "+dirty", "true", "+0123456789ab.dirty"},
		{"v0.0.0-20260101000000-0123456789ab", "false", "+0123456789ab"},
	} {
		info := &debug.BuildInfo{Main: debug.Module{Version: tt.module}}
		if tt.modified != "" {
			info.Settings = []debug.BuildSetting{
				{Key: "vcs.revision", Value: "0123456789abcdef"}, {Key: "vcs.modified", Value: tt.modified},
			}
		}
		if got := buildVersion(info, true); got != release+tt.suffix {
			t.Errorf("%+v: got %s", tt, got)
		}
	}
}
