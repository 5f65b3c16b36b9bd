// `keelson certs`: certificate expiry and early renewal. The wording and columns are kubeadm's.
import { AppError } from "@keelson/base";
import { type Certificates, type Expiration, expirationsOf, isExternal, purposeOf, renew } from "@keelson/pki";
import { localCertificates } from "@keelson/local";
import { loadSettings, machineCertificates, newCertificateKey } from "@keelson/machine";
import { flagsHelp, type FlagSpec, type FlagValues, parseFlags } from "@keelson/process";
import type { Command, CommandContext } from "../command.ts";
import { table } from "../render.ts";
import { targetFlags, certsTargetOf } from "./certs-target.ts";

const checkFlags = {
  ...targetFlags,
  output: { kind: "string", default: "text", oneOf: ["text", "json"], help: "output format: text or json" },
} as const satisfies FlagSpec;

/** Throws AppError `machine.none` where there is no cluster. */
function certificatesAt(values: FlagValues<typeof targetFlags>): Certificates {
  const target = certsTargetOf(values);
  if ("dataDir" in target) return localCertificates(target.dataDir);
  return machineCertificates(target.files, loadSettings(target.files.settings));
}

export const certsCheckCommand: Command = {
  name: "certs check-expiration",
  summary: "list certificates and when they expire",
  help: `keelson certs check-expiration: list every certificate of the cluster on this machine. They are renewed automatically, except
those that are EXTERNALLY MANAGED.\n\n${flagsHelp(checkFlags)}`,
  flags: checkFlags,
  run: async (argv, context) => {
    const parsed = parseFlags(checkFlags, { argv });
    if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
    if (parsed.positional.length > 0) throw new AppError("cli.usage", `unexpected argument: ${parsed.positional[0]}`);
    const { certificates, authorities } = expirationsOf(certificatesAt(parsed.values));
    const nowMs = Date.now();
    if (parsed.values.output === "json") {
      const report = {
        kind: "CertificateExpirationInfo",
        apiVersion: "output.kubeadm.k8s.io/v1alpha3",
        certificates: certificates.map((one) => ({ ...inJson(one, nowMs), caName: one.authority })),
        certificateAuthorities: authorities.map((one) => inJson(one, nowMs)),
      };
      context.out(`${JSON.stringify(report, null, 4)}\n`);
      return 0;
    }
    const head = ["EXPIRES", "RESIDUAL TIME"];
    const ofLeaves = certificates.map((one) => [...cells(one, nowMs), one.authority ?? "", external(one)]);
    const ofCas = authorities.map((one) => [...cells(one, nowMs), external(one)]);
    const leaves = table([["CERTIFICATE", ...head, "CERTIFICATE AUTHORITY", "EXTERNALLY MANAGED"], ...ofLeaves], 3);
    const signers = table([["CERTIFICATE AUTHORITY", ...head, "EXTERNALLY MANAGED"], ...ofCas], 3);
    context.out(authorities.length === 0 ? `${leaves}\n` : `${leaves}\n\n${signers}\n`);
    return 0;
  },
};

function cells({ name, endsMs }: Expiration, nowMs: number): readonly string[] {
  if (endsMs === undefined) return [`!MISSING! ${name}`, "", ""];
  return [name, dateOf(endsMs), residualTime(endsMs - nowMs)];
}

function external({ isExternal, endsMs }: Expiration): string {
  return endsMs === undefined ? "" : isExternal ? "yes" : "no";
}

function inJson({ name, endsMs, isExternal }: Expiration, nowMs: number): object {
  return {
    name,
    expirationDate: endsMs === undefined ? null : new Date(endsMs).toISOString().replace(/\.\d+Z$/, "Z"),
    residualTime: endsMs === undefined ? 0 : Math.floor((endsMs - nowMs) / 1_000),
    externallyManaged: isExternal,
    missing: endsMs === undefined,
  };
}

/** `Dec 24, 2027 07:20 UTC`. */
export function dateOf(ms: number): string {
  const [, day = "", month = "", year = "", time = ""] =
    /^\w+, (\d+) (\w+) (\d+) (\d+:\d+)/.exec(new Date(ms).toUTCString()) ?? [];
  return `${month} ${day}, ${year} ${time} UTC`;
}

const unitsOfTime = [
  ["y", 365 * 86_400],
  ["d", 86_400],
  ["h", 3_600],
  ["m", 60],
] as const;

/** In one unit: `9y`, `364d`, `5h`. */
export function residualTime(ms: number): string {
  const seconds = Math.trunc(ms / 1_000);
  if (seconds < -1) return "<invalid>";
  const [unit, length] = unitsOfTime.find(([, lasts]) => seconds >= lasts) ?? ["s", 1];
  return `${Math.max(0, Math.floor(seconds / length))}${unit}`;
}

export const certsRenewCommand: Command = {
  name: "certs renew",
  summary: "renew certificates now",
  help: `keelson certs renew NAME|all: renew certificates now, by their names in keelson certs check-expiration. Components reload them
within seconds, without a restart.\n\n${flagsHelp(targetFlags)}`,
  flags: targetFlags,
  run: async (argv, context) => {
    const parsed = parseFlags(targetFlags, { argv });
    if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
    const [name, ...more] = parsed.positional;
    if (name === undefined || more.length > 0) throw new AppError("cli.usage", "name one certificate, or all");
    return renewNamed(certificatesAt(parsed.values), name, context);
  },
};

async function renewNamed(certificates: Certificates, name: string, { out }: CommandContext): Promise<number> {
  const { held } = certificates;
  // A local cluster keeps these in certificate files, but kubeadm's names are accepted too.
  const chosen = held.filter((one) => name === "all" || one.name === name || `${one.name}.conf` === name);
  if (chosen.length === 0)
    throw new AppError("cli.usage", `no certificate ${name}; there are ${held.map((one) => one.name).join(", ")}`);
  for (const one of chosen) {
    if (one.authority === undefined || isExternal(one)) {
      const why = `Detected external ca, ${purposeOf(one.name)} can't be renewed`;
      if (name !== "all") throw new AppError("certificate.no-authority", why);
      out(`${why}\n`);
      continue;
    }
    await renew(one, Date.now());
    out(`${purposeOf(one.name)} renewed\n`);
  }
  certificates.publish?.();
  return 0;
}

export const certificateKeyCommand: Command = {
  name: "certs certificate-key",
  summary: "generate a certificate key for joining control-plane machines",
  help: `keelson certs certificate-key: print a new key for keelson init --certificate-key and keelson token create --certificate-key.`,
  flags: {},
  run: async (argv, context) => {
    if (argv.length > 0) throw new AppError("cli.usage", `unexpected argument: ${argv[0]}`);
    context.out(`${newCertificateKey()}\n`);
    return 0;
  },
};
