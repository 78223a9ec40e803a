/** Reads a state for the member's own thread: `state-pieces.ts` starts it. */
import { on } from 'node:events';
import { parentPort, workerData } from 'node:worker_threads';
import { piecesHere, type StateSource } from './state-pieces.ts';

/** Pieces that may wait for the member's thread. It answers each one that it is done with. */
const MAX_AHEAD = 8;

const answers = on(parentPort!, 'message');
let sent = 0;
for await (const piece of piecesHere(workerData as StateSource)) {
  if (++sent > MAX_AHEAD) await answers.next();
  parentPort!.postMessage(piece, [piece.bytes.buffer]);
}
parentPort!.postMessage(undefined);
