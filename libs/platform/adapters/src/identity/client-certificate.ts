// Who the certificate of a TLS client names, for the HTTP and the gRPC servers.
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { attributeTypes, attributeValues, subjectOfCertificate } from "@keelson/base";
import type { HttpRequest } from "@keelson/ports";

/** Undefined unless the TLS stack has verified a certificate, and that has a common name. */
export function clientCertificateOf(socket: Socket): HttpRequest["clientCertificate"] {
  const tls = socket as Partial<TLSSocket>;
  const certificate = tls.authorized === true ? tls.getPeerCertificate?.() : undefined;
  // It is an empty object if the client sent none, and null once the socket is destroyed.
  if (certificate?.raw === undefined) return undefined;
  const subject = subjectOfCertificate(certificate.raw);
  if (subject === undefined || subject.commonName === "") return undefined;
  const uids = attributeValues(subject.attributes, attributeTypes.uid);
  return {
    commonName: subject.commonName,
    organizations: subject.organizations,
    fingerprint: certificate.fingerprint256.replaceAll(":", "").toLowerCase(),
    endsMs: Date.parse(certificate.valid_to),
    ...(uids.length > 0 && { uids }),
  };
}
