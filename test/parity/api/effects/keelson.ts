// Our API server in this process, over a store in memory.
import { randomBytes } from "node:crypto";
import { createNodeClock, createNodeHttpClient } from "@keelson/adapters";
import { verifySignature } from "@keelson/adapters/tokens";
import { must, text } from "@keelson/base";
import { reconcileDefinitions } from "../../../../services/apiserver/src/extensions/definitions.ts";
import { quotaControllerOf } from "../../../../services/apiserver/src/quota/run-controller.ts";
import { createTestServer, type TestAnswer } from "../../../../services/apiserver/src/testing/test-server.ts";
import type { HostFiles } from "../../../../services/apiserver/src/world.ts";
import { render } from "../../../bench/apiserver/servers.ts";
import { warningsIn } from "../servers.ts";
import { auditPolicy, bodyOf, commonFlags, groupsOf, headersOf, type Server, type UserRequest } from "./server.ts";

export async function startKeelson(): Promise<Server> {
  const auditLines: string[] = [];
  // A log on standard output needs no disk.
  const files = { readFile: () => auditPolicy, print: (lines: string) => void auditLines.push(lines) };
  // It is off in the recorded version.
  const gates = { "feature-gates": "AllowUnsafeMalformedObjectDeletion=false" };
  const flags = render({ ...commonFlags, ...gates, "audit-policy-file": "audit.json", "audit-log-path": "-" });
  const world = { verifySignature, files: files as unknown as HostFiles, entropy: { bytes: randomBytes } };
  const test = await createTestServer(createNodeClock(), flags, createNodeHttpClient(), {}, world);
  const { cache } = test.server;
  let seenRevision = cache.revision;

  const open = ({ user = "admin", ...asked }: UserRequest): Promise<TestAnswer> =>
    test.send({ ...asked, headers: headersOf(asked), user: { commonName: user, organizations: groupsOf(user) } });
  return {
    isUpstream: false,
    send: async (asked) => {
      const answer = await open(asked);
      // No loop runs in this server.
      if (asked.path.includes("/customresourcedefinitions")) await reconcileDefinitions(test.server);
      const { code, headers } = answer;
      const head = { code, warnings: warningsIn(headers["warning"]), auditId: String(headers["audit-id"]) };
      // An HTTP server drops the body of a response to HEAD.
      const received = asked.method === "HEAD" ? "" : answer.text();
      return { ...head, text: received, body: bodyOf(received) };
    },
    watch: async (asked) => {
      const answer = await open(asked);
      const close = (): void => answer.disconnect();
      return { code: answer.code, text: () => answer.text(), hasEnded: () => answer.ended, close };
    },
    changedKeys: async () => {
      const keys: string[] = [];
      for (const collection of cache.collections()) {
        if (collection.lastRevision <= seenRevision) continue;
        const start = must(collection.positionAfter(seenRevision), "the cache has the recent changes");
        for (let position = start; position < collection.end; position++)
          keys.push(text(must(collection.changeAt(position), "a position has a change").object.key));
      }
      seenRevision = cache.revision;
      return keys;
    },
    auditLines: () => auditLines.splice(0).join(""),
    runQuotaController: () => quotaControllerOf(test.server).pass(),
    stop: async () => undefined,
  };
}
