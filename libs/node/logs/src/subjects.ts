// Each run of a container has the subject `logs.NAMESPACE.POD.UID.CONTAINER.RESTART.CONTROLLER.PARENT`, so that a store
// can select by any of these without reading messages. PARENT is the Deployment or CronJob above the pod's controller.
import { crc32c, utf8 } from "@keelson/base";
import type { Run } from "./chunk.ts";
import { subjectTokenLengthMax } from "./limits.ts";

/** Each is `KIND/NAME` with the kind in lower case, or empty. */
export type Owners = { readonly controller: string; readonly parent: string };

/** An empty field selects everything. */
export type RunFilter = {
  readonly namespace: string;
  readonly pod: string;
  readonly uid: string;
  readonly container: string;
  readonly restart?: number | undefined;
  /** `KIND/NAME` with the kind in lower case. */
  readonly workload: string;
};

export function subjectOf({ namespace, pod, uid, container, restart }: Run, { controller, parent }: Owners): string {
  return join([namespace, pod, uid, container, String(restart), controller, parent], "-");
}

export function filterOf({ namespace, pod, uid, container, restart, workload }: RunFilter): string {
  const owners = /^(deployment|cronjob)\//.test(workload) ? ["", workload] : [workload, ""];
  return join([namespace, pod, uid, container, String(restart ?? ""), ...owners], "*");
}

function join(tokens: readonly string[], empty: string): string {
  return ["logs", ...tokens.map((token) => (token === "" ? empty : escape(token)))].join(".");
}

/** No name may add a token or a wildcard, or make a subject longer than NATS takes. */
function escape(token: string): string {
  const escaped = token.replaceAll(/[^A-Za-z0-9/-]/g, (character) => `%${character.charCodeAt(0).toString(16)};`);
  if (escaped.length <= subjectTokenLengthMax) return escaped;
  return `${escaped.slice(0, subjectTokenLengthMax)}~${crc32c(utf8(token)).toString(16)}`;
}
