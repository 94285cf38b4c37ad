# Every target first installs what is missing (scripts/bootstrap says nothing when nothing is).

# SwiftPM starts modules in the order of their names. With more jobs than cores, no long chain of
# modules is left for the end. Both builds skip debug information and the compiler's self-checks.
COMMON_FLAGS = -c release --jobs $(shell echo $$((2 * $$(nproc)))) -debug-info-format none \
  -Xswiftc -no-emit-module-separately-wmo -Xswiftc -Xfrontend -Xswiftc -disable-llvm-verify \
  -Xswiftc -Xfrontend -Xswiftc -sil-verify-none
# The optimised build, which programs, packages and tests share. Without the last flag, the program
# looks up more types by name when it starts.
SWIFT_FLAGS = $(COMMON_FLAGS) -Xswiftc -enable-testing --explicit-target-dependency-import-check error \
  -Xswiftc -Xfrontend -Xswiftc -disable-concrete-type-metadata-mangled-name-accessors
# The quick build, which the demo and `make test` share: nothing is optimised.
QUICK_FLAGS = $(COMMON_FLAGS) --scratch-path .build/quick -Xswiftc -Onone -Xswiftc -DQUICK_BUILD \
  -Xswiftc -enable-testing
BUILD_FLAGS =
BUILD = STOAT_STATIC_RUNTIME=1 scripts/build/swift build $(SWIFT_FLAGS) $(BUILD_FLAGS)
STOAT = .build/release/stoat
QUICK_STOAT = .build/quick/release/stoat
SEED = 1
# RabbitMQ 4 has no mirrored queues. Unless the system's package is a 3.x, the demo installs this one.
DEMO_VERSION = $(if $(shell ls -d /usr/lib/rabbitmq/lib/rabbitmq_server-3.* 2>/dev/null),,3.10.8)
SWIFT_CODE = Package.swift Examples Sources Workloads Checkers Tests

GATE_TARGETS = test-main test-migration test-applications test-attached test-extended

.PHONY: demo demo-rabbitmq build install package check test $(GATE_TARGETS) test-all test-unit \
  test-build test-build-quick soak bench format lint clean bootstrap bootstrap-embedded bootstrap-tests
.DEFAULT_GOAL := demo

define BUILD_PROGRAMS
STOAT_TARGETS='stoat stoat-node' $(BUILD)
@scripts/build/note-commit $(STOAT)
@scripts/build/note-digest $(STOAT)
endef

# Classic, mirrored and quorum queues under the same faults, on the embedded broker. The last fault
# begins by 32 s; the shorter load leaves the 60 s outage limit untested.
demo: bootstrap-embedded
	@test -x $(QUICK_STOAT) || echo 'The first build takes several minutes. The demo itself takes about one.'
	@STOAT_TARGETS='stoat stoat-node' scripts/build/progress scripts/build/swift build $(QUICK_FLAGS) $(BUILD_FLAGS)
	@scripts/build/note-commit $(QUICK_STOAT)
	$(QUICK_STOAT) compare --system embedded --scenario split-brain --seed $(SEED) --no-control --load 36s --expect scenario
	@echo
	@echo "The demo succeeded: \"mirrored: invalid\" is the expected result. During the partition, both sides"
	@echo "confirmed messages for the mirrored queue, and one side's were discarded when its node rejoined."
	@echo "RabbitMQ documents this loss. The quorum queue confirms only what a majority has stored, and lost nothing."
	@echo
	@echo "This ran on Stoat's embedded broker, a model of RabbitMQ; it is not evidence about RabbitMQ."
	@echo "To build the optimised program, install RabbitMQ and run the same faults on it: make demo-rabbitmq"

# The same on RabbitMQ, with a control run and the full load: about four minutes.
demo-rabbitmq: build
	$(if $(DEMO_VERSION),@scripts/bootstrap --versions && $(STOAT) rabbitmq install $(DEMO_VERSION) >/dev/null)
	$(STOAT) compare --scenario split-brain --seed $(SEED) $(DEMO_VERSION:%=--rabbitmq %)

build: bootstrap
	$(BUILD_PROGRAMS)

# For everybody on the machine, or below PREFIX; without Swift to run it.
PREFIX = /usr/local
install: build
	scripts/install $(abspath $(PREFIX))

# A .deb, a .tar.gz and SHA256SUMS in dist/.
package: bootstrap-embedded
	$(BUILD_PROGRAMS)
	scripts/package

# The quick tests and one comparison on RabbitMQ. It uses the optimised build if there is one, and
# otherwise the demo's.
BUILT_STOAT := $(wildcard $(STOAT))
test: $(if $(BUILT_STOAT),test-build,test-build-quick)
	@scripts/test/quick $(dir $(or $(BUILT_STOAT),$(QUICK_STOAT))) $(DEMO_VERSION)

# One gate each; see Tests/Support/TestNeeds/Gate.swift.
$(GATE_TARGETS): test-%: test-build
	@STOAT_GATES=$* scripts/test/all

# Every test, whatever its gate.
test-all: test-build
	@env -u STOAT_GATES scripts/test/all

# The unit tier of Package.swift, which needs no RabbitMQ.
test-unit: bootstrap-embedded
	$(BUILD) --build-tests
	@scripts/test/all unit

# `swift test`. T=Broker builds only that test target and its dependencies, and F=Journal is a filter.
check: bootstrap-tests
	@scripts/test/one '$(T)' '$(F)' $(BUILD_FLAGS)

test-build-quick: bootstrap
	@STOAT_TARGETS="stoat stoat-node $$(scripts/test/targets --names unit)" \
	  scripts/build/progress scripts/build/swift build $(QUICK_FLAGS) $(BUILD_FLAGS) --build-tests

test-build: bootstrap-tests
	$(BUILD) --build-tests
	@scripts/build/note-digest $(STOAT) .build/release/prompt-stoat .build/release/*.xctest

# The tables of docs/reference/results.md, and the controller killed in the middle of each fault, our own
# broker through 20,000 seeds: some hours.
soak: test-build
	@scripts/bootstrap --soak
	scripts/soak/quick-build
	scripts/soak/checkers
	scripts/soak/full-size
	scripts/soak/sanitizers
	scripts/soak/liars
	scripts/soak/clients
	scripts/soak/losing
	scripts/soak/scenarios
	scripts/soak/disks
	scripts/soak/heal
	scripts/soak/hosts
	scripts/soak/conda-forge
	scripts/soak/assess
	scripts/soak/advice
	scripts/soak/rehearsal
	scripts/soak/migration
	scripts/soak/applications
	scripts/soak/attached
	scripts/soak/systemd
	scripts/soak/machines
	scripts/test/tutorials --rabbitmq
	scripts/soak/copies
	scripts/soak/install
	scripts/soak/kit
	scripts/soak/broker
	scripts/soak/simulator
	scripts/soak/explore
	scripts/soak/planted-bugs
	scripts/soak/matrix
	scripts/soak/oracle
	scripts/soak/generated
	scripts/soak/shrink
	scripts/soak/bug-reports
	scripts/soak/traces
	scripts/soak/storm
	scripts/soak/mutants
	scripts/soak/failpoints
	scripts/soak/nightly
	scripts/soak/accidents
	scripts/soak/slurm
	scripts/soak/reports

# Ratios measured side by side: recording against a plain write, checking against a plain pass, our
# client against rabbitmq-c, our SSH sessions against OpenSSH's.
bench: test-build
	$(STOAT) bench history
	$(STOAT) bench check
	$(STOAT) bench check --crashed 20 --operations 1000000
	scripts/bench/check --operations 1000000
	scripts/bench/traces
	scripts/bench/extension
	scripts/bench/assess
	scripts/bench/proxy
	scripts/bench/application
	$(STOAT) bench client
	$(STOAT) bench nightly
	scripts/bench/ssh
	scripts/bench/copy
	scripts/bench/storm

format: bootstrap
	swift format format --in-place --parallel --recursive $(SWIFT_CODE)

lint:
	@scripts/bootstrap --lint
	swift format lint --strict --parallel --recursive $(SWIFT_CODE)
	scripts/lint/scripts

# Runs are evidence: they stay until you remove them.
clean:
	rm -rf .build dist

bootstrap:
	@scripts/bootstrap

bootstrap-embedded:
	@scripts/bootstrap --no-rabbitmq

# What tests need besides: an sshd, tools for networks, and two versions of RabbitMQ.
bootstrap-tests:
	@scripts/bootstrap --tests
	@test -d /usr/lib/rabbitmq/lib/rabbitmq_server-3.10.8 || scripts/rabbitmq 3.10.8
	@scripts/rabbitmq 4.0.5
