/**
 * Raftsman's own parsers, each with its target in `targets`. The branches of these files guide the search: those of the
 * parser itself, and not of what it uses.
 */
export const parsers: Readonly<Record<string, readonly string[]>> = {
  archive: [
    'src/archives/format/gzip.ts',
    'src/archives/format/zstd.ts',
    'src/archives/format/encryption.ts',
    'src/archives/format/unpack.ts',
    'src/archives/format/received.ts',
    'src/archives/format/bytes.ts',
    'src/archives/format/blocks.ts',
  ],
  bolt: ['src/archives/format/etcd/', 'src/archives/state/etcd/snapshot-file.ts', 'src/archives/state/digest/'],
  changes: ['src/archives/changes/'],
  'etcd-log': ['src/tools/jobs/prepare/etcd-log.ts'],
  found: ['src/archives/state/verify-any-form.ts', 'src/archives/state/foreign/'],
  gateway: ['src/etcd/json.ts', 'src/etcd/json-values.ts'],
  http2: ['src/etcd/http2/'],
  kubernetes: ['src/archives/kubernetes/'],
  'kubernetes-keys': ['src/archives/kubernetes/encryption-config.ts'],
  products: ['src/archives/format/products/'],
  s3: [
    'src/archives/stores/s3/s3.ts',
    'src/archives/stores/s3/s3-exchange.ts',
    'src/archives/stores/s3/s3-errors.ts',
    'src/archives/stores/s3/s3-lock.ts',
    'src/archives/stores/parse-answers.ts',
    'src/archives/stores/store-transfer.ts',
    'src/archives/stores/remote-store.ts',
  ],
  'saved-yaml': ['src/base/saved-yaml.ts', 'src/base/paste-faults.ts', 'src/member/flags/config-file.ts'],
  tar: [
    'src/archives/format/tar.ts',
    'src/archives/format/sums.ts',
    'src/archives/format/meta.ts',
    'src/archives/format/verify.ts',
    'src/archives/format/json.ts',
  ],
  tokens: [
    'src/member/flags/jwt.ts',
    'src/member/flags/token-options.ts',
    'src/member/flags/flag-values.ts',
    'src/member/serve/users/simple-tokens.ts',
  ],
  wal: ['src/member/storage/record.ts', 'src/member/storage/segment.ts', 'src/member/storage/payload.ts'],
  watch: ['src/etcd/watch-call.ts', 'src/engines/whole-revisions.ts'],
};
