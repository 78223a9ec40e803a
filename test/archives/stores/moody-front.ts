import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import { collect } from '../format/samples.ts';

/**
 * A proxy in front of the real server of a store. Its mood says what it does with a request instead of passing it on.
 */
export interface MoodyFront {
  readonly endpoint: string;
  /** The requests since the last mood, as `METHOD /path?query`. */
  readonly asked: readonly string[];
  /** Chooses a mood for each request from now on, with numbers from 1. Undefined: the request is passed on. */
  be(mood: (nth: number, asked: string) => Mood | undefined): void;
  close(): Promise<void>;
}

/** A whole answer of the real server. */
export interface Said {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: Buffer;
}

export type Mood = (near: IncomingMessage, answer: ServerResponse, far: () => Promise<Said>) => unknown;

/** `mend`: corrects answers of an emulator that the real server would not give. `address`: where it listens. */
export async function startMoodyFront(
  port: number,
  mend: (near: IncomingMessage, far: () => Promise<Said>) => Promise<Said> = (_, far) => far(),
  address = '127.0.0.1',
): Promise<MoodyFront> {
  let mood: Parameters<MoodyFront['be']>[0] = () => undefined;
  let asked: string[] = [];
  const server = createServer(async (near, answer) => {
    const { method, url, headers } = near;
    const far = async (): Promise<Said> => {
      // Signatures cover the header `host`, so the headers are passed on unchanged.
      const onward = request({ host: '127.0.0.1', port, method, path: url, headers });
      near.pipe(onward);
      near.once('close', () => near.complete || onward.destroy());
      const [said] = (await once(onward, 'response')) as [IncomingMessage];
      return { status: said.statusCode!, headers: said.headers, body: await collect(said) };
    };
    asked.push(`${method} ${url}`);
    const act = mood(asked.length, asked.at(-1)!) ?? passesOn;
    await Promise.resolve(act(near, answer, () => mend(near, far))).catch(() => near.socket.destroy());
  }).listen(0, address);
  await once(server, 'listening');
  return {
    endpoint: `http://${address}:${(server.address() as { port: number }).port}`,
    get asked() {
      return asked;
    },
    be(next) {
      mood = next;
      asked = [];
    },
    async close() {
      server.closeAllConnections();
      server.close();
      await once(server, 'close');
    },
  };
}

/** The server's answer with other headers. Undefined removes a header. */
const changes =
  (change: Said['headers']): Mood =>
  async (_, answer, far) => {
    const { status, headers, body } = await far();
    const all = Object.entries({ ...headers, ...change }).filter(([, value]) => value !== undefined);
    answer.writeHead(status, Object.fromEntries(all) as Record<string, string>).end(body);
  };

const passesOn = changes({});

/** Closes the connection before the server gets anything. */
export const losesTheRequest: Mood = (near) =>
  near.once('data', () => near.socket.resetAndDestroy()).once('end', () => near.socket.destroy());

/** Closes the connection after the server has done its work. */
export const losesTheAnswer: Mood = async (near, _, far) => {
  await far();
  near.socket.resetAndDestroy();
};

/** Closes the connection after half of the answer's body. */
export const cutsTheAnswer: Mood = async (near, answer, far) => {
  const { status, headers, body } = await far();
  answer.writeHead(status, headers).write(body.subarray(0, body.length / 2), () => near.socket.destroy());
};

export const saysNothing: Mood = (near) => near.resume();

/** Sends half of the answer's body, and then nothing. */
export const fallsSilent: Mood = async (_, answer, far) => {
  const { status, headers, body } = await far();
  answer.writeHead(status, headers).write(body.subarray(0, body.length / 2));
};

export const says =
  (status: number, headers: Readonly<Record<string, string>> = {}, body = ''): Mood =>
  (near, answer) => {
    near.resume();
    answer.writeHead(status, headers).end(body);
  };
