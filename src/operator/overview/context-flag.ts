/** What keeps an advised command at the Kubernetes cluster that it is about. The browser runs this too. Pure. */

/** To be added to the end of a command. Empty without a context. */
export function formatContextFlag(context: string | undefined): string {
  if (context === undefined) return '';
  const quoted = /^[\w@%+=:,./-]+$/.test(context) ? context : `'${context.replaceAll("'", "'\\''")}'`;
  return ` --context=${quoted}`;
}
