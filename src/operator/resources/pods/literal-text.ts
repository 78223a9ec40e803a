/**
 * In arguments and in values of variables, the kubelet replaces `$(NAME)` by a variable, and `$$` by `$`. Variables can hold Secrets that the
 * author of a text may not read, so the operator escapes such texts. All other texts stay unchanged. Pure.
 */
const SPECIAL = /\$(?=[$(])/g;

export const escapeArgument = (text: string): string => text.replaceAll(SPECIAL, () => '$$');

export const unescapeArgument = (text: string): string => text.replaceAll('$$', '$');

/** JSON's own escape makes the text mean the same before and after the kubelet has read it. */
export const literalJson = (value: object): string => JSON.stringify(value).replaceAll(SPECIAL, '\\u0024');
