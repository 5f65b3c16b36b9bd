// Tests that no alternative encoding of the group name yields a system:masters certificate.
import { expect, test } from "vitest";
import { encodeBase64, utf8 } from "@keelson/base";
import type { AdmissionRequest } from "./admission.ts";
import { certificateSubjectRestriction } from "./certificate-approval.ts";

const name = [...utf8("system:masters")];
const wide = name.flatMap((byte) => [0, byte]);

test.each([
  ["UTF8String", [0x0c, name.length, ...name], true],
  ["a length of two bytes", [0x0c, 0x81, name.length, ...name], true],
  ["BMPString", [0x1e, wide.length, ...wide], true],
  ["another group", [0x0c, 3, ...utf8("dev")], false],
])("a request for system:masters is refused: %s", (_, value, isRefused) => {
  const request = Uint8Array.from([0x30, 0x20, 0x06, 0x03, 0x55, 0x04, 0x0a, ...value, 0, 0, 0]);
  const pem = `-----BEGIN CERTIFICATE REQUEST-----\n${encodeBase64(request)}\n-----END CERTIFICATE REQUEST-----\n`;
  const spec = { signerName: "kubernetes.io/kube-apiserver-client", request: encodeBase64(utf8(pem)) };
  const asked = {
    operation: "CREATE",
    subresource: "",
    name: "jane",
    kind: { group: "certificates.k8s.io", resource: "certificatesigningrequests" },
    object: { metadata: {}, spec },
  } as unknown as AdmissionRequest;
  expect(certificateSubjectRestriction.validate?.(asked) !== undefined).toBe(isRefused);
});
