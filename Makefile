# Everything a developer does here. "make" alone lists it.

GO   ?= go
ARGS ?=

# Tools are pinned in a module of their own, so that they are not Cairn's
# dependencies.
TOOL = $(GO) tool -modfile=.ci/tools/go.mod

.DEFAULT_GOAL := help
.PHONY: help build run demo test test-patient test-timed race lint deps bench scale bench-mission sim seeds jepsen jepsen-short fuzz clean

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-13s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

build: ## build ./cairn
	$(GO) build -trimpath -o cairn .

run: build ## run a node on ./data (ARGS="--http :8081")
	./cairn serve --data ./data $(ARGS)

demo: build ## three nodes, forty teams, one minute (ARGS="--for 15s --kill")
	./cairn demo $(ARGS)

# Tests of real processes load the whole machine, and some measure it: they come after
# the others, one package at a time, and always: go does not know of the binary they build.
PROCESSES = ./httpapi/e2e ./httpapi/faulttest
OTHERS = $(filter-out $(PROCESSES),$(patsubst cairn%,.%,$(shell $(GO) list ./...)))

# Still they leave it idle for half of their time. That goes to packages whose tests only compute,
# or run in virtual time, and so do not mind waiting for a core.
PATIENT = ./cluster ./cluster/placement ./fsm/controller ./fsm/partition

test: ## vet, and all tests
	@.ci/deps.sh look
	$(GO) vet ./...
	@$(MAKE) --no-print-directory -j 2 test-patient test-timed

test-patient:
	@nice -n 19 $(GO) test -vet=off -timeout 30m $(PATIENT)

test-timed:
	@$(GO) test -vet=off $(filter-out $(PATIENT),$(OTHERS))
	@$(GO) test -vet=off -count 1 -p 1 $(PROCESSES)

race: ## all tests with the race detector
	$(GO) test -race -timeout 40m $(OTHERS)
	$(GO) test -race -count 1 -timeout 40m -p 1 $(PROCESSES)

lint: ## format, vet, staticcheck and the rules of the tree
	@out="$$($(TOOL) gofumpt -l -extra $$(git ls-files -- '*.go'))"; \
	  if [ -n "$$out" ]; then echo "gofumpt would change:"; echo "$$out"; exit 1; fi
	$(GO) vet ./...
	$(TOOL) staticcheck ./...
	$(GO) test -count 1 -run "Tidy|TopLevel" ./fsm

deps: ## what some tests need of the system (as root)
	.ci/deps.sh

sim: ## the long tests with their figures and seeds: faults, crashes, the real hunt at its pace
	CAIRN_LONG=1 $(GO) test -v -count 1 -timeout 60m $(OTHERS)
	CAIRN_LONG=1 $(GO) test -v -count 1 -timeout 90m -p 1 $(PROCESSES)

seeds: ## faults in virtual time, a table at the end (TIME=10m NEMESIS=power,clock QUIET=1)
	TIME=$(or $(TIME),10m) $(GO) test ./cluster -count 1 -run TestFaultSeeds -v -timeout 0

jepsen: ## hurt clusters in every way, TIME=5m each, and judge them (NEMESIS=halves SEED=7 RACE=1, or MUTANT=every TIME=1m)
	NEMESIS="$(or $(NEMESIS),every)" SEED="$(SEED)" TIME="$(or $(TIME),5m)" \
	  $(GO) test -count 1 -v -timeout 0 -run 'TestFaults$$' ./httpapi/faulttest

jepsen-short: ## one short run of a mix of faults; it is in "make test" too
	NEMESIS= SEED="$(SEED)" TIME= $(GO) test -count 1 -v -run 'TestFaults$$' ./httpapi/faulttest

fuzz: ## fuzz every decoder (FUZZTIME=10s each)
	.ci/fuzz.sh $(FUZZTIME)

clean: ## remove what the targets above made
	rm -rf cairn bin data scale.svg load.svg mission.svg overload.svg fairness.svg
	$(GO) clean -testcache
