//go:build full

package e2e

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"filippo.io/age"

	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/bench/crowd"
)

const (
	// insideVariable is set for the run of TestKubernetes that is inside the cluster's network.
	insideVariable = "TEST_IN_KUBERNETES"

	// podsWithin bounds each wait for Kubernetes. A rolling update of three pods takes over a minute.
	podsWithin = 8 * time.Minute

	// The Ingress controller of kubernetes.sh has this address. Like most, it sends requests straight to the pods.
	ingressURL = "http://10.0.0.1"
	// kubectl takes a document that begins with a brace for JSON.
	ingress = `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: cairn}
spec: {rules: [{http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: cairn, port: {name: http}}}}]}}]}`
)

// TestKubernetes runs kubernetes.yaml under real kubelets, and follows docs/deploy/README.md while phones play. It
// changes nothing in the manifest but the image, and what the guide says to change.
func TestKubernetes(t *testing.T) {
	if os.Getenv(insideVariable) == "" {
		runInKubernetes(t)
		return
	}

	k := installPods(t)
	k.startPhones()
	k.step("an upgrade from the baseline", k.upgrade)
	k.step("a deleted pod", func() { k.kubectl("delete", "pod/cairn-2") }) // it has had the most time to get sockets
	k.step("a lost volume", k.loseVolume)
	k.step("growth to five", k.grow)
	k.step("shrinking to three", k.shrink)
	k.phones.Close()
	k.restore()
}

// runInKubernetes has kubernetes.sh start a cluster and run this test again inside. The baseline is built first,
// because its build may need the network.
func runInKubernetes(t *testing.T) {
	onlyLongForm(t, "it starts five kubelets; TestDeployments runs the pods' commands")
	programs := buildUpgrade(t)
	here := noError(os.Getwd())(t)

	cmd := exec.CommandContext(t.Context(), filepath.Join(moduleRoot, ".ci/deploy/kubernetes.sh"),
		programs.old, programs.newer, "env", "-C", here, insideVariable+"=1",
		noError(os.Executable())(t), "-test.v", "-test.run=^TestKubernetes$", "-test.timeout=40m")
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	failOn(t, cmd.Run())
}

// pods is an installation of kubernetes.yaml.
type pods struct {
	t        *testing.T
	manifest string // the operator's copy
	replicas int

	publicURLs []string // of the service "cairn" and of the Ingress
	admin      *client.Client
	phones     *crowd.Crowd
	phase      *crowd.Phase // of the step that is running
}

var imageLine = regexp.MustCompile(`image: \S+`)

// withImage returns a manifest with one of the images of kubernetes.sh.
func withImage(manifest, tag string) string {
	return imageLine.ReplaceAllString(manifest, "image: localhost/cairn:"+tag)
}

// installPods starts three pods of the baseline.
func installPods(t *testing.T) *pods {
	k := &pods{t: t, manifest: withImage(deployFile(t, "kubernetes.yaml"), "old"), replicas: 3}

	// The namespace enforces the restricted Pod Security level, and the server rejects unknown fields.
	mistakes := map[string]string{"runAsNonRoot: true": "runAsNonRoot: false", "minReadySeconds": "minReadySecs"}
	for valid, invalid := range mistakes {
		manifest := strings.ReplaceAll(k.manifest, valid, invalid)
		if _, err := k.try(manifest, applyArgs("--dry-run=server")...); err == nil {
			t.Fatalf("the server accepts the manifest with %q", invalid)
		}
	}

	secrets := t.TempDir()
	for name, secret := range deploySecrets {
		writeTo(t, filepath.Join(secrets, name), []byte(secret))
	}
	k.kubectl("create", "secret", "generic", "cairn", "--from-file", secrets)
	k.apply(ingress)
	k.rollOut()

	k.publicURLs = []string{"http://" + k.field("service/cairn", ".spec.clusterIP") + ":8080", ingressURL}
	adminURL := "http://" + k.field("service/cairn-admin", ".spec.clusterIP") + ":8081"
	k.admin = noError(client.New([]string{adminURL}, deployToken))(t)
	t.Cleanup(k.admin.HTTP.CloseIdleConnections)
	k.settle()
	k.kubectl("wait", "--for=jsonpath={.status.disruptionsAllowed}=1", "poddisruptionbudget/cairn")
	return k
}

// startPhones has more teams play than one partition holds of a hunt. They play until the crowd is closed.
func (k *pods) startPhones() {
	const teams, watchers, interval = fsm.HomeTeams + 36, 10, 8 * time.Second
	hunt, registered, err := crowd.CreateSmallHunt(k.t.Context(), k.admin, "park", crowd.SmallClues, teams)
	failOn(k.t, err)

	k.phones = crowd.New(k.t.Context(), k.publicURLs)
	k.t.Cleanup(k.phones.Close)
	k.phones.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		return dialerAt(1+rand.N(100)).DialContext(ctx, network, address)
	}

	// With one phone in a team, no guess can be rejected because a teammate has solved its clue meanwhile.
	k.phones.TeamSize = 1
	failOn(k.t, k.phones.ArriveIn(map[fsm.HuntID][]rest.Team{hunt: registered}))
	k.phase = k.phones.Begin()
	k.phones.PlayEvenly(interval, watchers)
}

// dialerAt returns a dialer with one of the clients' addresses, from 1 to 254.
func dialerAt(host int) *net.Dialer {
	return &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(198, 51, 100, byte(host))}}
}

// step acts and waits for the cluster. Then every guess of that time must get its verdict, and be stored once.
func (k *pods) step(name string, act func()) {
	k.t.Log("Starting", name)
	began := time.Now()
	act()
	k.settle()

	phase := k.phase
	k.phase = k.phones.Begin()
	var verdicts crowd.Latencies
	eventually(k.t, settleWithin, "the guesses during "+name, func() error {
		verdicts, _ = phase.Guesses(k.t.Context())
		if judged := phase.Judged(); judged == 0 || judged < verdicts.Expected {
			return fmt.Errorf("%d of %d have a verdict; errors: %v", judged, verdicts.Expected, phase.Errors())
		}
		return nil
	})
	k.audit()
	k.t.Logf("%d guesses in %v, p99 %.0f ms, slowest %.0f ms; errors that phones retried: %v", verdicts.Expected,
		time.Since(began).Round(time.Second), verdicts.Percentile(99), verdicts.Percentile(100), phase.Errors())
}

func (k *pods) audit() {
	for _, finding := range noError(k.phones.Audit(k.t.Context(), k.admin))(k.t) {
		k.t.Error(finding)
	}
	k.cairn("operator", "check-consistency")
}

// upgrade holds the rolling update after its first pod, to visit the pages while both versions serve them.
func (k *pods) upgrade() {
	updateFrom := func(pod int) {
		patch := fmt.Sprintf(`{"spec": {"updateStrategy": {"rollingUpdate": {"partition": %d}}}}`, pod)
		k.kubectl("patch", "statefulset/cairn", "--patch", patch)
	}
	updateFrom(2)
	k.manifest = withImage(k.manifest, "new")
	k.rollOut()
	k.settle()
	k.visitPages()

	updateFrom(0)
	k.rollOut()
	k.cairn("operator", "finalize")
	if level := k.status().FeatureLevel; level != uint32(feature.Latest) {
		k.t.Errorf("the feature level is %d after finalizing", level)
	}
}

// visitPages requires that new browsers get the scripts of their page, whichever version has served that page.
func (k *pods) visitPages() {
	const browsers = 40 // the chance that none of them gets the one new pod is 1 in 10 million
	builds := map[string]bool{}
	for _, pod := range []string{"pod/cairn-0", "pod/cairn-2"} {
		builds[noError(visit("http://"+k.field(pod, ".status.podIP")+":8080", 1))(k.t)] = true
	}

	for _, url := range k.publicURLs {
		seen := map[string]bool{}
		var failures []error
		for browser := range browsers {
			assets, err := visit(url, 101+browser)
			seen[assets] = true
			if err != nil {
				failures = append(failures, err)
			}
		}

		if len(failures) > 0 {
			k.t.Errorf("%d of %d visits have failed, the first: %v", len(failures), browsers, failures[0])
		} else if len(seen) != len(builds) {
			k.t.Errorf("%s has served %d of %d builds", url, len(seen), len(builds))
		}
	}
}

var assetPath = regexp.MustCompile(`/assets/[\w.-]+`)

// visit loads the console and its assets like a new browser with the given address, and returns the assets' paths.
// Each request has its own connection, because a browser opens several.
func visit(url string, host int) (assets string, _ error) {
	jar, _ := cookiejar.New(nil) // it never fails
	transport := &http.Transport{DialContext: dialerAt(host).DialContext, DisableKeepAlives: true}
	browser := &http.Client{Jar: jar, Transport: transport, Timeout: settleWithin}

	resp, err := browser.Get(url + "/admin")
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	page, err := io.ReadAll(resp.Body)
	paths := assetPath.FindAllString(string(page), -1)
	if len(paths) == 0 {
		return "", errors.Join(err, fmt.Errorf("%s/admin has no assets: %s", url, resp.Status))
	}

	for _, path := range paths {
		err = cmp.Or(err, getOK(browser, url+path))
	}
	return strings.Join(paths, " "), err
}

// loseVolume kills a node without warning, and leaves it a volume that cannot be mounted.
func (k *pods) loseVolume() {
	volume := k.field("pv/"+k.field("pvc/data-cairn-1", ".spec.volumeName"), ".spec.local.path")

	// The test is in a namespace that has only the cluster's processes.
	pid := noError(exec.Command("pgrep", "-f", "^cairn serve .*--name=cairn-1 ").Output())(k.t)
	process := noError(strconv.Atoi(strings.TrimSpace(string(pid))))(k.t)
	failOn(k.t, syscall.Kill(process, syscall.SIGSTOP))
	failOn(k.t, os.RemoveAll(volume))
	failOn(k.t, syscall.Kill(process, syscall.SIGKILL))

	k.kubectl("delete", "pvc/data-cairn-1", "pod/cairn-1")
}

func (k *pods) grow() {
	k.edit("- --bootstrap-expect=3", "")
	k.rollOut()
	k.scale(5)

	eventually(k.t, podsWithin, "every node stores partitions", func() error {
		for _, node := range k.members() {
			if node.Load == nil || node.Load.Replicas == 0 {
				return fmt.Errorf("%s has none", node.Name)
			}
		}
		return nil
	})
}

func (k *pods) shrink() {
	for k.replicas > 3 {
		last := fmt.Sprint("cairn-", k.replicas-1)
		k.cairn("leave", "--node", last)
		k.cairn("ready", "--all", "--wait", podsWithin.String())
		k.scale(k.replicas - 1)
		k.kubectl("delete", "pvc/data-"+last)
		k.settle()
	}
}

// restore replaces the cluster by an encrypted backup, which must have every guess.
func (k *pods) restore() {
	k.t.Log("Starting a restore")
	dir, identity := k.t.TempDir(), noError(age.GenerateHybridIdentity())(k.t)
	key := writeTo(k.t, filepath.Join(dir, "backup.key"), []byte(identity.String()))
	backup := filepath.Join(dir, "backup")
	k.cairn("backup", "create", backup, "--recipient", identity.Recipient().String())
	before := k.status().ID

	k.kubectl("scale", "statefulset/cairn", "--replicas=0")
	k.kubectl("delete", "pvc", "--selector=app.kubernetes.io/name=cairn")
	k.kubectl("create", "secret", "generic", "cairn-restore", "--from-file", key)
	restoring := withImage(deployFile(k.t, "kubernetes-restore.yaml"), "new")
	k.apply(strings.Replace(restoring, "# - --identity", "- --identity", 1))
	k.kubectl("wait", "--for=condition=Ready", "pod/cairn-restore", "--timeout="+podsWithin.String())
	noError(k.try(string(noError(os.ReadFile(backup))(k.t)), "attach", "--stdin", "cairn-restore"))(k.t)
	k.kubectl("wait", "--for=jsonpath={.status.phase}=Succeeded", "pod/cairn-restore", "--timeout="+podsWithin.String())
	k.t.Log(k.kubectl("logs", "cairn-restore"))
	k.kubectl("delete", "pod/cairn-restore")

	k.kubectl("scale", "statefulset/cairn", "--replicas=1")
	k.kubectl("rollout", "status", "statefulset/cairn")
	k.rollOut()
	k.settle()
	if k.status().ID == before {
		k.t.Error("the former cluster is still running")
	}
	k.audit()
	k.cairn("team", "add", "park", "late")
}

// settle waits until the pods are the cluster's only members, and any of them may stop. No container may have been
// restarted, which would hide a crash or a failed probe.
func (k *pods) settle() {
	k.t.Helper()
	k.kubectl("wait", fmt.Sprint("--for=jsonpath={.status.availableReplicas}=", k.replicas), "statefulset/cairn",
		"--timeout="+podsWithin.String())
	k.cairn("ready", "--all", "--wait", podsWithin.String())

	if nodes := k.members(); len(nodes) != k.replicas {
		k.t.Fatalf("%d pods, but the members are %+v", k.replicas, nodes)
	}
	for i := range k.replicas {
		pod := fmt.Sprint("pod/cairn-", i)
		if n := k.field(pod, ".status.containerStatuses[0].restartCount"); n != "0" {
			k.t.Errorf("%s was restarted %s times:\n%s", pod, n, k.kubectl("logs", "--previous", "--tail=20", pod))
		}
	}
}

func (k *pods) status() *rest.Cluster {
	k.t.Helper()
	return noError(client.Call(k.t.Context(), k.admin, rest.GetCluster, rest.Read{}, nil))(k.t)
}

func (k *pods) members() []rest.Node {
	return slices.DeleteFunc(k.status().Nodes, func(n rest.Node) bool { return n.State == "left" })
}

// edit changes a text that the manifest must have.
func (k *pods) edit(old, replacement string) {
	if !strings.Contains(k.manifest, old) {
		k.t.Fatalf("the manifest lacks %q", old)
	}
	k.manifest = strings.Replace(k.manifest, old, replacement, 1)
}

func (k *pods) scale(replicas int) {
	k.edit(fmt.Sprint("replicas: ", k.replicas), fmt.Sprint("replicas: ", replicas))
	k.replicas = replicas
	k.rollOut()
}

// rollOut applies the manifest, and waits for its pods.
func (k *pods) rollOut() {
	k.t.Helper()
	k.apply(k.manifest)
	k.kubectl("rollout", "status", "statefulset/cairn")
}

func applyArgs(more ...string) []string {
	return append([]string{"apply", "--validate=strict", "--warnings-as-errors", "--filename=-"}, more...)
}

func (k *pods) apply(manifest string) {
	k.t.Helper()
	noError(k.try(manifest, applyArgs()...))(k.t)
}

// field returns the value at a JSONPath of an object.
func (k *pods) field(object, path string) string {
	k.t.Helper()
	return k.kubectl("get", object, "--output=jsonpath={"+path+"}")
}

func (k *pods) kubectl(args ...string) string {
	k.t.Helper()
	return noError(k.try("", args...))(k.t)
}

// try runs kubectl with the given standard input.
func (k *pods) try(input string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(k.t.Context(), podsWithin)
	defer cancel()
	cmd := exec.CommandContext(ctx, "kubectl", args...)
	var stderr strings.Builder
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &stderr

	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("kubectl %s: %w\n%s%s", strings.Join(args, " "), err, out, &stderr)
	}
	return string(out), nil
}

// cairn runs a command against the service "cairn-admin".
func (k *pods) cairn(args ...string) string {
	k.t.Helper()
	return mustRun(k.t, []string{"CAIRN_ADDR=" + k.admin.Addrs[0]}, args...)
}
