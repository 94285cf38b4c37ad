# Runs a night in four shards on GitHub Actions, and keeps the merged store in the cache.
# Save it as .github/workflows/nightly.yml beside a nightly.yaml; see ../guides/nightly.md.
name: nightly
on:
  schedule:
    - cron: "30 2 * * *"              # UTC
  workflow_dispatch:
concurrency: nightly                  # one night at a time extends the store
defaults:
  run:
    shell: bash
env:
  NIGHT: run-${{ github.run_number }}
jobs:
  package:
    runs-on: ubuntu-latest
    steps:
      - env:
          URL: ${{ vars.STOAT_DEB_URL }}
          SHA256: ${{ vars.STOAT_DEB_SHA256 }}
        run: |
          curl --fail --location --output stoat.deb "$URL"
          echo "$SHA256  stoat.deb" | sha256sum --check
      - uses: actions/upload-artifact@v4
        with: {name: package, path: stoat.deb, overwrite: true}

  shard:
    needs: package
    runs-on: ubuntu-latest
    container: debian:12              # has RabbitMQ 3.10.8
    timeout-minutes: 180              # more than the budget
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with: {name: package}
      - uses: actions/cache/restore@v4
        with: {path: store, key: "store-${{ github.run_id }}", restore-keys: store-}
      - run: apt-get update && apt-get install --yes ./stoat.deb rabbitmq-server
      - run: stoat nightly nightly.yaml --store store --night "$NIGHT" --shard ${{ matrix.shard }}/4
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: shard-${{ matrix.shard }}
          path: |
            store/store.json
            store/nights/${{ env.NIGHT }}
          include-hidden-files: true  # stoat verify needs every file
          overwrite: true

  merge:
    needs: shard
    if: ${{ !cancelled() }}
    runs-on: ubuntu-latest
    container: debian:12
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with: {name: package}
      - uses: actions/download-artifact@v4
        with: {pattern: shard-*, path: artifacts}
      - uses: actions/cache/restore@v4
        with: {path: store, key: "store-${{ github.run_id }}", restore-keys: store-}
      - run: apt-get update && apt-get install --yes ./stoat.deb
      - run: stoat nightly --store store --night "$NIGHT" --merge artifacts
      - if: always()
        run: cat "store/nights/$NIGHT/summary.md" >>"$GITHUB_STEP_SUMMARY"
      - if: always()
        uses: actions/cache/save@v4   # actions/cache saves nothing after a failure
        with: {path: store, key: "store-${{ github.run_id }}-${{ github.run_attempt }}"}
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: store
          path: |
            store
            !store/latest
          include-hidden-files: true
          overwrite: true
