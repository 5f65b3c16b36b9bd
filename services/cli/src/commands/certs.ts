// `keelson certs`: when certificates end, and new ones before their time. Words and columns are kubeadm's.
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { AppError } from "@keelson/base";
import { type Certificates, type Expiration, expirationsOf, isForeign, purposeOf, renew } from "@keelson/pki";
import { layoutOf, usualDataDir } from "@keelson/supervisor";
import { localCertificates } from "@keelson/local";
import { loadSettings, machineCertificates, machineFiles, newCertificateKey } from "@keelson/machine";
import { flagsHelp, type FlagSpec, parseFlags } from "@keelson/process";
import type { Command, CommandContext } from "../command.ts";
import { table } from "../render.ts";

const placeFlags = {
  "data-dir": { kind: "string", default: undefined, help: "data directory of a cluster that keelson up made" },
  root: {
    kind: "string",
    default: undefined,
    help: "folder below which the files of a machine lie (keelson init, join)",
  },
} as const satisfies FlagSpec;

const checkFlags = {
  ...placeFlags,
  output: { kind: "string", default: "text", oneOf: ["text", "json"], help: "text or json" },
} as const satisfies FlagSpec;

type Place = { readonly "data-dir": string | undefined; readonly root: string | undefined };

/** Of the place that is named, else of the cluster that is here. Throws AppError `machine.none` where there is none. */
function certificatesAt({ "data-dir": dataDir, root }: Place): Certificates {
  if (dataDir !== undefined) return localCertificates(resolve(dataDir));
  const here = resolve(usualDataDir);
  if (root === undefined && existsSync(layoutOf(here).clusterFile)) return localCertificates(here);
  const files = machineFiles(root);
  return machineCertificates(files, loadSettings(files.settings));
}

export const certsCheckCommand: Command = {
  name: "certs check-expiration",
  summary: "list certificates and when they end",
  help: `keelson certs check-expiration: every certificate of the cluster on this machine. They are renewed by themselves; those that
are EXTERNALLY MANAGED are yours to renew.\n\n${flagsHelp(checkFlags)}`,
  flags: checkFlags,
  run: async (argv, context) => {
    const parsed = parseFlags(checkFlags, { argv });
    if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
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
    const ofAuthorities = authorities.map((one) => [...cells(one, nowMs), external(one)]);
    const leaves = table([["CERTIFICATE", ...head, "CERTIFICATE AUTHORITY", "EXTERNALLY MANAGED"], ...ofLeaves], 3);
    const signers = table([["CERTIFICATE AUTHORITY", ...head, "EXTERNALLY MANAGED"], ...ofAuthorities], 3);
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
  summary: "make certificates anew before their time",
  help: `keelson certs renew NAME|all: new certificates at once, by the names of keelson certs check-expiration. Programs take them
within seconds, without a restart.\n\n${flagsHelp(placeFlags)}`,
  flags: placeFlags,
  run: async (argv, context) => {
    const parsed = parseFlags(placeFlags, { argv });
    if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
    const [name, ...more] = parsed.positional;
    if (name === undefined || more.length > 0) throw new AppError("cli.usage", "name one certificate, or all");
    return renewNamed(certificatesAt(parsed.values), name, context);
  },
};

async function renewNamed(certificates: Certificates, name: string, { out }: CommandContext): Promise<number> {
  const { held } = certificates;
  // A cluster on one machine has them in files; people know kubeadm's names.
  const chosen = held.filter((one) => name === "all" || one.name === name || `${one.name}.conf` === name);
  if (chosen.length === 0)
    throw new AppError("cli.usage", `no certificate ${name}; there are ${held.map((one) => one.name).join(", ")}`);
  for (const one of chosen) {
    if (one.authority === undefined || isForeign(one)) {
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
  summary: "make a key for joining control-plane machines",
  help: `keelson certs certificate-key: print a new key for keelson init --certificate-key and keelson token create --certificate-key.`,
  flags: {},
  run: async (_argv, context) => {
    context.out(`${newCertificateKey()}\n`);
    return 0;
  },
};
