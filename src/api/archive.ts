/** The fields that identify an archive: its key and its checksum. */
import * as Type from 'typebox';
import { rules, spelled } from './schema.ts';

/**
 * The key of an archive in its store. Other programs may have chosen it, so it may be any key that S3 allows. `field`:
 * where users set it, if they do.
 */
export const archiveKey = (description: string, field?: string) =>
  Type.String({
    description,
    minLength: 1,
    maxLength: 1024,
    ...(field === undefined
      ? {}
      : rules({
          rule: "!self.matches(r'[\\x00-\\x1f\\x7f]|(^|/)[.][.]?(/|$)')",
          message: `${field} must have no line breaks, and no part that is . or ..`,
        })),
  });

/**
 * The SHA-256 in hex, as sha256sum prints it. Jobs and HashiCorp's tools write the same as `sha-256=` and base64
 * (NS-05).
 */
export const checksum = (description: string) =>
  Type.String({
    description,
    minLength: 64,
    maxLength: 64,
    ...spelled(
      '^[0-9a-f]{64}$',
      'must be a SHA-256 checksum as sha256sum prints it: 64 digits and letters from a to f',
    ),
  });
