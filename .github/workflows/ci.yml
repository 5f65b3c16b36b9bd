name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  verify:
    uses: ./.github/workflows/on-debian.yml
    with:
      command: bash .ci/run
      timeout-minutes: 40

  package:
    uses: ./.github/workflows/on-debian.yml
    with:
      command: >-
        mkdir -p .cache/artifact && npm pack --pack-destination .cache/artifact &&
        cp test/interop/platforms/smoke-main.ts .cache/artifact/smoke.mts
      timeout-minutes: 15
      artifact: package

  # The commands that people run beside a cluster, from the package file.
  platforms:
    needs: package
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: Windows, runner: windows-2025 }
          - { name: macOS, runner: macos-15 }
          - { name: arm64, runner: ubuntu-24.04-arm }
          - { name: Alpine, runner: ubuntu-24.04, image: "node:26-alpine", flags: --no-addons }
          - { name: glibc 2.31, runner: ubuntu-24.04, image: "node:26-bullseye", flags: --no-addons }
    name: ${{ matrix.name }}
    runs-on: ${{ matrix.runner }}
    container: ${{ matrix.image }}
    timeout-minutes: 20
    steps:
      - if: ${{ !matrix.image }}
        uses: actions/setup-node@v4
        with:
          node-version: 26
      - uses: actions/download-artifact@v4
        with:
          name: package
      - shell: sh
        run: |
          echo '{}' > package.json
          npm install --no-audit --no-fund ./keelson-*.tgz
          node smoke.mts . ${{ matrix.flags }}
