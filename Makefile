# What people ask for; CMakeLists.txt knows what is built. `make help` lists the verbs.
PREFIX ?= /usr/local
KAFKA_HOME ?= $(PREFIX)/kafka
ZOOKEEPER_HOME ?= $(PREFIX)/zookeeper
JOBS ?= $(shell nproc)
RUNS ?= 200
TIME ?= 60
packages = scripts/packages.sh

.DEFAULT_GOAL := build
.PHONY: build build-time demo run test interop check sanitizers tidy unit precommit sim soak fuzz bench golden docs fmt install uninstall release help clean deps-%

help: ## list the verbs
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | expand -t 14

deps-%:
	@$(packages) $*

build: deps-build ## build/kz, optimised
	@scripts/build.sh kz $(JOBS)

build-time: ## where the last build of each object took longest, in seconds
	@awk 'NR > 1 { s = ($$2 - $$1) / 1000; all += s; took[$$4] = s } END { for (o in took) printf "%6.1f %s\n", took[o], o; printf "%6.1f in all\n", all }' build/.ninja_log | sort -rn | head -$(or $(MOST),20)

demo: build ## the main job on real input, SIGKILL included
	@tests/e2e/demo.sh build/kz

run: build ## kz dev in the foreground
	@exec build/kz dev

test: deps-test ## unit, simulation and end-to-end tests that need Debian's packages alone
	@scripts/test.sh test

interop: deps-interop ## peers from Maven Central, npm, PyPI and Go's module proxy
	@scripts/test.sh interop

check: deps-check ## clang-format, clang-tidy, unit and end-to-end tests under the sanitizers, fuzz corpora
	@scripts/test.sh check

sanitizers: deps-check ## build what `make check` runs under the sanitizers, at low priority
	@nice scripts/test.sh sanitizers

tidy: deps-check ## clang-tidy over the sources
	@scripts/tidy.sh

unit: deps-test ## while you edit: one folder of tests/unit, not optimised: make unit T=storage [F=part of a file's name]
	@scripts/test.sh unit

precommit: deps-test ## formatting, layering, unit tests: a few minutes
	@scripts/test.sh precommit

sim: build ## replay one simulated run: make sim SEED=7
	@cmake --preset release -DBUILD_TESTING=ON > /dev/null && cmake --build build --target kz_sim -j $(JOBS) && build/tests/kz_sim --seed $(or $(SEED),1)

soak: build deps-test ## faults at random as long as asked: make soak RUNS=5000 (simulated) MINUTES=60 (three real brokers)
	@cmake --preset release -DBUILD_TESTING=ON > /dev/null && cmake --build build --target kz_sim -j $(JOBS) && build/tests/kz_sim --seed $(or $(SEED),1) --runs $(RUNS) --quiet
	@/usr/bin/python3 tests/soak/kafka.py build/kz --minutes $(or $(MINUTES),10) $(if $(SEED),--seed $(SEED))

fuzz: deps-check ## libFuzzer on each parser: make fuzz [T=kafka_request] [TIME=60]
	@tests/tools/fuzz.sh $(TIME) $(T)

bench: deps-interop ## the figures, each beside its ceiling or Apache's in the same run: make bench [B=tls]
	@scripts/test.sh bench

golden: deps-interop ## renew the golden data from real peers
	@tests/tools/golden.sh

docs: build ## man pages and completions from the option tables
	@scripts/docs.sh build/kz

fmt: deps-check ## clang-format in place
	@git ls-files '*.h' '*.cc' | xargs clang-format-19 -i

install: build ## [PREFIX= KAFKA_HOME= ZOOKEEPER_HOME= DESTDIR=]
	@scripts/install.sh build/kz "$(DESTDIR)" "$(PREFIX)" "$(KAFKA_HOME)" "$(ZOOKEEPER_HOME)"

uninstall: ## what install put there, with the same variables; Apache's scripts come back
	@scripts/install.sh --remove "$(DESTDIR)" "$(PREFIX)" "$(KAFKA_HOME)" "$(ZOOKEEPER_HOME)"

release: deps-build ## dist/kz for any Linux with this processor, and a tar.gz with the homes that scripts name
	@scripts/release.sh $(JOBS)

clean: ## remove build/ and dist/
	@rm -rf build dist
