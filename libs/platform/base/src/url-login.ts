// Keeps the credentials in a URL out of messages.

/** A server's URL without the `user:password@` that it may have. */
export function withoutLogin(server: string): string {
  return server.replace(/^(\w+:\/\/)[^/]*@/, "$1");
}
