// A CA certificate and certificate requests for tests, all for one Ed25519 key.

/** CN=root, with the DNS name a.test. */
export const caCertificate = `-----BEGIN CERTIFICATE-----
MIIBRzCB+qADAgECAhRw8OXNXfBuXgr7hBKOHkUbNw4hWDAFBgMrZXAwDzENMAsG
A1UEAwwEcm9vdDAgFw0yNjEyMjYxMTI0MTZaGA8yMTI2MTIwMjExMjQxNlowDzEN
MAsGA1UEAwwEcm9vdDAqMAUGAytlcAMhAGQlHdzARloGPgv0KCgfm79eQlxoc21X
kAol3nJ750nLo2YwZDAdBgNVHQ4EFgQUEecDDT7OQq5Z6a75J/zHaktEwpcwHwYD
VR0jBBgwFoAUEecDDT7OQq5Z6a75J/zHaktEwpcwDwYDVR0TAQH/BAUwAwEB/zAR
BgNVHREECjAIggZhLnRlc3QwBQYDK2VwA0EAupLxY6lBJZ5WuTOuhK5s+gpIvQ/U
ORuWA/fZcp4Ve+HJDrlKydj48FceTj+Art0rTjQohjsT2Wk4L6XRxTaOCA==
-----END CERTIFICATE-----
`;

/** By node name; the common name is `system:node:NAME`. */
export const nodeRequests = {
  n1: `-----BEGIN CERTIFICATE REQUEST-----
MIGYMEwCAQAwGTEXMBUGA1UEAwwOc3lzdGVtOm5vZGU6bjEwKjAFBgMrZXADIQBk
JR3cwEZaBj4L9CgoH5u/XkJcaHNtV5AKJd5ye+dJy6AAMAUGAytlcANBAB49LzLg
hQ4i0rBQxMomExzkwOWKdLGmDljyGKqiuk6++KNeqab1WWjUdcJuTzTS9888RHWE
rSSywHkhXFmkBwo=
-----END CERTIFICATE REQUEST-----
`,
  n2: `-----BEGIN CERTIFICATE REQUEST-----
MIGYMEwCAQAwGTEXMBUGA1UEAwwOc3lzdGVtOm5vZGU6bjIwKjAFBgMrZXADIQBk
JR3cwEZaBj4L9CgoH5u/XkJcaHNtV5AKJd5ye+dJy6AAMAUGAytlcANBANQJp5/N
vwrGaG8vlSq6inZOxpqocRqT5FMY6vmF3W3RLVKEuZfjmEFynaWkfAj+3etKBlX5
txbUe1CAWf6twg8=
-----END CERTIFICATE REQUEST-----
`,
} as const;

/** For the organization `system:masters`. */
export const mastersRequest = `-----BEGIN CERTIFICATE REQUEST-----
MIGnMFsCAQAwKDEXMBUGA1UECgwOc3lzdGVtOm1hc3RlcnMxDTALBgNVBAMMBGJv
c3MwKjAFBgMrZXADIQBkJR3cwEZaBj4L9CgoH5u/XkJcaHNtV5AKJd5ye+dJy6AA
MAUGAytlcANBAP5od2N7KuLyIcEknkIKBHCRIF1hr0Rr0Q3e4mKVKIIEcbf2K043
9c8YcmT+5+J3qo0fUTIblTR5cCwIIRi3nAA=
-----END CERTIFICATE REQUEST-----
`;
