# Runs all checks and tests on Linux, also the last release's, and the README's two commands on macOS.
name: Test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  linux:
    runs-on: ubuntu-26.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        command: [.ci/container, ".ci/container npm test -- --release", ".ci/container npm run test:released"]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0
      - name: Allow user namespaces, which Ubuntu restricts
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      # The tests need Debian's packages: Ubuntu has Chromium only as a snap, and its mirrors lack Debian's Wine.
      - run: ${{ matrix.command }}

  macos:
    # A release requires only the Linux jobs.
    if: github.ref_type != 'tag'
    runs-on: macos-26
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with:
          node-version: 26
          package-manager-cache: false
      - name: Run npm start, and store a key
        timeout-minutes: 10
        run: |
          npm start &
          agent=$!
          trap 'kill "$agent"; wait' EXIT
          until curl --silent --fail --request PUT --data blue http://127.0.0.1:8500/v1/kv/app/color; do
            kill -0 "$agent"
            sleep 1
          done
          test "$(bin/proconsul kv get app/color)" = blue
      - run: npm test
