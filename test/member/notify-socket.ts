/** The socket on which systemd gets messages from the processes of a unit. */

import { dlopen, getRawPointer } from 'node:ffi';
import { closeSync } from 'node:fs';
import { endianness } from 'node:os';

const [AF_UNIX, SOCK_DGRAM, SOCK_NONBLOCK, SOL_SOCKET, SO_PASSCRED] = [1, 2, 0o4000, 1, 16];
const { functions: libc } = dlopen(null, {
  socket: { arguments: ['i32', 'i32', 'i32'], return: 'i32' },
  bind: { arguments: ['i32', 'buffer', 'u32'], return: 'i32' },
  setsockopt: { arguments: ['i32', 'i32', 'i32', 'buffer', 'u32'], return: 'i32' },
  recvmsg: { arguments: ['i32', 'buffer', 'i32'], return: 'i64' },
});

export interface Heard {
  readonly text: string;
  /** The sender according to the kernel, which is the one that systemd accepts. */
  readonly pid: number;
}

export class NotifySocket {
  readonly #socket = libc.socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0);

  /** `name`: a path, or `\0` and a text. */
  constructor(name: string) {
    const place = Buffer.concat([Buffer.from(Uint16Array.of(AF_UNIX).buffer), Buffer.from(name)]);
    const one = Buffer.from(Int32Array.of(1).buffer);
    if (libc.setsockopt(this.#socket, SOL_SOCKET, SO_PASSCRED, one, 4) || libc.bind(this.#socket, place, place.length))
      throw new Error(`cannot listen at ${JSON.stringify(name)}`);
  }

  /** The next message, or undefined if there is none. */
  take(): Heard | undefined {
    const [data, control] = [Buffer.alloc(4096), Buffer.alloc(64)];
    const piece = BigUint64Array.of(getRawPointer(data), BigInt(data.length));
    // No address, one buffer, and room for the sender's credentials.
    const [pieces, credentials] = [getRawPointer(piece), getRawPointer(control)];
    const message = BigUint64Array.of(0n, 0n, pieces, 1n, credentials, BigInt(control.length), 0n);
    const length = Number(libc.recvmsg(this.#socket, Buffer.from(message.buffer), 0));
    if (length < 0) return undefined;
    const at = 16;
    return {
      text: data.toString('utf8', 0, length),
      pid: endianness() === 'LE' ? control.readInt32LE(at) : control.readInt32BE(at),
    };
  }

  close(): void {
    closeSync(this.#socket);
  }
}
