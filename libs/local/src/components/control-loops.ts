// Schedulers and controller managers: several of each, one of them active.
import type { ProcessSpec } from "@keelson/supervisor";
import { ownProcess, render } from "@keelson/components";
import { eventLogFlags, type ComponentInput } from "./contract.ts";

export function controlLoop(
  input: ComponentInput,
  kind: "scheduler" | "controller-manager",
  index: number,
  healthPort: number,
): ProcessSpec {
  const flags = {
    kubeconfig: input.layout.run(`${kind}.kubeconfig`),
    "leader-elect": "true",
    ...(kind === "controller-manager" ? authority(input) : {}),
    ...eventLogFlags(input, kind),
  };
  return ownProcess(input, {
    name: `${kind}-${index}`,
    kind,
    stage: 2,
    service: kind,
    flags: render(flags),
    address: `127.0.0.1:${healthPort}`,
    healthPort,
  });
}

/** Whom pods trust, and who signs the certificates that people ask for. */
function authority({ layout }: ComponentInput): Readonly<Record<string, string>> {
  const certificate = layout.pki("cluster-ca.crt");
  return {
    "root-ca-file": certificate,
    "cluster-signing-cert-file": certificate,
    "cluster-signing-key-file": layout.pki("cluster-ca.key"),
  };
}
