/** A DNS server (RFC 1035) that knows a few IPv4 addresses, and answers every question late. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';

const headerBytes = 12;
const typeA = 1;
const flags = { found: 0x8580, noSuchName: 0x8583 };

function answerTo(query: Buffer, addresses: ReadonlyMap<string, string>): Buffer {
  const labels: string[] = [];
  let at = headerBytes;
  for (; query[at]; at += query[at]! + 1) labels.push(query.toString('latin1', at + 1, at + 1 + query[at]!));
  const address = addresses.get(labels.join('.'));
  const head = Buffer.from(query.subarray(0, at + 5)).fill(0, 6, headerBytes);
  head.writeUInt16BE(address === undefined ? flags.noSuchName : flags.found, 2);
  if (address === undefined || query.readUInt16BE(at + 1) !== typeA) return head;
  head.writeUInt16BE(1, 6);
  // The question's name, the type, the class IN, no time to live, and four bytes.
  const record = [0xc0, headerBytes, 0, typeA, 0, 1, 0, 0, 0, 0, 0, 4, ...address.split('.').map(Number)];
  return Buffer.concat([head, Buffer.from(record)]);
}

/** Serves until the process ends. The caller sets the delay in the result. */
export async function startSlowDns(host: string, addresses: ReadonlyMap<string, string>): Promise<{ delayMs: number }> {
  const settings = { delayMs: 0 };
  const socket = createSocket('udp4', (query, { port, address }) => {
    setTimeout(() => socket.send(answerTo(query, addresses), port, address), settings.delayMs);
  });
  await once(socket.bind(53, host).unref(), 'listening');
  return settings;
}
