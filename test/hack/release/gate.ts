/** A proxy in front of a registry. It lets the registry ask for a password, refuse, or go away. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream';

export interface Gate {
  readonly port: number;
  decide: (request: IncomingMessage) => 'pass' | 'cut' | 401 | 403;
  close(): void;
}

/** `target` gets the gate's port, and returns the address of the registry. */
export async function openGate(target: (port: number) => string): Promise<Gate> {
  const server = createServer((asked, answer) => {
    const verdict = gate.decide(asked);
    if (verdict === 'cut') return void asked.socket.destroy();
    if (verdict !== 'pass') return void answer.writeHead(verdict, { 'www-authenticate': 'Basic realm="images"' }).end();
    const { method, headers, url } = asked;
    const passed = request(`http://${target(gate.port)}${url}`, { method, headers }, (reply) =>
      pipeline(reply, answer.writeHead(reply.statusCode!, reply.headers), () => {}),
    );
    asked.pipe(passed.on('error', () => answer.destroy()));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const gate: Gate = { port, decide: () => 'pass', close: () => server.close().closeAllConnections() };
  return gate;
}
