package httpapi

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"cairn/cluster/hunt/document"
	"cairn/httpapi/rest"
)

// loadTemplates reads each directory of dir, which may be nil, as a template.
func loadTemplates(dir fs.FS) (rest.Templates, error) {
	out := rest.Templates{Templates: []rest.Template{}}
	if dir == nil {
		return out, nil
	}
	names, err := fs.Glob(dir, "*/hunt.yaml")
	if err != nil {
		return out, err
	}
	for _, name := range names {
		t, err := loadTemplate(dir, name)
		if err != nil { // not %w: an invalid template is not the client's fault
			return out, fmt.Errorf("read template %s: %v", name, err)
		}
		out.Templates = append(out.Templates, t)
	}
	return out, nil
}

func loadTemplate(dir fs.FS, huntFile string) (rest.Template, error) {
	t := rest.Template{Name: path.Dir(huntFile), Files: []rest.ImportFile{}}
	source, err := fs.ReadFile(dir, huntFile)
	if err != nil {
		return t, err
	}
	doc, err := document.ParseYAML(source)
	if err != nil {
		return t, err
	}
	err = doc.ResolveMedia(func(name string, _ document.Use) (string, error) {
		data, err := fs.ReadFile(dir, path.Join(t.Name, name))
		id := fmt.Sprintf("%x", sha256.Sum256(data))
		if !slices.ContainsFunc(t.Files, func(f rest.ImportFile) bool { return f.ID == id }) {
			t.Files = append(t.Files, rest.ImportFile{Path: name, ID: id, Data: data})
		}
		return id, err
	})
	t.Document = doc.JSON()
	return t, err
}
