import { configDefaults, defineConfig } from "vitest/config";

/** Stores alone, on ports of their own: two files at a time. What measures time or load is not among them. */
const stores = [
  "test/e2e/etcd3.test.ts",
  "test/e2e/store-!(abuse|etcdctl|failover|fairness|membership|streaming).test.ts",
  "test/parity/**/*.test.ts",
];

/** Every command of etcdctl, beside etcd: two minutes, so only when everything is to run (`test/run.ts`). */
const commands = ["test/e2e/store-etcdctl.test.ts"];

/** Clusters that are broken, flooded or filled for minutes: the same. */
const long = [
  "test/e2e/{chaos,failover,machines,machines-manual,move-manual,operator,package,real-nodes,store-abuse,store-fairness,store-membership,store-streaming}.test.ts",
  "test/event-log/faults.test.ts",
];

/** Real containers for minutes: by name only. */
const nodes = ["test/e2e/nodes/**/*.test.ts"];

export default defineConfig({
  test: {
    root: ".",
    // Tests say themselves when they want real containers.
    env: { KEELSON_RUNTIME: process.env["KEELSON_RUNTIME"] ?? "hollow" },
    testTimeout: 120_000,
    hookTimeout: 120_000,
    // Whatever starts real servers and lives in real time.
    projects: [
      { extends: true, test: { name: "commands", include: commands, maxWorkers: 2, sequence: { groupOrder: 0 } } },
      { extends: true, test: { name: "stores", include: stores, maxWorkers: 2, sequence: { groupOrder: 0 } } },
      {
        extends: true,
        test: {
          name: "clusters",
          include: ["test/e2e/**/*.test.ts", "test/event-log/*.test.ts", "services/**/proof/*.test.ts"],
          exclude: [...configDefaults.exclude, ...stores, ...commands, ...long, ...nodes],
          // They share two cores: one at a time, or timeouts would measure the neighbour.
          fileParallelism: false,
          sequence: { groupOrder: 1 },
        },
      },
      { extends: true, test: { name: "long", include: long, fileParallelism: false, sequence: { groupOrder: 2 } } },
      { extends: true, test: { name: "nodes", include: nodes, fileParallelism: false, sequence: { groupOrder: 3 } } },
    ],
  },
});
