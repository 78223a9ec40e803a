/** Rules of the product that can be switched off, to show that the checks notice it. */
import { registerHooks } from 'node:module';
import { type Change, changedText } from '../mutants/mutant.ts';

export const rules: Readonly<Record<string, Change>> = {
  'interim-bases': { file: 'operator/schedule/retention.ts', from: 'cuts.includes(snapshot) ||', to: '' },
  retries: {
    file: 'operator/backups/policy/make-up.ts',
    from: 'if (inARow === 0) return replacement;',
    to: 'return replacement;',
  },
  'waiting-for-store': {
    file: 'operator/rebuild/choose-backup.ts',
    from: 'answer.silence !== undefined',
    to: 'false',
  },
  'all-stores': {
    file: 'operator/rebuild/searched-stores.ts',
    from: 'const policies = all',
    to: 'const policies = []',
  },
  'missed-data': { file: 'operator/rebuild/missed-data.ts', from: 'return hasWrites(span);', to: 'return false;' },
  'last-changes': { file: 'archives/moments/plan-last.ts', from: '!continuesAfter(base, reach)', to: 'noOlder' },
  'replacing-damaged': {
    file: 'operator/resources/backups/restorable.ts',
    from: 'Bad: { restores: false, isBase: false, isReplaced: true,',
    to: 'Bad: { restores: false, isBase: false, isReplaced: false,',
  },
  'noting-damage': {
    file: 'operator/backups/snapshot/snapshot-jobs.ts',
    from: 'isDamaged(observed.snapshot) ||',
    to: '',
  },
  holds: { file: 'operator/schedule/retention.ts', from: "keep(snapshot, 'held');", to: ';' },
  'own-history': { file: 'archives/moments/choose-history.ts', from: '(running === undefined)', to: '(true)' },
  forks: { file: 'archives/moments/choose-history.ts', from: 'beside.length > 0', to: 'false' },
  'returning-records': {
    file: 'operator/backups/store/rewind-plan.ts',
    from: '[...rolledBack, ...lost]',
    to: 'lost',
  },
  'dropping-records': {
    file: 'operator/backups/store/rewind-plan.ts',
    from: 'rolledBack.length > 0',
    to: 'false',
  },
  'noting-kept': {
    file: 'operator/backups/snapshot/snapshot-jobs.ts',
    from: '? isArchiveKept(snapshot)',
    to: '? false',
  },
  'renewed-secrets': {
    file: 'operator/changes/renew-job.ts',
    from: 'annotations[CREDENTIALS] !== credentials ||',
    to: '',
  },
  'resetting-pauses': { file: 'operator/changes/renew-job.ts', from: 'countPauses(newest.job, now) < 2', to: 'true' },
  'key-marks': { file: 'operator/resources/backups/restorable.ts', from: 'isClosed &&', to: 'false &&' },
  'waiting-for-keys': {
    file: 'operator/backups/policy/make-up.ts',
    from: 'usesWithKey(regular)',
    to: 'usesOf(regular)',
  },
  'retention-with-keys': {
    file: 'operator/schedule/retention.ts',
    from: '[...reasons, ...(alone.get(snapshot) ?? [])]',
    to: 'alone.get(snapshot) ?? []',
  },
  'leaving-archives': {
    file: 'operator/resources/stores/expired-snapshots.ts',
    from: 'isSingleToDelete(snapshot) || readExpiry',
    to: 'true || readExpiry',
  },
  'former-cluster': { file: 'operator/backups/policy/snapshot-policy.ts', from: 'setAside: setFormerAside,', to: '' },
  marks: { file: 'operator/backups/store/archive-marks.ts', from: 'seen.get(key);', to: 'undefined;' },
};

/** Changes the source as this process loads it. Call it before the product is imported. */
export function switchOff(name: string): void {
  const change = rules[name];
  if (change === undefined) throw new Error(`--without takes one of: ${Object.keys(rules).join(', ')}`);
  registerHooks({
    load(url, context, next) {
      const loaded = next(url, context);
      if (!url.endsWith(`/src/${change.file}`)) return loaded;
      return { ...loaded, source: changedText(String(loaded.source), change) };
    },
  });
}
