// Which certificates a client accepts, and which of its own it can present.
import { createPrivateKey } from "node:crypto";
import "reflect-metadata";
import { Extension, KeyUsageFlags } from "@peculiar/x509";
import type { Call, Cases } from "./call.ts";
import { issue, type Issued, newKeys, onlyDomain, type Order, rsaKeys } from "./certificates.ts";
import type { Servers } from "./servers.ts";

type Case = Cases[string];

const [serverAuth, clientAuth, anyPurpose] = ["1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2", "2.5.29.37.0"];
const { digitalSignature, keyCertSign } = KeyUsageFlags;
const expired = { hours: [-2, -1] } as const;
const unknownCritical = { extension: new Extension("1.2.3.4", true, Uint8Array.of(5, 0)) };
const damaged = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";

async function callTo(servers: Servers, server: Issued, call: Partial<Call>): Promise<Call> {
  return { url: `https://127.0.0.1:${await servers.https(server)}`, ...call };
}

type Chain = Readonly<Record<"root" | "intermediate" | "leaf", Issued>>;
type Orders = Readonly<Partial<Record<keyof Chain, Order>>>;

async function chainOf(orders: Orders = {}): Promise<Chain> {
  const root = await issue({ isCa: true, ...orders.root });
  const intermediate = await issue({ isCa: true, issuer: root, ...orders.intermediate });
  return { root, intermediate, leaf: await issue({ issuer: intermediate, ...orders.leaf }) };
}

/** The bundle is one certificate of the server's chain. */
function trusting(anchor: keyof Chain, orders?: Orders): Case {
  return async (servers) => {
    const chain = await chainOf(orders);
    return callTo(servers, chain.leaf, { ca: chain[anchor].certificate });
  };
}

function selfSigned(order: Order, call: Partial<Call> = {}): Case {
  return async (servers) => {
    const server = await issue(order);
    return callTo(servers, server, { ca: server.certificate, ...call });
  };
}

/** The bundle is a certificate that has signed the server's, without being a CA. */
function signedBy(order: Order): Case {
  return async (servers) => {
    const issuer = await issue({ issuer: await issue({ isCa: true }), ...order });
    return callTo(servers, await issue({ issuer }), { ca: issuer.certificate });
  };
}

const named = (names: readonly string[], serverName: string): Case => selfSigned({ names }, { serverName });

/** `change` makes the bundle from the root's certificate. */
function bundle(change: (pem: string, root: Issued) => string | Promise<string>): Case {
  return async (servers) => {
    const { root, leaf } = await chainOf();
    return callTo(servers, leaf, { ca: await change(root.certificate, root) });
  };
}

/** The server requires a client certificate. `change` writes its key. */
function clientKey(change: (client: Issued) => string | Promise<string>, keys?: () => Promise<Issued["keys"]>): Case {
  return async (servers) => {
    const { root, leaf, intermediate } = await chainOf();
    const client = await issue({ issuer: intermediate, subject: "CN=ada", ...(keys && { keys: await keys() }) });
    const port = await servers.https(leaf, { requestCert: true, rejectUnauthorized: true, ca: root.certificate });
    const certificate = `subject=CN=ada\n${client.chain}`;
    return { url: `https://127.0.0.1:${port}`, ca: root.certificate, certificate, key: await change(client) };
  };
}

function exported({ key }: Issued, type: "pkcs1" | "sec1"): string {
  return createPrivateKey(key).export({ type, format: "pem" }).toString();
}

const chains: Cases = {
  "the root": trusting("root"),
  "an intermediate": trusting("intermediate"),
  "the server's own certificate": trusting("leaf"),
  "the server's own certificate, which it sends with its root": async (servers) => {
    const root = await issue({ isCa: true });
    const leaf = await issue({ issuer: root });
    return callTo(servers, { ...leaf, chain: leaf.certificate + root.certificate }, { ca: leaf.certificate });
  },
  "the server's own certificate, which it sends alone": async (servers) => {
    const { leaf } = await chainOf();
    return callTo(servers, { ...leaf, chain: "" }, { ca: leaf.certificate });
  },
  "another certificate of the same CA, subject and key": async (servers) => {
    const { leaf, intermediate } = await chainOf();
    const other = await issue({ issuer: intermediate, subject: leaf.subject, keys: leaf.keys });
    return callTo(servers, leaf, { ca: other.certificate });
  },
  "another root of the same name": bundle(async (_, { subject }) => (await issue({ isCa: true, subject })).certificate),
  "an expired root and its renewal": bundle(
    async (pem, { subject, keys }) => (await issue({ isCa: true, subject, keys, ...expired })).certificate + pem,
  ),
  "an old and a new root of one name": bundle(
    async (pem, { subject }) => (await issue({ isCa: true, subject })).certificate + pem,
  ),
  "the root, while the server omits the intermediate": async (servers) => {
    const { root, leaf } = await chainOf();
    return callTo(servers, { ...leaf, chain: "" }, { ca: root.certificate });
  },
  "a self-signed certificate": selfSigned({ usages: digitalSignature }),
  "a self-signed CA that serves": selfSigned({ isCa: true, names: ["127.0.0.1"] }),
  "a certificate that is not a CA, and signed the server's": signedBy({ isCa: false }),
  "a certificate without basic constraints that signed the server's": signedBy({}),
  "a certificate without basic constraints that may sign certificates": signedBy({ usages: keyCertSign }),
  "a CA that may not sign certificates": signedBy({ isCa: true, usages: digitalSignature }),
  "an intermediate that is not a CA": trusting("root", { intermediate: { isCa: false } }),
  "a path that is too long": trusting("root", { root: { pathLength: 0 } }),
  "an expired root": trusting("root", { root: expired }),
  "an expired intermediate in the bundle": trusting("intermediate", { intermediate: expired }),
  "an expired root above the bundle's intermediate": trusting("intermediate", { root: expired }),
  "an expired server certificate": trusting("root", { leaf: expired }),
  "an expired server certificate in the bundle": trusting("leaf", { leaf: expired }),
  "a server certificate in the bundle that is not valid yet": trusting("leaf", { leaf: { hours: [1, 2] } }),
  "an unknown critical extension": trusting("root", { leaf: unknownCritical }),
  "an unknown critical extension in the bundle": trusting("leaf", { leaf: unknownCritical }),
  "a name within the constraints": trusting("intermediate", { intermediate: { extension: onlyDomain("localhost") } }),
  "a name outside the constraints": trusting("intermediate", { intermediate: { extension: onlyDomain("a.test") } }),
  "a signature with SHA-1": trusting("root", { leaf: { hash: "SHA-1" } }),
  "an Ed25519 key": async (servers) => selfSigned({ keys: await newKeys({ name: "Ed25519" }) })(servers),
  "an RSA key of 1024 bits": async (servers) => selfSigned({ keys: await rsaKeys(1024) })(servers),
  "no verification": async (servers) => callTo(servers, await issue(expired), { isUnverified: true }),
  "only TLS 1.1": async (servers) => ({
    url: `https://127.0.0.1:${await servers.https(await issue(), { minVersion: "TLSv1.1", maxVersion: "TLSv1.1" })}`,
    isUnverified: true,
  }),
};

const usages: Cases = {
  "for servers": trusting("root", { leaf: { purposes: [serverAuth], usages: digitalSignature } }),
  "for clients only": trusting("root", { leaf: { purposes: [clientAuth] } }),
  "for clients only, in the bundle": trusting("leaf", { leaf: { purposes: [clientAuth] } }),
  "for server-gated cryptography only": trusting("root", { leaf: { purposes: ["2.16.840.1.113730.4.1"] } }),
  "for any purpose": trusting("root", { leaf: { purposes: [anyPurpose] } }),
  "an intermediate for clients only": trusting("root", { intermediate: { purposes: [clientAuth] } }),
  "an intermediate for clients only, in the bundle": trusting("intermediate", {
    intermediate: { purposes: [clientAuth] },
  }),
  "an intermediate for server-gated cryptography only": trusting("intermediate", {
    intermediate: { purposes: ["2.16.840.1.113730.4.1"] },
  }),
  "a key for signing certificates only": selfSigned({ isCa: true, names: ["127.0.0.1"], usages: keyCertSign }),
};

const names: Cases = {
  "a host name, with SNI": async (servers) => {
    const server = await issue();
    return { url: `https://localhost:${await servers.https(server)}`, ca: server.certificate };
  },
  "an IPv6 literal": async (servers) => {
    const server = await issue({ names: ["::1"] });
    return { url: `https://[::1]:${await servers.https(server, { host: "::1" })}`, ca: server.certificate };
  },
  "only the Common Name": selfSigned({ names: [], subject: "CN=a.test" }, { serverName: "a.test" }),
  "the Common Name beside an address": selfSigned(
    { names: ["127.0.0.1"], subject: "CN=a.test" },
    { serverName: "a.test" },
  ),
  "an address as the Common Name": selfSigned({ names: [], subject: "CN=127.0.0.1" }),
  "another address": selfSigned({ names: ["127.0.0.2"] }),
  "an address as the server name": named(["192.0.2.1"], "192.0.2.1"),
  "the dialed address, but not the server name": named(["127.0.0.1"], "192.0.2.1"),
  "another name": named(["a.test", "127.0.0.1"], "b.test"),
  "another case": named(["A.test"], "a.TEST"),
  "a final dot in the host": named(["a.test"], "a.test."),
  "a final dot in the certificate": named(["a.test."], "a.test"),
  "a wildcard": named(["*.a.test"], "b.a.test"),
  "a wildcard for an underscore": named(["*.a.test"], "b_c.a.test"),
  "a wildcard below a top-level domain": named(["*.svc"], "a.svc"),
  "a wildcard for two labels": named(["*.a.test"], "c.b.a.test"),
  "a wildcard for no label": named(["*.a.test"], "a.test"),
  "a wildcard for part of a label": named(["b*.a.test"], "bc.a.test"),
  "a wildcard in the second label": named(["b.*.test"], "b.a.test"),
  "a wildcard alone": named(["*"], "localhost"),
  "a name that imitates a list": named(["a.test, DNS:b.test"], "b.test"),
};

const files: Cases = {
  "text around the certificates": bundle((pem) => `# Issuer: a\n${pem}the end`),
  "a damaged certificate first": bundle((pem) => damaged + pem),
  "a truncated certificate first": bundle((pem) => `${pem.slice(0, 100)}\n${pem}`),
  "a private key first": bundle((pem, { key }) => key + pem),
  "CRLF and no final line break": bundle((pem) => pem.replaceAll("\n", "\r\n").trim()),
  "base64 on one line": bundle((pem) => pem.replace(/(?<!-)\n(?!-)/g, "")),
  "a byte order mark": bundle((pem) => `\uFEFF${pem}`),
  "an indented certificate": bundle((pem) => pem.replace(/^/gm, "  ")),
  "a TRUSTED CERTIFICATE": bundle((pem) => pem.replaceAll("CERTIFICATE", "TRUSTED CERTIFICATE")),
  "only a damaged certificate": bundle(() => damaged),
  "a client key in PKCS #8": clientKey(({ key }) => key),
  "a client key in PKCS #1": clientKey(
    (client) => exported(client, "pkcs1"),
    () => rsaKeys(2048),
  ),
  "a client key in SEC 1 after its parameters": clientKey(
    (client) =>
      `-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n${exported(client, "sec1")}`,
  ),
  "a client key in PKCS #8 labelled as SEC 1": clientKey(({ key }) => key.replaceAll("PRIVATE", "EC PRIVATE")),
  "a client key in SEC 1 labelled as PKCS #8": clientKey((client) =>
    exported(client, "sec1").replaceAll("EC PRIVATE", "PRIVATE"),
  ),
  "a client key after its certificate": clientKey(({ certificate, key }) => certificate + key),
  "the key of another certificate": clientKey(async () => (await issue()).key),
};

/** `place` puts the root's certificate where the host's CAs are looked for. */
function system(place: (root: string, other: string) => { file: string; more?: string; ca?: string }): Case {
  return async (servers) => {
    const { root, leaf } = await chainOf();
    const { file, more = "", ca } = place(root.certificate, (await issue({ isCa: true })).certificate);
    const directories = ["/nonexistent", servers.directory({ "any name": more })];
    const env = { SSL_CERT_FILE: `${servers.directory({ file })}/file`, SSL_CERT_DIR: directories.join(":") };
    return callTo(servers, leaf, { env, ca });
  };
}

const roots: Cases = {
  "the host's CAs": async (servers) => callTo(servers, (await chainOf()).leaf, {}),
  SSL_CERT_FILE: system((root) => ({ file: root })),
  SSL_CERT_DIR: system((root, other) => ({ file: other, more: root })),
  "variables that name no CA": system(() => ({ file: "" })),
  "a bundle replaces the host's CAs": system((root, other) => ({ file: root, ca: other })),
  "a bundle without certificates does too": system((root) => ({ file: root, ca: "text" })),
};

export const tlsCases = { chains, usages, names, files, roots };
