// The member id type. It has its own file because both entries and configurations depend on it.

/** 64-bit member identity, never 0. */
export type MemberId = bigint;
