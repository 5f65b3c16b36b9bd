// Keeps a symlink in /var/log/containers to the log of every container that has run. Log collectors watch that
// directory and take the pod, namespace and container from the link's name, which is upstream's.
import { messageOf } from "@keelson/base";
import { containerLogPath, podLogDirectory, type RuntimePod } from "@keelson/pods";
import type { FileTree, Logger, Scope } from "@keelson/ports";
import { logLinksEveryMs, logsEveryMs } from "../limits.ts";
import { makeDirectories } from "../volumes/directories.ts";

export type LogLinksOptions = {
  readonly files: FileTree;
  readonly logger: Logger;
  readonly logRoot: string;
  readonly pods: () => readonly RuntimePod[];
};

/** File names have at most 255 bytes, including `.log`. */
const nameLengthMax = 251;

/** Touches the disk only when the set of containers has changed. */
export async function keepLogLinks(options: LogLinksOptions, scope: Scope): Promise<void> {
  if (options.logRoot === "") return;
  let done: string | undefined;
  while (!scope.stopped) {
    const wanted = wantedLinks(options);
    const links = JSON.stringify([...wanted]);
    try {
      if (links !== done) await reconcile(options, wanted);
      done = links;
    } catch (error) {
      options.logger.log("warn", "failed to update the links to container logs", { reason: messageOf(error) });
      done = undefined;
    }
    await scope.sleep(done === undefined ? logsEveryMs : logLinksEveryMs);
  }
}

/** Targets by link name. */
function wantedLinks({ logRoot, pods }: LogLinksOptions): ReadonlyMap<string, string> {
  const links = new Map<string, string>();
  for (const pod of pods())
    for (const { id, name, attempt } of pod.containers.filter(({ phase }) => phase !== "created")) {
      const link = `${pod.name}_${pod.namespace}_${name}-${id}`.slice(0, nameLengthMax);
      // Containers are newest first, and truncated names can collide.
      if (!links.has(`${link}.log`))
        links.set(`${link}.log`, `${podLogDirectory(logRoot, pod)}/${containerLogPath(name, attempt)}`);
    }
  return links;
}

/** Leaves alone whatever is not a link into this kubelet's logs. Throws the first failure after trying every link. */
async function reconcile({ files, logRoot }: LogLinksOptions, wanted: ReadonlyMap<string, string>): Promise<void> {
  // A node whose files are under another root directory has its links there too.
  const directory = `${/^(.*)\/var\/log\/pods$/.exec(logRoot)?.[1] ?? ""}/var/log/containers`;
  await makeDirectories(files, directory, 0o755);
  const missing = new Map(wanted);
  const failures: unknown[] = [];
  const goOn = (error: unknown): void => void failures.push(error);
  const check = async (name: string): Promise<void> => {
    const path = `${directory}/${name}`;
    const target = (await files.look(path))?.kind === "link" ? await files.readLink(path) : "";
    if (target.startsWith(`${logRoot}/`) && target !== wanted.get(name)) await files.remove(path);
    else missing.delete(name);
  };
  for (const name of await files.list(directory)) await check(name).catch(goOn);
  for (const [name, target] of missing) await files.link(`${directory}/${name}`, target).catch(goOn);
  if (failures.length > 0) throw failures[0];
}
