# Everything a contributor runs. Each target installs what it needs first and says nothing when nothing is missing.

SHELL := bash
.SHELLFLAGS := -o pipefail -c
SWIFT ?= swift
DEPS ?= deploy/install-dependencies
PREFIX ?= /usr/local
BUILT ?= .build/release
REPOSITORY ?= .repository
SOURCES := Package.swift Plugins Sources Tests
# The compiler spends an eighth of its time in malloc. These settings give it huge pages and larger caches.
export COMPILER_TUNABLES := glibc.malloc.hugetlb=1:glibc.malloc.tcache_count=4000:glibc.malloc.top_pad=67108864
# Swift 6.4 defaults to swiftbuild, which fails with the flags of QUICK, and has other paths and a runner for each test target.
# Scripts read this line through Tests/swift-build.
BUILD_SYSTEM := native
COMPILE := GLIBC_TUNABLES=$(COMPILER_TUNABLES) $(SWIFT) build --build-system $(BUILD_SYSTEM)
# clusterd and clusterctl, side by side.
PROGRAMS := MARTLET_BUILD=programs $(COMPILE)
# Debug information would be stripped by the package, and takes time.
RELEASE := -c release --static-swift-stdlib -Xswiftc -gnone
# A complete build for the tests or the demo: whole modules at once, without debug information. Each has its own folder, so that
# `make build` and `make check` keep their incremental build in .build.
QUICK := $(addprefix -Xswiftc ,-gnone -wmo -disable-batch-mode -num-threads 2 -no-emit-module-separately-wmo -use-ld=lld)
# The discovery of tests needs an index, but not that of the system's modules.
TEST_FLAGS := --scratch-path .build-test $(QUICK) -Xswiftc -index-ignore-system-modules
# The compiler's checks of its own output, and its search for unchanged objects, take a tenth of the time.
TEST_FLAGS += $(foreach flag,-disable-llvm-verify -sil-verify-none -disable-incremental-llvm-codegen,-Xswiftc -Xfrontend -Xswiftc $(flag))
# The build of `make run` and `make demo` prints only progress and errors. No flag turns off the two notes that are filtered out here.
DEMO_BUILD := MARTLET_WARNINGS= $(PROGRAMS) --scratch-path .build-demo $(QUICK) --disable-index-store -Xswiftc -suppress-warnings 2>&1 | \
	sed -u '/remark: .*Incremental compilation has been disabled/d; /warning: .*--build-system.* deprecated/d'

.PHONY: help build release install package dist repository image run stop test check test-long test-long-status simulate simulate-state simulate-cluster lint format docs bench bench-events bench-hosts bench-sites bench-idle bench-sleep bench-logs bench-images bench-kv bench-names bench-proxy bench-volumes bench-deploy bench-dashboard bench-provision bench-isolation bench-catalog bench-scale bench-placement bench-sizes demo demo-down clean deps

help:
	@echo 'make build      clusterd and clusterctl, for development (.build/debug)'
	@echo 'make release    the same, optimised, with the Swift runtime inside (.build/release)'
	@echo 'make package    a Debian package of the release build, in .build/package; make dist: a tar archive of the same'
	@echo 'make repository   adds that package to a signed apt repository in $(REPOSITORY); KEY= names your gpg key'
	@echo 'make image      as root: a disk image that boots into a node, and its update files, in .build/image; KEY= names the gpg key that signs them'
	@echo 'make install    as root: installs the release build, a systemd unit and the manual, under $(PREFIX)'
	@echo 'make check      the tests of the modules that you have changed; T=NAME for one test target, suite or story'
	@echo 'make test       every test: stories on real hosts, unit tests and simulations'
	@echo 'make test-long  hours, with release programs: packages, upgrades, real applications, fuzzing. MINUTES=60 runs a part, and the next call resumes'
	@echo 'make test-long-status   when each long test last passed, and on which sources'
	@echo 'make simulate   groups of managers under seeded faults: SEEDS=1000 of them, starting at FROM=1'
	@echo 'make simulate-state   the store, its keys and watches under seeded faults: SEEDS and FROM as above'
	@echo 'make simulate-cluster   planners, dispatcher and agents over Raft, under seeded faults: SEEDS and FROM as above'
	@echo 'make lint       checks the style: swift format, ESLint, tsc, luacheck, shellcheck, flake8, mypy, and the rules of Tests/RepositoryTests'
	@echo 'make format     formats the sources with swift format'
	@echo 'make docs       writes the reference pages of the manual (docs/manual/reference/clusterctl.md and clusterd.md), and the chart of the README'
	@echo 'make bench      about 40 minutes: Martlet compared with Docker, Nomad, etcd and Consul, with one table of ratios at the end'
	@echo 'make bench-events   hours: failed requests during deployments, drains, reboots and faults. EVENTS, MANAGERS and SYSTEMS choose a part'
	@echo 'make bench-kv   only keys and the catalog, compared with etcd and Consul'
	@echo 'make bench-names   the DNS server, compared with dnsmasq and knot; make bench-catalog: the latency of health changes, and 100,000 instances'
	@echo 'make bench-proxy   the reverse proxy (routes), compared with a plain HAProxy, Caddy and Traefik'
	@echo 'make bench-volumes   moves, failover and backups of PostgreSQL, the cost of standby copies, and the template postgres'
	@echo 'make bench-deploy   git push and rollback of the example shop, compared with docker-compose; large stacks'
	@echo 'make bench-dashboard   the dashboard in Chromium: first paint, update latency, idle pages'
	@echo 'make bench-provision   creating a cluster from three empty hosts, through ssh'
	@echo 'make bench-isolation   the cost of network policies and of user namespaces'
	@echo 'make bench-idle    the CPU time of idle managers'
	@echo 'make bench-sleep   the first response of a sleeping stack, compared with its container alone'
	@echo 'make bench-logs    searching 1 GB of stored logs, compared with zstd and grep; the cost of storing them'
	@echo 'make bench-hosts   services on 10, 20 and 40 hosts'
	@echo 'make bench-sites   throughput within a site, and between sites compared with plain WireGuard'
	@echo 'make bench-sizes   large inputs: keys, variables, logs, networks, services, tasks'
	@echo 'make bench-scale   10,000 simulated agents and 100,000 tasks; AGENTS=500 TASKS=5000 for fewer'
	@echo 'make bench-placement TRACES=DIRECTORY   days of real workloads through the planners; CLUSTERS=100 for fewer'
	@echo 'make bench-images  pulls and builds, compared with Docker'
	@echo 'make run        as root: a cluster of one node on this machine, with its dashboard; make stop removes it'
	@echo 'make demo       a guided demo on five hosts on this machine; make demo-down removes them'
	@echo 'make clean      removes the build products'

deps:
	@$(DEPS)

# Warnings are errors as in Tests/check. The two share .build, and different flags would rebuild all of it.
build: deps
	MARTLET_WARNINGS=errors $(PROGRAMS)

release: deps
	@echo 'make release: 10 to 35 minutes on two cores the first time'
	$(PROGRAMS) $(RELEASE)

# These take the programs from $(BUILT) and build nothing: BUILT=.build/debug packages a debug build.
package:
	@$(DEPS) package
	BUILT=$(BUILT) deploy/package/deb

dist:
	@$(DEPS) package
	BUILT=$(BUILT) deploy/package/tar

PACKAGES ?= .build/package/*.deb
repository:
	@$(DEPS) package
	deploy/package/repository '$(REPOSITORY)' $(PACKAGES)

image:
	@$(DEPS) package image
	BUILT=$(BUILT) deploy/image/build

# Its unit would hide the one of the Debian package.
install:
	@if [ -z '$(DESTDIR)' ] && dpkg -s martlet >/dev/null 2>&1; then \
		echo 'the Debian package martlet is installed: update it by `make package` and apt, or remove it first' >&2; exit 1; fi
	BUILT=$(BUILT) deploy/package/stage '$(DESTDIR)' $(PREFIX) /etc/systemd/system

test: deps
	@echo 'make test: 20 to 70 minutes on two cores, depending on their speed'
	SWIFT=$(SWIFT) BUILD_FLAGS='$(TEST_FLAGS)' Tests/run

check: deps
	@SWIFT=$(SWIFT) Tests/check $(T)

test-long:
	@echo 'make test-long: a release build, then $(if $(MINUTES),$(MINUTES) minutes of tests,several hours of tests; MINUTES=60 runs a part)'
	$(MAKE) release
	$(COMPILE) $(RELEASE) --product simulate-agents
	$(COMPILE) $(RELEASE) --product serve-names
	BUILT=$(BUILT) MINUTES=$(MINUTES) Tests/run-long $(T)

test-long-status:
	@Tests/run-long --status

SEEDS ?= 1000
FROM ?= 1
simulate: deps
	$(COMPILE) $(RELEASE) --product raft-simulate
	.build/release/raft-simulate --from $(FROM) --seeds $(SEEDS) --keep-going

simulate-state: deps
	STATE_SEEDS=$(SEEDS) STATE_FROM=$(FROM) SWIFT=$(SWIFT) Tests/check StateSimulationTests

simulate-cluster: deps
	CLUSTER_SEEDS=$(SEEDS) CLUSTER_FROM=$(FROM) SWIFT=$(SWIFT) Tests/check ControlPlaneSimulationTests

lint: deps
	@$(DEPS) lint
	SWIFT=$(SWIFT) Tests/lint
	SWIFT=$(SWIFT) Tests/check RepositoryTests

format:
	$(SWIFT) format format --in-place --parallel --recursive $(SOURCES)

docs: build
	.build/debug/clusterctl help --format markdown >docs/manual/reference/clusterctl.md
	.build/debug/clusterd --help=markdown >docs/manual/reference/clusterd.md
	MARTLET_DOCS=write $(MAKE) check T=LabelReferenceTests
	deploy/bench/ratios.py chart docs/events.tsv docs/ratios.tsv >docs/benchmarks.svg

bench: export RATIOS = $(CURDIR)/.build/ratios.tsv
bench: release
	@$(DEPS) demo bench
	$(COMPILE) $(RELEASE) --product simulate-agents
	@: >'$(RATIOS)'
	deploy/bench/containers
	deploy/bench/replicas
	deploy/bench/failover
	deploy/bench/placements
	deploy/bench/idle peers
	deploy/bench/kv
	deploy/bench/consul
	SYSTEMS='martlet haproxy' deploy/bench/proxy rates
	deploy/bench/volumes rates
	@deploy/bench/ratios.py table '$(RATIOS)'

# BIN names a folder with programs that are built already.
bench-events: $(if $(BIN),,release)
	@$(DEPS) run test bench
	deploy/bench/events

bench-hosts: release
	deploy/bench/hosts

bench-sites: release
	@$(DEPS) bench
	deploy/bench/sites

bench-idle: release
	@$(DEPS) demo test
	deploy/bench/idle routes

bench-sleep: release
	@$(DEPS) demo test
	deploy/bench/sleep

bench-logs: release
	@$(DEPS) demo bench
	deploy/bench/logs

bench-sizes: release
	@$(DEPS) bench
	deploy/bench/sizes

bench-images: release
	@$(DEPS) bench test
	deploy/bench/images

bench-kv: release
	@$(DEPS) bench
	deploy/bench/kv rates leader watch task
	deploy/bench/consul

bench-names:
	@$(DEPS) build bench
	$(COMPILE) $(RELEASE) --product serve-names
	deploy/bench/names

bench-proxy: release
	@$(DEPS) bench
	deploy/bench/proxy

bench-volumes: release
	@$(DEPS) bench test long
	deploy/bench/volumes
	deploy/bench/postgres
	BUILT=.build/release SEED=0 AWAY=180 PARTS= Tests/Long/postgres

bench-deploy: release
	@$(DEPS) bench test long
	deploy/bench/deploy

bench-dashboard: release
	@$(DEPS) demo long
	deploy/bench/dashboard

bench-provision: release
	@$(DEPS) package long
	deploy/bench/provision

bench-isolation: release
	@$(DEPS) bench
	deploy/bench/isolation

bench-catalog: release
	@$(DEPS) bench
	$(COMPILE) $(RELEASE) --product simulate-agents
	deploy/bench/catalog

bench-scale: release
	@$(DEPS) bench
	$(COMPILE) $(RELEASE) --product simulate-agents
	deploy/bench/scale

CLUSTERS ?= 1000
bench-placement: deps
	@[ -d '$(TRACES)' ] || { echo 'make bench-placement: set TRACES to the directory with the traces. See docs/benchmarks.md'; exit 2; }
	$(COMPILE) $(RELEASE) --product replay-placement
	.build/release/replay-placement '$(TRACES)' $(CLUSTERS)

demo:
	@echo 'make demo: four to eleven minutes on two cores the first time, half a minute later'
	@echo '1/3 installing what is missing (the first time: half a minute)'
	@$(DEPS) build run demo
	@echo '2/3 building clusterd and clusterctl (the first time: three to ten minutes on two cores)'
	@$(DEMO_BUILD)
	@echo '3/3 starting five hosts and a service on them (20 seconds)'
	@BIN=$(CURDIR)/.build-demo/debug deploy/demo/run

demo-down:
	deploy/demo/down

# BIN names a folder with programs that are built already.
run:
	@$(DEPS) run $(if $(BIN),libraries,build)
	@deploy/run/start --check
ifeq ($(BIN),)
	@echo 'building clusterd and clusterctl (the first time: three to ten minutes on two cores)'
	@$(DEMO_BUILD)
endif
	@BIN='$(or $(BIN),.build-demo/debug)' deploy/run/start

stop:
	@deploy/run/stop

clean:
	rm -rf .build .build-test .build-demo
