// Which end-to-end test files run when. Each group is a vitest project (test/e2e/vitest.config.ts) and belongs to one tier.
// A new file that no group names runs in `clusters`, and so in CI. test/static/tidy/tiers.test.ts checks that every test file runs exactly once.

/** `quick` is `npm test`. CI runs `quick` and `ci`. `npm run nightly` runs the others. */
export type Tier = "quick" | "ci" | "slow" | "machines" | "nodes" | "docker";

/** Tests of the store stay apart from those that start whole clusters, whose load could cause elections. */
export const batches = ["stores", "clusters", "light"] as const;

export type Group = {
  readonly name: string;
  readonly tier: Tier;
  /** Files that an earlier group includes are left out. */
  readonly include: readonly string[];
  /** The files of a batch run two at a time. Only for tests on ports of their own that measure neither time nor load. */
  readonly batch?: (typeof batches)[number];
};

export const groups: readonly Group[] = [
  // Two nodes with real containers, compared with the recordings of upstream.
  { name: "workloads", tier: "ci", include: ["test/parity/workloads/replay.test.ts"] },
  // A tier of its own, so that it is inconclusive where Docker is missing.
  { name: "docker", tier: "docker", include: ["test/e2e/nodes/docker.test.ts"] },
  // Real containers under faults.
  { name: "nodes", tier: "nodes", include: ["test/e2e/nodes/**/*.test.ts"] },
  // Each of the following groups is a part of the nightly run, whose minutes test/runners/nightly/tiers.ts states and limits.
  {
    name: "machines-upgrades",
    tier: "machines",
    include: ["test/e2e/machines-{upgrade*,releases,reboot,reconfigure-all,flag-files,ca-rotation}.test.ts"],
  },
  {
    name: "machines-recovery",
    tier: "machines",
    include: [
      "test/e2e/machines-{all-lost,continuous-backup,default-backup,disaster,feed,standby*,survivors,wiped}.test.ts",
    ],
  },
  {
    name: "machines-network",
    tier: "machines",
    include: [
      "test/e2e/machines-{address,containers,dns-scaling,dual-stack,firewall,floating-ip*,load-balancer}.test.ts",
    ],
  },
  { name: "machines-failover", tier: "machines", include: ["test/e2e/machines-{failover,no-replacement}.test.ts"] },
  { name: "machines-operations", tier: "machines", include: ["test/e2e/machines*.test.ts"] },
  {
    name: "e2e-store",
    tier: "slow",
    include: [
      "test/e2e/store-{client-proxies,etcdctl-check,fairness,filled-disk,gateway,import,log-files,repair-limits,replica,replica-link,slow-link,streaming}.test.ts",
      "test/e2e/lock-handovers.test.ts",
    ],
  },
  {
    name: "e2e-history",
    tier: "slow",
    include: [
      "test/e2e/dashboard-{actions,views}.test.ts",
      "test/e2e/{archived-history,dashboard,feed-faults,feed-mirrors,feed-snapshot,plan,plan-charts,record-many-resources,undo}.test.ts",
    ],
  },
  {
    name: "e2e-commands",
    tier: "slow",
    include: [
      "test/e2e/{bad-start,chaos,chaos-drill,chaos-operator,compose,foreground,fresh-clone,local-ca-rotation,manual,move-manual,package,protectors,repaired-cluster,scheduled-backup,test-cluster-long,tour}.test.ts",
      "test/e2e/projects/*.test.ts",
    ],
  },
  // The release check runs these too.
  { name: "e2e-incidents", tier: "slow", include: ["test/e2e/{forget,history,mcp,problems}.test.ts"] },
  {
    name: "long",
    tier: "ci",
    include: [
      "test/e2e/{dashboard-oidc,earlier-clusters,failover,real-nodes,store-membership}.test.ts",
      "test/integration/event-log/faults.test.ts",
    ],
  },
  // One command after another, which keeps only one core busy.
  {
    name: "tools",
    tier: "ci",
    include: [
      "test/e2e/{continuous-backup,custom-resources,kubectl,secret-marker,trace}.test.ts",
      "test/e2e/{earlier-history,large-integers,local-backup,local-defaults,open-ports}.test.ts",
    ],
    batch: "clusters",
  },
  // Every command of etcdctl, backups, and a sample of the comparison with etcd.
  {
    name: "commands",
    tier: "ci",
    include: ["test/e2e/store-{backup,etcdctl,full-ext4,operations}.test.ts", "test/parity/**/*.test.ts"],
    batch: "stores",
  },
  // The two test clusters, on real processes.
  { name: "smoke", tier: "quick", include: ["test/e2e/{envtest,test-cluster}.test.ts"], batch: "clusters" },
  // A few small processes that mostly wait.
  {
    name: "light",
    tier: "ci",
    include: [
      "test/e2e/{bundles,fence-rules,host-firewall,launcher,mount-namespace,pod-network,systemd,unreachable-nodes}.test.ts",
      "test/integration/event-log/*.test.ts",
      "services/kube-proxy/proof/*.test.ts",
    ],
    batch: "light",
  },
  {
    name: "stores",
    tier: "ci",
    include: ["test/e2e/etcd3.test.ts", "test/e2e/store-!(failover).test.ts"],
    batch: "stores",
  },
  {
    name: "clusters",
    tier: "ci",
    include: ["test/e2e/**/*.test.ts", "{libs,services}/**/proof/*.test.ts"],
  },
];
