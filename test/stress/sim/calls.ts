/** The requests of clients to a member, and their outcomes. */
import {
  CompactionRequest,
  Compare_CompareResult,
  Compare_CompareTarget,
  DeleteRangeRequest,
  PutRequest,
  RangeResponse,
  TxnRequest,
} from '../../../src/etcd/gen/rpc.ts';
import { withDefaults } from '../../../src/etcd/requests.ts';
import type { KeyRecord, RangeOperation } from '../../../src/member/mvcc/types.ts';
import { all, range } from '../../member/mvcc/operations.ts';
import type { Held, Operation, Outcome } from './history.ts';
import type { Member, Running } from './member.ts';
import type { Call } from './plan.ts';
import { Violation } from './violation.ts';
import type { World } from './world.ts';

/** After one of these errors, the client knows that nothing was done (GR-20, Proposals.expire). */
const refusals = ['ETCD_NO_LEADER', 'ETCD_TOO_MANY_REQUESTS'];

const bytes = (text: string): Uint8Array => Buffer.from(text, 'latin1');

const oneKey = (key: string): RangeOperation => range({ kind: 'one', key });

export function heldOf({ value, createRevision, modRevision, version }: Omit<KeyRecord, 'key'>): Held {
  return { value: Buffer.from(value).toString('latin1'), createRevision, modRevision, version };
}

export class Calls {
  readonly #world: World;
  #count = 0;

  constructor(world: World) {
    this.#world = world;
  }

  /** Resolves to the call's record, if the member runs. Never settles if the member ends meanwhile. */
  async make(member: Member, call: Call, which: number): Promise<Operation | undefined> {
    const world = this.#world;
    const { running, life } = member;
    if (!running || !life) return undefined;
    const key = `k${which % world.climate.keys}`;
    const number = ++this.#count;
    const name = `${call} ${number} of ${key} on ${member.name}`;
    const operation = world.history.ask(name, call, key);
    return new Promise((resolve) => {
      world.clock.within(life, () => {
        this.#ask(running, operation, number, which).then(
          () => {
            world.count('answered');
            resolve(operation);
          },
          (error: unknown) => {
            this.#failed(operation, error);
            resolve(operation);
          },
        );
      });
    });
  }

  async #ask(running: Running, operation: Operation, number: number, which: number): Promise<void> {
    const world = this.#world;
    if (running.membership.isLearner) throw refused;
    const { key, name, call } = operation;
    const answered = (outcome: Outcome): void => {
      world.note(() => `${name} is answered at ${operation.position}`);
      world.guard(() => world.history.answered(operation, outcome));
    };
    const value = bytes(`v${number}`.padEnd(world.climate.valueBytes, '.'));
    switch (call) {
      case 'read': {
        await running.memberDriver.linearize();
        const { keyValues } = running;
        const [record] = keyValues.store.range(oneKey(key)).records;
        world.note(() => `${name} sees ${record ? `revision ${record.modRevision}` : 'nothing'}`);
        world.guard(() => world.history.read(operation, keyValues.appliedIndex, record && heldOf(record)));
        await this.#list(running, name);
        return;
      }
      case 'put': {
        const request = withDefaults(PutRequest, { key: bytes(key), value, lease: '0' });
        answered(await this.#propose(running, operation, 'put', request, PutRequest.encode(request).finish()));
        return;
      }
      case 'delete': {
        const request = withDefaults(DeleteRangeRequest, { key: bytes(key) });
        const encoded = DeleteRangeRequest.encode(request).finish();
        answered(await this.#propose(running, operation, 'deleteRange', request, encoded));
        return;
      }
      case 'txn': {
        const [record] = running.keyValues.store.range(oneKey(key)).records;
        const request = swap(key, record, value, which);
        const { revision, succeeded } = await this.#propose(
          running,
          operation,
          'txn',
          request,
          TxnRequest.encode(request).finish(),
        );
        answered({ revision, succeeded });
        return;
      }
      case 'compact': {
        const revision = Math.max(1, running.keyValues.revision - (which % 10));
        const request = withDefaults(CompactionRequest, { revision });
        const encoded = CompactionRequest.encode(request).finish();
        await this.#propose(running, operation, 'compact', request, encoded);
        world.guard(() => world.history.answered(operation, { revision: 0 }));
        return;
      }
    }
  }

  /** On a slow disk, writes, compactions and snapshots happen while the values are read. */
  async #list({ keyValues }: Running, name: string): Promise<void> {
    const world = this.#world;
    const { answers, answerMemory } = world.product;
    const chosen = keyValues.store.range(range(all));
    const [expected, began] = [JSON.stringify(chosen.records.map(heldOf)), world.clock.now];
    const caller = { token: undefined, commonName: undefined, requiresLeader: false, onGone: () => {} };
    const { bytes } = await answers.encodeAnswer(undefined, chosen, caller, new answerMemory.AnswerMemory());
    if (world.clock.now > began) world.count('slow reads');
    world.guard(() => {
      if (JSON.stringify(RangeResponse.decode(bytes).kvs.map(heldOf)) !== expected)
        throw new Violation(`the list after ${name} is not that of revision ${chosen.revision}`);
    });
  }

  #propose<K extends 'put' | 'deleteRange' | 'txn' | 'compact'>(
    { keyValues, memberDriver }: Running,
    operation: Operation,
    kind: K,
    request: Parameters<typeof keyValues.propose<K>>[2],
    encoded: Uint8Array,
  ) {
    const driver = {
      propose: (...[data, lost, awaited]: Parameters<typeof memberDriver.propose>) => {
        this.#world.history.tag(operation, data);
        memberDriver.propose(data, lost, awaited);
      },
    };
    return keyValues.propose<K>(driver, kind, request, encoded);
  }

  #failed(operation: Operation, error: unknown): void {
    const world = this.#world;
    const code = codeOf(error);
    if (code === undefined) throw error;
    const isRefused = refusals.includes(code);
    world.note(() => `${operation.name} ${isRefused ? 'is refused' : 'has no known outcome'} (${code})`);
    world.count(isRefused ? 'refused' : 'unknown');
    if (isRefused && operation.call !== 'read') world.guard(() => world.history.refused(operation));
    else operation.state = 'unknown';
  }
}

const refused = Object.assign(new Error('a learner serves nothing'), { code: 'ETCD_NO_LEADER' });

/** The product's errors have a code. An error without one is a defect of the product. */
export const codeOf = (error: unknown): string | undefined =>
  typeof error === 'object' && error !== null && 'code' in error ? String(error.code) : undefined;

/** Puts the value if the key has not changed meanwhile, and deletes the key otherwise. */
function swap(key: string, seen: KeyRecord | undefined, value: Uint8Array, which: number): TxnRequest {
  const put = {
    request: { $case: 'requestPut', value: withDefaults(PutRequest, { key: bytes(key), value, lease: '0' }) },
  } as const;
  const remove = {
    request: { $case: 'requestDeleteRange', value: withDefaults(DeleteRangeRequest, { key: bytes(key) }) },
  } as const;
  return {
    compare: [
      {
        result: Compare_CompareResult.EQUAL,
        key: bytes(key),
        // To compare a value, each member may have to wait for its disk before it applies the entry.
        ...(seen && which % 3 === 0
          ? { target: Compare_CompareTarget.VALUE, targetUnion: { $case: 'value', value: Buffer.from(seen.value) } }
          : {
              target: Compare_CompareTarget.MOD,
              targetUnion: { $case: 'modRevision', value: seen?.modRevision ?? 0 },
            }),
        rangeEnd: new Uint8Array(0),
      },
    ],
    success: [put],
    failure: which % 2 === 0 ? [remove] : [],
  };
}
