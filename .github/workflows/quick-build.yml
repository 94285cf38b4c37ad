name: Quick build
on:
  push:
    branches: [main]
    paths: [Package.swift, Makefile]
  pull_request:
    paths: [Package.swift, Makefile]
permissions:
  contents: read
jobs:
  demo:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    container:
      image: swift:6.3-bookworm
      options: --init
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      # The checkout belongs to the runner's user, and the container runs as root.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: scripts/bootstrap --no-rabbitmq && scripts/soak/quick-build
