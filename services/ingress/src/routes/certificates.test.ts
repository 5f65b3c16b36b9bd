// Proves that a newer Ingress cannot replace the certificate of a host.
import type { Ingress } from "@keelson/api";
import { expect, test } from "vitest";
import { Certificates } from "./certificates.ts";

function ingress(namespace: string, year: number, tlsHost: string, secretName = "tls"): Ingress {
  return {
    metadata: { name: `web-${year}`, namespace, creationTimestamp: `${year}-01-01T00:00:00Z` },
    spec: { tls: [{ hosts: [tlsHost], secretName }], rules: [{ host: "a.example" }] },
  };
}

/** The key of the Secret that is served for `a.example`. */
function served(...ingresses: Ingress[]): string | undefined {
  const certificates = new Certificates(ingresses, (key) =>
    key.endsWith("/missing") ? undefined : { metadata: {}, data: { "tls.crt": btoa(key), "tls.key": "" } },
  );
  return certificates.for("a.example")?.certificate;
}

test("the oldest Ingress decides, also with a wildcard certificate", () => {
  const newer = ingress("new", 2026, "a.example");
  expect(served(newer, ingress("old", 2025, "a.example"), newer)).toBe("old/tls");
  expect(served(ingress("old", 2025, "*.example"), newer)).toBe("old/tls");
});

test("while its Secret is missing, only its own namespace can step in", () => {
  const waiting = ingress("old", 2025, "a.example", "missing");
  expect(served(waiting, ingress("new", 2026, "a.example"))).toBeUndefined();
  expect(served(waiting, ingress("old", 2026, "a.example"))).toBe("old/tls");
});
