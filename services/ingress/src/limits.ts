// Bounds of the ingress. What happens at each is said beside it.

/** Connections of clients per port; further ones are closed at once. */
export const connectionsMax = 16_384;
/** Requests under way; further ones are answered with 503 at once. */
export const requestsMax = 8_192;
/** Pods that one request is offered to; then it is answered with 502. */
export const attemptsMax = 3;
/** To open a connection to a pod; then the next one is tried. */
export const connectTimeoutMs = 2_000;
/** From the end of a request to the head of its answer; then it is answered with 504. */
export const answerTimeoutMs = 60_000;
/** A pod that could not be reached is offered nothing for this long, as long as there are others. */
export const avoidMs = 1_000;
/** Requests that are under way at a stop have this long to end. */
export const drainMs = 2_500;
/** How long after the address was taken back new connections are still taken. */
export const farewellMs = 300;
/** After a status could not be written. */
export const statusRetryMs = 2_000;
/** Shortest time between two passes over the statuses of all Ingresses. */
export const statusPauseMs = 200;
