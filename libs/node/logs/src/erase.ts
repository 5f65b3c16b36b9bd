// Erases the stored logs of pods from one log store, for `keelson forget`.
import type { LogStore } from "@keelson/ports";
import { lookupsAtOnceMax } from "./limits.ts";
import { filterOf } from "./subjects.ts";

export type ErasedLogs = {
  /** All pods that ever had one of these names. */
  readonly pods: readonly { readonly namespace: string; readonly name: string }[];
  /** Also the pods that the store knows as this workload's, whose own history may be gone. `name` is `KIND/NAME`. */
  readonly workload: { readonly namespace: string; readonly name: string } | undefined;
};

const anyRun = { pod: "", uid: "", container: "", workload: "" };

/** The subjects of these logs. Throws AppError `logs.unavailable`. */
export async function findLogs(store: LogStore, { pods, workload }: ErasedLogs): Promise<readonly string[]> {
  const wanted = new Set(pods.map(({ namespace, name }) => podOf(filterOf({ ...anyRun, namespace, pod: name }))));
  const subjects = workload
    ? [await store.subjects(filterOf({ ...anyRun, ...workload, workload: workload.name }))]
    : [];
  for (const namespace of new Set(pods.map((pod) => pod.namespace))) {
    const all = await store.subjects(filterOf({ ...anyRun, namespace }));
    subjects.push(all.filter((subject) => wanted.has(podOf(subject))));
  }
  return [...new Set(subjects.flat())];
}

/** Erases what the store has at the call. False if `isLate` has ended it early. Throws AppError `logs.unavailable`. */
export async function eraseLogs(store: LogStore, logs: ErasedLogs, isLate: () => boolean): Promise<boolean> {
  const end = await store.lastSequence();
  const subjects = (await findLogs(store, logs)).values();
  const work = async (): Promise<boolean> => {
    for (const subject of subjects) {
      let message = await store.next(subject, 1);
      while (message !== undefined && message.sequence <= end) {
        if (isLate()) return false;
        [message] = await Promise.all([store.next(subject, message.sequence + 1), store.erase(message.sequence)]);
      }
    }
    return true;
  };
  return (await Promise.all(Array.from({ length: lookupsAtOnceMax }, work))).every((isDone) => isDone);
}

/** The tokens of a subject or a filter that name its namespace and its pod. */
function podOf(subject: string): string {
  return subject.split(".", 3).join(".");
}
