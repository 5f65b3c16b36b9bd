// The route at which Keelson's clients announce their writes to the recorder. A viewer can announce only a write that the
// cluster allows them, and only in their own name.
import {
  badRequest,
  decodeStored,
  type FailureStatus,
  forbidden,
  pathNotFound,
  textAt,
  unauthorized,
} from "@keelson/api";
import { toHex } from "@keelson/base";
import { announcementsPath } from "@keelson/history/router";
import { actionOf, type Announcements } from "@keelson/recorder";
import type { HttpRequest } from "@keelson/ports";
import { parseQuery, parseRequestInfo } from "@keelson/rest";
import { authenticate } from "../auth/authenticate.ts";
import { attributesOf } from "../request/request-context.ts";
import type { ApiServer } from "../server.ts";
import { owner } from "./recording-access.ts";
import type { Viewers } from "./viewers.ts";

const bodyBytesMax = 8 * 1024;
const textLengthMax = 256;

export type AnnouncementParts = Pick<ApiServer, "authenticator" | "world"> & {
  /** Undefined if the recorder is not running. */
  readonly announcements: Announcements | undefined;
  readonly viewers: Viewers | undefined;
};

/** POST announces. With its id, PUT waits until the change is recorded, and DELETE withdraws it. */
export async function serveAnnouncement(
  { authenticator, world, announcements, viewers }: AnnouncementParts,
  request: HttpRequest,
): Promise<FailureStatus | { readonly id: string; readonly isRecorded?: boolean }> {
  const identity = await authenticate(request, authenticator);
  if (!identity.ok) return unauthorized();
  if (announcements === undefined) return pathNotFound();
  const known = request.path.slice(announcementsPath.length + 1);
  const body = decodeStored(await request.body(bodyBytesMax));
  const field = (name: string): string => (body.ok ? textAt(body.object, name) : "");
  if (request.method === "PUT")
    return { id: known, isRecorded: await announcements.settle(known, field("version") || undefined) };
  if (request.method === "DELETE") {
    announcements.withdraw(known);
    return { id: known };
  }
  const info = parseRequestInfo(field("method"), field("path"), parseQuery(""));
  const action = info && actionOf(info.verb, info.subresource);
  const name = info?.name || field("name");
  if (info === undefined || action === undefined || name === "") return badRequest("this is no write of one object");
  const { user } = identity;
  if (user !== owner && (await viewers?.ask(attributesOf(info, user)))?.allowed !== true)
    return forbidden(info, name, "the recorded cluster does not allow this write");
  const { group, resource, subresource } = info;
  const ref = { group, resource, name, namespace: group === "" && resource === "namespaces" ? "" : info.namespace };
  const [command = "", session = "", why = "", stated] = ["command", "session", "why", "user"].map((one) =>
    field(one).slice(0, textLengthMax).toWellFormed(),
  );
  const actor = user === owner ? stated || "(unknown)" : user.name;
  const id = toHex(world.entropy.bytes(16));
  const author = { authorFrom: "client", actor, agent: "keelson", command, session: session || id } as const;
  announcements.add(id, { ref, action, subresource, author: why === "" ? author : { ...author, why } });
  return { id };
}
