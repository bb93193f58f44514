# Developer tasks. Run "make" to list them.

GO   ?= go
ARGS ?=

# Tools are pinned in a separate module, so that they are not dependencies of Cairn.
TOOL = $(GO) tool -modfile=.ci/tools/go.mod

.DEFAULT_GOAL := help
.PHONY: help build run demo test test-full race lint deps bench sim seeds jepsen jepsen-short fuzz clean

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-13s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

build: ## build ./cairn
	$(GO) build -trimpath -o cairn .

run: build ## run a node on ./data (ARGS="--http :8081")
	./cairn serve --data ./data $(ARGS)

demo: build ## run a one-minute demo with three nodes and forty teams (ARGS="--for 15s --kill")
	./cairn demo $(ARGS)

test: ## fast tier: vet, unit and simulation tests, and smoke tests on one real cluster
	@GO=$(GO) .ci/test.sh fast

test-full: ## the tests that "make test" omits: mutants, long simulations, process and fault tests
	@GO=$(GO) .ci/test.sh full

# Process tests use the whole machine, so they run one package at a time. They are never
# cached, because go test does not track the binary that they build.
PROCESSES = ./httpapi/e2e ./httpapi/faulttest
OTHERS = $(filter-out $(PROCESSES),$(patsubst cairn%,.%,$(shell $(GO) list ./...)))

race: ## run both tiers with the race detector
	$(GO) test -race -timeout 40m $(OTHERS)
	$(GO) test -race -count 1 -timeout 40m -p 1 $(PROCESSES)

lint: ## check formatting, vet, staticcheck and the repository layout
	@out="$$($(TOOL) gofumpt -l -extra $$(git ls-files -- '*.go'))"; \
	  if [ -n "$$out" ]; then echo "gofumpt would change:"; echo "$$out"; exit 1; fi
	$(GO) vet ./...
	$(TOOL) staticcheck ./...
	$(GO) test -count 1 -run "Tidy|TopLevel|Import" ./fsm

deps: ## install the system packages that some tests need (as root)
	.ci/deps.sh

bench: build ## run a research benchmark (ARGS=throughput, overload, fairness, scale, failure, soak or help)
	$(GO) build -trimpath -o bin/bench ./httpapi/bench
	bin/bench $(or $(ARGS),throughput)

sim: ## run the long form of every test, verbosely
	CAIRN_LONG=1 $(GO) test -v -count 1 -timeout 60m $(OTHERS)
	CAIRN_LONG=1 $(GO) test -v -count 1 -timeout 90m -p 1 $(PROCESSES)

seeds: ## simulate random faults in virtual time (TIME=10m NEMESIS=power,clock QUIET=1)
	TIME=$(or $(TIME),10m) $(GO) test ./cluster -count 1 -run TestFaultSeeds -v -timeout 0

jepsen: ## inject each fault into real processes and check the histories (TIME=5m NEMESIS=halves SEED=7 RACE=1 MUTANT=every)
	NEMESIS="$(or $(NEMESIS),every)" SEED="$(SEED)" TIME="$(or $(TIME),5m)" \
	  $(GO) test -count 1 -v -timeout 0 -run 'TestFaults$$' ./httpapi/faulttest

jepsen-short: ## one short run with mixed faults, as in "make test-full"
	NEMESIS= SEED="$(SEED)" TIME= $(GO) test -count 1 -v -run 'TestFaults$$' ./httpapi/faulttest

fuzz: ## fuzz every decoder (FUZZTIME=10s each)
	.ci/fuzz.sh $(FUZZTIME)

clean: ## remove build outputs
	rm -rf cairn bin data *.svg
	$(GO) clean -testcache
