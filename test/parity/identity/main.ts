// `npm run parity -- identity`: generated certificates, certificate requests and impersonation headers, given to kube-apiserver
// and etcd and to Keelson. Both must take each for the same user.
//   --seed N     other cases     --cases N     how many of each kind     --port-base N     first of sixty ports
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isDeepStrictEqual, parseArgs } from "node:util";
import { createPrng, fitsHeader, type Prng } from "@keelson/base";
import { administrator, type Headers, startApiServer } from "./api-server.ts";
import { startStore } from "./store.ts";
import { generateSubject, names, subjectOf } from "./subjects.ts";

const node = subjectOf("O=system:nodes/CN=system:node:n1");

/** Returns the exit code. */
export async function compareIdentities(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seed: { type: "string", default: "1" },
      cases: { type: "string", default: "300" },
      "port-base": { type: "string", default: "30700" },
    },
  });
  const prng = createPrng(values.seed);
  const portBase = Number(values["port-base"]);
  const directory = mkdtempSync(join(tmpdir(), "keelson-identity-"));
  await using running = new AsyncDisposableStack();
  running.defer(() => rmSync(directory, { recursive: true, force: true }));
  const kept = <T extends { stop: () => Promise<void> }>(server: T): T => running.adopt(server, () => server.stop());
  const apiServers = [
    kept(await startApiServer("kubernetes", join(directory, "kubernetes"), portBase)),
    kept(await startApiServer("keelson", join(directory, "apiserver"), portBase + 20)),
  ];
  const stores = [
    kept(await startStore("etcd", join(directory, "etcd"), portBase + 40)),
    kept(await startStore("keelson", join(directory, "store"), portBase + 50)),
  ];
  const outcomes = new Map<string, Set<string>>();
  let differences = 0;
  const compare = async <T>(kind: string, input: unknown, servers: T[], ask: (server: T) => Promise<unknown>) => {
    const [theirs, ours] = await Promise.all(servers.map(ask));
    outcomes.set(kind, (outcomes.get(kind) ?? new Set<string>()).add(JSON.stringify(theirs)));
    if (isDeepStrictEqual(theirs, ours)) return;
    differences++;
    process.stdout.write(`different: ${kind} ${JSON.stringify({ input, theirs, ours })}\n`);
  };
  for (let index = 0; index < Number(values.cases); index++) {
    const subject = generateSubject(prng);
    const protocol = prng.pick(["HTTP/1.1", "HTTP/2"] as const);
    const headers = generateHeaders(prng);
    await compare("API user", subject, apiServers, (server) => server.whoAmI(subject, { protocol }));
    await compare("store user", subject, stores, (store) => store.readable(subject));
    await compare("request for a user", subject, apiServers, (server) =>
      server.admits(administrator, "kubernetes.io/kube-apiserver-client", subject),
    );
    await compare("request of a node", subject, apiServers, (server) =>
      server.admits(node, "kubernetes.io/kube-apiserver-client-kubelet", subject),
    );
    await compare("impersonation", { protocol, headers }, apiServers, (server) =>
      server.whoAmI(administrator, { headers, protocol }),
    );
  }
  for (const [kind, seen] of outcomes) process.stdout.write(`${kind}: ${seen.size} distinct answers\n`);
  process.stdout.write(`${outcomes.size * Number(values.cases) - differences} equal, ${differences} different\n`);
  // A kind that always has the same answer has compared nothing.
  return differences === 0 && [...outcomes.values()].every((seen) => seen.size > 1) ? 0 : 1;
}

function generateHeaders(prng: Prng): Headers {
  const some = (least: number, most: number): readonly string[] =>
    Array.from({ length: least + prng.below(most - least + 1) }, () => prng.pick(names.filter(fitsHeader)));
  const headers = {
    "impersonate-user": some(1, 2),
    "impersonate-group": some(0, 3),
    "impersonate-uid": some(0, 2),
    "impersonate-extra-a.io%2fb": some(0, 2),
  };
  // Since constrained impersonation, which 1.34 lacks, a node's name alone implies its group. identity.test.ts has that case.
  if (headers["impersonate-user"][0]?.startsWith("system:node:")) headers["impersonate-uid"] = some(1, 2);
  return Object.fromEntries(Object.entries(headers).filter(([, values]) => values.length > 0));
}
