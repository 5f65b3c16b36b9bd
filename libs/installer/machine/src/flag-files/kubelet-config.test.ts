// Proves that a machine names the fields of its KubeletConfiguration that have no effect.
import { expect, test } from "vitest";
import { kubeletConfigWarnings } from "./kubelet-config.ts";

test("only the unsupported fields are named", () => {
  const text =
    "apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\nmaxPods: 9\nmemoryManagerPolicy: Static";
  const incoming = new Map([["/etc/keelson/kubelet.yaml", Buffer.from(text)]]);
  expect(kubeletConfigWarnings({ extraArgs: { kubelet: { config: "/etc/keelson/kubelet.yaml" } } }, incoming)).toEqual([
    "kubelet --config: ignoring unsupported fields: memoryManagerPolicy",
  ]);
  expect(kubeletConfigWarnings({})).toEqual([]);
});
