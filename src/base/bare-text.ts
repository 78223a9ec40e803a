/** Removes what editors and shells leave around a value. */

/**
 * A password that the operator sets, without what editors and shells add. It is always read as UTF-8: members store its
 * hash, so another reading would lock its user out.
 */
export const parsePassword = (saved: Buffer): string => saved.toString().replace(/^\ufeff|[\r\n]+$/g, '');

/** A key, a token or a flag's value, without the blanks, line breaks and quotes around it. */
export const bareText = <Text extends string | undefined>(text: Text) =>
  text
    ?.trim()
    .replace(/^(["'])(.*)\1$/s, '$2')
    .trim() as Text extends string ? string : undefined;
