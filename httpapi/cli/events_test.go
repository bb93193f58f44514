package cli

import (
	"path/filepath"
	"regexp"
	"testing"

	"cairn/httpapi/cli/internal/command"
)

func TestNoticeAndEventCommands(t *testing.T) {
	node := nodeWithHunt(t)
	mustRun(t, node, "team", "add", "maze", "red", "--name", "Red")
	mustRun(t, node, "team", "add", "maze", "blue", "--name", "Blue")
	mustRun(t, node, "team", "adjust", "maze", "red", "points", "-5", "--reason", "late")

	cursor := filepath.Join(t.TempDir(), "cursor")
	notice := func(text string, flags ...string) []string {
		return append([]string{"api", "sendNotice", "-f", "hunt=maze", "-f", "text=" + text}, flags...)
	}
	kept := func(flags ...string) []string {
		return append([]string{"events", "maze", "--cursor", cursor}, flags...)
	}
	for _, tt := range []struct {
		args []string
		code int
		want string
	}{
		{notice("Lunch\nat noon", "--key", "k"), command.ExitOK, `"id":"1".*"Lunch\\nat noon"`},
		{notice("Lunch\nat noon", "--key", "k"), command.ExitOK, `"id":"1"`},
		{notice("Hurry", "-F", `teams=["red","blue"]`), command.ExitOK, `"id":"2".*\["blue","red"\]`},
		{notice("Secret", "-F", `teams=[""]`), command.ExitFailed, `has no team ""`},
		{[]string{"api", "listNotices", "-f", "hunt=maze"}, command.ExitOK, `\[{"id":"1"[^{]*{"id":"2"[^{]*$`},
		{[]string{"events", "maze", "--count", "1"}, command.ExitOK, `^hunt +\{"version":1,"state":"open"\}\n$`},
		{[]string{"events", "maze", "--after", "0", "--type", "notice", "--count", "2", "-o", "json"}, command.ExitOK, `^\{"event":"notice","id":"1.0.1","data":\{"id":"1".*\n.*"Hurry".*\n$`},
		{[]string{"events", "maze", "--type", "solve"}, command.ExitUsage, `not one of`},
		{kept("--count", "2"), command.ExitOK, `^registered +\{"id":"\w+","team":"blue".*\nregistered .*"team":"red".*\n$`},
		{kept("--once", "-o", "json"), command.ExitOK, `^\{"event":"adjustment","id":"\w+","data":.*"score":-5.*\n$`},
		{kept("--once"), command.ExitOK, `^$`},
		{kept("--after", "0"), command.ExitUsage, `do not apply`},
		{[]string{"events", "maze", "--timeline", "--count", "3"}, command.ExitOK, `^(.*\n){2}adjustment .*\n$`},
		{[]string{"leaderboard", "maze", "--all"}, command.ExitOK, `\n +1 +blue .*\n +2 +red +Red +-5 `},
		{[]string{"leaderboard", "maze", "--history"}, command.ExitOK, `^TEAM .*\nred +Red .* -5\n$`},
	} {
		code, out, errs := runCairn(t, node, tt.args...)
		if code != tt.code || !regexp.MustCompile(tt.want).MatchString(out+errs) {
			t.Errorf("%q: exit %d, and the output does not match %s:\n%s%s", tt.args, code, tt.want, out, errs)
		}
	}
}
