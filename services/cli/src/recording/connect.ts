// Connects a history command or the dashboard to a recording, and to the recorded cluster if they need it.
import { AppError } from "@keelson/base";
import type { ClientConfig } from "@keelson/control";
import type { RecordingStatus, Retention } from "@keelson/history";
import type { CommandContext } from "../command.ts";
import { Connection } from "../history/connection.ts";
import { contextOf, followUserKubeconfig, type KubeconfigChoice, loadKubeconfig } from "../history/kubeconfig.ts";
import { printable } from "../history/output.ts";
import { isShared, type OpenedRecording, openRecording, requireRecordedCluster } from "./open.ts";

export type RecordingChoice = KubeconfigChoice & { readonly location: string; readonly caFile: string | undefined };

export type ReachedRecording = OpenedRecording & {
  readonly status: RecordingStatus;
  /** Loads the kubeconfig of the recorded cluster. Rejects if that does not answer, or is another cluster. */
  readonly findCluster: () => Promise<() => ClientConfig>;
};

export async function reachRecording(choice: RecordingChoice, { env, err }: CommandContext): Promise<ReachedRecording> {
  const { location } = choice;
  const pinned = isShared(location) ? contextOf(choice, env) : choice.context;
  const viewer = { ...choice, context: pinned };
  const loadViewer = isShared(location) ? await loaderOf(viewer, env) : () => loadKubeconfig(viewer, env);
  await using cleanup = new AsyncDisposableStack();
  const opened = cleanup.use(await openRecording({ ...choice, isNamed: namesCluster(choice) }, loadViewer));
  const connection = new Connection(opened.load(), {
    command: "keelson",
    as: undefined,
    onNotice: (message) => err(`${printable(message)}\n`),
  });
  const { recording: status } = await connection.get<Retention>("retention").finally(() => connection.close());
  if (status === undefined) throw new AppError("cli.usage", `${location} is a cluster, and no recording`);
  const findCluster = async (): Promise<() => ClientConfig> => {
    const isChosen = choice.dataDir !== undefined || choice.kubeconfig !== undefined;
    const context = pinned ?? (isChosen ? contextOf(choice, env) : status.context);
    const load = await loaderOf({ ...choice, context }, env);
    await requireRecordedCluster(load(), status, location);
    return load;
  };
  const kept = cleanup.move();
  return { load: opened.load, status, findCluster, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}

/** The configuration renews itself, so that no load waits for a credential plug-in. */
async function loaderOf(choice: KubeconfigChoice, env: CommandContext["env"]): Promise<() => ClientConfig> {
  const config = await followUserKubeconfig(choice, env);
  return () => config;
}

/** Whether a flag says which cluster is meant. */
export function namesCluster({ dataDir, kubeconfig, context }: KubeconfigChoice): boolean {
  return [dataDir, kubeconfig, context].some((value) => value !== undefined);
}

/** With `usesCluster`, requests other than those for the history go to the recorded cluster. */
export async function connectToLiveRecording(
  choice: RecordingChoice,
  {
    command,
    usesCluster,
    context,
  }: { readonly command: string; readonly usesCluster: boolean; readonly context: CommandContext },
): Promise<Connection> {
  if (namesCluster(choice) && !usesCluster && !isShared(choice.location))
    throw new AppError(
      "cli.usage",
      `${command} reads only the recording, so it takes no --data-dir, --kubeconfig or --context`,
    );
  await using cleanup = new AsyncDisposableStack();
  const reached = cleanup.use(await reachRecording(choice, context));
  const cluster = usesCluster ? (await reached.findCluster())() : undefined;
  const kept = cleanup.move();
  const onNotice = (message: string): void => context.err(`${printable(message)}\n`);
  return new Connection(reached.load(), {
    command,
    as: undefined,
    cluster,
    recording: reached.status,
    onNotice,
    onClose: () => kept.disposeAsync(),
  });
}
