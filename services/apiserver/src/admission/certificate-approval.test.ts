// Tests that no alternative encoding of the group name yields a system:masters certificate.
import { expect, test } from "vitest";
import { encodeBase64, utf8 } from "@keelson/base";
import type { AdmissionRequest } from "./admission.ts";
import { certificateSubjectRestriction } from "./certificate-approval.ts";

const name = [...utf8("system:masters")];
const wide = name.flatMap((byte) => [0, byte]);
const sequence = (content: number[]) => [0x30, content.length, ...content];

test.each([
  ["UTF8String", [0x0c, name.length, ...name], true],
  ["a length of two bytes", [0x0c, 0x81, name.length, ...name], true],
  ["BMPString", [0x1e, wide.length, ...wide], true],
  ["another group", [0x0c, 3, ...utf8("dev")], false],
])("a request for system:masters is refused: %s", (_, value, isRefused) => {
  const subject = sequence([0x31, value.length + 7, ...sequence([0x06, 3, 0x55, 4, 0x0a, ...value])]);
  const algorithmAndBits = [...sequence([0x06, 3, 0x2b, 0x65, 0x70]), 0x03, 1, 0];
  const body = sequence([0x02, 1, 0, ...subject, ...sequence(algorithmAndBits)]);
  const request = Uint8Array.from(sequence([...body, ...algorithmAndBits]));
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
