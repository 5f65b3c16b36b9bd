// Bugs planted into the history's and the logs' access control. The judge of rights must find each.
import type { PlantedBug } from "../../../sim/planted/planted-bug.ts";

const history = "libs/history/history/src";
const apiserver = "services/apiserver/src";

export const rightsBugs: readonly PlantedBug[] = [
  {
    name: "get-finds-names",
    what: "the verb get is enough for a query without a name",
    finder: "rights",
    file: `${history}/access.ts`,
    find: " || !this.#namedKeys.has(keyOfRef(ref))",
    replace: "",
  },
  {
    name: "history-by-namespace-name",
    what: "a new team reads the history of an earlier namespace of the same name",
    finder: "rights",
    file: `${history}/access.ts`,
    find: "return this.#startOf(namespace);",
    replace: "return 0;",
  },
  {
    name: "kubelet-reads-deleted-pods",
    what: "a kubelet reads the deletion of any pod",
    finder: "rights",
    file: `${history}/reader.ts`,
    find: "isOn(change.after ?? change.before, node)",
    replace: "change.after === undefined || isOn(change.after, node)",
  },
  {
    name: "token-tells-of-hidden-changes",
    what: "a full page has a continue token if only hidden changes follow",
    finder: "rights",
    file: `${history}/queries/page.ts`,
    find: "const isBatchFull = isVisible &&",
    replace: "const isBatchFull = isWanted(row) &&",
  },
  {
    name: "logs-by-namespace-name",
    what: "a new team reads the logs of an earlier namespace of the same name",
    finder: "rights",
    file: `${apiserver}/logs/parts.ts`,
    find: "namespaceUid === namespace.uid",
    replace: "true",
  },
  {
    name: "pod-network-reads-whole-pods",
    what: "a right to list redacted pods opens the history of whole ones",
    finder: "rights",
    file: `${apiserver}/history/history-request.ts`,
    find: "isPodList && listsRedactedPods(context.user, nodeName)",
    replace: "false",
  },
  {
    name: "query-outlives-its-caller",
    what: "a query goes on reading the store after its client has left",
    finder: "rights",
    file: `${apiserver}/history/history-request.ts`,
    find: "context.response.closed ||",
    replace: "",
  },
];
