// The host's source of randomness. Loops that need reproducible randomness use a Prng seeded from here; pure code takes
// random values as arguments.

export interface Entropy {
  /** `length` cryptographically strong bytes (in a simulation: bytes of the seed's stream). */
  bytes(length: number): Uint8Array;
}
