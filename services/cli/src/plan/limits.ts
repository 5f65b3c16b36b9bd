// Limits of what `keelson plan` reads, runs and prints.

/** A larger file, standard input or output of a program is rejected. */
export const inputBytesMax = 256 * 1024 * 1024;
/** One run of helm or kubectl is stopped after this time. */
export const programMsMax = 300_000;
/** The end of a program's error output that is kept for the message. */
export const errorCharsMax = 2_000;
/** Helm's revisions that are searched for the deployed one. */
export const revisionsMax = 1_000;
/** A shorter value of a release is not taken for a password. */
export const passwordCharsMin = 6;
/** GitHub rejects a comment of more than 65,536 characters. The rest is left for what a workflow adds. */
export const markdownBytesMax = 60_000;
/** A longer message is cut in Markdown, so that one cannot crowd out the others. */
export const markdownTextCharsMax = 1_000;
/** Markdown shows this many changed fields of one object, and counts the others. */
export const markdownFieldsMax = 20;

/** A report begins with at most this many causes, and as many deletions. The others follow with the details. */
export const leadingObjectsMax = 5;

/** Markdown shows this many lines of the diff of one object. */
export const markdownLinesMax = 42;
