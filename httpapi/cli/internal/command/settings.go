package command

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"

	"cairn/cluster/hunt/document"
	"cairn/fsm/message"
)

// maxSettingsFile bounds a --config file, in bytes.
const maxSettingsFile = 1 << 20

// SettingName annotates a flag with the name of its setting. The --token of "cairn join" is
// a join token; reading it from CAIRN_TOKEN could send an organizer's token to an untrusted
// address.
const SettingName = "cairn_setting"

// OwnSettings annotates a long-running command whose own flags are settings. For other commands
// only the shared flags (--addr, --token) and those with a SettingName are, so that a variable
// meant for a node cannot name a team or remove a node.
const OwnSettings = "cairn_own_settings"

// WholeItems annotates a list flag whose items may contain commas. An item of a list in the --config file is then not
// split.
const WholeItems = "cairn_whole_items"

// ApplySettings fills the settings that are not on the command line from the environment, or else
// from the --config file. A setting has its flag's name; its variable is CAIRN_ followed by that
// name in upper case, with "_" for "-". An empty variable counts as unset.
func ApplySettings(cmd *cobra.Command, getenv func(string) string) error {
	path := cmd.Flag("config")
	if v := getenv(EnvName("config")); v != "" && !path.Changed {
		if err := path.Value.Set(v); err != nil {
			return err
		}
	}
	var file map[string]setting
	if p := path.Value.String(); p != "" {
		var err error
		if file, err = readSettings(p, knownSettings(cmd.Root())); err != nil {
			return err
		}
	}

	var first error
	set := func(f *pflag.Flag, value, origin string) {
		if err := cmd.Flags().Set(f.Name, value); err != nil && first == nil {
			first = fmt.Errorf("%s: %w", origin, err)
		}
	}
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Changed || !IsSetting(cmd, f) {
			return
		}
		name := SettingOf(f)
		if v := getenv(EnvName(name)); v != "" {
			set(f, v, EnvName(name))
		} else if s, ok := file[name]; ok {
			set(f, s.flagValue(f), s.origin)
		}
	})
	return first
}

// IsSetting reports whether a flag of cmd can be set by the environment or the --config file.
func IsSetting(cmd *cobra.Command, f *pflag.Flag) bool {
	if f.Name == "help" || f.Name == "version" || f.Name == "config" {
		return false
	}
	_, all := cmd.Annotations[OwnSettings]
	return all || f.Annotations[SettingName] != nil || cmd.LocalNonPersistentFlags().Lookup(f.Name) == nil
}

// SettingOf returns the name of a flag's setting, which is the flag's own unless it has a SettingName.
func SettingOf(f *pflag.Flag) string {
	if names := f.Annotations[SettingName]; len(names) == 1 {
		return names[0]
	}
	return f.Name
}

// EnvName returns the environment variable of a setting.
func EnvName(setting string) string {
	return "CAIRN_" + strings.ToUpper(strings.ReplaceAll(setting, "-", "_"))
}

// describeFlags makes --help show the environment variable of each setting, and a switch without a value.
func describeFlags(root *cobra.Command) {
	help := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		cmd.InheritedFlags() // merges them into cmd.Flags
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if IsSetting(cmd, f) || f.Name == "config" {
				f.Usage += " [$" + EnvName(SettingOf(f)) + "]"
			}
			if f.Value.Type() == "bool" {
				f.Value = switchValue{f.Value}
			}
		})
		help(cmd, args)
	})
}

// switchValue hides the method IsBoolFlag, for which pflag would print "--yes[=true|false]".
type switchValue struct{ pflag.Value }

// knownSettings returns the settings of all commands, because they can share one file.
func knownSettings(root *cobra.Command) map[string]bool {
	known := map[string]bool{}
	var walk func(cmd *cobra.Command)
	walk = func(cmd *cobra.Command) {
		note := func(f *pflag.Flag) {
			if IsSetting(cmd, f) {
				known[SettingOf(f)] = true
			}
		}
		cmd.Flags().VisitAll(note)
		cmd.PersistentFlags().VisitAll(note)
		for _, sub := range cmd.Commands() {
			walk(sub)
		}
	}
	walk(root)
	return known
}

// setting is a value from the file.
type setting struct {
	items  []string // one for a scalar
	isList bool
	origin string // as "file:line"
}

// flagValue returns the setting as the command line would have it. A list flag reads a line of CSV.
func (s setting) flagValue(f *pflag.Flag) string {
	items := slices.Clone(s.items)
	if _, whole := f.Annotations[WholeItems]; whole && s.isList {
		for i, item := range items {
			if !strings.HasPrefix(item, `"`) { // otherwise it has the command line's quotes already
				items[i] = `"` + strings.ReplaceAll(item, `"`, `""`) + `"`
			}
		}
	}
	return strings.Join(items, ",")
}

// readSettings reads a --config file: a YAML mapping from setting names to scalars or lists of
// scalars. Errors include the line number.
func readSettings(path string, known map[string]bool) (map[string]setting, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, fmt.Errorf("config: %w", err)
	}
	if info.Size() > maxSettingsFile {
		return nil, fmt.Errorf("config %s is larger than %d bytes", path, maxSettingsFile)
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("config: %w", err)
	}
	return parseSettings(path, data, known)
}

// parseSettings parses the contents of a --config file. path is used in errors.
func parseSettings(path string, data []byte, known map[string]bool) (map[string]setting, error) {
	docs, bad := document.ParseYAMLNodes(data)
	if bad != nil {
		return nil, fmt.Errorf("%s:%d: %s", path, bad.Line, bad.WithAdvice(message.Plain(bad.Msg)))
	}

	out := map[string]setting{}
	for i, doc := range docs {
		if doc.Kind != yaml.MappingNode || i > 0 {
			return nil, fmt.Errorf("%s:%d: want one mapping of settings, like \"addr: http://127.0.0.1:8080\"",
				path, doc.Line)
		}

		// The content of a mapping alternates between names and values.
		for entry := range slices.Chunk(doc.Content, 2) {
			name := entry[0].Value
			origin := fmt.Sprintf("%s:%d", path, entry[0].Line)
			if !known[name] {
				return nil, fmt.Errorf("%s: unknown setting %q; settings have the names of the long flags",
					origin, name)
			}
			if earlier, ok := out[name]; ok {
				return nil, fmt.Errorf("%s: mapping key %q already defined at %s", origin, name, earlier.origin)
			}
			items, ok := plainItems(entry[1])
			if !ok {
				return nil, fmt.Errorf("%s: %q needs a plain value or a list of them", origin, name)
			}
			out[name] = setting{items: items, isList: entry[1].Kind == yaml.SequenceNode, origin: origin}
		}
	}
	return out, nil
}

// plainItems returns a scalar's text, or the texts of a sequence of scalars.
func plainItems(n *yaml.Node) ([]string, bool) {
	values := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode {
		values = n.Content
	}
	texts := make([]string, len(values))
	for i, v := range values {
		if v.Kind != yaml.ScalarNode || v.Tag == "!!null" || v.Style&yaml.TaggedStyle != 0 {
			return nil, false
		}
		texts[i] = v.Value
	}
	return texts, true
}
