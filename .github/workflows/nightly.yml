name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  tier:
    strategy:
      fail-fast: false
      matrix:
        # Each tier of test/nightly/tiers.ts on a machine of its own, except those that need a manual setup.
        tier:
          [
            e2e,
            machines,
            nodes,
            vm,
            conformance,
            gateway-api,
            plan,
            chaos,
            application,
            operator-chaos,
            backup,
            parity,
            soak,
            fuzzing,
            history,
            recording,
            ledger,
            recoveries,
            planted,
            simulation,
          ]
    uses: ./.github/workflows/on-debian.yml
    with:
      command: npm run nightly -- ${{ matrix.tier }} --logs .cache/artifact
      timeout-minutes: 240
      artifact: nightly-${{ matrix.tier }}
