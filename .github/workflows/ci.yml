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
      - run: .ci/run
