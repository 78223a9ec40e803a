/** Tells systemd that the process serves, for units of `Type=notify`, such as etcd's own. */
import { closeSync, writeSync } from 'node:fs';

const AF_UNIX = 1;
const SOCK_DGRAM = 2;
const longestPath = 107;

/**
 * Sends this to the socket that NOTIFY_SOCKET names. No other process can do it: systemd believes only the main process
 * of a unit. Node cannot send datagrams to such sockets, so the C library does.
 */
export async function notifyReady(address: string): Promise<void> {
  // An `@` stands for the zero before the name of a socket that is no file.
  const name = Buffer.from(address.startsWith('@') ? `\0${address.slice(1)}` : `${address}\0`);
  if (!/^[@/]./.test(address) || name.length > longestPath + 1)
    throw new Error('NOTIFY_SOCKET is neither the path of a socket nor @ and a name');
  const { dlopen } = await import('node:ffi');
  const { functions: libc } = dlopen(null, {
    socket: { arguments: ['i32', 'i32', 'i32'], return: 'i32' },
    connect: { arguments: ['i32', 'buffer', 'u32'], return: 'i32' },
  });
  const socket = libc.socket(AF_UNIX, SOCK_DGRAM, 0);
  if (socket < 0) throw new Error('the system gives no socket');
  try {
    const place = Buffer.concat([Buffer.from(Uint16Array.of(AF_UNIX).buffer), name]);
    if (libc.connect(socket, place, place.length) !== 0) throw new Error('no process listens there, or it refuses');
    writeSync(socket, 'READY=1');
  } finally {
    closeSync(socket);
  }
}
