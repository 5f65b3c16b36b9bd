// Proves that a mistyped variable keeps the store from starting, and that a foreign one does not.
import { expect, test } from "vitest";
import { storeFlags } from "./flags.ts";
import { reportUnknownVariables } from "./unknown-settings.ts";

test.for<readonly [variable: string, problems: number, warnings: number]>([
  ["ETCD_DATA_DIR", 0, 0],
  ["ETCDCTL_API", 0, 0],
  ["ETCD_DATADIR", 1, 0],
  ["ETCD_TRUSTED_CA_FILES", 1, 0],
  ["ETCD_HOME", 0, 1],
  ["ETCD_CONF_FILE", 0, 1],
  ["ETCD_SERVICE_HOST", 0, 1],
])("%s gives %i problems and %i warnings", ([variable, ...counts]) => {
  const findings = { problems: [], warnings: [] };
  reportUnknownVariables({ [variable]: "x" }, { flags: storeFlags, ...findings });
  expect([findings.problems.length, findings.warnings.length]).toEqual(counts);
});
