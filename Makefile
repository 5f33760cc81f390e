# Shortcuts for the CMake presets and the test suites. `make help` lists the first ones to know, and `make help-all` all.
PREFIX ?= /usr/local
# Only the command line sets the homes, because profiles export these variables for Apache's installations.
KAFKA_HOME = $(PREFIX)/kafka
ZOOKEEPER_HOME = $(PREFIX)/zookeeper
# Only the command line sets ARCH, because many environments define it for other purposes.
ARCH =
CROSS = $(if $(filter aarch64,$(shell uname -m)),,$(filter arm64,$(ARCH)))
RUNS ?= 200
TIME ?= 60
JOBS ?= $(shell scripts/jobs.sh)
export JOBS := $(JOBS)
SUITES ?= lint site test test-long test-sim test-distance test-ui interop test-apps model tidy asan tsan fuzz-short soak-short test-release \
          test-packages test-deploy test-images test-kubernetes test-builds test-arm64

.DEFAULT_GOAL := build
.NOTPARALLEL:
.PHONY: build install uninstall release demo run test test-long test-all test-status test-sim test-ui interop test-apps lint tidy tidy-new sanitize asan tsan \
        test-release test-packages test-builds test-deploy image test-images test-kubernetes unit sim sim-coverage model soak soak-overload soak-short \
        test-arm64 test-distance repeat-dev fuzz fuzz-minimize fuzz-short bench golden docs site fmt clean help help-all dev

build: ## Build build/kz with full optimization; installs no packages
	@scripts/build.sh optimized kz

install: build ## Install [PREFIX= KAFKA_HOME= ZOOKEEPER_HOME= DESTDIR=]
	@scripts/install.sh build/optimized/kz "$(DESTDIR)" "$(PREFIX)" "$(KAFKA_HOME)" "$(ZOOKEEPER_HOME)"

uninstall: ## Undo `make install`, given the same variables
	@scripts/install.sh --remove "$(DESTDIR)" "$(PREFIX)" "$(KAFKA_HOME)" "$(ZOOKEEPER_HOME)"

release: packages-release $(CROSS:%=packages-%) ## Install packages, and build the static dist/kz, its archives, the deb, the rpm and the wheel [ARCH=arm64]
	@scripts/release.sh $(ARCH)

image: packages-image release ## Build the container images [ENGINE=docker|podman ARCH=arm64]
	@scripts/image.sh dist/$(CROSS:%=%/)kz build/image

demo: dev ## Install packages, build without optimization, and run a demonstration
	@tests/e2e/demo.sh build/kz
	@echo 'build/kz was built without optimization, to save time. Run `make` to build the fast one.'

run: dev ## Run `kz dev` in the foreground
	@exec build/kz dev

test: packages-test ## Install packages and run the unit, simulation and end-to-end tests
	@scripts/test.sh test

test-long: packages-interop ## Run what `make test` leaves out: slow tests, fuzz corpora, and tests that need Java or root
	@scripts/test.sh long

test-all: ## Run every suite that has not passed at this commit (hours; can be resumed) [SUITES="lint tidy"]
	@scripts/test-all.sh $(SUITES)

test-status: ## Show the commit at which each suite of test-all last passed
	@scripts/test-all.sh --status $(SUITES)

lint: packages-lint ## Check formatting, types, Python and shell code
	@scripts/test.sh lint

test-sim: packages-test ## Run the simulation tests with all their seeds, in an optimized build
	@scripts/test.sh sim

test-distance: packages-distance ## Run the replication and ZooKeeper end-to-end tests with a slow loopback [ROUND_TRIP_MS=4]
	@scripts/test.sh distance

test-ui: packages-ui ## Test the web console in Chromium, against kz and Apache Kafka
	@scripts/test.sh ui

interop: packages-interop ## Test against Apache's servers and tools and other clients
	@scripts/test.sh interop

test-apps: packages-apps ## Run Kafka Connect, MirrorMaker 2, Flink, Spring Boot and Patroni through failures
	@scripts/test.sh apps

repeat-dev: packages-interop dev ## Repeat the consumer tests of `kz dev` beside two busy loops, to find intermittent failures
	@tests/tools/peers.sh
	@KZ="$$PWD/build/dev/kz" tests/tools/repeat-dev.sh

tidy: packages-tidy ## Run clang-tidy on the whole product
	@scripts/tidy.sh

tidy-new: packages-tidy ## Run clang-tidy on the files that were added after 0.5.0, tests included
	@scripts/tidy.sh --new

sanitize: asan tsan ## Run tests under ASan and UBSan (make asan), and under TSan (make tsan)

asan tsan: packages-clang
	@scripts/test.sh $@

test-release: packages-test-release release ## Run the end-to-end tests on the static binary, and test its archive
	@scripts/test.sh release

test-packages: packages-systemd release ## Test the deb, the rpm and the archives on hosts with systemd
	@scripts/test.sh packages

test-deploy: packages-deploy ## Test `kz deploy` on hosts with systemd and sshd, under load
	@scripts/test.sh deploy

test-images: packages-containers release ## Test the container images with compose files and Testcontainers
	@scripts/test.sh images

test-kubernetes: packages-kubernetes release ## Test the Helm chart on a Kubernetes control plane and kubelet, under load
	@scripts/test.sh kubernetes

test-builds: packages-test ## Build with plain CMake and GCC, and with conda-forge's toolchain
	@scripts/test.sh builds

test-arm64: packages-containers packages-arm64 ## Cross-compile for arm64, and test under qemu and together with x86-64
	@scripts/test.sh arm64

unit: packages-test ## Build and run one folder of tests/unit: make unit T=storage [F=part_of_file_name]
	@scripts/test.sh unit

sim: packages-test ## Replay one simulation: make sim SEED=7 [ARGS=--cluster]
	@scripts/build.sh dev kz_sim
	@build/dev/tests/kz_sim --seed $(or $(SEED),1) $(ARGS)

sim-coverage: packages-clang ## Measure what the Kafka simulator reaches of storage, replication and the controller [RUNS=200]
	@scripts/build.sh coverage kz_sim kz_test_storage kz_test_broker
	@scripts/sim-coverage.py build/coverage/tests $(RUNS)

model: packages-test ## Check the election protocol with spin, with larger bounds than the other suites
	@KZ_FULL_MODEL=1 scripts/python.sh -m pytest -q -s -p no:cacheprovider tests/model

soak: packages-interop ## Inject random faults: make soak RUNS=5000 (simulated) MINUTES=60 (real)
	@scripts/build.sh soak kz kz_sim
	@tests/tools/peers.sh
	@build/soak/tests/kz_sim --seed $(or $(SEED),1) --runs $(RUNS) --quiet $(ARGS)
	@scripts/python.sh tests/soak/kafka.py build/soak/kz --minutes $(or $(MINUTES),10) $(if $(SEED),--seed $(SEED))

soak-overload: packages-interop ## Check that saturated CPUs and slow disks cause no failover [MINUTES=60]
	@scripts/build.sh optimized kz
	@scripts/python.sh tests/soak/overload.py build/optimized/kz --minutes $(or $(MINUTES),60)

soak-short:
	@$(MAKE) --no-print-directory soak RUNS=500 MINUTES=5 ARGS=--cluster

fuzz: packages-clang ## Run libFuzzer on each parser: make fuzz [T=kafka_request] [TIME=60]
	@tests/tools/fuzz.sh $(TIME) $(T)

fuzz-minimize: packages-clang ## Save the inputs that `make fuzz` has found in tests/fuzz/minimized [T=kafka_request]
	@tests/tools/fuzz.sh minimize $(T)

fuzz-short:
	@$(MAKE) --no-print-directory fuzz TIME=10

bench: packages-release packages-deploy packages-distance $(if $(B),packages-containers) ## Measure kz and write docs/benchmarks.md, or run one script: make bench [B=tls]
	@scripts/test.sh bench

golden: packages-interop ## Record the golden test data again from Apache's programs
	@tests/tools/golden.sh

docs: dev ## Generate the man pages, completions and reference pages
	@scripts/docs.sh build/kz

site: packages-site ## Build the documentation as build/site/index.html, and check its links
	@scripts/site.sh

fmt: packages-lint ## Format the C++, Python and TypeScript sources
	@git ls-files '*.h' '*.cc' | xargs clang-format-22 -i
	@scripts/ruff.sh format
	@cd cmd/ui/web && npm ci --prefer-offline --silent && npm run --silent format

clean: ## Remove build/ and dist/
	@rm -rf build dist

FIRST_TARGETS = demo run build install release test unit lint
describe = for target in $(1); do sed -nE "s/^($$target):.*\#\# /\1\t/p" Makefile; done | expand -t 16

help:
	@$(call describe,$(FIRST_TARGETS))
	@printf '\nmake help-all lists all targets.\n'

help-all:
	@$(call describe,'[a-z0-9-]+')

dev: packages-build
	@scripts/build.sh dev kz

packages-%:
	@scripts/packages.sh $*
