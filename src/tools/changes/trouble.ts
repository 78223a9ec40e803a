/** An error as the report has it. */
export interface ReportedTrouble {
  readonly code: string;
  readonly message: string;
}

export function describeTrouble(error: unknown): ReportedTrouble {
  const { code, message } = error as { readonly code?: unknown; readonly message?: string };
  // Node's own codes, such as ENOENT, are in its messages.
  const isOurs = typeof code === 'string' && /^(STORE|ARCHIVE|ENGINE)_/.test(code);
  return { code: isOurs ? code : 'JOB_FAILED', message: (message ?? String(error)).replace(/\s*\n\s*/g, ' ') };
}
