// Proves that the CNI configuration keeps a runtime from calling CHECK, on which CRI-O would fail every pod.
import { expect, test } from "vitest";
import { cniConfig } from "./cni-config.ts";

test("CHECK is disabled", () => {
  const config = cniConfig({ podCidrs: ["10.244.1.0/24"], mtu: 1_500, dataDir: "/var/lib/cni/networks" });
  expect(JSON.parse(config)).toMatchObject({ disableCheck: true });
});
