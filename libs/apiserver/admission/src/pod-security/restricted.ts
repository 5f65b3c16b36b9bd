// The controls that the "restricted" level adds to "baseline".
import type { Container, Volume } from "@keelson/api";
import { isSafeProfile, unmaskedProc } from "./baseline.ts";
import { type Control, isForWindows, isInUserNamespace } from "./control.ts";
import { containersOf, nameContainers, plural, quoted, setters, sorted } from "./subject.ts";

const allowedVolumes = [
  "configMap",
  "csi",
  "downwardAPI",
  "emptyDir",
  "ephemeral",
  "image",
  "persistentVolumeClaim",
  "projected",
  "secret",
] as const;

function typeOfVolume(volume: Volume): string {
  return Object.entries(volume).find(([name, value]) => name !== "name" && value !== undefined)?.[0] ?? "unknown";
}

/** Sorted by ID, which is the order in which violations are reported. */
export const restrictedControls: readonly Control[] = [
  {
    id: "allowPrivilegeEscalation",
    since: 8,
    check: (pod, minor) => {
      if (minor >= 25 && isForWindows(pod)) return undefined;
      const bad = containersOf(pod).filter(
        ({ securityContext }) => securityContext?.allowPrivilegeEscalation !== false,
      );
      return bad.length === 0
        ? undefined
        : {
            reason: "allowPrivilegeEscalation != false",
            detail: `${nameContainers(bad)} must set securityContext.allowPrivilegeEscalation=false`,
          };
    },
  },
  {
    id: "capabilities_restricted",
    since: 22,
    replaces: ["capabilities_baseline"],
    check: (pod, minor) => {
      if (minor >= 25 && isForWindows(pod)) return undefined;
      const all = containersOf(pod);
      const keeping = all.filter(
        ({ securityContext }) => securityContext?.capabilities?.drop?.includes("ALL") !== true,
      );
      const added = ({ securityContext }: Container): readonly string[] =>
        (securityContext?.capabilities?.add ?? []).filter((name) => name !== "NET_BIND_SERVICE");
      const adding = all.filter((container) => added(container).length > 0);
      const details = [
        ...(keeping.length === 0
          ? []
          : [`${nameContainers(keeping)} must set securityContext.capabilities.drop=["ALL"]`]),
        ...(adding.length === 0
          ? []
          : [
              `${nameContainers(adding)} must not include ${quoted(sorted(adding.flatMap(added)))} in securityContext.capabilities.add`,
            ]),
      ];
      return details.length === 0 ? undefined : { reason: "unrestricted capabilities", detail: details.join("; ") };
    },
  },
  unmaskedProc,
  {
    id: "restrictedVolumes",
    replaces: ["hostPathVolumes"],
    check: ({ spec }) => {
      const bad = (spec.volumes ?? []).filter((volume) => allowedVolumes.every((type) => volume[type] === undefined));
      if (bad.length === 0) return undefined;
      const types = sorted(bad.map(typeOfVolume));
      const who = `${plural(bad.length, "volume")} ${quoted(bad.map(({ name }) => name))} ${plural(bad.length, "uses", "use")}`;
      return {
        reason: "restricted volume types",
        detail: `${who} ${plural(types.length, "restricted volume type")} ${quoted(types)}`,
      };
    },
  },
  {
    id: "runAsNonRoot",
    check: (pod, minor) => {
      if (minor >= 35 && isInUserNamespace(pod)) return undefined;
      const reason = "runAsNonRoot != true";
      const { text, contexts } = setters(pod, ({ runAsNonRoot }) => runAsNonRoot === false);
      if (contexts.length > 0) return { reason, detail: `${text} must not set securityContext.runAsNonRoot=false` };
      if (pod.spec.securityContext?.runAsNonRoot === true) return undefined;
      const silent = containersOf(pod).filter(({ securityContext }) => securityContext?.runAsNonRoot === undefined);
      return silent.length === 0
        ? undefined
        : { reason, detail: `pod or ${nameContainers(silent)} must set securityContext.runAsNonRoot=true` };
    },
  },
  {
    id: "runAsUser",
    since: 23,
    check: (pod, minor) => {
      if (minor >= 35 && isInUserNamespace(pod)) return undefined;
      const { text, contexts } = setters(pod, ({ runAsUser }) => runAsUser === 0);
      return contexts.length === 0 ? undefined : { reason: "runAsUser=0", detail: `${text} must not set runAsUser=0` };
    },
  },
  {
    id: "seccompProfile_restricted",
    since: 19,
    replaces: ["seccompProfile_baseline"],
    check: (pod, minor) => {
      if (minor >= 25 && isForWindows(pod)) return undefined;
      const reason = "seccompProfile";
      const { text, contexts } = setters(
        pod,
        ({ seccompProfile: profile }) => profile !== undefined && !isSafeProfile(profile.type),
      );
      if (contexts.length > 0) {
        const types = quoted(sorted(contexts.map(({ seccompProfile }) => seccompProfile?.type ?? "")));
        return { reason, detail: `${text} must not set securityContext.seccompProfile.type to ${types}` };
      }
      if (pod.spec.securityContext?.seccompProfile !== undefined) return undefined;
      const silent = containersOf(pod).filter(({ securityContext }) => securityContext?.seccompProfile === undefined);
      return silent.length === 0
        ? undefined
        : {
            reason,
            detail: `pod or ${nameContainers(silent)} must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost"`,
          };
    },
  },
];
