/**
 * Raftsman's own parsers, each with its target in `targets`. The branches of these files guide the search: those of the parser itself, and
 * not of what it uses.
 */
export const parsers: Readonly<Record<string, readonly string[]>> = {
  archive: [
    'src/archive/gzip.ts',
    'src/archive/zstd.ts',
    'src/archive/encryption.ts',
    'src/archive/unpack.ts',
    'src/archive/received.ts',
    'src/archive/bytes.ts',
    'src/archive/blocks.ts',
  ],
  bolt: ['src/archive/etcd/', 'src/engines/etcd/snapshot-file.ts', 'src/engines/digest/'],
  'etcd-log': ['src/engines/etcd/etcd-log.ts'],
  found: ['src/engines/verify-found.ts', 'src/engines/found/'],
  gateway: ['src/etcd/json.ts', 'src/etcd/json-values.ts'],
  http2: ['src/etcd/http2/'],
  kubernetes: ['src/archive/kubernetes-value.ts'],
  products: ['src/archive/products/'],
  s3: [
    'src/stores/s3.ts',
    'src/stores/s3-exchange.ts',
    'src/stores/s3-errors.ts',
    'src/stores/s3-lock.ts',
    'src/stores/parse-answers.ts',
    'src/stores/store-transfer.ts',
    'src/stores/remote-store.ts',
  ],
  tar: [
    'src/archive/tar.ts',
    'src/archive/sums.ts',
    'src/archive/meta.ts',
    'src/archive/verify.ts',
    'src/archive/json.ts',
  ],
  tokens: [
    'src/node/flags/jwt.ts',
    'src/node/flags/token-options.ts',
    'src/node/flags/flag-values.ts',
    'src/node/serve/users/simple-tokens.ts',
  ],
  wal: ['src/storage/record.ts', 'src/storage/segment.ts', 'src/storage/payload.ts'],
};
