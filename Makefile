# Developer tasks. Run "make" to list them.

GO   ?= go
ARGS ?=

override VERSION = $(shell sed -n 's/^var release = "\(.*\)"/\1/p' httpapi/cli/version.go)

# Tools are pinned in a separate module, so that they are not dependencies of Cairn.
TOOL = $(GO) tool -modfile=.ci/tools/go.mod

.DEFAULT_GOAL := help
.PHONY: fixtures docs screenshots wasm FORCE
.PHONY: help web node build run demo test test-full security race lint deps bench sim seeds jepsen jepsen-short fuzz clean
.PHONY: release test-upgrade test-deploy toolchain vulncheck

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-13s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

# The pages are built when their sources change, and embedded by "go build". Their API types are
# generated from the OpenAPI document.
WEB = httpapi/web
NPM = npm --prefix $(WEB) --loglevel error
WEB_SOURCES = $(filter-out %.d.ts,$(wildcard $(WEB)/*.html $(WEB)/*.ts) $(shell find $(WEB)/build $(WEB)/src/*))

web: $(WEB)/dist/site/manifest.json ## build the web pages

node:
	@command -v node >/dev/null && command -v npm >/dev/null || { \
	  echo 'The web pages need Node.js with npm: install it from https://nodejs.org, or run "go build" for a server without pages.' >&2; exit 1; }
	@node $(WEB)/build/check-node.cjs

$(WEB)/node_modules/.package-lock.json: $(WEB)/package-lock.json | node
	$(NPM) ci

$(WEB)/src/data/schema.d.ts: httpapi/internal/openapi/openapi.json $(WEB)/node_modules/.package-lock.json \
  $(wildcard $(WEB)/src/i18n/*/en.json)
	$(NPM) run types

# The rules for offline play, and the script that runs them, must come from one toolchain. The go command
# decides whether they are up to date; they are copied only if they differ, so that the pages are not rebuilt.
WASM = $(WEB)/src/offline/generated
# Without inlining the download is a tenth smaller. Package rest needs it to drop its endpoints.
WASM_FLAGS = -buildvcs=false -ldflags '-s -w' -gcflags=all=-l -gcflags=cairn/httpapi/rest=

wasm: $(WASM)/engine.wasm

$(WASM)/engine.wasm: FORCE
	@GOOS=js GOARCH=wasm $(GO) build -trimpath $(WASM_FLAGS) -o bin/engine.wasm ./$(WEB)/engine
	@mkdir -p $(WASM)
	@cmp -s bin/engine.wasm $@ || install -m 644 "$$($(GO) env GOROOT)/lib/wasm/wasm_exec.js" bin/engine.wasm $(WASM)

$(WEB)/dist/site/manifest.json: $(WEB)/src/data/schema.d.ts $(WEB_SOURCES) $(WASM)/engine.wasm
	$(NPM) run build

# The go command downloads the toolchain that go.mod names, unless GOTOOLCHAIN=local forbids it.
toolchain:
	@want=$$(sed -n 's/^toolchain //p' go.mod); have=$$($(GO) env GOVERSION); \
	  printf '%s\n' "$$want" "$$have" | sort -CV || \
	  echo "WARNING: $$have has known vulnerabilities. For a real event, build with $$want or later: GOTOOLCHAIN=auto make build" >&2

build: web toolchain ## build ./cairn
	$(GO) build -trimpath -o cairn .

run: build ## run a node on ./data (ARGS="--http :8081")
	./cairn serve --data ./data $(ARGS)

demo: build ## play a sample hunt in the browser against forty simulated teams (ARGS="--for 1m --kill")
	./cairn demo $(ARGS)

test: web ## fast tier: vet, type check, unit tests, a few simulations, and smoke tests on one real cluster
	@GO=$(GO) .ci/test.sh fast

test-full: web ## the tests that "make test" omits: most simulations, mutants, process, fault and browser tests
	@GO=$(GO) .ci/test.sh full

test-upgrade: ## upgrade from the first release's program, roll back and finalize, also under faults (needs a full clone)
	CAIRN_LONG=1 $(GO) test -count 1 -v -timeout 30m -run 'TestBaseline$$' ./httpapi/systemtest/e2e
	$(MAKE) jepsen NEMESIS=upgrade

test-deploy: ## run docs/deploy under real systemd, Podman and a Kubernetes API server, and the Windows binary under Wine
	CAIRN_LONG=1 $(GO) test -count 1 -v -run 'TestProxies' ./httpapi/systemtest/e2e
	for check in systemd compose kubernetes windows; do .ci/deploy/$$check.sh || exit; done

vulncheck: toolchain ## check the release toolchain and the dependencies with govulncheck
	@GO=$(GO) .ci/vulncheck.sh

security: web vulncheck ## run govulncheck and the attacks of docs/operate/security.md, and print the matrix of routes and roles
	@GO=$(GO) .ci/security.sh

# Process tests use the whole machine, so they run one package at a time. They are never
# cached, because go test does not track the binary that they build.
PROCESSES = ./httpapi/systemtest/e2e ./httpapi/systemtest/faulttest
OTHERS = $(filter-out $(PROCESSES),$(patsubst cairn%,.%,$(shell $(GO) list ./...)))

race: ## run both tiers with the race detector
	$(GO) test -race -timeout 2h $(OTHERS)
	$(GO) test -race -count 1 -timeout 2h -p 1 $(PROCESSES)

lint: web ## check formatting, vet, staticcheck, the Windows and macOS builds and the repository layout
	@out="$$($(TOOL) gofumpt -l -extra $$(git ls-files -- '*.go'))"; \
	  if [ -n "$$out" ]; then echo "gofumpt would change:"; echo "$$out"; exit 1; fi
	$(NPM) run check
	$(GO) vet ./...
	for os in windows/amd64 darwin/arm64; do CGO_ENABLED=0 GOOS=$${os%/*} GOARCH=$${os#*/} $(GO) build -trimpath -o /dev/null . || exit; done
	$(TOOL) staticcheck ./...
	$(GO) test -count 1 ./httpapi/systemtest/conventions

release: vulncheck ## build archives for six platforms in bin/release (needs goreleaser, syft)
	GOTOOLCHAIN=auto VERSION=$(VERSION) goreleaser release --clean --snapshot $(ARGS)

deps: ## install the system packages that some tests need (as root)
	.ci/deps.sh

bench: build ## run a benchmark (ARGS=crowd, the default; throughput, overload, fairness, events, scale, fanout, split, failure, prizes, soak, load or help)
	$(GO) build -trimpath -o bin/bench ./httpapi/systemtest/bench
	bin/bench $(or $(ARGS),crowd)

sim: build ## run the long form of every test, verbosely
	CAIRN_LONG=1 $(GO) test -v -count 1 -timeout 60m $(OTHERS)
	CAIRN_LONG=1 $(GO) test -v -count 1 -timeout 90m -p 1 $(PROCESSES)
	CAIRN_LONG=1 $(NPM) run e2e -- pack.spec.ts

seeds: ## simulate random faults in virtual time (TIME=10m NEMESIS=power,clock QUIET=1 REPLICAS=5)
	TIME=$(or $(TIME),10m) $(GO) test ./cluster/clustertest/simulation -count 1 -run TestFaultSeeds -v -timeout 0

jepsen: ## inject each fault into real processes and check the histories (TIME=5m NEMESIS=halves SEED=7 REPLICAS=5 RACE=1 MUTANT=every)
	NEMESIS="$(or $(NEMESIS),every)" SEED="$(SEED)" TIME="$(or $(TIME),5m)" \
	  $(GO) test -count 1 -v -timeout 0 -run 'TestFaults$$' ./httpapi/systemtest/faulttest

jepsen-short: ## one short run with mixed faults, as in "make test-full"
	NEMESIS= SEED="$(SEED)" TIME= $(GO) test -count 1 -v -run 'TestFaults$$' ./httpapi/systemtest/faulttest

fixtures: ## write this version's directory in testdata/compat, once for each release
	$(GO) test -count 1 -run 'TestFormats$$' ./httpapi/systemtest/conventions
	$(GO) test -count 1 -timeout 30m -run 'TestMakeFixtures$$' ./httpapi/systemtest/e2e -fixtures "$(VERSION)"

docs: ## regenerate the schema, OpenAPI and docs/reference, and check the links and commands of all documents
	$(GO) generate ./cluster/hunt/document
	$(GO) test ./httpapi -run '^TestExamples$$' -update
	$(GO) generate ./httpapi/internal/openapi
	$(GO) test -p 1 ./httpapi/internal/dashboards ./httpapi/cli -run 'Reference$$|Documented' -update
	$(GO) test ./httpapi/systemtest/doctest -update

screenshots: build ## retake the pictures in docs/images (needs Chromium, openssl, zip and unzip)
	$(NPM) run screenshots

fuzz: ## fuzz every decoder (FUZZTIME=10s each)
	.ci/fuzz.sh $(FUZZTIME)

clean: ## remove build outputs
	rm -rf cairn bin data $(WASM) *.svg $(addprefix $(WEB)/,node_modules dist/site src/data/schema.d.ts test-results)
	$(GO) clean -testcache
