/**
 * Bundles what the image and the npm package run into dist/ (or the folder given). Splitting keeps each command's libraries in
 * chunks of their own, so that a member's process loads neither Kubernetes nor S3: resident memory and start time are what an
 * operator's users pay for. A second folder gets the source maps.
 */
import { chmodSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { build } from 'esbuild';

const { version } = JSON.parse(readFileSync(new URL('package.json', import.meta.url), 'utf8'));
const [outdir = 'dist', mapsFolder] = process.argv.slice(2);
// Chunks are named by their content, so those of an earlier build would stay beside the new ones.
rmSync(outdir, { recursive: true, force: true });

/**
 * Packages that our libraries import for features that we never use. An empty function replaces each, which keeps it
 * out of the image. List only whole packages: an update may give a library's inner files another job.
 */
const stubs = [
  // fastify: schemas, its logger, requests without a server, versions of plugins, and trusted proxies.
  '@fastify/ajv-compiler',
  '@fastify/fast-json-stringify-compiler',
  'pino',
  'light-my-request',
  'semver',
  '@fastify/proxy-addr',
  // Prometheus' client: exemplars.
  '@opentelemetry/api',
  // grpc-js: the definitions of channelz and of load reports.
  '@grpc/proto-loader',
  // The AWS SDK: the name of a browser.
  'bowser',
  // Google's libraries: requests, which `src/archives/stores` sends itself.
  'node-fetch',
  // Azure's logins: with a certificate, and in a browser.
  'jsonwebtoken',
  'open',
  // Azure's blobs: lists in another format than XML.
  'apache-arrow',
];
const unmatchedStubs = new Set(stubs);
const stubPackages = {
  name: 'stub-packages',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: new RegExp(`^(${stubs.join('|')})$`) }, ({ path }) => {
      unmatchedStubs.delete(path);
      return { path, namespace: 'stub' };
    });
    onLoad({ filter: /.*/, namespace: 'stub' }, () => ({ contents: 'module.exports = () => {};' }));
  },
};

/**
 * An import of node:http asks for all that it has, which loads Node's own WebSocket and fetch: a quarter of what a Job takes to start, which
 * needs neither. Taken as an object, it gives what is asked for.
 */
const httpAsObject = {
  name: 'http-as-object',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^node:https?$/ }, ({ path }) => ({ path, namespace: 'object' }));
    onLoad({ filter: /.*/, namespace: 'object' }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule('${path}')`,
    }));
  },
};

const forNode = {
  bundle: true,
  metafile: true,
  minifyWhitespace: true,
  minifySyntax: true,
  legalComments: 'eof',
  platform: 'node',
  // ES modules where a package has them: smaller chunks, and names that survive a lazy import.
  mainFields: ['module', 'main'],
  define: { RAFTSMAN_VERSION: JSON.stringify(version) },
  plugins: [stubPackages, httpAsObject],
  logLevel: 'warning',
};

const program = build({
  ...forNode,
  // A thread begins in a file of its own, beside the program.
  entryPoints: {
    main: 'src/main.ts',
    'bcrypt-thread': 'src/member/serve/users/bcrypt-thread.ts',
    'gather-thread': 'src/member/storage/gather-thread.ts',
    'segment-thread': 'src/member/storage/segment-thread.ts',
    'state-thread': 'src/member/state/state-thread.ts',
  },
  // The names of chunks depend on the paths in their source maps. With one fixed folder, a release's maps fit every build of its commit.
  outdir: 'dist',
  write: false,
  sourcemap: true,
  sourcesContent: false,
  outExtension: { '.js': '.mjs' },
  splitting: true,
  target: 'node26',
  format: 'esm',
  // CommonJS packages in an ES module bundle still call require for Node's own modules.
  banner: {
    js: "import { createRequire as raftsmanRequire } from 'node:module'; const require = raftsmanRequire(import.meta.url);",
  },
});

/** The plugin alone, as one file for the Node.js on PATH. */
const pluginFile = join(outdir, 'kubectl-raftsman');
const plugin = build({
  ...forNode,
  entryPoints: ['src/tools/plugin/one-file.ts'],
  outfile: pluginFile,
  // It opens a store only with the store's Secret, and never with an identity of its machine.
  external: [
    '@azure/identity',
    '@aws-sdk/nested-clients',
    ...['ini', 'process', 'sso', 'web-identity'].map((one) => `@aws-sdk/credential-provider-${one}`),
  ],
  minifyIdentifiers: true,
  // An older Node.js must be able to parse the file, to print the refusal below.
  target: 'es2022',
  // A file without an ending is CommonJS or an ES module, as a package.json above it says. This code runs as both.
  format: 'iife',
  // Only in code that runs from the sources.
  logOverride: { 'empty-import-meta': 'silent' },
  banner: {
    js: `#!/usr/bin/env node
if (parseInt(process.versions.node) < 26) console.error('kubectl raftsman needs Node.js 26 or newer, and PATH has ' + process.version + '. Install it from https://nodejs.org, or take the plugin from the archive for your machine, which brings its own'), process.exit(1);
var require = process.getBuiltinModule('module').createRequire(process.argv[1]);`,
  },
});

const page = build({
  entryPoints: {
    page: 'src/operator/web-ui/browser/main.ts',
    index: 'src/operator/web-ui/browser/index.html',
    style: 'src/operator/web-ui/browser/style.css',
  },
  outdir: join(outdir, 'page'),
  loader: { '.html': 'copy' },
  bundle: true,
  metafile: true,
  minify: true,
  format: 'esm',
  target: 'es2023',
  logLevel: 'warning',
});

const inputs = (await Promise.all([program, plugin, page])).flatMap(({ metafile }) => Object.keys(metafile.inputs));
if (unmatchedStubs.size > 0)
  throw new Error(`Nothing imports ${[...unmatchedStubs].join(', ')}. Update the list of stubs in esbuild.config.js`);
chmodSync(pluginFile, 0o755);

for (const { path, contents } of (await program).outputFiles) {
  const folder = path.endsWith('.map') ? mapsFolder : outdir;
  if (folder === undefined) continue;
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, basename(path)), contents);
}

/** The folders of the packages of which something is in the bundle. */
const folders = new Set(inputs.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []));

const packages = [...folders].sort().map((folder) => {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  return { folder, name, version, license };
});

// Scanners cannot look into a bundle. They find a package by its package.json below a node_modules.
for (const { folder, ...facts } of packages) {
  const target = join(outdir, 'bundled', folder.slice(folder.indexOf('node_modules/')));
  mkdirSync(target, { recursive: true });
  writeFileSync(join(target, 'package.json'), `${JSON.stringify(facts)}\n`);
}

/** Packages that are published without their licence text, and the files that have it. */
const awsLicence = [join(packages.find(({ name }) => name === '@aws-sdk/client-s3').folder, 'LICENSE')];
const suppliedLicences = {
  '@aws-sdk/credential-provider-http': awsLicence,
  '@aws-sdk/credential-provider-login': awsLicence,
  '@aws-sdk/nested-clients': awsLicence,
  // The notices at the top of its sources, and the Apache License, which is ours too.
  '@bufbuild/protobuf': ['src/licences/bufbuild-protobuf.txt', 'LICENSE'],
  '@nodable/entities': ['src/licences/nodable-entities.txt'],
  'abstract-logging': ['src/licences/abstract-logging.txt'],
};

function readLicence(folder, name) {
  const find = (pattern) => readdirSync(folder).flatMap((file) => (pattern.test(file) ? join(folder, file) : []));
  const read = (files) => files.map((file) => readFileSync(file, 'utf8').trim()).filter(Boolean);
  const own = read(find(/^(licen[cs]e|copying)/i));
  const texts = own.length > 0 ? own : read(suppliedLicences[name] ?? []);
  if (texts.length === 0)
    throw new Error(`${name} has no licence text. Add it to suppliedLicences in esbuild.config.js`);
  return [...texts, ...read(find(/^notice/i))].join('\n\n');
}

/** Most licences require their text in every copy. Packages with the same text share it. */
const namesByText = new Map();
for (const { folder, name, version, license } of packages) {
  const text = readLicence(folder, name);
  namesByText.set(text, `${namesByText.get(text) ?? ''}${name} ${version} (${license ?? 'see below'})\n`);
}
const licences = [...namesByText].map(([text, names]) => `${names}\n${text}`);
licences.push(readFileSync('src/archives/kubernetes/gen/LICENSE', 'utf8').trim());
writeFileSync(join(outdir, 'THIRD-PARTY-LICENSES.txt'), `${licences.join(`\n\n${'-'.repeat(80)}\n\n`)}\n`);
