// Translates the registries file into containerd's configuration: a hosts.toml for each registry, which containerd reads at
// each pull, and the last section of its config.toml, which has the credentials and is read at its start.
// containerd 1.x cannot read a bracket in a table's header, so an IPv6 address goes into dotted keys instead.
import { AppError } from "@keelson/base";
import { defaultRegistrySection, registrySectionStart, registryTable } from "../containerd/registry-section.ts";
import { quoted } from "../containerd/toml.ts";
import { hostPattern, type Registries, type RegistryTls } from "./registries-file.ts";

/** `directory` is where containerd sees the files of `hostFiles`. */
export function registrySection(registries: Registries | undefined, directory: string): string {
  if (registries === undefined) return defaultRegistrySection;
  const logins = Object.entries(registries.configs).flatMap(([host, { auth }]) => {
    if (auth === undefined || (host === "docker.io" && registries.configs[serverOf(host)]?.auth !== undefined))
      return [];
    const fields = (["username", "password", "auth", "identitytoken"] as const).flatMap((name) =>
      auth[name] === undefined ? [] : `${name} = ${quoted(auth[name])}\n`,
    );
    return { table: `configs.${quoted(serverOf(host))}.auth`, fields };
  });
  const isDotted = logins.some(({ table }) => table.includes("["));
  const lines = logins.flatMap(({ table, fields }) =>
    isDotted
      ? fields.map((field) => `    ${table}.${field}`)
      : [`    [${registryTable}.${table}]\n`, ...fields.map((field) => `      ${field}`)],
  );
  return `${registrySectionStart}    config_path = ${quoted(directory)}\n${lines.join("")}`;
}

/**
 * Texts by relative path. Mirrors are tried in order, and then the registry itself. containerd 2 takes that order from
 * the headers, and overlooks a mirror in dotted keys.
 */
export function hostFiles({ mirrors, configs }: Registries, containerdMajor = 2): ReadonlyMap<string, string> {
  const files = new Map<string, string>();
  const withTls = Object.keys(configs).filter((host) => configs[host]?.tls !== undefined);
  for (const registry of new Set([...Object.keys(mirrors), ...withTls])) {
    if (!hostPattern.test(registry))
      throw new AppError("images.registries", `${JSON.stringify(registry)} is not a registry`);
    const folder = registry === "*" ? "_default" : registry;
    const tlsLines = (host: string, stem: string): string => {
      const tls: RegistryTls = configs[host]?.tls ?? configs["*"]?.tls ?? {};
      const file = (ending: string, text: string): string => {
        files.set(`${folder}/${stem}${ending}`, text);
        return quoted(`${stem}${ending}`);
      };
      const { ca, certificate, key, skipVerify } = tls;
      return [
        ca === undefined ? "" : `ca = ${file("-ca.pem", ca)}\n`,
        certificate === undefined || key === undefined
          ? ""
          : `client = [[${file(".pem", certificate)}, ${file("-key.pem", key)}]]\n`,
        skipVerify === true ? "skip_verify = true\n" : "",
      ].join("");
    };
    const endpoints = [...new Set(mirrors[registry] ?? mirrors["*"])];
    const isDotted = containerdMajor < 2 && endpoints.some((endpoint) => endpoint.includes("["));
    const hosts = endpoints.map((endpoint, index) => {
      const { host, pathname } = new URL(endpoint);
      const path = pathname === "/" ? "" : "override_path = true\n";
      const table = `host.${quoted(endpoint)}`;
      const fields = `capabilities = ["pull", "resolve"]\n${path}${tlsLines(host, `mirror-${index + 1}`)}`;
      return isDotted ? `\n${fields.replace(/^(?=.)/gm, () => `${table}.`)}` : `\n[${table}]\n${fields}`;
    });
    const server = registry === "*" ? "" : `server = ${quoted(`https://${serverOf(registry)}`)}\n`;
    // containerd 1.6 rejects a file without a `host` table.
    files.set(`${folder}/hosts.toml`, `${server}${tlsLines(registry, "server")}${hosts.join("") || "\n[host]\n"}`);
  }
  return files;
}

function serverOf(registry: string): string {
  return registry === "docker.io" ? "registry-1.docker.io" : registry;
}
