//go:build full

package e2e

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// This file reads the commands out of the files in docs/deploy, as systemd, Compose and the
// kubelet would.

// nodeSpec is how a deployment runs one node.
type nodeSpec struct {
	hosts     []string          // the names that resolve to the node
	args, env []string          // of the program
	writable  []string          // directories
	files     map[string]string // by path
	probes    []string          // URLs that must respond with 200
	check     []string          // arguments of a health check that must exit with 0
}

// deploySecrets are the secrets that docs/deploy/README.md creates.
var deploySecrets = map[string]string{
	"secret":      "8mDtmS0cWq1X3dC0uGXnSxM9bq3uXk0O4mF1n7QeB2Y=\n",
	"key":         "Vq0c1m5QeX9nB7kT2sLw4yHd8uZr6pJf3aGi0oNvC1E=\n",
	"admin-token": deployToken + "\n",
}

const deployToken = "cairn_a_0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

func deployFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", "deploy", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// directives returns the rest of each line that begins with prefix.
func directives(text, prefix string) (values []string) {
	for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", " ")) {
		if value, ok := strings.CutPrefix(line, prefix); ok {
			values = append(values, strings.TrimSpace(value))
		}
	}
	return values
}

func decodeYAML(t *testing.T, text string, into any) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(text), into); err != nil {
		t.Fatal(err)
	}
}

func systemdNodes(t *testing.T) (nodes []nodeSpec) {
	const credentials = "/run/credentials/cairn.service"
	unit := deployFile(t, "cairn.service")
	command := strings.ReplaceAll(directives(unit, "ExecStart=")[0], "${CREDENTIALS_DIRECTORY}", credentials)
	files := map[string]string{"/etc/cairn/cairn.yaml": deployFile(t, "cairn.yaml")}
	for _, credential := range directives(unit, "LoadCredential=") {
		name, source, _ := strings.Cut(credential, ":")
		files[credentials+"/"+name] = deploySecrets[filepath.Base(source)]
	}
	for i := range 3 {
		host := fmt.Sprintf("cairn-%d.internal", i+1)
		nodes = append(nodes, nodeSpec{
			hosts: []string{host}, args: strings.Fields(command)[1:], files: files,
			// The defaults of these two come from the machine.
			env:      append(directives(unit, "Environment="), "CAIRN_NAME="+host, "CAIRN_ADVERTISE="+host+":7400"),
			writable: []string{"/var/lib/" + directives(unit, "StateDirectory=")[0], "/var/tmp"},
		})
	}
	return nodes
}

// imageSpec returns what the Dockerfile's last stage defines.
func imageSpec(t *testing.T) (image nodeSpec) {
	text := deployFile(t, "Dockerfile")
	text = text[strings.LastIndex(text, "\nFROM "):]
	image.env = append(strings.Fields(strings.Join(directives(text, "ENV "), " ")), "TMPDIR=/tmp")
	decodeYAML(t, directives(text, "VOLUME ")[0], &image.writable)
	_, check, _ := strings.Cut(directives(text, "HEALTHCHECK ")[0], "CMD ")
	decodeYAML(t, check, &image.check)
	image.check = image.check[1:]
	return image
}

func composeNodes(t *testing.T) (nodes []nodeSpec) {
	var file struct {
		Services map[string]struct {
			Image            string
			Command, Secrets []string
			Environment      map[string]string
			Networks         map[string]struct{ Aliases []string }
		}
		Secrets map[string]struct{ File string }
	}
	defaults := regexp.MustCompile(`\$\{\w+:-([^}]*)\}`)
	decodeYAML(t, defaults.ReplaceAllString(deployFile(t, "compose.yaml"), "$1"), &file)
	for name, service := range file.Services {
		if service.Image != "cairn" {
			continue
		}
		node := imageSpec(t)
		node.hosts = append(service.Networks["default"].Aliases, name)
		node.args = service.Command
		node.files = map[string]string{}
		for key, value := range service.Environment {
			node.env = append(node.env, key+"="+value)
		}
		for _, secret := range service.Secrets {
			node.files["/run/secrets/"+secret] = deploySecrets[filepath.Base(file.Secrets[secret].File)]
		}
		nodes = append(nodes, node)
	}
	slices.SortFunc(nodes, func(a, b nodeSpec) int { return slices.Compare(a.hosts, b.hosts) })
	return nodes
}

// manifest has the fields of a StatefulSet and of a Service that affect a node.
type manifest struct {
	Kind     string
	Metadata struct{ Name string }
	Spec     struct {
		ClusterIP       string `yaml:"clusterIP"`
		PublishNotReady bool   `yaml:"publishNotReadyAddresses"`

		Replicas    int
		ServiceName string `yaml:"serviceName"`
		Policy      string `yaml:"podManagementPolicy"`
		Template    struct {
			Spec struct{ Containers []container }
		}
	}
}

type container struct {
	Args []string
	Env  []struct {
		Name, Value string
		From        struct {
			Field map[string]string `yaml:"fieldRef"`
		} `yaml:"valueFrom"`
	}
	Ports []struct {
		Name string
		Port int `yaml:"containerPort"`
	}
	Mounts []struct {
		Path     string `yaml:"mountPath"`
		ReadOnly bool   `yaml:"readOnly"`
	} `yaml:"volumeMounts"`
	Liveness  probe `yaml:"livenessProbe"`
	Readiness probe `yaml:"readinessProbe"`
}

type probe struct {
	Get struct{ Path, Port string } `yaml:"httpGet"`
}

func kubernetesNodes(t *testing.T) (nodes []nodeSpec) {
	var set manifest
	headless := map[string]bool{}
	for documents := yaml.NewDecoder(bytes.NewBufferString(deployFile(t, "kubernetes.yaml"))); ; {
		var m manifest
		if err := documents.Decode(&m); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		if m.Kind == "StatefulSet" {
			set = m
		} else if m.Spec.ClusterIP == "None" && m.Spec.PublishNotReady {
			headless[m.Metadata.Name] = true
		}
	}
	if !headless[set.Spec.ServiceName] || set.Spec.Policy != "Parallel" {
		t.Fatal("pods must start in parallel, and resolve through a headless service before they are ready")
	}
	for i := range set.Spec.Replicas {
		pod, service := fmt.Sprint(set.Metadata.Name, "-", i), set.Spec.ServiceName+".hunts.svc"
		node := set.Spec.Template.Spec.Containers[0].spec(imageSpec(t).env, map[string]string{
			"metadata.name": pod, "metadata.namespace": "hunts",
		})
		node.hosts = []string{pod + "." + service, service}
		nodes = append(nodes, node)
	}
	return nodes
}

// spec returns the node of a pod with the given fields.
func (c container) spec(env []string, fields map[string]string) nodeSpec {
	node := nodeSpec{args: slices.Clone(c.Args), env: env, files: map[string]string{}}
	for _, v := range c.Env {
		value := v.Value + fields[v.From.Field["fieldPath"]]
		node.env = append(node.env, v.Name+"="+value)
		for i, arg := range node.args {
			node.args[i] = strings.ReplaceAll(arg, "$("+v.Name+")", value)
		}
	}
	for _, mount := range c.Mounts {
		if !mount.ReadOnly {
			node.writable = append(node.writable, mount.Path)
			continue
		}
		for name, secret := range deploySecrets {
			node.files[mount.Path+"/"+name] = secret
		}
	}
	ports := map[string]int{}
	for _, p := range c.Ports {
		ports[p.Name] = p.Port
	}
	for _, p := range []probe{c.Liveness, c.Readiness} {
		node.probes = append(node.probes, fmt.Sprintf("http://127.0.0.1:%d%s", ports[p.Get.Port], p.Get.Path))
	}
	return node
}
