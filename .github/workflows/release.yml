# A tag vX.Y.Z is tested, built and attached to a draft release, which a maintainer publishes.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    uses: ./.github/workflows/on-debian.yml
    with:
      command: bash .ci/release "$GITHUB_REF_NAME" .cache/artifact
      timeout-minutes: 30
      artifact: release

  verify:
    uses: ./.github/workflows/on-debian.yml
    with:
      command: bash .ci/run
      timeout-minutes: 40

  draft:
    needs: [build, verify]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - run: sha256sum --check SHA256SUMS
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "Keelson $GITHUB_REF_NAME" --notes "See CHANGELOG.md." ./*
