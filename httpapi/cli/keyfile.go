package cli

import "github.com/spf13/pflag"

// keyFileFlag declares --key-file, for a command that reads or writes a data directory. It is a
// setting of every such command, so that they can share the node's environment and --config file.
func keyFileFlag(f *pflag.FlagSet, path *string) {
	f.StringVar(path, "key-file", "",
		"`FILE` with the key that encrypts the data directory's secrets; keep it outside that directory")
	f.SetAnnotation("key-file", settingName, []string{"key-file"})
}
