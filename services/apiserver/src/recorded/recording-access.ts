// Who may read what of a recording. What was not recorded is forbidden to everybody, so that the history treats it as
// unknown and never as absent. Nobody may write objects.
import { isRecorded, type RecordingStatus, resourceName } from "@keelson/history";
import type { Attributes, Decision, UserInfo } from "@keelson/rest";
import type { Authorizer } from "../auth/authorizer.ts";
import type { Viewers } from "./viewers.ts";

/** The user with read access to the files of a recording, an export or a backup. */
export const owner: UserInfo = {
  name: "keelson",
  uid: "",
  groups: ["system:masters", "system:authenticated"],
  extra: {},
};

const allow: Decision = { allowed: true, reason: "" };
const deny = (reason: string): Decision => ({ allowed: false, reason });
const readVerbs: ReadonlySet<string> = new Set(["get", "list", "watch"]);

export function createRecordingAuthorizer(status: () => RecordingStatus, viewers: Viewers | undefined): Authorizer {
  const ask = async (asked: Attributes): Promise<Decision> => {
    const { user, verb, group, resource, subresource } = asked;
    const isRead = readVerbs.has(verb);
    if (!asked.isResource) return isRead && /^\/(?:apis?|openapi|version)(?:\/|$)/.test(asked.path) ? allow : deny("");
    if (verb === "create" && /^selfsubject(?:access)?reviews$/.test(resource)) return allow;
    if (group === "history.keelson.io") {
      if (resource === "usage" || resource === "scrapetargets") return deny("a recording has no metrics");
      // Each object in an answer is authorized by itself.
      if (isRead) return allow;
    } else if (!isRead || (subresource !== "" && subresource !== "status" && subresource !== "scale"))
      return deny("this is a recording, and not the cluster");
    else if (!covers(status(), asked))
      return deny(`${resourceName(asked)} are not recorded${asked.namespace === "" ? "" : " there"}`);
    return user === owner ? allow : ((await viewers?.ask(asked)) ?? deny(""));
  };
  return { ask, decide: () => deny(""), rules: () => [], rulesOfRole: () => undefined };
}

/** An ordinary list of all namespaces returns those that are recorded. */
function covers(status: RecordingStatus, asked: Attributes): boolean {
  const own = status.resources.find(({ group, resource }) => group === asked.group && resource === asked.resource);
  const namespace = asked.isHistory === true ? asked.namespace : asked.namespace || (own?.namespace ?? "");
  return isRecorded(status, { group: asked.group, resource: asked.resource, namespace });
}
