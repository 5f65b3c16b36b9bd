# Runs one command in a checkout, as root on Debian: the system whose etcd, kubectl and containerd the tests are written for.
name: Run on Debian

on:
  workflow_call:
    inputs:
      command:
        type: string
        required: true
      timeout-minutes:
        type: number
        required: true
      artifact:
        description: Name under which the folder .cache/artifact is kept, also after a failure
        type: string
        default: ""

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.timeout-minutes }}
    container:
      image: node:20-bookworm
      # Tests create namespaces and cgroups. containerd keeps its overlays in /tmp, which must not be an overlay itself.
      options: --privileged --init --cgroupns=host --volume /tmp
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # Upgrade tests check out an earlier release.
          fetch-depth: 0
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - name: Run
        env:
          COMMAND: ${{ inputs.command }}
        run: bash -c "$COMMAND"
      - if: always() && inputs.artifact != ''
        uses: actions/upload-artifact@v4
        with:
          name: ${{ inputs.artifact }}
          path: .cache/artifact
          include-hidden-files: true
