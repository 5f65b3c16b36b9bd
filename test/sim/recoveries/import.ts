// An import as the first recovery of a run. A store of one member stands in for etcd. While the import is paused, that
// store may be restored as etcdutl does it, with the same cluster ID and revisions, and written past the import's revision.
import { AppError, must } from "@keelson/base";
import { parseStoreUrl } from "@keelson/replication";
import { importClient, runImport } from "@keelson/service-store";
import type { SimProcess } from "@keelson/sim";
import { describeContents, isSame, patienceMs, readAll } from "./contents.ts";
import type { Deployment } from "./deployment.ts";
import type { SimSite } from "./sim-site.ts";
import { sleep } from "./site.ts";
import { check } from "./verdict.ts";

const source = 1;
const target = 2;
const switchTimeoutMs = 120_000;

/** Afterwards the current history is that of the import, or still etcd's if the import has failed. */
export async function importFromEtcd(deployment: Deployment, site: SimSite): Promise<void> {
  const { run } = deployment;
  deployment.connectConsumers();
  await deployment.work();
  await deployment.saveBackup();
  await deployment.work();
  const { process, isReady } = startImport(site);
  const deadlineMs = site.clock.monoMs() + patienceMs;
  while (!isReady()) {
    check(site.clock.monoMs() < deadlineMs, "success", `the import is not ready: ${site.failureOf(target)?.message}`);
    await sleep(site, 100);
  }
  await deployment.work();
  const isRestored = run.prng.chance(0.6);
  if (isRestored) await restoreEtcd(deployment, site, process);
  const failure = await trySwitch(site);
  run.story(`the switch: ${failure?.message ?? "equal to etcd"}`);
  if (failure !== undefined) {
    check(isRestored, "success", `the switch failed, although etcd was left alone: ${failure.message}`);
    run.count("an import found a difference");
    return deployment.wipe(target);
  }
  const etcd = deployment.current;
  etcd.wasImported = true;
  await sleep(site, 2_000); // the import closes its listeners
  await site.powerOff(source);
  await site.powerOff(target);
  site.start(target, { cluster: [target], state: "new" });
  const first = await readAll(site, target);
  const found = `the import was "equal to etcd" with ${describeContents(first.contents)}`;
  check(isSame(first.contents, etcd.contents), "success", `${found}, and etcd has ${describeContents(etcd.contents)}`);
  await deployment.beginHistory([target], first).checkLease(target);
  run.count("import");
}

function startImport(site: SimSite): { readonly process: SimProcess; readonly isReady: () => boolean } {
  const { process, world, fail } = site.boot(target);
  const url = site.peerUrl(target);
  let isReady = false;
  const options = {
    name: `m${target}`,
    dataDir: `/m${target}`,
    identity: site.identityOf(target, [target]),
    etcd: world.rpcClient.connect(site.endpoint(source), undefined),
    initialCluster: [{ name: `m${target}`, peerUrls: [url] }],
    listenUrls: [must(parseStoreUrl(url), "the URL is valid")],
    peerTls: undefined,
    onPhase: ({ phase }: { readonly phase: string }) => void (isReady ||= phase === "ready"),
    onWarning: () => undefined,
  };
  process.wake("work", 1, () => void runImport(world, options).catch(fail));
  return { process, isReady: () => isReady };
}

async function restoreEtcd(deployment: Deployment, site: SimSite, importing: SimProcess): Promise<void> {
  const { snapshot, history } = must(deployment.backups[0], "a backup was saved");
  const reached = await deployment.checkMember(source);
  await sleep(site, 1_000); // the import has compared all changes
  importing.pause();
  deployment.run.story(`the import is paused at revision ${reached}, and etcd is restored from ${snapshot}`);
  await deployment.wipe(source);
  await site.restore(source, { snapshot, cluster: [source], bumpRevision: 0 }, { changesClusterId: false });
  deployment.restartEtcdClients();
  site.start(source, { cluster: [source], state: "new" });
  const etcd = deployment.beginHistory([source], await readAll(site, source), history);
  // Clients tend to create the same keys again, and then a count does not show the difference.
  if (deployment.run.prng.chance(0.7)) {
    for (const key of history.contents.keys()) if (!etcd.contents.has(key)) await etcd.put(source, key);
    for (const key of etcd.contents.keys()) if (!history.contents.has(key)) await etcd.delete(source, key);
  }
  const key = deployment.run.prng.pick([...etcd.contents.keys()]);
  for (let revision = 0; revision <= reached;) revision = await etcd.put(source, key);
  importing.resume();
  await sleep(site, 1_000);
}

async function trySwitch(site: SimSite): Promise<AppError | undefined> {
  const url = site.peerUrl(target);
  const channel = site.rpcClient.connect(new URL(url).host, undefined);
  try {
    await importClient(channel, { url, timeoutMs: switchTimeoutMs }).switch({});
    return undefined;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return error;
  } finally {
    channel.close();
  }
}
