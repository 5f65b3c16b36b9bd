name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  part:
    strategy:
      fail-fast: false
      matrix:
        # Each part of test/runners/nightly/tiers.ts on a machine of its own, except those that need a manual setup.
        part:
          [
            e2e-store,
            e2e-history,
            e2e-commands,
            e2e-incidents,
            machines-upgrades,
            machines-recovery,
            machines-network,
            machines-failover,
            machines-operations,
            nodes,
            vm-restarts,
            vm-exhaustion,
            vm-network,
            vm-upgrade,
            vm-rollback,
            vm-kubelet,
            vm-lost-machine,
            conformance,
            gateway-api,
            plan,
            chaos-store,
            chaos-cluster,
            chaos-machines,
            chaos-application,
            application-networks,
            application-overload,
            operator-chaos-bugs,
            operator-chaos-correct,
            backup,
            parity,
            soak-load,
            soak-cluster,
            fuzzing,
            history-rights,
            history-incidents,
            history-twins,
            recording,
            ledger-simulated,
            ledger-processes,
            failover-simulated,
            recoveries,
            damage-simulated,
            damage-processes,
            planted-store,
            planted-cluster,
            simulation,
          ]
    uses: ./.github/workflows/on-debian.yml
    with:
      command: npm run nightly -- ${{ matrix.part }} --logs .cache/artifact
      timeout-minutes: 120
      artifact: nightly-${{ matrix.part }}
