// Tests pod certificates and trust bundles with the kubelet's volume code against an API server: who may request, sign
// and attest, and that a pod's certificate is refreshed, survives a kubelet restart and outlasts a denial.
import { createPrivateKey, X509Certificate } from "node:crypto";
import { newPodKey } from "@keelson/adapters/own-certificates";
import { verifySignature } from "@keelson/adapters/tokens";
import { keyOf, type Pod, type PodCertificateRequest, resources } from "@keelson/api";
import { must } from "@keelson/base";
import type { ApiOutcome } from "@keelson/control";
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { createTestServer } from "../../../services/apiserver/src/testing/test-server.ts";
import { PodCertificates } from "../../../services/kubelet/src/volumes/pod-certificates.ts";
import { clientOf } from "../../harness/test-server-client.ts";
import { createTestSigner, decision } from "./signer.ts";

const type = resources.podcertificaterequests;
const signerName = "example.com/pods";
const userAnnotations = { "example.com/role": "web" };
const minuteMs = 60_000;
const verdict = (outcome: ApiOutcome<unknown>): string =>
  outcome.ok ? "ok" : `${outcome.status.code} ${outcome.status.message}`;

async function setUp(keyType = "ECDSAP256") {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const server = await createTestServer(clock, [], undefined, {}, { verifySignature });
  const as = (commonName: string, ...organizations: string[]) => clientOf(server, clock, { commonName, organizations });
  const [admin, node] = [clientOf(server, clock), as("system:node:n1", "system:nodes")];
  const projection = { signerName, keyType, credentialBundlePath: "bundle.pem", userAnnotations };
  await admin.create(resources.nodes, { metadata: { name: "n1" } });
  await admin.create(resources.serviceaccounts, { metadata: { name: "default", namespace: "default" } });
  const volumes = [{ name: "v", projected: { sources: [{ podCertificate: projection }] } }];
  const spec = { nodeName: "n1", containers: [{ name: "c", image: "i" }], volumes };
  const created = await admin.create<Pod>(resources.pods, { metadata: { name: "web", namespace: "default" }, spec });
  if (!created.ok) throw new Error(created.status.message);
  const problems: string[] = [];
  /** A kubelet that finds `onDisk` in the volume. The result advances the clock and returns the credential. */
  const startKubelet = (onDisk?: string) => {
    const certificates = new PodCertificates({ client: node, clock, newPodKey }, (problem) => problems.push(problem));
    return async (afterMs: number) => {
      await clock.advance(afterMs);
      return certificates.get(created.object, projection, { directory: "v", read: async () => onDisk });
    };
  };
  const pending = async (): Promise<PodCertificateRequest[]> => {
    const listed = await admin.list(type);
    return listed.ok ? listed.object.items.filter(({ status }) => status?.conditions === undefined) : [];
  };
  const decide = async (status: object, client = admin) =>
    verdict(
      await client.patch(
        type,
        keyOf(must((await pending())[0], "a request is pending")),
        { status },
        { type: "merge", subresource: "status" },
      ),
    );
  const signer = await createTestSigner();
  const issued = async (nowMs = clock.wallMs()) =>
    signer.issue(must((await pending())[0], "a request is pending").spec, nowMs);
  const allow = async (user: string, ...rules: object[]): Promise<void> => {
    await admin.create(resources.clusterroles, { metadata: { name: user }, rules: rules as never });
    const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: user };
    await admin.create(resources.clusterrolebindings, {
      metadata: { name: user },
      roleRef,
      subjects: [{ kind: "User", name: user }],
    });
    await clock.advance(1);
  };
  return { clock, as, admin, node, signer, problems, startKubelet, pending, decide, issued, allow };
}

const rule = (resource: string, verb: string, ...resourceNames: string[]) => ({
  apiGroups: ["certificates.k8s.io"],
  resources: [resource],
  verbs: [verb],
  resourceNames,
});

test.each(["ED25519", "ECDSAP384", "ECDSAP521", "RSA3072"])(
  "a pod gets a certificate for its %s key",
  async (keyType) => {
    const { startKubelet, decide, issued } = await setUp(keyType);
    const after = startKubelet();
    expect(await after(0)).toEqual({ problem: "credential bundle is not issued yet" });
    expect(await decide(await issued())).toBe("ok");
    const { key, chain } = (await after(5_000)) as { key: string; chain: string };
    expect(new X509Certificate(chain).checkPrivateKey(createPrivateKey(key))).toBe(true);
  },
  60_000,
);

test("a certificate is kept through a restart and a denial, until the next is issued", async () => {
  const { clock, startKubelet, decide, issued, pending, problems } = await setUp();
  let after = startKubelet();
  await after(0);
  await decide(await issued());
  const first = (await after(5_000)) as { key: string; chain: string };
  await after(19 * minuteMs);
  expect(await pending()).toEqual([]);
  expect(await after(minuteMs)).toEqual(first);
  await decide({ conditions: [decision("Denied", clock.wallMs())] });
  expect(await after(5_000)).toEqual(first);
  expect(problems).toEqual([expect.stringContaining("was not refreshed: PodCertificateRequest was denied")]);
  after = startKubelet(first.key + first.chain);
  expect(await after(0)).toEqual(first);
  expect(await pending()).toEqual([]);
  await after(10 * minuteMs);
  const { certificateChain, ...status } = await issued();
  await decide({ ...status, certificateChain });
  expect(await after(5_000)).toMatchObject({ chain: certificateChain, key: expect.not.stringContaining(first.key) });
});

test("only the signer decides a request, once, with a current certificate for the requested key", async () => {
  const { clock, as, admin, signer, startKubelet, decide, issued, pending, allow } = await setUp();
  await startKubelet()(0);
  const request = must((await pending())[0], "a request is pending");
  expect(request.spec).toMatchObject({ unverifiedUserAnnotations: userAnnotations, maxExpirationSeconds: 86_400 });
  await allow("other", rule("podcertificaterequests/status", "patch"), rule("signers", "sign", "example.org/*"));
  await allow("signer", rule("podcertificaterequests/status", "patch"), rule("signers", "sign", "example.com/*"));
  expect(await decide(await issued(), as("other"))).toMatch(/^403 .*not permitted to "sign"/);
  expect(await decide(await issued(clock.wallMs() + 6 * minuteMs))).toMatch(/^422 .*within 5 minutes/);
  const foreign = await signer.issue({ stubPKCS10Request: (await newPodKey("ED25519")).request }, clock.wallMs());
  expect(await decide(foreign)).toMatch(/^422 .*not issued to the requested public key/);
  expect(await decide(await issued(), as("signer"))).toBe("ok");
  const again = await admin.patch(type, keyOf(request), { status: foreign }, { type: "merge", subresource: "status" });
  expect(verdict(again)).toMatch(/^422 .*immutable after/);
  const der = Buffer.from(request.spec.stubPKCS10Request, "base64");
  const stubPKCS10Request = Buffer.from(der.with(-1, (der.at(-1) ?? 0) ^ 1)).toString("base64");
  const forged = { metadata: { name: "forged", namespace: "default" }, spec: { ...request.spec, stubPKCS10Request } };
  expect(verdict(await admin.create(type, forged))).toMatch(/^422 .*signature is not valid/);
});

test("a node reads only its own requests", async () => {
  const { as, node, startKubelet, pending } = await setUp();
  await startKubelet()(0);
  const other = as("system:node:n2", "system:nodes");
  expect(verdict(await other.get(type, keyOf(must((await pending())[0], "a request is pending"))))).toMatch(/^403/);
  expect(verdict(await node.list(type))).toMatch(/^403/);
  expect(await node.list(type, { fieldSelector: "spec.nodeName=n1" })).toMatchObject({ object: { items: [{}] } });
  expect(await other.list(type, { fieldSelector: "spec.nodeName=n2" })).toMatchObject({ object: { items: [] } });
});

test("a signer's trust bundle is written only with the attest verb, and holds only CA certificates", async () => {
  const { as, signer, allow, startKubelet, issued } = await setUp();
  await allow("writer", rule("clustertrustbundles", "create"));
  await allow("attester", rule("clustertrustbundles", "create"), rule("signers", "attest", signerName));
  const create = async (user: string, trustBundle = signer.ca) =>
    verdict(
      await as(user).create(resources.clustertrustbundles, {
        metadata: { name: "example.com:pods:a" },
        spec: { signerName, trustBundle },
      }),
    );
  expect(await create("writer")).toMatch(/^403 .*not permitted to attest/);
  await startKubelet()(0);
  expect(await create("attester", (await issued()).certificateChain)).toContain("entry 0 does not have the CA bit set");
  expect(await create("attester", signer.ca + signer.ca)).toContain("duplicate trust anchor (indices [0 1])");
  expect(await create("attester")).toBe("ok");
  expect(
    verdict(await as("system:serviceaccount:a:b", "system:serviceaccounts").list(resources.clustertrustbundles)),
  ).toBe("ok");
});

test("a certificate that is read late is refreshed at its beginRefreshAt", async () => {
  const { startKubelet, decide, issued, pending } = await setUp();
  const after = startKubelet();
  await after(0);
  await decide(await issued());
  expect(await after(15 * minuteMs)).toHaveProperty("chain");
  await after(4 * minuteMs);
  expect(await pending()).toEqual([]);
  await after(minuteMs + 1_000);
  expect(await pending()).toHaveLength(1);
});
