/**
 * Shared code names a store's settings by their paths in a RaftSnapshotStore. A person at a terminal may have no such
 * manifest.
 */

/** Both are narrow, since a message may also be about files, or about the objects in a backup. */
const belowKind = /(?:the store )?(?<![\w/."-])spec\.(?:s3|azure|gcs|volume)\.(?=\w)/g;
const ofStore =
  /(?:its )?(?<![\w/."-])spec\.(s3|azure|gcs|volume|archives|compression|encryption|namespace|readOnly)\b/g;

export const reword = (message: string): string =>
  message.replace(belowKind, "the store's ").replace(ofStore, "the store's $1");
