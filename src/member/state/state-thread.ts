/** Reads a state for the member's own thread: `state-pieces.ts` starts it. */
import { parentPort, workerData } from 'node:worker_threads';
import { piecesHere, type StateSource } from './state-pieces.ts';

for await (const piece of piecesHere(workerData as StateSource)) parentPort!.postMessage(piece, [piece.bytes.buffer]);
parentPort!.postMessage(undefined);
