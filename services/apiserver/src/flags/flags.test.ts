// Proves that every flag of kube-apiserver is known and none is ignored in silence, and how feature gates are read.
import { readFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { expect, it } from "vitest";
import { parseApiserverConfig } from "../config.ts";

const needed = ["--etcd-servers=a", "--cert-dir=d"];
const parse = (...flags: string[]) => parseApiserverConfig([...needed, ...flags], {});

function findings(...flags: string[]): readonly string[] {
  const parsed = parse(...flags);
  return parsed.ok ? parsed.warnings : parsed.problems.map((problem) => `error: ${problem}`);
}

/** Names and types, from `kube-apiserver --help` of 1.34. */
const upstreamFlags = readFileSync(new URL("testdata/upstream-flags.txt", import.meta.url), "utf8")
  .trim()
  .split("\n")
  .map((line) => line.split(" ") as [string, string])
  .filter(([name]) => name !== "help");

it("every flag of kube-apiserver is known", () => {
  expect(upstreamFlags.length).toBeGreaterThan(150);
  const unknown = upstreamFlags.flatMap(([name]) => findings(`--${name}=1`)).filter((one) => /unknown flag/.test(one));
  expect(unknown).toEqual([]);
});

it("every flag changes the configuration or is named in a warning or an error", () => {
  const samples: Readonly<Record<string, readonly string[]>> = { bool: ["true", "false"], duration: ["7h"] };
  // These mean something only beside the flag that turns their feature on.
  const dependent = /^(audit-|oidc-|authentication-token-webhook-|authorization-webhook-)/;
  const usual = parse();
  const silent = upstreamFlags.filter(
    ([name, type]) =>
      !dependent.test(name) &&
      (samples[type] ?? ["7"]).every((value) => {
        const flag = `--${name}=${value}`;
        return !findings(flag).join().includes(`--${name}`) && isDeepStrictEqual(parse(flag), usual);
      }),
  );
  expect(silent).toEqual([]);
});

it.each([
  "--authorization-policy-file=f",
  "--etcd-servers-overrides=/events#https://b",
  "--service-account-signing-endpoint=@s",
  "--tls-curve-preferences=22",
  "--min-compatibility-version=1.38",
  "--tls-sni-cert-key=c,k",
  "--enable-admission-plugins=ImagePolicyWebhook",
  "--admission-control=EventRateLimit",
  "--tls-cipher-suites=TLS_NONE",
])("%s cannot be honoured, and is an error", (flag) => {
  expect(findings(flag)).toEqual([expect.stringContaining(`error: ${flag.split("=")[0]}`)]);
});

it("a switch gets a warning only if it asks for something else than the server does", () => {
  expect(findings("--profiling=false", "--service-account-lookup")).toEqual([]);
  expect(findings("--profiling")).toEqual(["--profiling has no effect: there is no profiling endpoint"]);
});

it("pflag's spellings are read", () => {
  const parsed = parse(
    ...["--secure_port", "1", "--secure-port=2", "", "-v4", "--token-auth-file=f", "--token-auth-file", ""],
    ...["--authorization-mode=Node", "--authorization_mode=RBAC", "--service-node-port-range=100+5"],
  );
  expect(parsed).toMatchObject({
    warnings: [expect.stringContaining("--v has no effect")],
    config: {
      listenAddress: "0.0.0.0:2",
      tokenAuthFile: undefined,
      authorizationModes: ["Node", "RBAC"],
      nodePorts: { from: 100, to: 105 },
    },
  });
  expect(findings("--client-ca-file")).toEqual(["error: flag needs a value: --client-ca-file"]);
});

it.each([
  ["kube:ImageVolume=T,SidecarContainers=true,WatchList=false", undefined],
  ["ImageVolume=false,ImageVolume=true", undefined],
  ["ImageVolume=false", "error: --feature-gates: ImageVolume=false has no effect: the feature is always on"],
  ["CBORServingAndStorage=true", "CBORServingAndStorage=true has no effect"],
  ["AllAlpha=true", "AllAlpha=true has no effect"],
  ["AllBeta=false", "error: --feature-gates: AllBeta=false has no effect"],
  [
    "WatchLst=false",
    "error: --feature-gates: WatchLst=false has no effect: this server has no such gate (did you mean",
  ],
  ["SidecarContainers=false", "SidecarContainers=false has no effect"],
  ["ImageVolume", 'error: --feature-gates: "ImageVolume" is not'],
])("--feature-gates=%s", (gates, finding) => {
  expect(findings(`--feature-gates=${gates}`)).toEqual(finding === undefined ? [] : [expect.stringContaining(finding)]);
});

it.each([
  ["--disable-admission-plugins=PodSecurty", /^error: .*did you mean PodSecurity/],
  ["--disable-admission-plugins=ImagePolicyWebhook", /^--disable.* no such plugin$/],
  ["--runtime-config=batch/v1/cronjob=false", /^error: .*did you mean batch\/v1\/cronjobs/],
  ["--runtime-config=batch/v1beta1=false", /^--runtime-config.* no such API$/],
])("%s: a typing error is rejected, and what only upstream has is not", (flag, finding) => {
  expect(findings(flag)).toEqual([expect.stringMatching(finding)]);
});
