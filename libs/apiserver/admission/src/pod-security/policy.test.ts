// Tests what each Pod Security control forbids at each level and version, with upstream's messages.
import { expect, it } from "vitest";
import { describeViolations, securityPoliciesOf, securityViolations } from "./policy.ts";
import type { SecuredPod } from "./subject.ts";

type Parts = { readonly spec?: object; readonly container?: object; readonly metadata?: object };

function pod({ spec = {}, container = {}, metadata = {} }: Parts): SecuredPod {
  return { metadata, spec: { containers: [{ name: "a", image: "i", ...container }], ...spec } } as SecuredPod;
}

const context = (securityContext: object): Parts => ({ container: { securityContext } });

function said(level: "baseline" | "restricted", parts: Parts, minor?: number): string {
  return describeViolations(securityViolations(pod(parts), { level, minor }, 37));
}

it.each<[string, Parts]>([
  ["", {}],
  ['privileged (container "a" must not set securityContext.privileged=true)', context({ privileged: true })],
  [
    'non-default capabilities (container "a" must not include "NET_ADMIN", "SYS_TIME" in securityContext.capabilities.add)',
    context({ capabilities: { add: ["SYS_TIME", "CHOWN", "NET_ADMIN"] } }),
  ],
  ["host namespaces (hostNetwork=true, hostPID=true)", { spec: { hostNetwork: true, hostPID: true, hostIPC: false } }],
  [
    'hostPath volumes (volumes "x", "y")',
    { spec: { volumes: ["x", "y"].map((name) => ({ name, hostPath: { path: "/" } })) } },
  ],
  [
    'hostPort (container "a" uses hostPorts 80, 90)',
    { container: { ports: [{ hostPort: 90 }, { hostPort: 80 }, {}] } },
  ],
  [
    'probe or lifecycle host (container "a" uses probe or lifecycle host "1.2.3.4")',
    { container: { livenessProbe: { httpGet: { host: "1.2.3.4", port: 1 } } } },
  ],
  [
    'procMount (container "a" must not set securityContext.procMount to "Unmasked")',
    context({ procMount: "Unmasked" }),
  ],
  [
    'seLinuxOptions (pod and container "a" set forbidden securityContext.seLinuxOptions: type "x"; user may not be set)',
    { ...context({ seLinuxOptions: { type: "x" } }), spec: { securityContext: { seLinuxOptions: { user: "u" } } } },
  ],
  [
    'seccompProfile (pod must not set securityContext.seccompProfile.type to "Unconfined")',
    { spec: { securityContext: { seccompProfile: { type: "Unconfined" } } } },
  ],
  [
    'forbidden AppArmor profile (container "a" must not set AppArmor profile type to "Unconfined")',
    context({ appArmorProfile: { type: "Unconfined" } }),
  ],
  [
    'forbidden AppArmor profile (annotation must not set AppArmor profile type to "container.apparmor.security.beta.kubernetes.io/a="unconfined"")',
    { metadata: { annotations: { "container.apparmor.security.beta.kubernetes.io/a": "unconfined" } } },
  ],
  [
    "forbidden sysctls (kernel.msgmax)",
    { spec: { securityContext: { sysctls: [{ name: "kernel.msgmax" }, { name: "net.ipv4.tcp_rmem" }] } } },
  ],
  [
    "hostProcess (pod must not set securityContext.windowsOptions.hostProcess=true)",
    { spec: { securityContext: { windowsOptions: { hostProcess: true } } } },
  ],
])("baseline: %s", (text, parts) => {
  expect(said("baseline", parts)).toBe(text);
});

const strict = {
  allowPrivilegeEscalation: false,
  capabilities: { drop: ["ALL"] },
  runAsNonRoot: true,
  seccompProfile: { type: "RuntimeDefault" },
};

it("restricted asks containers to give up what they do not need", () => {
  expect(said("restricted", {})).toBe(
    [
      'allowPrivilegeEscalation != false (container "a" must set securityContext.allowPrivilegeEscalation=false)',
      'unrestricted capabilities (container "a" must set securityContext.capabilities.drop=["ALL"])',
      'runAsNonRoot != true (pod or container "a" must set securityContext.runAsNonRoot=true)',
      'seccompProfile (pod or container "a" must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost")',
    ].join(", "),
  );
  expect(said("restricted", context(strict))).toBe("");
  const spec = { securityContext: { runAsNonRoot: true, seccompProfile: { type: "Localhost" } } };
  const { allowPrivilegeEscalation, capabilities } = strict;
  expect(said("restricted", { ...context({ allowPrivilegeEscalation, capabilities }), spec })).toBe("");
});

it.each<[string, object, object?]>([
  [
    'restricted volume types (volume "v" uses restricted volume type "nfs")',
    {},
    {
      volumes: [
        { name: "v", nfs: {} },
        { name: "w", emptyDir: {} },
      ],
    },
  ],
  [
    'restricted volume types (volume "v" uses restricted volume type "hostPath")',
    {},
    { volumes: [{ name: "v", hostPath: {} }] },
  ],
  ['runAsNonRoot != true (container "a" must not set securityContext.runAsNonRoot=false)', { runAsNonRoot: false }],
  ['runAsUser=0 (container "a" must not set runAsUser=0)', { runAsUser: 0 }],
  [
    'unrestricted capabilities (container "a" must not include "CHOWN" in securityContext.capabilities.add)',
    { capabilities: { drop: ["ALL"], add: ["CHOWN", "NET_BIND_SERVICE"] } },
  ],
  [
    'procMount (container "a" must not set securityContext.procMount to "Unmasked")',
    { procMount: "Unmasked" },
    { hostUsers: false },
  ],
  ["", { runAsUser: 0 }, { hostUsers: false }],
])("restricted: %s", (text, more, spec = {}) => {
  expect(said("restricted", { ...context({ ...strict, ...more }), spec })).toBe(text);
});

it("an older version of the policy knows fewer controls", () => {
  const lenient = context({ runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } });
  expect(said("restricted", lenient, 7)).toBe("");
  expect(said("baseline", { spec: { securityContext: { sysctls: [{ name: "net.ipv4.tcp_rmem" }] } } }, 31)).toBe(
    "forbidden sysctls (net.ipv4.tcp_rmem)",
  );
  expect(said("baseline", { container: { livenessProbe: { httpGet: { host: "h" } } } }, 33)).toBe("");
});

it("labels of a namespace name the levels; whoever enforces is warned, too", () => {
  const label = (name: string): string => `pod-security.kubernetes.io/${name}`;
  const privileged = { level: "privileged", minor: undefined };
  expect(securityPoliciesOf(undefined).policies).toEqual({ enforce: privileged, audit: privileged, warn: privileged });
  expect(securityPoliciesOf({ [label("enforce")]: "baseline", [label("enforce-version")]: "v1.30" }).policies).toEqual({
    enforce: { level: "baseline", minor: 30 },
    audit: privileged,
    warn: { level: "baseline", minor: 30 },
  });
  const wrong = securityPoliciesOf({
    [label("enforce")]: "strict",
    [label("warn")]: "x",
    [label("audit-version")]: "1.30",
  });
  expect(wrong.policies).toMatchObject({ enforce: { level: "restricted" }, warn: privileged });
  expect(wrong.problems.map(({ message }) => message)).toEqual([
    'Invalid value: "strict": must be one of privileged, baseline, restricted',
    'Invalid value: "1.30": must be "latest" or "v1.x"',
    'Invalid value: "x": must be one of privileged, baseline, restricted',
  ]);
});
