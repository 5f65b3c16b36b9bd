// Builds a machine's settings from the command line and a configuration file.
import { existsSync, readFileSync } from "node:fs";
import { hostname } from "node:os";
import { canonicalAddress, ipFamily } from "@keelson/api";
import { AppError, documentText } from "@keelson/base";
import { readExtraArgs } from "@keelson/components";
import { type FlagSpec, type FlagValues, parseFlags } from "@keelson/process";
import { hostAddress } from "../host/host-address.ts";
import type { MachineRole, MachineSettings } from "../settings/machine-settings.ts";
import type { newMachineFlags } from "./flags.ts";
import { readKubeadmConfig } from "./kubeadm-config.ts";

export type Request<Spec extends FlagSpec> = {
  readonly values: FlagValues<Spec>;
  readonly positional: readonly string[];
  readonly warnings: readonly string[];
};

/** Throws AppError `cli.usage` with all problems, or `machine.bad-config`. */
export function readRequest<const Spec extends FlagSpec>(
  spec: Spec,
  argv: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): Request<Spec> {
  const first = checked(parseFlags(spec, { argv, env }));
  const path = (first.values as { readonly config?: string }).config;
  if (path === undefined) return first;
  const { flags, ignored } = readKubeadmConfig(readConfig(path), Object.hasOwn(spec, "standby") ? "join" : "init");
  const { endpoint, ...file } = flags;
  const { values, positional, warnings } = checked(parseFlags(spec, { argv, env, file }));
  return {
    values,
    positional: positional.length === 0 && endpoint !== undefined ? [endpoint] : positional,
    warnings: [...warnings, ...ignored.map((name) => `${path}: ${name} has no effect here`)],
  };
}

function readConfig(path: string): string {
  if (!existsSync(path)) throw new AppError("machine.bad-config", `there is no file ${path}`);
  const text = documentText(readFileSync(path));
  if (text === undefined)
    throw new AppError("machine.bad-config", `${path} is neither UTF-8 nor UTF-16: save it as UTF-8`);
  return text;
}

function checked<Spec extends FlagSpec>(parsed: ReturnType<typeof parseFlags<Spec>>): Request<Spec> {
  if (parsed.ok) return parsed;
  throw new AppError("cli.usage", parsed.problems.join("; "));
}

/** Keeps ordinary workloads off control planes, as kubeadm does. */
const controlPlaneTaint = "node-role.kubernetes.io/control-plane=:NoSchedule";

/** The machine's own settings, without the cluster-wide ones. Throws AppError `cli.usage`. */
export function machineOf(
  values: FlagValues<typeof newMachineFlags>,
  role: MachineRole,
): Omit<MachineSettings, "cluster" | "apiServers"> {
  const address = values["apiserver-advertise-address"] ?? hostAddress();
  if (address === undefined)
    throw new AppError(
      "cli.usage",
      "this machine has no address but loopback; name one with --apiserver-advertise-address",
    );
  if (ipFamily(address) !== 4)
    throw new AppError("cli.usage", `--apiserver-advertise-address must be an IPv4 address, not "${address}"`);
  const ipv6 = values["node-ipv6"];
  if (ipv6 !== undefined && (ipFamily(ipv6) !== 6 || !canonicalAddress(ipv6).includes(":")))
    throw new AppError("cli.usage", `--node-ipv6 must be an IPv6 address, not "${ipv6}"`);
  const criSocket = values["cri-socket"];
  const given = values["node-taints"];
  const usual = role === "control-plane" ? [controlPlaneTaint] : [];
  return {
    format: 1,
    name: (values["node-name"] ?? hostname()).toLowerCase(),
    role,
    address,
    addressIsNamed: values["apiserver-advertise-address"] !== undefined,
    ...(ipv6 === undefined ? {} : { ipv6Address: canonicalAddress(ipv6), ipv6AddressIsNamed: true }),
    apiPort: values["apiserver-bind-port"],
    runtime: values.runtime === "hollow" ? "hollow" : "containerd",
    ...(criSocket === undefined ? {} : { criSocket }),
    labels: values["node-labels"],
    taints: given.length === 0 ? usual : given.filter((taint) => taint !== "none"),
    extraArgs: readExtraArgs(values["extra-args"]).machine,
  };
}
