/**
 * A program on each node: the node's half of a CSI driver for the class `attached`. It binds a volume's folder into a
 * pod. The kubelet calls it only after Kubernetes has attached the volume to this node, so it only refuses to mix
 * modes.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { Server, ServerCredentials, type sendUnaryData, status } from '@grpc/grpc-js';

/** The settings of the program, as JSON. */
export interface PluginSettings {
  readonly driver: string;
  readonly node: string;
  /** The folder for all volumes. Every node sees the same one. */
  readonly folder: string;
}

/** The fields of a request by their numbers. The calls here need only texts and flags. */
type Request = ReadonlyMap<number, string | boolean>;

const settings = JSON.parse(process.argv[2]!) as PluginSettings;
/** The kubelet watches this folder for plugins. */
const socket = `/var/lib/kubelet/plugins_registry/${settings.driver}.sock`;

function decode(bytes: Buffer): Request {
  const reader = new BinaryReader(bytes);
  const fields = new Map<number, string | boolean>();
  while (reader.pos < reader.len) {
    const [number, type] = reader.tag();
    if (type === WireType.LengthDelimited) fields.set(number, Buffer.from(reader.bytes()).toString());
    else if (type === WireType.Varint) fields.set(number, reader.bool());
    else reader.skip(type);
  }
  return fields;
}

/** An answer whose fields 1, 2, … are these texts. */
function encode(texts: readonly string[]): Buffer {
  const writer = new BinaryWriter();
  for (const [index, text] of texts.entries()) writer.tag(index + 1, WireType.LengthDelimited).string(text);
  return Buffer.from(writer.finish());
}

/** A bound folder has the device of its parent, so only the list of mounts shows it. */
const isMounted = (path: string): boolean => readFileSync('/proc/self/mountinfo', 'utf8').includes(` ${path} `);

/** The mounts on this node, by their targets. */
const published = new Map<string, { readonly volume: string; readonly isReadOnly: boolean }>();

/** The kubelet repeats calls, so both succeed if their work is already done. */
function publish(request: Request): readonly string[] {
  const volume = request.get(1) as string;
  const target = request.get(4) as string;
  const isReadOnly = request.get(6) === true;
  if (isMounted(target)) return [];
  // Drivers that mount the device anew for each pod, such as those of Hetzner, TopoLVM and LINSTOR, cannot mix modes.
  if ([...published.values()].some((other) => other.volume === volume && other.isReadOnly !== isReadOnly))
    throw new Error(`${volume} is already mounted ${isReadOnly ? 'writable' : 'read-only'}`);
  mkdirSync(target, { recursive: true });
  execFileSync('mount', ['-o', isReadOnly ? 'bind,ro' : 'bind', join(settings.folder, volume), target]);
  published.set(target, { volume, isReadOnly });
  return [];
}

function unpublish(request: Request): readonly string[] {
  const target = request.get(2) as string;
  if (isMounted(target)) execFileSync('umount', [target]);
  published.delete(target);
  if (existsSync(target)) rmdirSync(target);
  return [];
}

const calls: Readonly<Record<string, (request: Request) => readonly string[]>> = {
  '/pluginregistration.Registration/GetInfo': () => ['CSIPlugin', settings.driver, socket, '1.0.0'],
  '/pluginregistration.Registration/NotifyRegistrationStatus': () => [],
  '/csi.v1.Node/NodeGetInfo': () => [settings.node],
  '/csi.v1.Node/NodeGetCapabilities': () => [],
  '/csi.v1.Node/NodePublishVolume': publish,
  '/csi.v1.Node/NodeUnpublishVolume': unpublish,
};

const server = new Server();
for (const [path, answer] of Object.entries(calls)) {
  const handle = ({ request }: { request: Request }, done: sendUnaryData<readonly string[]>) => {
    try {
      done(null, answer(request));
    } catch (error) {
      done({ code: status.INTERNAL, details: String(error) });
    }
  };
  server.register(path, handle, encode, decode, 'unary');
}

mkdirSync(dirname(socket), { recursive: true });
// A node that was switched off has left its socket.
rmSync(socket, { force: true });
server.bindAsync(`unix://${socket}`, ServerCredentials.createInsecure(), (error) => {
  if (error) throw error;
});
