name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 150
    container:
      image: swift:6.3-bookworm
      # The tests create network namespaces and mount FUSE file systems. An init process reaps the
      # nodes that they kill.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      # The checkout belongs to the runner's user, and the container runs as root.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # The rehearsal tests take RabbitMQ 3.13.7 and 4.2.5 from conda-forge. The action adds
      # micromamba to PATH.
      - uses: mamba-org/setup-micromamba@v2
        with: {init-shell: none, generate-run-shell: false}
      - run: .ci/run
