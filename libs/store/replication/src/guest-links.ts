// Connections to members that this one does not know yet ("guests"). A member that was down while others were replaced
// knows neither their ids nor their addresses, but must respond to the new leader to catch up. So a handshake includes
// the sender's peer URLs, and the first response dials them. Used only by `rpc-peer-transport.ts`.
import type { MemberId } from "./member.ts";
import { guestsMax, guestUrlBytesMax, guestUrlsMax } from "./limits.ts";
import type { PeerLink } from "./peer-link.ts";
import type { PeerAddress, PeerMessage } from "./peer-transport.ts";

type Guest = {
  readonly urls: readonly string[];
  /** Its open inbound connections. A new one may arrive before the old one is seen to close. */
  connections: number;
  link: PeerLink | undefined;
};

/** The URLs from a handshake that may be dialled. */
export function usableUrls(urls: readonly string[]): string[] {
  return urls.filter((url) => url.length <= guestUrlBytesMax && /^https?:\/\//.test(url)).slice(0, guestUrlsMax);
}

export class GuestLinks {
  readonly #dial: (peer: PeerAddress) => PeerLink;
  readonly #guests = new Map<MemberId, Guest>();

  /** `dial` starts a link. */
  constructor(dial: (peer: PeerAddress) => PeerLink) {
    this.#dial = dial;
  }

  /** Registers an inbound connection from an unknown member. `urls` must come from `usableUrls`. */
  enter(id: MemberId, urls: readonly string[]): void {
    const known = this.#guests.get(id);
    if (known !== undefined) known.connections++;
    else if (urls.length > 0 && this.#guests.size < guestsMax)
      this.#guests.set(id, { urls, connections: 1, link: undefined });
  }

  /** Unregisters an inbound connection. */
  leave(id: MemberId): void {
    const guest = this.#guests.get(id);
    if (guest !== undefined && --guest.connections === 0) this.forget(id);
  }

  /** Returns false when the messages cannot be sent now. The first call dials the guest. */
  send(to: MemberId, messages: readonly PeerMessage[]): boolean {
    const guest = this.#guests.get(to);
    if (guest === undefined) return false;
    guest.link ??= this.#dial({ id: to, urls: guest.urls });
    return guest.link.send(messages);
  }

  /** Closes the guest's link, because it has disconnected or become a known peer. */
  forget(id: MemberId): void {
    this.#guests.get(id)?.link?.stop();
    this.#guests.delete(id);
  }

  stop(): void {
    for (const id of [...this.#guests.keys()]) this.forget(id);
  }
}
