name: CI
on:
  push:
    branches: [main]
    tags: ['v*']
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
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
      # The tests take RabbitMQ 3.13.7 and 4.2.5 from conda-forge. The action adds micromamba to
      # PATH.
      - uses: mamba-org/setup-micromamba@v2
        with: {init-shell: none, generate-run-shell: false}
      # Changes pass the main job's gate. Nights, release tags and manual runs get every test.
      - run: .ci/run "$GATE"
        env:
          GATE: >-
            ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
            || github.ref_type == 'tag') && 'test-all' || 'test-main' }}
