// Flags of keelson-controller-manager, with upstream's names and defaults where they have the same meaning. Upstream
// flags that have no effect here are accepted with a warning.
import { nodeProxyAddressOf, nodeProxyFlags } from "@keelson/avoided-nodes";
import { leaderFlags, parseLeaderFlags, type LeaderConfig } from "@keelson/control";
import type { AutoscalerOptions, DefaultFailover, LoadBalancerOptions, NodeIpamOptions } from "@keelson/controllers";
import { type ComponentDescription, flagsHelp, type FlagSpec, flagTexts } from "@keelson/process";
import { autoscalerFlags, readAutoscalerFlags } from "./autoscaler-flags.ts";
import { controllerManagerConfigz } from "./configz.ts";
import { controllerNames, controllersDisabledByDefault } from "./controllers.ts";
import { loadBalancerFlags, readLoadBalancerFlags } from "./load-balancer-flags.ts";
import { nodeIpamFlags, readNodeIpamFlags } from "./node-ipam-flags.ts";
import { readSigningFlags, signingFlags, type SigningConfig } from "./signing-flags.ts";
import { readWorkerFlags, workerFlags, type Workers } from "./worker-flags.ts";

const noEffect = "it has no effect here";
const podEvictionTimeoutMs = 300_000;

const spec = {
  ...leaderFlags("controller manager", "kube-controller-manager"),
  ...nodeProxyFlags,
  controllers: {
    kind: "list",
    default: ["*"],
    help: `controllers to run: '*' enables the defaults, 'name' enables one, '-name' disables one. All controllers: ${controllerNames.join(", ")}. Disabled by default: ${controllersDisabledByDefault.join(", ")}`,
  },
  "node-monitor-grace-period": {
    kind: "duration",
    default: 50_000,
    unit: "s",
    help: "how long a node may be unresponsive before its status becomes Unknown",
  },
  "node-startup-grace-period": {
    kind: "duration",
    default: 60_000,
    unit: "s",
    help: "how long a new node may take to report before its status becomes Unknown",
  },
  "node-monitor-period": {
    kind: "duration",
    default: 5_000,
    unit: "s",
    help: "accepted; each node is checked when its grace period expires",
  },
  "pod-eviction-timeout": {
    kind: "duration",
    default: podEvictionTimeoutMs,
    unit: "s",
    help: "how long pods with the default toleration of 300 s stay on a node that is not ready or unreachable",
  },
  "evict-from-lost-nodes": {
    kind: "bool",
    default: true,
    help: "replace pods that may safely run twice as soon as the loss of their node is confirmed; off without the controller taint-eviction, or with a longer --pod-eviction-timeout than the default",
  },
  "default-failover": {
    kind: "string",
    oneOf: ["none", "fence"],
    default: "none",
    help: "with fence, every pod that may not run twice and can be fenced gets the annotation keelson.dev/failover=fence, unless it has its own",
  },
  "root-ca-file": {
    kind: "string",
    default: undefined,
    help: "CA that is published to every namespace as kube-root-ca.crt; default: the kubeconfig's",
  },
  ...signingFlags,
  ...autoscalerFlags,
  ...nodeIpamFlags,
  ...loadBalancerFlags,
  ...workerFlags,
  "disabled-add-ons": {
    kind: "list",
    default: [],
    help: "built-in add-ons (dns, ingress) that do not run, and whose published objects are deleted",
  },
  "use-service-account-credentials": { kind: "bool", default: false, help: "accepted", deprecated: noEffect },
  "service-account-private-key-file": { kind: "string", default: undefined, help: "accepted", deprecated: noEffect },
  "cluster-name": { kind: "string", default: undefined, help: "accepted", deprecated: noEffect },
  "bind-address": {
    kind: "string",
    default: undefined,
    help: "accepted; health and metrics are at --health-address",
    deprecated: noEffect,
  },
  "secure-port": {
    kind: "int",
    default: 0,
    help: "accepted; health and metrics are at --health-address",
    deprecated: noEffect,
  },
} as const satisfies FlagSpec;

export type ControllerManagerConfig = LeaderConfig & {
  /** Names of the controllers that run. */
  readonly controllers: readonly string[];
  readonly nodes: { readonly monitorGraceMs: number; readonly startupGraceMs: number };
  readonly podEvictionTimeoutMs: number;
  readonly evictsFromLostNodes: boolean;
  readonly defaultFailover: DefaultFailover;
  readonly rootCaFile: string | undefined;
  readonly signing: SigningConfig;
  readonly autoscaling: AutoscalerOptions;
  readonly loadBalancer: LoadBalancerOptions;
  readonly disabledAddOns: readonly string[];
  /** Undefined if this process does not allocate pod CIDRs. */
  readonly nodeIpam: NodeIpamOptions | undefined;
  readonly nodeProxyAddress?: string | undefined;
  readonly workers?: Workers;
};

export const controllerManagerHelp = `keelson-controller-manager: runs the controllers that reconcile the cluster with its desired state.

${flagsHelp(spec)}`;

export type ControllerManagerConfigResult =
  | {
      readonly ok: true;
      readonly config: ControllerManagerConfig;
      readonly warnings: readonly string[];
      readonly description?: ComponentDescription;
    }
  | { readonly ok: false; readonly problems: readonly string[] };

/** Parses flags and environment variables, and reports all problems together. */
export function parseControllerManagerConfig(
  argv: readonly string[],
  env: Readonly<Record<string, string>>,
): ControllerManagerConfigResult {
  const chosen: string[] = [];
  const flags = parseLeaderFlags(spec, argv, env, (values) => {
    const problems: string[] = [];
    chosen.push(...selectControllers(values.controllers, problems));
    readSigningFlags(values, problems);
    readAutoscalerFlags(values, problems);
    readNodeIpamFlags(values, problems);
    readLoadBalancerFlags(values, problems);
    nodeProxyAddressOf(values, problems);
    for (const name of values["disabled-add-ons"].filter((one) => one !== "dns" && one !== "ingress"))
      problems.push(`--disabled-add-ons: "${name}" is neither dns nor ingress`);
    return problems;
  });
  if (!flags.ok) return flags;
  const { values, warnings } = flags;
  const config: ControllerManagerConfig = {
    ...flags.config,
    nodeProxyAddress: values["node-proxy-address"],
    controllers: chosen,
    nodes: {
      monitorGraceMs: values["node-monitor-grace-period"],
      startupGraceMs: values["node-startup-grace-period"],
    },
    podEvictionTimeoutMs: values["pod-eviction-timeout"],
    // Whoever turns evictions off, or postpones them, does not want the early ones either.
    evictsFromLostNodes:
      values["evict-from-lost-nodes"] &&
      chosen.includes("taint-eviction") &&
      values["pod-eviction-timeout"] <= podEvictionTimeoutMs,
    defaultFailover: values["default-failover"] as DefaultFailover,
    rootCaFile: values["root-ca-file"],
    signing: readSigningFlags(values, []),
    autoscaling: readAutoscalerFlags(values, []),
    disabledAddOns: values["disabled-add-ons"],
    loadBalancer: readLoadBalancerFlags(values, []),
    nodeIpam: readNodeIpamFlags(values, []),
    workers: readWorkerFlags(values),
  };
  const description = {
    component: "kube-controller-manager",
    flags: flagTexts(spec, values),
    configz: controllerManagerConfigz(config),
  };
  return { ok: true, warnings, config, description };
}

/** Upstream's legacy controller names, which manifests still use. */
const legacyNames = {
  bootstrapsigner: "bootstrap-signer",
  csrapproving: "certificatesigningrequest-approving",
  csrcleaner: "certificatesigningrequest-cleaner",
  csrsigning: "certificatesigningrequest-signing",
  endpoint: "endpoints",
  garbagecollector: "garbage-collector",
  horizontalpodautoscaling: "horizontal-pod-autoscaler",
  nodeipam: "node-ipam",
  nodelifecycle: "node-lifecycle",
  podgc: "pod-garbage-collector",
  "pv-protection": "persistentvolume-protection",
  "pvc-protection": "persistentvolumeclaim-protection",
  "root-ca-cert-publisher": "root-ca-certificate-publisher",
  tokencleaner: "token-cleaner",
} as const;

/** Upstream's rule: a name or its negation counts first, then `*`. */
function selectControllers(wanted: readonly string[], problems: string[]): readonly string[] {
  // Upstream accepts both `deployment` and `deployment-controller`.
  const known = new Map<string, string>([
    ...Object.entries(legacyNames),
    ...controllerNames.flatMap((name) => [[name, name] as const, [`${name}-controller`, name] as const]),
  ]);
  const usual = controllerNames.filter((name) => !controllersDisabledByDefault.includes(name));
  const picked = new Set<string>(wanted.includes("*") ? usual : []);
  for (const item of wanted) {
    if (item === "*") continue;
    const name = known.get(item.replace(/^-/, ""));
    if (name === undefined) problems.push(`--controllers: "${item}" is not in the list of known controllers`);
    else if (!item.startsWith("-")) picked.add(name);
  }
  for (const item of wanted) if (item.startsWith("-")) picked.delete(known.get(item.slice(1)) ?? "");
  return controllerNames.filter((name) => picked.has(name));
}
