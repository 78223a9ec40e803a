/**
 * The message about flags that Node's `parseArgs` refuses: its own one continues with advice for authors of parsers.
 * `similar` finds the flag that was probably meant.
 */
export function flagFault(error: unknown, similar: (name: string) => string | undefined): string {
  const { code, message } = error as NodeJS.ErrnoException;
  const flag = /'(?:-\w, )?(-[^\s'=]+)/.exec(message)?.[1];
  if (flag !== undefined && code === 'ERR_PARSE_ARGS_UNKNOWN_OPTION') {
    const near = similar(flag.replace(/^-+/, ''));
    return `unknown flag ${flag}${near === undefined ? '' : `: did you mean --${near}?`}`;
  }
  if (flag !== undefined && code === 'ERR_PARSE_ARGS_INVALID_OPTION_VALUE')
    return `${flag} ${message.includes('does not take') ? 'does not take a value' : 'needs a value'}`;
  return message.split('. ')[0]!;
}
