// Limits of the ingress controller, each with what happens when it is reached.

/** Client connections per port; further ones are closed at once. */
export const connectionsMax = 16_384;
/** Requests in flight; further ones get 503 at once. */
export const requestsMax = 8_192;
/** Buckets of rate limits, one for each client, Ingress and rate; the least recently used is forgotten. */
export const limitedClientsMax = 100_000;
/** Endpoints tried for one request before it gets 502. */
export const attemptsMax = 3;
/** Timeout for connecting to an endpoint, after which the next is tried. */
export const connectTimeoutMs = 2_000;
/** Time from the end of a request to the response headers, after which it gets 504. */
export const answerTimeoutMs = 60_000;
/** How long an unreachable endpoint is avoided, if there are others. */
export const avoidMs = 1_000;
/** Grace period for requests in flight at shutdown. */
export const drainMs = 2_500;
/** How long new connections are still accepted after the endpoint is withdrawn. */
export const shutdownDelayMs = 300;
/** Delay before retrying a failed status update. */
export const statusRetryMs = 2_000;
/** Shortest time between two passes over the statuses of all Ingresses. */
export const statusPauseMs = 200;
/** How long shutdown waits for the endpoints of Gateways to be removed. */
export const withdrawTimeoutMs = 1_500;
/** Shortest time between two passes over Gateways and routes. */
export const gatewayPauseMs = 100;
/** Concurrent writes of one pass. */
export const gatewayWritesMax = 8;
/** The longest delay of a timer, about 25 days. A route with a longer timeout has none. */
export const timeoutMsMax = 2 ** 31 - 1;
/** Limits of Gateway API's schemas. What exceeds them is left out of a status. */
export const conditionMessageLengthMax = 32_768;
export const routeParentsMax = 32;
export const gatewayAddressesMax = 16;
