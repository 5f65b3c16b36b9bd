// Validation of `spec.os`, of the fields that only one operating system has, and of the Windows options.
import type { PodSpec, WindowsSecurityContextOptions } from "../../../gen/core-v1.ts";
import { dnsSubdomainProblems } from "../../../validation/names.ts";
import type { Problems } from "../../../validation/problems.ts";
import { eachContainer } from "./well-known.ts";

const linuxOnly = {
  spec: ["hostUsers", "hostPID", "hostIPC", "shareProcessNamespace"],
  bothContexts: ["appArmorProfile", "seLinuxOptions", "seccompProfile", "runAsUser", "runAsGroup"],
  podContext: [
    "fsGroup",
    "fsGroupChangePolicy",
    "sysctls",
    "supplementalGroups",
    "supplementalGroupsPolicy",
    "seLinuxChangePolicy",
  ],
  containerContext: ["capabilities", "readOnlyRootFilesystem", "privileged", "allowPrivilegeEscalation", "procMount"],
} as const;

const credentialSpecKibMax = 64;
const domainLengthMax = 255;
const userLengthMax = 104;
const netBiosDomain = /^[^\\/:*?"<>|.][^\\/:*?"<>|]{0,14}$/;
const dnsDomain = /^[a-zA-Z0-9]([a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?(\.[a-zA-Z0-9]([a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?)*$/;

export function validateOs(spec: PodSpec, problems: Problems): void {
  const name = spec.os?.name;
  if (name === "linux") {
    const detail = "windows options cannot be set for a linux pod";
    forbid(spec.securityContext, ["windowsOptions"], detail, problems.at("securityContext"));
    eachContainer(spec, problems, ({ securityContext }, at) => {
      forbid(securityContext, ["windowsOptions"], detail, at.at("securityContext"));
    });
  } else if (name === "windows") {
    const detail = "cannot be set for a windows pod";
    const { bothContexts, containerContext, podContext } = linuxOnly;
    forbid(spec.securityContext, [...bothContexts, ...podContext], detail, problems.at("securityContext"));
    forbid(spec, linuxOnly.spec, detail, problems);
    eachContainer(spec, problems, ({ securityContext }, at) => {
      forbid(securityContext, [...bothContexts, ...containerContext], detail, at.at("securityContext"));
    });
  } else if (name === "") problems.at("os.name").required();
  else problems.at("os").optionalOneOf(name, ["linux", "windows"]);
}

function forbid<T>(object: T | undefined, fields: readonly (keyof T & string)[], detail: string, at: Problems): void {
  for (const field of fields) if (object?.[field] !== undefined) at.at(field).forbidden(detail);
}

export function validateWindowsOptions(options: WindowsSecurityContextOptions | undefined, at: Problems): void {
  if (options === undefined) return;
  at.at("gmsaCredentialSpecName").optionalText(options.gmsaCredentialSpecName, dnsSubdomainProblems);
  at.at("gmsaCredentialSpec").optionalText(options.gmsaCredentialSpec, credentialSpecProblems);
  at.at("runAsUserName").optionalText(options.runAsUserName, userNameProblems);
}

function credentialSpecProblems(text: string): string[] {
  if (text === "") return ["gmsaCredentialSpec cannot be an empty string"];
  return text.length > credentialSpecKibMax * 1024
    ? [`gmsaCredentialSpec size must be under ${credentialSpecKibMax} KiB`]
    : [];
}

/** `USER` or `DOMAIN\USER`. */
function userNameProblems(name: string): string[] {
  const parts = name.split("\\");
  if (name === "") return ["runAsUserName cannot be an empty string"];
  if (/(?=\p{ASCII})\p{Cc}/u.test(name)) return ["runAsUserName cannot contain control characters"];
  if (parts.length > 2) return ["runAsUserName cannot contain more than one backslash"];
  const [user = "", domain] = parts.toReversed();
  const rules: readonly (readonly [isBroken: boolean, detail: string])[] = [
    [(domain?.length ?? 0) > domainLengthMax, `Domain length must be under ${domainLengthMax + 1} characters`],
    [
      domain !== undefined && !netBiosDomain.test(domain) && !dnsDomain.test(domain),
      "Domain doesn't match the NetBios nor the DNS format",
    ],
    [user === "", "User cannot be empty"],
    [user.length > userLengthMax, `User length must not be longer than ${userLengthMax} characters`],
    [/^[. ]+$/.test(user), "User cannot contain only periods or spaces"],
    [/["/\\:;|=,+*?<>@[\]]/.test(user), String.raw`User cannot contain the following characters: "/\:;|=,+*?<>@[]`],
  ];
  return rules.filter(([isBroken]) => isBroken).map(([, detail]) => `runAsUserName's ${detail}`);
}

/** Either all containers are host processes, on the host's network, or none is. */
export function validateWindowsHostProcess(spec: PodSpec, problems: Problems): void {
  const ofPod = spec.securityContext?.windowsOptions?.hostProcess;
  let containers = 0;
  let hostProcesses = 0;
  eachContainer(spec, problems, ({ securityContext }, at) => {
    const own = securityContext?.windowsOptions?.hostProcess;
    containers++;
    if ((own ?? ofPod) === true) hostProcesses++;
    if (own !== undefined && ofPod !== undefined && own !== ofPod)
      at.at("securityContext.windowsOptions.hostProcess").invalid(
        own,
        `pod hostProcess value must be identical if both are specified, was ${ofPod}`,
      );
  });
  if (hostProcesses === 0) return;
  if (hostProcesses < containers)
    problems.invalid(
      "",
      "If pod contains any hostProcess containers then all containers must be HostProcess containers",
    );
  if (spec.hostNetwork !== true)
    problems.at("hostNetwork").invalid(false, "hostNetwork must be true if pod contains any hostProcess containers");
}
