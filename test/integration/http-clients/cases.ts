// All cases, under the names that go-verdicts.json has for them.
import { httpCases } from "./http-cases.ts";
import { proxyCases } from "./proxy-cases.ts";
import { tlsCases } from "./tls-cases.ts";

export const allCases = Object.entries({ ...tlsCases, ...httpCases, ...proxyCases }).flatMap(([group, cases]) =>
  Object.entries(cases).map(([name, start]) => [`${group}: ${name}`, start] as const),
);

/** Such a case also applies to the HTTP/2 connections of the API's and the store's clients. */
export function isAboutTls(name: string): boolean {
  return Object.keys(tlsCases).some((group) => name.startsWith(`${group}: `));
}
