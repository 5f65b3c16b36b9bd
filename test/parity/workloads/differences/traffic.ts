// The intended differences that the traffic scenarios show.
import type { Difference } from "../scenario.ts";

const pod = "198-19-0-1.absent.pod.cluster.local";

export const differences: readonly Difference[] = [
  {
    reason:
      "An Ingress with `auth-url` answers 503. ingress-nginx asks the URL; Keelson cannot, and does not leave the backend open.",
    observed: { "ingress annotations: auth-url never leaves the backend open": { response: "503" } },
  },
  {
    reason:
      "Without `ssl-redirect`, a host with TLS is also served over plain HTTP, as the Ingress conformance tests expect. ingress-nginx redirects.",
    observed: { "ingress TLS: plain HTTP to a host with a certificate": { "without an annotation": "web /a?b" } },
  },
  {
    reason:
      "Without `proxy-body-size`, a request body may have 1 GiB, because it is streamed. ingress-nginx buffers it and allows 1 MiB.",
    observed: { "ingress bodies: 2 MB without an annotation": { response: "POST 2000000 13aea960" } },
  },
  {
    reason:
      "An `ImplementationSpecific` path matches whole segments, like `Prefix`. In ingress-nginx, `/a` also matches `/ab`.",
    observed: {
      "ingress paths: ImplementationSpecific": {
        responses: { "/": "404", "/a": "a /a", "/a/x": "a /a/x", "/ab": "404" },
      },
    },
  },
  {
    reason:
      "A `resource` backend answers 503, and the API server warns about it. ingress-nginx skips the rule, so that a shorter one serves its paths.",
    observed: { "ingress: a resource backend": { responses: { "/": "503", "/files": "503" } } },
  },
  {
    reason:
      "If no endpoint is ready, the ingress uses terminating ones that still serve, as kube-proxy does. ingress-nginx answers 503.",
    observed: { "ingress: endpoints that are ready, not ready and terminating": { "only a terminating one": ["a /"] } },
  },
  {
    reason:
      "Request headers with underscores reach the backend, unless they imitate a header that the ingress sets. nginx drops them all.",
    observed: { "ingress headers: repeated, empty, hop-by-hop and with underscores": { underscore: ["b_c: 1"] } },
  },
  {
    reason:
      "The ingress rejects three kinds of invalid HTTP that nginx lets pass: a `#` in the request target (400), an unknown `Expect` (417), and a response with two different lengths (502).",
    observed: {
      "ingress requests: forms of the target": { fragment: "400" },
      "ingress requests: pipelining, Expect and h2c": { "another expectation": "417" },
      "ingress responses: repeated headers": { "content-length": { "HTTP/1.1": "502", "HTTP/2": "502" } },
    },
  },
  {
    reason:
      "An HTTP/2 client gets 502 for a backend's status above 599, which Node.js cannot send. nginx passes it on.",
    observed: { "ingress responses: unusual statuses": { "999": { "HTTP/1.1": "999", "HTTP/2": "502" } } },
  },
  {
    reason:
      "A UDP flow ends when its Service loses the last endpoint. kube-proxy 1.34 keeps sending it to the removed endpoint, a bug that upstream has since fixed.",
    observed: {
      "service UDP to the cluster IP: a flow moves when its endpoint is replaced": { "none left": "no answer" },
      "service UDP to the node port: a flow moves when its endpoint is replaced": { "none left": "no answer" },
    },
  },
  {
    reason: "DNS records have a TTL of 5 s, which is CoreDNS's default. kubeadm configures 30 s.",
    observed: { "DNS: flags, time to live, and queries that are not served": { "time to live": 5 } },
  },
  {
    reason:
      "Behind a Service with a cluster IP, only an endpoint with a hostname has a reverse name. CoreDNS adds one for every Service, so the reverse lookup of a StatefulSet's pod has several answers.",
    observed: {
      "DNS: the reverse names of a pod behind two Services": {
        answers: { "PTR 1.14.19.198.in-addr.arpa": ["NOERROR", "1.14.19.198.in-addr.arpa ptr db-0.web.@"] },
      },
    },
  },
  {
    reason:
      "DNS differs from CoreDNS where the Kubernetes specification is silent: `_tcp.SERVICE` exists without records, an SRV name has no address, a pod name resolves in any namespace, an ExternalName whose target is missing gets its CNAME with NXDOMAIN, and SRV weights count targets, not addresses.",
    observed: {
      "DNS: names without records of their own": {
        answers: {
          "SRV _tcp.web.@": ["NOERROR", "authority"],
          "A _http._tcp.web.@": ["NOERROR", "authority"],
          [`A ${pod}`]: ["NOERROR", `${pod} a 198.19.0.1`],
        },
      },
      "DNS: ExternalName": { dangling: { "A dangling.@": ["NXDOMAIN", "dangling.@ cname absent.@", "authority"] } },
      "DNS: IPv6 endpoints, and an endpoint in two slices": {
        SRV: {
          "SRV _http._tcp.web.@": [
            "NOERROR",
            "_http._tcp.web.@ srv 0 100 8080 db-0.web.@",
            "additional db-0.web.@ a 198.19.11.1",
            "additional db-0.web.@ aaaa 20010db8000000000000000000000011",
          ],
        },
      },
    },
  },
];
