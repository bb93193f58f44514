# Developer tasks. Run "make" to list them.

GO   ?= go
ARGS ?=

override VERSION = $(shell sed -n 's/^var release = "\(.*\)"/\1/p' httpapi/cli/version.go)

# No target passes flags to the compiler, except for the WebAssembly, the race detector and a release. So all of
# them, the builds that tests start, and a plain "go build" or "go test" share one build cache.
#
# The compiler needs a quarter less CPU time with a larger heap. Unlike an exported GOGC, this setting does not reach
# the programs under test. It does not change the keys of the cache.
export GOFLAGS := $(shell $(GO) env GOFLAGS) '-toolexec=env GOGC=400 GOMEMLIMIT=2GiB'
export GO

# Runs tests of both tiers. Those of the full tier are in files with this build tag.
TEST = $(GO) test -tags full

.DEFAULT_GOAL := help
.PHONY: test-engines test-long test-long-processes fixtures docs screenshots wasm FORCE
.PHONY: help web node build run demo test test-full security race lint deps bench mutants seeds jepsen jepsen-short fuzz clean
.PHONY: dependencies lower-layers test-inputs lint-go lint-api release test-release test-upgrade test-interop test-deploy toolchain vulncheck

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-19s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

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
	@echo "==> Installing the npm packages of the pages"
	@$(NPM) ci

$(WEB)/src/data/schema.d.ts: httpapi/internal/openapi/openapi.json $(WEB)/node_modules/.package-lock.json \
  $(wildcard $(WEB)/src/i18n/*/en.json)
	@echo "==> Generating the types of the pages"
	@$(NPM) --silent run types

# The rules for offline play, and the script that runs them, must come from one toolchain. The go command
# decides whether they are up to date; they are copied only if they differ, so that the pages are not rebuilt.
WASM = $(WEB)/src/offline/generated
# Without inlining the download is a tenth smaller.
WASM_FLAGS = -buildvcs=false -ldflags '-s -w' -gcflags=all=-l

wasm: $(WASM)/engine.wasm

$(WASM)/engine.wasm: FORCE
	@[ -e bin/engine.wasm ] || echo "==> Compiling the rules for offline play to WebAssembly"
	@GOOS=js GOARCH=wasm .ci/build.sh -trimpath $(WASM_FLAGS) -o bin/engine.wasm ./$(WEB)/engine
	@mkdir -p $(WASM)
	@cmp -s bin/engine.wasm $@ || install -m 644 "$$($(GO) env GOROOT)/lib/wasm/wasm_exec.js" bin/engine.wasm $(WASM)

$(WEB)/dist/site/manifest.json: $(WEB)/src/data/schema.d.ts $(WEB_SOURCES) $(WASM)/engine.wasm
	@echo "==> Building the pages"
	@$(NPM) --silent run build -- --logLevel error

# The go command downloads the toolchain that go.mod names, unless GOTOOLCHAIN=local forbids it.
toolchain:
	@want=$$(sed -n 's/^toolchain //p' go.mod); have=$$($(GO) env GOVERSION); \
	  printf '%s\n' "$$want" "$$have" | sort -CV || \
	  echo "WARNING: $$have has known vulnerabilities. For a real event, build with $$want or later: GOTOOLCHAIN=auto make build" >&2

# Only Cairn's own packages embed the pages, so the others can be compiled while the pages are built.
dependencies:
	@echo "==> Compiling the Go dependencies; the first run compiles about 500 packages, which takes minutes"
	@.ci/build.sh $$($(GO) list -e -deps -f '{{with .Module}}{{if not .Main}}{{$$.ImportPath}}{{end}}{{end}}' .)

build: toolchain node ## build ./cairn
	@$(MAKE) --no-print-directory -j 3 web dependencies
	@echo "==> Compiling Cairn"
	@.ci/build.sh -ldflags=-w -o cairn .

run: build ## run a node on ./data (ARGS="--http :8081")
	./cairn serve --data ./data $(ARGS)

demo: build ## watch five nodes survive a surge, a slow node and a crash, and play a sample hunt on them (ARGS=--calm)
	./cairn demo $(ARGS)

# Building the pages leaves a CPU idle, in which the layers that do not embed them are compiled.
lower-layers:
	@.ci/build.sh ./fsm/... ./store/... ./cluster/...

test-inputs: node
	@$(MAKE) --no-print-directory -j 3 web lower-layers

test: test-inputs ## the fast tier: "go test ./..." and the checks and unit tests of the pages
	@.ci/test.sh fast

test-full: web ## the full tier: simulations, long histories, and process, fault and browser tests
	@.ci/test.sh full

test-release: ## run every check for a release, resume where it stopped, and print a table (ARGS="seeds soak", or table)
	@.ci/release-checks.sh $(ARGS)

test-engines: build ## run the main browser tests in Firefox and WebKit (make deps ARGS=engines)
	CAIRN_BINARY="$(CURDIR)/cairn" $(NPM) run e2e:engines

mutants: ## check that the tests in virtual time find every deliberate bug (MUTANT=early-ack)
	MUTANT=$(or $(MUTANT),every) CAIRN_LONG=1 $(TEST) -count 1 -v -timeout 0 -run '^TestMutants$$' ./cluster/clustertest/simulation

test-upgrade: web ## upgrade a cluster, roll back and finalize, with open pages and under faults (needs a full clone)
	CAIRN_LONG=1 $(TEST) -count 1 -v -timeout 60m -run '^Test(Baseline|Upgrade|Fixtures)' ./httpapi/systemtest/e2e
	$(MAKE) jepsen NEMESIS=upgrade

test-interop: web ## test with other S3 stores, identity providers, proxies and client generators (make deps ARGS=interop)
	CAIRN_LONG=1 $(TEST) -count 1 -v -timeout 60m -run '^TestInterop' $(ARGS) ./httpapi/systemtest/e2e

test-deploy: ## run docs/deploy under real systemd, Podman and a Kubernetes API server, and the Windows binary under Wine
	CAIRN_LONG=1 $(TEST) -count 1 -v -run 'TestProxies' ./httpapi/systemtest/e2e
	for check in systemd user-data compose kubernetes windows; do .ci/deploy/$$check.sh || exit; done

vulncheck: toolchain ## check the release toolchain and the dependencies with govulncheck
	@.ci/vulncheck.sh

security: web vulncheck ## run govulncheck and the attacks of docs/operate/security.md, and print the matrix of routes and roles
	@.ci/security.sh

# Process tests use the whole machine, so they run one package at a time.
PROCESSES = ./httpapi/systemtest/e2e ./httpapi/systemtest/jepsen/process
OTHERS = $(filter-out $(PROCESSES),$(patsubst cairn%,.%,$(shell $(GO) list -tags full ./...)))

race: ## run both tiers with the race detector
	$(TEST) -race -timeout 2h $(OTHERS)
	$(TEST) -race -count 1 -timeout 2h -p 1 $(PROCESSES)

lint: lint-go lint-api web ## run golangci-lint, oasdiff and the pages' checks, and build for Windows and macOS
	$(NPM) run check
	for os in windows/amd64 darwin/arm64; do CGO_ENABLED=0 GOOS=$${os%/*} GOARCH=$${os#*/} .ci/build.sh -o /dev/null . || exit; done

lint-go: ## run only golangci-lint (ARGS=./fsm/... or ARGS=--fix)
	@echo "==> Running golangci-lint"
	@.ci/lint.sh run $(ARGS)

lint-api: ## check with oasdiff that the API is compatible with that of each release
	@GO=$(GO) .ci/api-compat.sh

release: vulncheck ## build archives for six platforms in bin/release (needs goreleaser, syft)
	GOTOOLCHAIN=auto VERSION=$(VERSION) goreleaser release --clean --snapshot $(ARGS)

deps: ## install the system packages that some tests need (as root; ARGS=engines or interop adds those of make test-engines or test-interop)
	.ci/deps.sh $(ARGS)

bench: build ## run a benchmark (ARGS=crowd, the default; compare, service, backup, scale, throughput, overload, failure or help)
	@.ci/build.sh -o bin/bench ./httpapi/systemtest/bench
	bin/bench $(or $(ARGS),crowd)

# Go's cache keeps the packages that have passed, so a second run repeats only the others.
test-long: web ## run the long form of every test that needs no processes
	CAIRN_LONG=1 $(TEST) -vet=off -timeout 3h $(OTHERS)

# The skipped tests are those of test-upgrade and test-interop.
test-long-processes: build ## run the long form of the process and browser tests
	CAIRN_LONG=1 $(TEST) -v -count 1 -timeout 3h -p 1 -skip '^Test(Baseline|Upgrade|Fixtures|Interop)' $(PROCESSES)
	CAIRN_LONG=1 $(NPM) run e2e -- pack.spec.ts

seeds: ## run the Jepsen-style tests in virtual time, on random schedules of faults (TIME=10m or SEEDS=200, NEMESIS=power,clock QUIET=1 REPLICAS=5)
	TIME=$(or $(TIME),10m) $(TEST) ./httpapi/systemtest/jepsen/simulated -count 1 -run TestFaultSeeds -v -timeout 0

jepsen: ## run the Jepsen-style tests on real processes, with each fault in turn (TIME=5m NEMESIS=halves SEED=7 REPLICAS=5 RACE=1 MUTANT=every)
	NEMESIS="$(or $(NEMESIS),every)" SEED="$(SEED)" TIME="$(or $(TIME),5m)" \
	  $(TEST) -count 1 -v -timeout 0 -run 'TestFaults$$' ./httpapi/systemtest/jepsen/process

jepsen-short: ## one short run of them with mixed faults, as in "make test-full"
	NEMESIS= SEED="$(SEED)" TIME= $(TEST) -count 1 -v -run 'TestFaults$$' ./httpapi/systemtest/jepsen/process

fixtures: ## write this version's directory in testdata/compat, once for each release
	$(GO) test -count 1 -run 'TestFormats$$' ./httpapi/systemtest/conventions
	$(TEST) -count 1 -timeout 30m -run 'TestMakeFixtures$$' ./httpapi/systemtest/e2e -fixtures "$(VERSION)"
	cp httpapi/internal/openapi/openapi.json "testdata/compat/$(VERSION)"

# OpenAPI is generated twice: the examples are checked against it, and then become a part of it.
docs: ## regenerate the schema, OpenAPI, formats and docs/reference, and check the links and commands of all documents
	$(GO) generate ./cluster/hunt/document
	$(GO) test ./cluster/hunt/document -run '^TestBadHunts$$' -update
	$(GO) generate ./httpapi/internal/openapi
	$(GO) test ./httpapi/systemtest/handlers -run '^TestExamples$$' -update
	$(GO) generate ./httpapi/internal/openapi
	$(GO) test ./httpapi/systemtest/conventions -run '^TestFormats$$' -update
	$(GO) test -p 1 ./httpapi/internal/dashboards ./httpapi/cli -run 'Reference$$|Documented' -update
	$(GO) test ./httpapi/systemtest/doctest -update

screenshots: build ## retake the pictures in docs/images (needs Chromium, openssl, zip and unzip)
	$(NPM) run screenshots

fuzz: ## fuzz every decoder (FUZZTIME=10s each)
	.ci/fuzz.sh $(FUZZTIME)

clean: ## remove build outputs
	rm -rf cairn bin data $(WASM) *.svg $(addprefix $(WEB)/,node_modules dist/site src/data/schema.d.ts test-results)
	$(GO) clean -testcache
