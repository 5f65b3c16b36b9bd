// Limits of the NetworkPolicy rules.

/** Longest name of a chain or set; the kernel takes 255 characters. */
export const nameCharactersMax = 200;
/** Elements in one command, limited because nft's error messages repeat the command. */
export const elementsPerCommandMax = 1_000;
