# Developer tasks. Run "make" to list them.

GO   ?= go
ARGS ?=

override VERSION = $(shell sed -n 's/^var release = "\(.*\)"/\1/p' httpapi/cli/version.go)

# All targets, and the builds that tests start, must compile with the same flags to share Go's build cache.
#
# - The compiler needs a quarter less CPU time with a larger heap. Unlike an exported GOGC, this setting does not
#   reach the programs under test.
# - No target links the information for debuggers, so the compiler need not write it. Stack traces and profiles use
#   neither that nor the symbol table, which ./cairn omits as a release does.
# - As in a release, nothing is written in C. Only the race detector needs a C compiler.
export GOFLAGS := $(shell $(GO) env GOFLAGS) '-toolexec=env GOGC=400 GOMEMLIMIT=2GiB' -gcflags=all=-dwarf=false
export CGO_ENABLED = $(if $(RACE),1,0)
export GO

# Runs tests of both tiers. Those of the full tier are in files with the build tag full. The game's tests that
# count steps need the tag countsteps.
TEST = $(GO) test -tags full,countsteps

.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory
.PHONY: install package test-install test-arm64 test-engines test-long test-long-processes fixtures docs screenshots wasm checked-build FORCE
.PHONY: help web node build run demo test test-full security race lint deps bench mutants seeds jepsen jepsen-short fuzz clean
.PHONY: packages web-if-possible web-tools lint-web lint-go lint-api release test-release test-extended test-upgrade test-interop test-deploy toolchain vulncheck

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-19s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

# The pages are built when their sources change, and embedded by "go build".
WEB = httpapi/web
NPM = npm --prefix $(WEB) --loglevel error --no-update-notifier
# A directory counts as a source, so that a deleted file is noticed. Generating the types changes two of them.
WEB_TYPES = %.d.ts $(WEB)/src/data $(WEB)/src/i18n
WEB_SOURCES = $(filter-out $(WEB_TYPES),$(wildcard $(WEB)/*.html $(WEB)/*.ts) $(shell find $(WEB)/build $(WEB)/src/*))

web: $(WEB)/dist/site/manifest.json ## build the web pages
	@:

# Says why this machine cannot build the pages. It is empty if it can.
NODE_PROBLEM = $(shell command -v node >/dev/null && command -v npm >/dev/null && node $(WEB)/build/check-node.cjs || \
  echo 'Node.js with npm is not installed.')
NODE_ADVICE = For the pages, install Node.js from https://nodejs.org, and run this again.

node:
	@[ -z '$(NODE_PROBLEM)' ] || { echo '$(NODE_PROBLEM) $(NODE_ADVICE)' >&2; exit 1; }

# The cluster, the API and the command line work without the pages.
web-if-possible:
	@if [ -z '$(NODE_PROBLEM)' ]; then $(MAKE) web; else \
	  echo '==> SKIPPED: THE WEB PAGES. $(NODE_PROBLEM)'; echo '    Everything else works. $(NODE_ADVICE)'; fi

# Most npm packages only check and test the pages, so a build does not wait for them.
BUILD_PACKAGES = $(WEB)/node_modules/.build-packages
TEST_PACKAGES = $(WEB)/node_modules/.test-packages

$(BUILD_PACKAGES): $(WEB)/package-lock.json
	@$(MAKE) node
	@echo "==> Installing the npm packages that build the pages"
	@$(NPM) ci --omit dev >/dev/null
	@touch $@

$(TEST_PACKAGES): $(BUILD_PACKAGES)
	@echo "==> Installing the npm packages that check and test the pages"
	@$(NPM) install --include dev --no-save >/dev/null
	@touch $@

$(WEB)/src/data/schema.d.ts: httpapi/internal/openapi/openapi.json $(TEST_PACKAGES) $(wildcard $(WEB)/src/i18n/*/en.json)
	@echo "==> Generating the types of the pages"
	@$(NPM) --silent run types >/dev/null

web-tools: web $(WEB)/src/data/schema.d.ts ## also install the tools and generate the types for working on the pages

# The rules for offline play, and the script that runs them, must come from one toolchain. The go command
# decides whether they are up to date; they are copied only if they differ, so that the pages are not rebuilt.
WASM = $(WEB)/src/offline/generated
# Without inlining the download is a tenth smaller.
WASM_FLAGS = -buildvcs=false -ldflags '-s -w' -gcflags 'all=-l -dwarf=false'

wasm: $(WASM)/engine.wasm

# The file records CGO_ENABLED, so "make race" would otherwise change it, and the pages with it.
$(WASM)/engine.wasm: FORCE
	@[ -e bin/engine.wasm ] || echo "==> Compiling the rules for offline play to WebAssembly"
	@CGO_ENABLED=0 GOOS=js GOARCH=wasm .ci/build.sh -trimpath $(WASM_FLAGS) -o bin/engine.wasm ./$(WEB)/engine
	@mkdir -p $(WASM)
	@cmp -s bin/engine.wasm $@ || install -m 644 "$$($(GO) env GOROOT)/lib/wasm/wasm_exec.js" bin/engine.wasm $(WASM)

$(WEB)/dist/site/manifest.json: $(BUILD_PACKAGES) $(WEB_SOURCES) $(WASM)/engine.wasm
	@$(MAKE) node
	@echo "==> Building the pages"
	@$(NPM) --silent run build -- --logLevel error

# The go command downloads the toolchain that go.mod names, unless GOTOOLCHAIN=local forbids it.
toolchain:
	@want=$$(sed -n 's/^toolchain //p' go.mod); have=$$($(GO) env GOVERSION); \
	  printf '%s\n' "$$want" "$$have" | sort -CV || \
	  echo "WARNING: $$have has known vulnerabilities. For a real event, build with $$want or later: GOTOOLCHAIN=auto make build" >&2

# Only the top few packages import the pages, so all others can be compiled while the pages are built. "go list" would
# print a line for each download. If it fails, the next step reports why.
WITHOUT_PAGES = $(GO) list -e -deps -f '{{.ImportPath}} {{join .Deps " "}}' . 2>/dev/null | grep -vw cairn/$(WEB) | cut -d ' ' -f 1

packages:
	@echo "==> Compiling the Go packages; the first run downloads and compiles about 600, which takes minutes"
	@.ci/build.sh $$($(WITHOUT_PAGES))

build: toolchain ## build ./cairn
	@$(MAKE) -j 3 web-if-possible packages
	@echo "==> Building ./cairn"
	@.ci/build.sh -ldflags=-s -o cairn .

GO_BINDIR = $(or $(shell $(GO) env GOBIN),$(firstword $(subst :, ,$(shell $(GO) env GOPATH)))/bin)
BINDIR = $(DESTDIR)$(if $(PREFIX),$(PREFIX)/bin,$(GO_BINDIR))

install: toolchain web ## install cairn with its pages where "go install" does, or in PREFIX/bin
	@echo "==> Building cairn"
	@.ci/build.sh -ldflags=-s -o "$(BINDIR)/cairn" .
	@echo "Installed $(BINDIR)/cairn"
	@[ "$$(command -v cairn)" = "$(BINDIR)/cairn" ] || [ -n "$(DESTDIR)" ] || echo "Add $(BINDIR) to your PATH."

package: toolchain ## build an archive for this machine in bin/package, and on Linux a Debian package
	@.ci/package/build.sh bin/package $(VERSION) "$$($(GO) env GOOS)/$$($(GO) env GOARCH)"

# The browser tests run a program that checks what its requests hold; see cluster/admission/DESIGN.md.
CHECKED = $(CURDIR)/bin/turncheck/cairn

checked-build: build
	@.ci/build.sh -tags turncheck -ldflags=-w -o "$(CHECKED)" .

run: build ## run a node on ./data (ARGS="--http :8081")
	./cairn serve --data ./data $(ARGS)

demo: build ## watch five nodes survive a surge, a slow node and a crash, and play a sample hunt on them (ARGS=--calm)
	@./cairn demo $(ARGS)

test: build ## the fast tier: the Go tests of the game, the cluster and the API, and one Jepsen-style run
	@.ci/test.sh fast

test-full: checked-build web-tools ## the full tier: slow suites, simulations, and the tests of processes, faults and the pages
	@.ci/test.sh full

test-release: ## run the checks of a release, resume where they stopped, and print a table (ARGS="lint race", or table)
	@.ci/checks.sh release $(ARGS)

test-extended: ## the same for the soak, the long sweeps, the mutants on real processes and other programs
	@.ci/checks.sh extended $(ARGS)

test-engines: checked-build web-tools ## run the main browser tests in Firefox and WebKit (make deps ARGS=engines)
	CAIRN_BINARY="$(CHECKED)" $(NPM) run e2e:engines

mutants: ## check that the tests in virtual time find every deliberate bug (MUTANT=early-ack; MUTANT=seeded tries random seeds)
	MUTANT=$(or $(MUTANT),every) $(TEST) -count 1 -v -timeout 0 -run '^TestMutants$$' ./cluster/clustertest/simulation

test-arm64: web ## run the release's binary for arm64 under QEMU, in a cluster with amd64 nodes (make deps ARGS=arm64)
	.ci/arm64.sh $(ARGS)

test-upgrade: web-tools ## upgrade a cluster, roll back and finalize, with open pages and under faults (needs a full clone)
	CAIRN_LONG=1 $(TEST) -count 1 -v -timeout 60m -run '^Test(Baseline|Upgrade|Fixtures)' ./httpapi/systemtest/e2e
	$(MAKE) jepsen NEMESIS=upgrade

test-interop: web ## test with other S3 stores, identity providers, proxies and client generators (make deps ARGS=interop)
	CAIRN_LONG=1 $(TEST) -count 1 -v -timeout 60m -run '^TestInterop' $(ARGS) ./httpapi/systemtest/e2e ./store/blob/s3

test-install: ## install from a git URL, the archive and the Debian package, outside this clone, and play on each
	.ci/deploy/install.sh

test-deploy: web-tools ## run docs/deploy under real proxies, systemd, Podman and Kubernetes, and the Windows binary under Wine
	CAIRN_LONG=1 $(TEST) -count 1 -v -timeout 90m -run '^Test(Proxies|Kubernetes)' ./httpapi/systemtest/e2e
	for check in systemd user-data compose windows cgroups; do .ci/deploy/$$check.sh || exit; done

vulncheck: toolchain ## check the release toolchain and the dependencies with govulncheck
	@.ci/vulncheck.sh

security: web-tools vulncheck ## run govulncheck and the attacks of httpapi/systemtest/attacks.md, and print the matrix of routes and roles
	@.ci/security.sh

# Process tests use the whole machine, so they run one package at a time.
PROCESSES = ./httpapi/systemtest/e2e ./httpapi/systemtest/jepsen/process

# A package is concurrent if it synchronizes goroutines, or if its tests run some in virtual time.
IMPORTS = {{.ImportPath}} {{join .Imports " "}} {{join .TestImports " "}} {{join .XTestImports " "}}
CONCURRENT = $(shell $(GO) list -f '$(IMPORTS)' ./cluster/... ./httpapi/... ./store/... | \
  grep -E ' (sync|sync/atomic|testing/synctest|golang.org/x/sync/errgroup)( |$$)' | cut -d ' ' -f 1)

race: RACE = 1
race: web ## run the race detector on the concurrent packages, without the tag "full", and on real processes under faults
	$(GO) test -race -vet=off -timeout 1h $(CONCURRENT)
	$(MAKE) jepsen-short RACE=1

lint: lint-web lint-go lint-api ## run golangci-lint, oasdiff and the pages' checks, and build for Windows and macOS
	for os in windows/amd64 darwin/arm64; do GOOS=$${os%/*} GOARCH=$${os#*/} .ci/build.sh -o /dev/null . || exit; done

lint-web: web-tools ## run only the pages' checks: types, lint rules and format
	@echo "==> Checking the pages' types and format"
	@$(NPM) --silent run check

lint-go: ## run only golangci-lint (ARGS=./fsm/... or ARGS=--fix)
	@echo "==> Running golangci-lint"
	@.ci/lint.sh run $(ARGS)

lint-api: ## check with oasdiff that the API is compatible with that of each release
	@GO=$(GO) .ci/api-compat.sh

# A scan of an archive finds the program's Go modules, but not the npm packages in the embedded pages.
release: vulncheck ## build archives for six platforms and two Debian packages in bin/release (needs syft and zip)
	GOTOOLCHAIN=auto .ci/package/build.sh bin/release $(VERSION) $(foreach os,linux darwin windows,$(os)/amd64 $(os)/arm64)
	cd bin/release && for archive in *.tar.gz *.zip; do syft -q "$$archive" --output "spdx-json=$$archive.sbom.json" || exit; done
	syft -q file:$(WEB)/package-lock.json --output spdx-json=bin/release/cairn_$(VERSION)_pages.sbom.json
	cd bin/release && sums=$$(sha256sum *) && echo "$$sums" >cairn_$(VERSION)_checksums.txt

deps: ## install the system packages that some tests need (as root; ARGS=engines, interop, deploy or arm64 adds those of the test target with that name)
	.ci/deps.sh $(ARGS)

bench: build web ## run a benchmark (ARGS=crowd, the default; compare, features, service, backup, scale, watched, throughput, overload, failure or help)
	@.ci/build.sh -o bin/bench ./httpapi/systemtest/bench
	bin/bench $(or $(ARGS),crowd)

# The packages that have a long form, apart from the process tests. Go's cache keeps those that have passed, so a second
# run repeats only the others.
LONG = $(filter-out $(PROCESSES),$(sort $(patsubst %/,./%,$(dir $(shell git grep -l CAIRN_LONG -- '*_test.go')))))

test-long: web-tools ## run the long form of every test that needs no processes
	CAIRN_LONG=1 $(TEST) -vet=off -timeout 3h $(LONG)

# The skipped tests are those of test-upgrade, test-interop and test-deploy.
test-long-processes: checked-build web-tools ## run the long form of the process and browser tests
	CAIRN_LONG=1 $(TEST) -v -count 1 -timeout 3h -p 1 -skip '^Test(Baseline|Upgrade|Fixtures|Interop|Proxies|Kubernetes)' $(PROCESSES)
	CAIRN_LONG=1 CAIRN_BINARY="$(CHECKED)" $(NPM) run e2e -- pack.spec.ts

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
	$(GO) test ./cluster/hunt/document -run '^Test(BadHunts|FieldTableIsCurrent)$$' -update
	$(GO) generate ./httpapi/internal/openapi
	$(GO) test ./httpapi/systemtest/handlers -run '^TestExamples$$' -update
	$(GO) generate ./httpapi/internal/openapi
	$(GO) test ./httpapi/systemtest/conventions -run '^TestFormats$$' -update
	$(GO) test -p 1 ./httpapi/internal/dashboards ./httpapi/cli -run 'Reference$$|Documented' -update
	$(GO) test ./httpapi/systemtest/doctest -update

screenshots: build web-tools ## retake the pictures in docs/images (needs Chromium, openssl, zip and unzip)
	$(NPM) run screenshots

fuzz: ## fuzz every decoder (FUZZTIME=10s each)
	.ci/fuzz.sh $(FUZZTIME)

clean: ## remove build outputs
	rm -rf cairn bin data $(WASM) *.svg $(addprefix $(WEB)/,node_modules dist/site src/data/schema.d.ts test-results)
	$(GO) clean -testcache
