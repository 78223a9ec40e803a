/**
 * Makes a sentence of a message. A first word such as `spec.replicas` or `demo-0` is a name, and stays as it is. The
 * browser runs this too.
 */
export const capitalize = (text: string): string =>
  text.replace(/^[a-z](?=[a-z]*( |$))/, (first) => first.toUpperCase());
