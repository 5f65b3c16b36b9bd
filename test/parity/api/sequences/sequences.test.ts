// Proves that our API server answers each sequence of requests as kube-apiserver did when it was recorded.
import { afterAll, expect, test } from "vitest";
import { startInProcess } from "../servers.ts";
import { problemsOf, runSequence, sequences, serverFlags } from "./suite.ts";
import { startWebhook } from "./webhook.ts";

const webhook = await startWebhook();
const send = await startInProcess(serverFlags);
afterAll(webhook.stop);

test.each(Object.keys(sequences))("%s", { timeout: 120_000 }, async (name) => {
  expect(problemsOf(name, await runSequence(name, send, webhook))).toEqual([]);
});
