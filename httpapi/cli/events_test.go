package cli

import (
	"regexp"
	"testing"

	"cairn/httpapi/cli/internal/command"
)

func TestNoticeAndEventCommands(t *testing.T) {
	node := nodeWithHunt(t)
	mustRun(t, node, "team", "add", "maze", "red", "--name", "Red")
	mustRun(t, node, "team", "add", "maze", "blue", "--name", "Blue")
	mustRun(t, node, "team", "adjust", "maze", "red", "points", "-5", "--reason", "late")
	for _, tt := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{"notice", "send", "maze", "Lunch\nat noon", "--key", "k"}, command.ExitOK, `\n1 .* Lunch at noon\n$`},
		{[]string{"notice", "send", "maze", "Lunch\nat noon", "--key", "k", "-o", "json"}, command.ExitOK, `"id": "1"`},
		{[]string{"notice", "send", "maze", "Hurry", "--team", "red", "--team", "blue"}, command.ExitOK, `\n2 .* blue,red +Hurry\n$`},
		{[]string{"notice", "send", "maze", "Secret", "--team", ""}, command.ExitUsage, `must not be empty`},
		{[]string{"notice", "list", "maze"}, command.ExitOK, `^ID .*\n1 .*\n2 .*\n$`},
		{[]string{"events", "maze", "--count", "1"}, command.ExitOK, `^hunt +\{"version":1,"state":"open"\}\n$`},
		{[]string{"events", "maze", "--after", "0", "--type", "notice", "--count", "2", "-o", "json"}, command.ExitOK, `^\{"event":"notice","id":"1.0.1","data":\{"id":"1".*\n.*"Hurry".*\n$`},
		{[]string{"events", "maze", "--type", "solve"}, command.ExitUsage, `not one of`},
		{[]string{"leaderboard", "maze", "--all"}, command.ExitOK, `\n +1 +blue .*\n +2 +red +Red +-5 `},
		{[]string{"leaderboard", "maze", "--history"}, command.ExitOK, `^TEAM .*\nred +Red .* -5\n$`},
	} {
		code, out, errs := runCairn(t, node, tt.args...)
		if code != tt.code || !regexp.MustCompile(tt.want).MatchString(out+errs) {
			t.Errorf("%q: exit %d, and the output does not match %s:\n%s%s", tt.args, code, tt.want, out, errs)
		}
	}
}
