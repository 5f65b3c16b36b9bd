// Proxying of requests and connections to another server.
export { proxyResponse, proxyUpgrade, repeatedAmong, withoutHopByHopHeaders } from "./proxy.ts";
export { translate } from "./translate.ts";
