# Raftsman. `make help-all` lists the targets. Every target installs the packages that it needs. `make test` needs only Node (any, for
# npm) and GNU make. test/README.md says what the other targets need.
SHELL := bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory

NODE := node_modules/.bin/node
RUN := $(NODE) --disable-warning=ExperimentalWarning
JEST := $(RUN) --experimental-vm-modules node_modules/jest/bin/jest.js
SUITES := $(RUN) test/runner/main.ts
, := ,
INSTALLED := node_modules/.raftsman-installed
SITE_TOOLS := $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/raftsman/site

# The name of the local cluster of `demo`, `cluster-up` and `run`; CONTEXT uses a cluster of your own instead.
CLUSTER ?= raftsman
CONTEXT ?=
# NODES=3 gives `cluster-up` three nodes, and volumes that attach to one node at a time
NODES ?= 1
IMAGE ?= raftsman:dev
# `whole` makes `demo` fail if no Kubernetes starts, and `short` starts none
DEMO ?=
# How long `soak`, `torture` and `fuzz` let things happen, and the seed of a run to repeat, also of `test-stalled`
MINUTES ?= 10
SEED ?=
# How many members `torture` has: 3 and 5 in turn unless told
MEMBERS ?=
# What `test-clients` tries: ours, or `etcd` to test the tests. For `sizing` and `test-applications`: Embedded or Etcd
ENGINE ?=
# How many seeds `sim`, `world` and `year` run: 2000, 200 and 20 unless told
SEEDS ?=
# How much data the clusters of `disasters` have: a few keys unless told. For `sizing`: 1000
MEGABYTES ?=
# Where `release` pushes to, cosign's key for it, and a mirror's copy of the image of Node.js in the Dockerfile
REGISTRY ?=
KEY ?=
DEBIAN ?=
# Where `release` pushes the chart to: REGISTRY/charts/raftsman unless told
CHART_REPOSITORY ?=
# AUDIT=skip lets `release` do without the scan of `audit`
AUDIT ?=
# Where the files of `krew` and `release` will be for download
URL ?=
# The only archive that `standalone` packs: amd64 or arm64 for Linux, darwin-amd64 or darwin-arm64 for macOS
ARCH =
# The commit before your change, for `test-changed`
SINCE ?=
# The test files of `test-stalled` and `test-changed`: parts of their paths
FILE ?=
# The first seed with which `test-all` and `test-weekly` search for faults
FIRST_SEED ?=
# Which part of `test-all` runs
PART ?= 1/1
# RECORD=1 makes `test-all` write each file's time to test/runner/seconds.json
RECORD ?=
# Jest's own arguments, such as ARGS='-t "HR-12"' or ARGS=test/member/raft
ARGS ?=

$(INSTALLED): package.json package-lock.json
	@command -v npm >/dev/null || { echo "make: npm is not on this machine: install Node.js (any version; the project brings its own Node 26)" >&2; exit 1; }
	@echo "installing the project's packages (npm ci)"
	@# Go modules come meanwhile, unless there is nothing to compile: Kubernetes comes ready built where there is a conda.
	@if [ "$$(id -u)" = 0 ] && [ "$(MAKECMDGOALS)" != standalone ] && command -v go >/dev/null && ! { [ -n "$(filter release release-key demo cluster-up lint test test-processes test-stories test-changed test-stalled,$(MAKECMDGOALS))" ] && command -v micromamba mamba conda >/dev/null; }; then (for folder in hack/kubernetes/build* test/stress/torture/porcupine; do (cd $$folder && GOFLAGS=-mod=readonly GOTOOLCHAIN=local go list -deps ./... tool); done >/dev/null 2>&1 &) fi
	@[ ! -e /etc/ld.so.cache ] || grep -q libatomic /etc/ld.so.cache || { echo "make: Node.js 26, which the project brings, needs libatomic: apt-get install libatomic1, or dnf install libatomic" >&2; exit 1; }
	@npm ci --loglevel=error --no-fund --no-audit >/dev/null
	@# npm 9, as in Debian and Ubuntu, deletes this link together with the Node.js packages of the other platforms.
	@[ -e $(NODE) ] || (cd node_modules/.bin && ln -sf ../node-*/bin/node node)
	@# npm has no current Node.js for Intel Macs.
	@[ -e $(NODE) ] || ! node -e 'process.exit(parseInt(process.versions.node) < 26 ? 1 : 0)' || ln -sf "$$(node -p process.execPath)" $(NODE)
	@[ -e $(NODE) ] || { echo "make: npm installed no Node.js 26. Put one on PATH, or use Linux or Apple silicon, and an npm that does not omit optional packages" >&2; exit 1; }
	@touch $@

##@ Every day

# The targets that `help` shows
EVERYDAY := test lint format generate debug demo down test-processes bench help-all
# Prints each target of `only`, or all with their headings
LIST = awk -v only=' $(1) ' 'BEGIN {FS = ":.*\#\# "} /^\#\#@/ && only == "  " {printf "\n%s\n", substr($$0, 5)} /^[a-z0-9-]+:.*\#\# / && (only == "  " || index(only, " " $$1 " ")) {printf "  \033[1m%-23s\033[0m %s\n", $$1, $$2}' $(MAKEFILE_LIST)

help: ## List the everyday targets
	@$(call LIST,$(EVERYDAY))

help-all: ## List all targets
	@$(call LIST,)

test: $(INSTALLED) ## The quick tests: units, and a real cluster of three that is backed up and restored. Leaves out what this machine cannot run, and says so
	@$(SUITES) quick -- $(ARGS)

lint: $(INSTALLED) ## Types, lint, format, unused code, and that generated files are up to date
	@for types in . src/operator/web-ui/browser; do $(NODE) node_modules/typescript/bin/tsc -p $$types || { echo "make lint: the types do not hold (above)" >&2; exit 1; }; done
	@node_modules/.bin/biome check . || { echo "make lint: run 'make format' for what can be mended by itself" >&2; exit 1; }
	@$(NODE) node_modules/knip/bin/knip.js --no-progress || { echo "make lint: remove what is unused (above), or name a new program in knip.jsonc" >&2; exit 1; }
	@$(RUN) hack/generate/crds.ts --check
	@$(RUN) hack/generate/conformance.ts --check
	@$(RUN) hack/generate/manual.ts --check

format: $(INSTALLED) ## Format the sources
	@node_modules/.bin/biome check --write .

generate: $(INSTALLED) ## crds/, the chart's copy of them, the etcd messages and the generated pages of docs/, from their sources
	@$(RUN) hack/generate/crds.ts
	@$(RUN) hack/generate/etcd-messages.ts
	@$(RUN) hack/generate/conformance.ts
	@$(RUN) hack/generate/manual.ts

dist: $(INSTALLED) ## Bundle src/ into dist/
	@$(NODE) esbuild.config.js

docs: $(SITE_TOOLS)/installed ## The manual as a site with search, in dist/site. Fails on a broken link (Python)
	@$(SITE_TOOLS)/bin/python -B -m mkdocs build --config-file hack/site/mkdocs.yml

$(SITE_TOOLS)/installed: hack/site/requirements.txt
	@python3 -m venv --clear $(SITE_TOOLS) || { echo "make docs: install Python 3 with its module venv" >&2; exit 1; }
	@$(SITE_TOOLS)/bin/pip install --quiet --requirement $<
	@touch $@

debug: $(INSTALLED) ## The tests of ARGS=test/member/raft in one process, which waits for a debugger on port 9229
	@$(subst $(NODE),$(NODE) --inspect-brk,$(JEST)) $(ARGS) --runInBand

coverage: $(INSTALLED) ## Which lines of src/ the units run, in coverage/index.html. It does not count the processes that they start
	@$(JEST) $(ARGS) --maxWorkers=2 --coverage --testPathIgnorePatterns='\.(long|timed)\.' --selectProjects unit

##@ Trying it

demo: $(INSTALLED) ## The whole story on a real Kubernetes, in two minutes: cluster, data, snapshots, disaster, restore (CONTEXT=name uses your own; without root: a short one)
	@$(RUN) hack/demo/demo.ts --cluster $(CLUSTER) $(DEMO:%=--length %) $(if $(CONTEXT),--context $(CONTEXT) --image $(IMAGE))

down: $(INSTALLED) ## Remove all that `demo` and `cluster-up` made (with CONTEXT=name: what the demo made in your own cluster)
	@$(if $(CONTEXT),$(RUN) hack/demo/demo.ts --context $(CONTEXT) --down,$(RUN) hack/kubernetes/main.ts down --name $(CLUSTER))

cluster-up: $(INSTALLED) ## A local Kubernetes: one node, storage, DNS, an S3 server (root); NODES=3 for three; CLUSTER=name for another beside it
	@$(RUN) hack/kubernetes/main.ts up --name $(CLUSTER) --nodes $(NODES)

cluster-down: $(INSTALLED) ## Remove the local Kubernetes
	@$(RUN) hack/kubernetes/main.ts down --name $(CLUSTER)

image: $(INSTALLED) ## Build the image from the Dockerfile and load it into the local Kubernetes CLUSTER (IMAGE=raftsman:dev)
	@$(RUN) hack/kubernetes/main.ts image --file Dockerfile --tag $(IMAGE) --name $(CLUSTER)

etcd-image: $(INSTALLED) ## Build an image of etcd into the local Kubernetes CLUSTER, for members with engine.type Etcd (Go compiles it)
	@$(RUN) hack/kubernetes/main.ts etcd-images default --name $(CLUSTER)

run: $(INSTALLED) ## The operator on the host against the cluster of KUBECONFIG, with readable logs (members use IMAGE)
	@test -n "$${KUBECONFIG:-}" || { echo "make run: set KUBECONFIG (make cluster-up prints it)" >&2; exit 1; }
	@$$($(RUN) hack/kubernetes/main.ts tool kubectl) apply --server-side -f crds/
	@RAFTSMAN_IMAGE=$(IMAGE) bin/raftsman operator --leader-elect=false --log-format text $(ARGS)

##@ More tests

test-processes: $(INSTALLED) ## The slow units, and the tests beside real members, etcds and API servers. Go builds etcd once
	@$(SUITES) processes -- $(ARGS)

test-stories: $(INSTALLED) ## Four whole stories on real nodes: the README, a wrong write, an upgrade, the web UI (root)
	@RAFTSMAN_KUBERNETES=$${RAFTSMAN_KUBERNETES:-ready} $(SUITES) stories -- $(ARGS)

test-changed: $(INSTALLED) ## The long tests of the folders that have changed since SINCE=COMMIT, the most changed first, up to 40 recorded minutes (root; FILE= chooses among them)
	@RAFTSMAN_KUBERNETES=$${RAFTSMAN_KUBERNETES:-ready} $(SUITES) long,flows,timed --since='$(SINCE)' $(FILE:%=--file %) -- $(ARGS)

test-all: $(if $(filter 1/%,$(PART)),lint,$(INSTALLED)) ## Every test but the weekly one: also days of clusters, five versions of etcd, other people's clients, the newest Kubernetes (root; PART=3/6 for a part)
	@# These come first: a test that waits for the compiler runs out of time.
	@$(MAKE) programs-of-long
	@$(SUITES) quick,processes,stories,long,flows,timed --part '$(PART)' $(if $(RECORD),--record) -- $(ARGS)

test-weekly: $(INSTALLED) ## A thousand seeds of the simulated operator, which must reach every step of a restore and a recovery (FIRST_SEED= for other seeds)
	@$(SUITES) weekly -- $(ARGS)

programs-of-long: $(INSTALLED)
	@$(RUN) hack/kubernetes/main.ts build
	@$(RUN) hack/kubernetes/main.ts build etcd etcdctl etcdutl versitygw helm etcd-3.4.31 etcdctl-3.4.31 registry fake-gcs-server cert-manager enforcer velero velero-plugin-for-aws
	@$(RUN) test/archives/stores/azure/azurite-build.ts
	@$(RUN) hack/kubernetes/main.ts etcd-images

test-stalled: $(INSTALLED) ## The tests of `test` and `test-processes`, or FILE=test/member, while single processes are stopped for 1.3 s at seeded times (SEED= to repeat)
	@RAFTSMAN_KUBERNETES=$${RAFTSMAN_KUBERNETES:-ready} $(SUITES) quick,processes$(if $(FILE),$(,)stories$(,)long$(,)flows) $(FILE:%=--file %) --stalls $(or $(SEED),$$RANDOM) -- $(ARGS)

##@ One kind of test, with its long files

test-unit: $(INSTALLED) ## Tests that start no cluster and build nothing
	@$(JEST) $(ARGS) --maxWorkers=2 --selectProjects unit

test-clusters: $(INSTALLED) ## Clusters without Kubernetes: members as processes, and two thousand simulated clusters
	@$(JEST) $(ARGS) --maxWorkers=2 --selectProjects clusters

test-peers: $(INSTALLED) ## Beside real programs: etcd, etcdctl, HashiCorp's raft-snapshot, servers of S3, Azure and Google (built once)
	@$(JEST) $(ARGS) --maxWorkers=2 --selectProjects peers

test-integration: $(INSTALLED) ## Controllers against a real kube-apiserver (root)
	@$(JEST) $(ARGS) --maxWorkers=2 --selectProjects integration

test-e2e: $(INSTALLED) ## Whole flows on a real node (root)
	@$(JEST) $(ARGS) --runInBand --selectProjects e2e

test-clients: $(INSTALLED) ## Other people's clients of etcd: etcdctl, Go, Python, Node, Java, and a Kubernetes kept in three members (root)
	@ENGINE=$(ENGINE) $(JEST) $(ARGS) --maxWorkers=2 --selectProjects clients

test-applications: $(INSTALLED) ## Patroni, Vault, Traefik and Milvus through upkeep, restores and a loss, with each engine or ENGINE=Etcd (root, Python)
	@ENGINE=$(ENGINE) RAFTSMAN_KUBERNETES=$${RAFTSMAN_KUBERNETES:-ready} $(MAKE) test-e2e ARGS=test/e2e/real-applications

test-kubernetes-storage: $(INSTALLED) ## Kubernetes' own tests of its storage, with an embedded member and with etcd: prints both counts and each difference (Go; ARGS=-test.run=TestWatch)
	@$(RUN) test/compat/kubernetes-storage/main.ts $(ARGS)

##@ Searching for faults

sim: $(INSTALLED) ## Whole clusters simulated, SEEDS=2000 of them or one SEED=, every promise checked at every step
	@$(RUN) test/stress/sim/sim.ts $(if $(SEED),--seed $(SEED),--seeds $(or $(SEEDS),2000)) $(ARGS)

world: $(INSTALLED) ## The operator in a simulated Kubernetes, with users and faults: SEEDS=200 grouped by what failed, or the story of one SEED=
	@$(RUN) test/stress/world/main.ts $(if $(SEED),--seed $(SEED),--seeds $(or $(SEEDS),200)) $(ARGS)

year: $(INSTALLED) ## A simulated year of backups, with stores that others change: SEEDS=20, or the story of one SEED=
	@$(RUN) test/stress/year/main.ts $(if $(SEED),--seed $(SEED),--seeds $(or $(SEEDS),20)) $(ARGS)

fuzz: $(INSTALLED) ## Changed inputs for every parser that is ours for MINUTES=10, guided by the branches that they reach (SEED= to repeat; ARGS='--only http2')
	@$(RUN) test/stress/fuzz/main.ts --minutes $(MINUTES) $(if $(SEED),--seed $(SEED)) $(ARGS)

mutants: $(INSTALLED) ## Builds with one rule switched off, and who catches each (ARGS='--only NAME' for one)
	@$(RUN) test/stress/mutants/main.ts $(ARGS)

torture: $(INSTALLED) ## Members as processes under many faults at once for MINUTES=10, every history checked by porcupine (root; SEED= to repeat a round, MEMBERS=3 or 5)
	@$(RUN) test/stress/torture/torture.ts --minutes $(MINUTES) $(if $(SEED),--seed $(SEED)) $(if $(MEMBERS),--members $(MEMBERS)) $(ARGS)

soak: $(INSTALLED) ## Random operations and faults on real clusters of both engines for MINUTES=10, nothing lost (root; SEED= to repeat a run)
	@$(RUN) test/stress/soak/soak.ts --minutes $(MINUTES) $(if $(SEED),--seed $(SEED)) $(ARGS)

soak-kubernetes: $(INSTALLED) ## A Kubernetes kept in three members whose leaders are killed for MINUTES=10, nothing lost, nothing stale (root)
	@$(RUN) test/stress/soak/kubernetes.ts --minutes $(MINUTES) $(if $(SEED),--seed $(SEED)) $(ARGS)

##@ Measuring

bench: $(INSTALLED) ## Speed and memory as ratios against the real peers, interleaved in one run (root)
	@$(RUN) hack/bench/main.ts $(ARGS)

disasters: $(INSTALLED) ## Wrong writes, two of three nodes lost, and a deleted namespace, under writing clients: prints how long they waited and what they lost (root; MEGABYTES=512 for more data)
	@RAFTSMAN_MEGABYTES=$(MEGABYTES) $(MAKE) test-e2e ARGS='$(or $(ARGS),test/e2e/wrong-write test/e2e/lost-quorum test/e2e/same-file)'

sizing: $(INSTALLED) ## Backs up, restores and grows a cluster of MEGABYTES=1000 on a real node: prints times, memory and disk (root, loop devices; ENGINE=Etcd, ARGS='--memory 2Gi')
	@RAFTSMAN_KUBERNETES=$${RAFTSMAN_KUBERNETES:-ready} $(RUN) test/stress/sizing/main.ts $(MEGABYTES:%=--megabytes %) $(ENGINE:%=--engine %) $(ARGS)

##@ Releasing

audit: $(INSTALLED) ## Scan Node.js and the bundled packages for known vulnerabilities. Fails too if npm's registry or Node.js' list of releases cannot tell
	@$(RUN) hack/audit/main.ts

krew: dist ## Pack the kubectl plugin for each platform, and its manifest for Krew, into dist/krew (URL= where the archives will be)
	@$(RUN) hack/generate/krew.ts dist '$(URL)'

standalone: $(INSTALLED) ## Pack Raftsman and its plugin with a Node.js for Linux and macOS into dist/standalone (ARCH=amd64 or darwin-arm64 for only one)
	@$(RUN) hack/release/standalone.ts '$(ARCH)'

release-key: $(INSTALLED) ## Write a key for `release` to cosign.key and cosign.pub, with the password in COSIGN_PASSWORD
	@$(RUN) hack/release/key.ts

release: $(INSTALLED) ## Build, sign and push image and charts to REGISTRY= with cosign's KEY=, and write the other files to dist/release
	@$(RUN) hack/release/main.ts --registry='$(REGISTRY)' --chart='$(CHART_REPOSITORY)' --key='$(KEY)' --debian='$(DEBIAN)' --url='$(URL)' --audit='$(AUDIT)'

.PHONY: help help-all debug coverage demo down test test-processes test-stories test-changed test-all test-weekly test-stalled programs-of-long test-unit test-clusters test-peers test-integration test-e2e test-clients test-applications test-kubernetes-storage soak soak-kubernetes disasters sizing torture sim world year fuzz mutants bench lint format generate docs dist krew standalone audit release-key release image etcd-image cluster-up cluster-down run
