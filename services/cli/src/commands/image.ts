// `keelson image …`: loads image archives onto every node, lists and removes them, and sets the cluster's registries file.
import { readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { readTextFile } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import {
  changeCatalog,
  loadArchive,
  normalizeReference,
  otherArchitecture,
  parseRegistries,
  readCatalog,
  readRegistries,
  reportOf,
  withArchive,
  writeRegistries,
} from "@keelson/components/images";
import { flagsHelp, type FlagSpec, type FlagValues, parseFlags } from "@keelson/process";
import type { Command } from "../command.ts";
import { printable } from "../history/output.ts";
import { awaitNodes, realNodes, requireRealNodes, withCluster } from "../images/cluster.ts";
import { openImage } from "../images/source.ts";
import { table } from "../render.ts";
import { targetFlags } from "./certs-target.ts";

const waitFlags = {
  ...targetFlags,
  timeout: { kind: "duration", default: 300_000, help: "how long to wait for the ready nodes; 0 does not wait" },
} as const satisfies FlagSpec;
const listFlags = {
  ...targetFlags,
  json: { kind: "bool", default: false, help: "print JSON instead of a table" },
} as const satisfies FlagSpec;
const registriesFlags = {
  ...waitFlags,
  clear: { kind: "bool", default: false, help: "remove the registries file" },
} as const satisfies FlagSpec;

const load: Command = {
  name: "image load",
  summary: "load images onto every node, without a registry",
  help: `keelson image load FILE|NAME|- …: load images onto every node, also onto those that join later.

FILE is a Docker or OCI archive, which may be compressed, and - reads one from standard input. NAME is an image of this host's Docker or
Podman. On machines, run it as root on a control plane.

${flagsHelp(waitFlags)}`,
  flags: waitFlags,
  run: async (argv, context) => {
    const { values, words } = read(waitFlags, argv);
    if (words.length === 0)
      throw new AppError("cli.usage", "name an archive or an image: keelson image load FILE|NAME");
    return await withCluster(values, async ({ client, archives }) => {
      const ofNodes = (await requireRealNodes(client)).flatMap(({ status }) => status?.nodeInfo?.architecture ?? []);
      const stored = [];
      for (const word of words) {
        const { bytes, name } = openImage(word);
        stored.push(await loadArchive(archives, bytes, { name, architectures: [...new Set(ofNodes)] }));
      }
      const added = stored.map((archive) => ({ ...archive, loadedAt: new Date().toISOString() }));
      await changeCatalog(client, (catalog) => added.reduce(withArchive, catalog));
      const digests = (await readCatalog(client))
        .map(({ digest }) => digest)
        .filter((digest) => added.some((one) => one.digest === digest));
      const nodes = await awaitNodes(client, { timeoutMs: values.timeout, context }, ({ archives: results = {} }) => {
        const own = digests.map((digest) => results[digest.slice(0, 12)]);
        return own.includes(undefined)
          ? undefined
          : (own.find((one) => one !== "" && one !== otherArchitecture) ?? own.find((one) => one !== "") ?? "");
      });
      for (const reference of new Set(added.flatMap(({ names }) => names.map(normalizeReference)))) {
        context.out(`loaded ${reference} (${nodes})\n`);
        if (reference.endsWith(":latest"))
          context.err(
            "note: with the tag latest, pods pull from a registry unless they set imagePullPolicy: IfNotPresent\n",
          );
      }
      return 0;
    });
  },
};

const list: Command = {
  name: "image list",
  summary: "list the loaded images, and how many nodes have each",
  help: `keelson image list: list the images of keelson image load, and how many nodes have each.\n\n${flagsHelp(listFlags)}`,
  flags: listFlags,
  run: async (argv, context) => {
    const { values, words } = read(listFlags, argv);
    if (words.length > 0) throw new AppError("cli.usage", "no arguments expected");
    return await withCluster(values, async ({ client }) => {
      const nodes = await realNodes(client);
      const images = (await readCatalog(client)).flatMap(({ digest, references, sizeBytes, loadedAt }) => {
        const states = nodes.map((node) => ({
          node: node.metadata?.name ?? "",
          problem: reportOf(node).archives?.[digest.slice(0, 12)] ?? "not imported yet",
        }));
        const missing = states.filter(({ problem }) => problem !== "");
        return references.map((image) => ({
          image,
          archive: digest,
          sizeBytes,
          loadedAt,
          nodes: nodes.length - missing.length,
          missing,
        }));
      });
      const rows = images.map((one) => [
        one.image,
        `${(one.sizeBytes / 1e6).toFixed(1)} MB`,
        `${one.nodes}/${nodes.length}`,
        `${one.loadedAt.slice(0, 19)}Z`,
      ]);
      if (values.json) context.out(`${JSON.stringify({ images })}\n`);
      else if (images.length === 0) context.err("No images are loaded. Load one with: keelson image load FILE|NAME\n");
      else context.out(`${table([["IMAGE", "ARCHIVE SIZE", "NODES", "LOADED"], ...rows])}\n`);
      for (const { image, missing } of values.json ? [] : images)
        for (const { node, problem } of missing) context.err(`${printable(`${image} on ${node}: ${problem}`)}\n`);
      return 0;
    });
  },
};

const remove: Command = {
  name: "image remove",
  summary: "stop keeping loaded images on the nodes",
  help: `keelson image remove NAME…: stop keeping these images on the nodes, and delete their archives. Pods keep running, and each kubelet
deletes its copy when it needs the space.

${flagsHelp(targetFlags)}`,
  flags: targetFlags,
  run: async (argv, context) => {
    const { values, words } = read(targetFlags, argv);
    if (words.length === 0) throw new AppError("cli.usage", "name an image: keelson image remove NAME");
    const names = words.map(normalizeReference);
    await withCluster(values, ({ client }) =>
      changeCatalog(client, (catalog) => {
        const unknown = names.find((name) => !catalog.some(({ references }) => references.includes(name)));
        if (unknown !== undefined) throw new AppError("cli.usage", `${unknown} is not loaded; see keelson image list`);
        return catalog.map((one) => ({ ...one, references: one.references.filter((name) => !names.includes(name)) }));
      }),
    );
    for (const name of names) context.out(`removed ${name}\n`);
    return 0;
  },
};

const registries: Command = {
  name: "image registries",
  summary: "set or show the mirrors, credentials and CAs for image pulls",
  help: `keelson image registries [FILE|-]: give every node a registries file in k3s' format, in place of the previous one. Without FILE, show
the current one, without its credentials.

${flagsHelp(registriesFlags)}`,
  flags: registriesFlags,
  run: async (argv, context) => {
    const { values, words } = read(registriesFlags, argv);
    const [file] = words;
    if (words.length > (values.clear ? 0 : 1)) throw new AppError("cli.usage", "give one file, or --clear");
    const text = file === "-" ? readFileSync(0, "utf8") : file && readTextFile(file);
    const wanted =
      text === undefined
        ? undefined
        : parseRegistries(text, (path) => readTextFile(resolve(dirname(file ?? ""), path)));
    return await withCluster(values, async ({ client }) => {
      const isChange = wanted !== undefined || values.clear;
      if (wanted !== undefined) await requireRealNodes(client);
      if (isChange) await writeRegistries(client, wanted);
      const stored = await readRegistries(client);
      const hosts = new Set([...Object.keys(stored?.mirrors ?? {}), ...Object.keys(stored?.configs ?? {})]);
      const rows = [...hosts].map((host) => {
        const { auth, tls = {} } = stored?.configs[host] ?? {};
        const settings = [
          tls.ca && "own CA",
          tls.certificate && "client certificate",
          tls.skipVerify && "not verified",
        ].filter(Boolean);
        return [
          host,
          stored?.mirrors[host]?.join(", ") || "-",
          auth === undefined ? "-" : (auth.username ?? "yes"),
          settings.join(", ") || "-",
        ];
      });
      context.out(
        stored === undefined
          ? "The cluster has no registries file.\n"
          : `${table([["REGISTRY", "MIRRORS", "LOGIN", "TLS"], ...rows])}\n`,
      );
      if (!isChange) return 0;
      const nodes = await awaitNodes(client, { timeoutMs: values.timeout, context }, (report) =>
        report.registries?.version === stored?.version ? (report.registries?.problem ?? "") : undefined,
      );
      context.out(`applied (${nodes})\n`);
      return 0;
    });
  },
};

export const imageCommands: readonly Command[] = [load, list, remove, registries];

function read<Spec extends FlagSpec>(
  spec: Spec,
  argv: readonly string[],
): { values: FlagValues<Spec>; words: readonly string[] } {
  const parsed = parseFlags(spec, { argv });
  if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
  return { values: parsed.values, words: parsed.positional };
}
